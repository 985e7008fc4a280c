{{- if .Values.operator.enabled }}
# What Prometheus finds the operator by, and KEDA its scaler: every operator knows the lag, also one that does not act.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.operator.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
    {{- include "gantry.metricsLabel" . | nindent 4 }}
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "gantry.operator.selectorLabels" . | nindent 4 }}
  ports:
    - {name: http, port: {{ include "gantry.port.operatorHttp" . }}, targetPort: http, appProtocol: tcp}
    - {name: scaler, port: {{ include "gantry.port.scaler" . }}, targetPort: scaler, appProtocol: tcp}
{{- end }}
