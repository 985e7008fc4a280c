{{- if .Values.autoscaling }}
{{- if not .Values.operator.enabled }}
{{- include "gantry.refuse" "autoscaling: requires the operator; set operator.enabled=true" }}
{{- end }}
{{- range $name, $scaling := .Values.autoscaling }}
---
apiVersion: gantry.dev/v1alpha1
kind: GantryConsumerGroup
metadata:
  name: {{ $name }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  cluster: {{ include "gantry.operator.cluster" $ }}
  {{- with $scaling.group }}
  group: {{ . }}
  {{- end }}
  scaling:
    {{- omit $scaling "group" | toYaml | nindent 4 }}
{{- end }}
{{- end }}
