{{- if include "gantry.tls.served" . }}
{{- $values := .Values.security.tls }}
{{- $certificates := include "gantry.tls.certificates" . | fromJson }}
{{- if eq $values.certificates "generated" }}
{{- $authority := printf "%s-authority" (include "gantry.fullname" .) }}
{{- $command := list "/usr/local/bin/gantry-sidecar" "make-certificates" "--authority" $authority "--days" (toString (int $values.validityDays)) }}
{{- range $secret, $names := $certificates }}
{{- $command = append $command (printf "%s=%s" $secret (join "," $names)) }}
{{- end }}
{{- $rules := list (dict "apiGroups" (list "") "resources" (list "secrets") "verbs" (list "create"))
  (dict "apiGroups" (list "") "resources" (list "secrets") "verbs" (list "get" "patch") "resourceNames" (prepend (keys $certificates | sortAlpha) $authority)) }}
# Creates and renews the certificates. Only this hook and the CronJob below get the key of their CA.
{{ include "gantry.hook" (dict "root" . "name" "tls-hook" "when" "pre-install,pre-upgrade" "command" $command "rules" $rules) }}
{{- $name := printf "%s-renew-tls" (include "gantry.fullname" .) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "gantry.metadata" (dict "root" . "name" $name "component" "renew-tls") | nindent 2 }}
automountServiceAccountToken: false
---
{{ include "gantry.role" (dict "root" . "name" $name "component" "renew-tls" "account" $name "rules" $rules) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "gantry.metadata" (dict "root" . "name" $name "component" "renew-tls") | nindent 2 }}
spec:
  {{- $minute := mod (adler32sum (print .Release.Namespace $name)) 1440 }}
  # Daily, at another time for each release.
  schedule: "{{ mod $minute 60 }} {{ div $minute 60 }} * * *"
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 0
  jobTemplate:
    spec:
      {{- include "gantry.hook.job" (dict "root" . "name" "renew-tls" "command" $command) | nindent 6 }}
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
