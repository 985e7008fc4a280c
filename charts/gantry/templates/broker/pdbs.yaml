{{- if and .Values.broker.pdb.enabled (gt (int .Values.broker.replicas) 1) }}
{{- range $set := include "gantry.sets" . | fromJsonArray }}
{{- $ctx := dict "root" $ "set" (int $set) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "gantry.set.name" $ctx }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
spec:
  maxUnavailable: {{ $.Values.broker.pdb.maxUnavailable }}
  # A member that is not ready may still be one that the majority needs.
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      {{- include "gantry.set.selectorLabels" $ctx | nindent 6 }}
{{- end }}
{{- end }}
