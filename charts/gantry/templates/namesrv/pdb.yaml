{{- if and .Values.namesrv.enabled .Values.namesrv.pdb.enabled (gt (int .Values.namesrv.replicas) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "gantry.namesrv.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: namesrv
spec:
  maxUnavailable: {{ .Values.namesrv.pdb.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "gantry.namesrv.selectorLabels" . | nindent 6 }}
{{- end }}
