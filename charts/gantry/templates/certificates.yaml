{{- include "gantry.values.complete" . -}}
{{- if include "gantry.tls.served" . }}
{{- $values := .Values.security.tls }}
{{- $certificates := include "gantry.tls.certificates" . | fromJson }}
{{- if eq $values.certificates "generated" }}
{{- $authority := printf "%s-authority" (include "gantry.fullname" .) }}
{{- $command := list "/usr/local/bin/gantry-sidecar" "make-certificates" "--authority" $authority }}
{{- range $secret, $names := $certificates }}
{{- $command = append $command (printf "%s=%s" $secret (join "," $names)) }}
{{- end }}
# Makes the certificates that are missing. No other pod gets the key of their authority.
{{ include "gantry.hook" (dict "root" . "name" "tls-hook" "when" "pre-install,pre-upgrade" "command" $command
  "rules" (list (dict "apiGroups" (list "") "resources" (list "secrets") "verbs" (list "create"))
    (dict "apiGroups" (list "") "resources" (list "secrets") "verbs" (list "get") "resourceNames" (list $authority)))) }}
{{- else if eq $values.certificates "cert-manager" }}
{{- range $secret, $names := $certificates }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $secret }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
spec:
  secretName: {{ $secret }}
  issuerRef:
    {{- toYaml $values.issuerRef | nindent 4 }}
  dnsNames:
    {{- toYaml $names | nindent 4 }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
{{- end }}
{{- end }}
