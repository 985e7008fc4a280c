{{- if include "gantry.restore.pending" . }}
{{- $volume := .Values.broker.persistence }}
{{- range $set := until (int .Values.broker.sets) }}
{{- $ctx := dict "root" $ "set" $set }}
{{- $claim := printf "store-%s-0" (include "gantry.set.name" $ctx) }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim) }}
---
# The claim that the StatefulSet would create for its first pod. It outlives the Job.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  labels:
    {{- include "gantry.set.selectorLabels" $ctx | nindent 4 }}
  annotations:
    {{- merge (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false") $volume.annotations | toYaml | nindent 4 }}
spec:
  accessModes: {{ toJson $volume.accessModes }}
  {{- with $volume.storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $volume.size }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "gantry.metadata" (dict "root" $ "name" (include "gantry.restore.jobName" $ctx) "component" "restore") | nindent 2 }}
spec:
  {{- include "gantry.restore.job" $ctx | nindent 2 }}
{{- end }}
{{- end }}
