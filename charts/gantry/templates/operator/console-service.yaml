{{- if include "gantry.console.runs" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.console.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  # The operator's readiness depends on the API server. The console's does not.
  publishNotReadyAddresses: true
  selector:
    {{- include "gantry.operator.selectorLabels" . | nindent 4 }}
  ports:
    - {name: {{ ternary "http" "https" (empty .Values.console.tlsSecret) }}, port: {{ include "gantry.port.console" . }}, targetPort: console, appProtocol: {{ ternary "http" "https" (empty .Values.console.tlsSecret) }} }
{{- end }}
