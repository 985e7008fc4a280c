{{- include "gantry.validate" . -}}
{{- if .Values.namesrv.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry.namesrv.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: namesrv
data:
  namesrv.yaml: |
    {{- include "gantry.namesrv.config" . | nindent 4 }}
{{- end }}
