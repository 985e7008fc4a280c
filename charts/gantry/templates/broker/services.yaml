{{- range $set := include "gantry.sets" . | fromJsonArray }}
{{- $ctx := dict "root" $ "set" (int $set) }}
---
# A name for each member, also while it is not ready: members must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.set.name" $ctx }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
    gantry.dev/broker-set: {{ include "gantry.set.brokerName" $ctx }}
    {{- include "gantry.metricsLabel" $ | nindent 4 }}
  {{- if $.Values.monitoring.dashboard.enabled }}
  annotations:
    gantry.dev/dashboard-suffix: {{ include "gantry.dashboard.suffix" $ | quote }}
  {{- end }}
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "gantry.set.selectorLabels" $ctx | nindent 4 }}
  ports:
    - {name: remoting, port: {{ include "gantry.port.remoting" $ }}, targetPort: remoting, appProtocol: tcp}
    - {name: fast, port: {{ include "gantry.port.fast" $ }}, targetPort: fast, appProtocol: tcp}
    - {name: raft, port: {{ include "gantry.port.raft" $ }}, targetPort: raft, appProtocol: tcp}
    - {name: http, port: {{ include "gantry.port.brokerHttp" $ }}, targetPort: http, appProtocol: tcp}
    {{- if $.Values.sidecar.enabled }}
    - {name: sidecar-http, port: {{ include "gantry.port.sidecarHttp" $ }}, targetPort: sidecar-http, appProtocol: tcp}
    {{- end }}
{{- if $.Values.sidecar.enabled }}
---
# The leader's address, which stays the same when another member leads. The label decides, not the
# readiness of the pod: a leader whose sidecar restarts, or that drains, is still the leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.set.leader" $ctx }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
    gantry.dev/broker-set: {{ include "gantry.set.brokerName" $ctx }}
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  publishNotReadyAddresses: true
  selector:
    {{- include "gantry.set.selectorLabels" $ctx | nindent 4 }}
    {{ $.Values.sidecar.leaderLabel }}: "true"
  ports:
    - {name: remoting, port: {{ include "gantry.port.remoting" $ }}, targetPort: remoting, appProtocol: tcp}
    - {name: fast, port: {{ include "gantry.port.fast" $ }}, targetPort: fast, appProtocol: tcp}
{{- end }}
{{- end }}
