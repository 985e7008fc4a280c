{{- if .Values.namesrv.enabled }}
# One name for each NameServer, also while it is not ready: brokers register at every one.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.namesrv.headless" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: namesrv
    {{- include "gantry.metricsLabel" . | nindent 4 }}
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "gantry.namesrv.selectorLabels" . | nindent 4 }}
  ports:
    - {name: remoting, port: {{ include "gantry.port.namesrv" . }}, targetPort: remoting, appProtocol: tcp}
    - {name: http, port: {{ include "gantry.port.namesrvHttp" . }}, targetPort: http, appProtocol: tcp}
---
# What clients are given: any ready NameServer knows all routes.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.namesrv.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: namesrv
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  selector:
    {{- include "gantry.namesrv.selectorLabels" . | nindent 4 }}
  ports:
    - {name: remoting, port: {{ include "gantry.port.namesrv" . }}, targetPort: remoting, appProtocol: tcp}
{{- end }}
