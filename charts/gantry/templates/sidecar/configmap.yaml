{{- if .Values.sidecar.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry.fullname" . }}-sidecar
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
data:
  sidecar.yaml: |
    {{- include "gantry.sidecar.config" . | nindent 4 }}
{{- end }}
