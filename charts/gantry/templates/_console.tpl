{{/* The console: a second container in the operator's pod, without the operator's rights. */}}

{{/* Not empty: there is one. */}}
{{- define "gantry.console.runs" -}}
{{- if and .Values.console.enabled .Values.operator.enabled }}yes{{ end -}}
{{- end -}}

{{- define "gantry.console.name" -}}{{ include "gantry.fullname" . }}-console{{- end -}}

{{/* Not empty: a hook makes the token. With access control, people log in as users instead. */}}
{{- define "gantry.console.tokenIsMade" -}}
{{- if and (include "gantry.console.runs" .) .Values.rbac.create (not (include "gantry.security.enabled" .)) (not .Values.console.existingSecret) }}yes{{ end -}}
{{- end -}}

{{/* The Secret with the token. Empty: there is none. */}}
{{- define "gantry.console.secret" -}}
{{- if include "gantry.console.tokenIsMade" . }}{{ include "gantry.console.name" . }}
{{- else if not (include "gantry.security.enabled" .) }}{{ .Values.console.existingSecret }}{{ end -}}
{{- end -}}

{{- define "gantry.console.container" -}}
{{- $values := .Values.console -}}
{{- $name := include "gantry.console.name" . -}}
{{- $inNamespace := printf "%s.%s" $name .Release.Namespace -}}
{{- $ownHosts := list (printf "%s.%s" $name (include "gantry.serviceDomain" .)) (printf "%s.svc" $inNamespace) $inNamespace $name -}}
- name: console
  image: {{ include "gantry.image" (dict "root" . "image" $values.image) }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  args:
    - console
    - --address=0.0.0.0
    - --port={{ include "gantry.port.console" . }}
    {{- range concat $ownHosts $values.hosts }}
    - --host={{ . }}
    {{- end }}
    {{- if include "gantry.security.enabled" . }}
    - --users
    {{- else if include "gantry.console.secret" . }}
    - --token-file=/etc/gantry-console/secret
    {{- end }}
    {{- if $values.tlsSecret }}
    - --certificate=/etc/gantry-console-tls/tls.crt
    - --key=/etc/gantry-console-tls/tls.key
    {{- end }}
  env:
    - {name: NAMESRV_ADDR, value: {{ include "gantry.clientAddress" . | quote }}}
    {{- with include "gantry.tls.variables" . | trim }}
    {{- . | nindent 4 }}
    {{- end }}
  ports:
    - {name: console, containerPort: {{ include "gantry.port.console" . }}}
  livenessProbe:
    httpGet: {path: /livez, port: console}
    periodSeconds: 10
    timeoutSeconds: 5
    failureThreshold: 6
  readinessProbe:
    httpGet: {path: /livez, port: console}
    periodSeconds: 5
    timeoutSeconds: 5
  terminationMessagePolicy: FallbackToLogsOnError
  resources:
    {{- toYaml $values.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  {{- with include "gantry.console.mounts" . | trim }}
  volumeMounts:
    {{- . | nindent 4 }}
  {{- end }}
{{- end -}}

{{- define "gantry.console.mounts" -}}
{{- include "gantry.security.mounts" (dict "root" . "component" "cli") }}
{{- if include "gantry.console.secret" . }}
- {name: console-token, mountPath: /etc/gantry-console, readOnly: true}
{{- end }}
{{- if .Values.console.tlsSecret }}
- {name: console-tls, mountPath: /etc/gantry-console-tls, readOnly: true}
{{- end }}
{{- end -}}

{{- define "gantry.console.volumes" -}}
{{- with include "gantry.console.secret" . }}
- name: console-token
  secret:
    secretName: {{ . }}
    defaultMode: 0440
    items:
      - {key: secret, path: secret}
{{- end }}
{{- with .Values.console.tlsSecret }}
- name: console-tls
  secret:
    secretName: {{ . }}
    defaultMode: 0440
{{- end }}
{{- end -}}
