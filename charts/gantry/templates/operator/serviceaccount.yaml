{{- if and .Values.operator.enabled .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "gantry.operator.serviceAccountName" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
automountServiceAccountToken: false
{{- end }}
