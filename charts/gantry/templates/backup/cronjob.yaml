{{- $values := .Values.backup }}
{{- with $place := include "gantry.backup.place" $values }}
{{- $name := include "gantry.backup.name" $ }}
{{- $cli := dict "root" $ "component" "cli" }}
{{- $env := list (dict "name" "NAMESRV_ADDR" "value" (include "gantry.clientAddress" $))
  (dict "name" "JOB" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.labels['job-name']"))) }}
{{- if include "gantry.security.enabled" $ }}
{{- range $variable, $key := dict "GANTRY_USER" "members-username" "GANTRY_PASSWORD" "members-password" }}
{{- $env = concat $env (include "gantry.security.variable" (dict "root" $ "name" $variable "key" $key) | fromYamlArray) }}
{{- end }}
{{- $env = concat $env (include "gantry.tls.variables" $ | fromYamlArray) }}
{{- end }}
{{- /* While the password is rotated, its Secret has two lines. */}}
{{- $command := list "bash" "-c" (print "read -r GANTRY_PASSWORD <<< \"$GANTRY_PASSWORD\"; " (include "gantry.site.backupGuard" $) "exec gantry backup --name=\"$JOB\" \"$@\"") "gantry"
  $place (printf "--keep=%d" (int $values.keep)) }}
{{- if $values.localOnly }}{{ $command = append $command "--local-only" }}{{ end }}
{{- $sets := include "gantry.backup.setArguments" (dict "root" $ "sets" (include "gantry.sets" $ | fromJsonArray)) | fromYamlArray }}
# The operator starts a Job from this template for each GantryBackup.
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "gantry.metadata" (dict "root" $ "name" $name "component" "backup") | nindent 2 }}
spec:
  schedule: {{ default "@yearly" $values.schedule | quote }}
  {{- with $values.timeZone }}
  timeZone: {{ quote . }}
  {{- end }}
  suspend: {{ or (empty $values.schedule) (not (empty (include "gantry.restore.pending" $))) }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "gantry.selectorLabels" $ | nindent 8 }}
        app.kubernetes.io/component: backup
    spec:
      {{- include "gantry.backup.job" (dict "root" $ "component" "backup" "command" (concat $command $sets) "env" $env
        "mounts" (include "gantry.security.mounts" $cli | fromYamlArray) "volumes" (include "gantry.security.volumes" $cli | fromYamlArray)) | nindent 6 }}
{{- end }}
