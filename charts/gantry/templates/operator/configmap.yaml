{{- if .Values.operator.enabled }}
# A GantryCluster without a spec belongs to it, and so goes with the release.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry.operator.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
data:
  operator.yaml: |
    {{- include "gantry.operator.config" . | nindent 4 }}
{{- end }}
