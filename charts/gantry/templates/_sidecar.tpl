{{/* The sidecar's container: (dict "root" $ "set" N). It has no readiness probe: the broker's readiness is the pod's. */}}
{{- define "gantry.container.sidecar" -}}
{{- $values := .root.Values.sidecar -}}
- name: sidecar
  image: {{ include "gantry.image" (dict "root" .root "image" $values.image) }}
  imagePullPolicy: {{ .root.Values.image.pullPolicy }}
  args:
    - -c
    - /etc/gantry/sidecar.yaml
    {{- if include "gantry.external.found" . }}
    - --set
    - externalService={{ include "gantry.external.service" . }}
    - --set
    - externalAddress={{ include "gantry.external.address" . }}
    - --set
    - externalNodeAddress={{ .root.Values.external.nodeAddress }}
    {{- end }}
  env:
    - name: POD_NAME
      valueFrom:
        fieldRef:
          fieldPath: metadata.name
    - name: POD_NAMESPACE
      valueFrom:
        fieldRef:
          fieldPath: metadata.namespace
    - name: POD_UID
      valueFrom:
        fieldRef:
          fieldPath: metadata.uid
    {{- if include "gantry.external.found" . }}
    - name: HOST_IP
      valueFrom:
        fieldRef:
          fieldPath: status.hostIP
    - name: NODE_NAME
      valueFrom:
        fieldRef:
          fieldPath: spec.nodeName
    {{- end }}
    {{- if include "gantry.security.enabled" .root }}
    {{- include "gantry.security.httpClient" .root | nindent 4 }}
    {{- end }}
    {{- with $values.extraEnv }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  ports:
    - {name: sidecar-http, containerPort: {{ include "gantry.port.sidecarHttp" . }}}
  livenessProbe:
    httpGet:
      path: /livez
      port: sidecar-http
    periodSeconds: 10
    timeoutSeconds: 5
    failureThreshold: 6
  terminationMessagePolicy: FallbackToLogsOnError
  resources:
    {{- toYaml $values.resources | nindent 4 }}
  securityContext:
    {{- toYaml .root.Values.securityContext | nindent 4 }}
  volumeMounts:
    - {name: sidecar-config, mountPath: /etc/gantry, readOnly: true}
    - {name: api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
    {{- with include "gantry.security.mounts" (dict "root" .root "component" "sidecar") | trim }}
    {{- . | nindent 4 }}
    {{- end }}
{{- end -}}

{{/* Names of the pods of this release, those included that a larger number of replicas would make. */}}
{{- define "gantry.sidecar.pods" -}}
{{- range $set := include "gantry.sets" . | fromJsonArray }}
{{- range $member := until 8 }}
- {{ include "gantry.set.name" (dict "root" $ "set" $set) }}-{{ $member }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "gantry.sidecar.volumes" -}}
- name: sidecar-config
  configMap:
    name: {{ include "gantry.fullname" . }}-sidecar
{{ include "gantry.apiAccess" . }}
{{- end -}}

{{/* The token is mounted by hand, so that only the container that needs it has it. */}}
{{- define "gantry.apiAccess" -}}
- name: api-access
  projected:
    sources:
      - serviceAccountToken:
          path: token
          expirationSeconds: 3607
      - configMap:
          name: kube-root-ca.crt
          items:
            - {key: ca.crt, path: ca.crt}
      - downwardAPI:
          items:
            - path: namespace
              fieldRef:
                fieldPath: metadata.namespace
{{- end -}}
