{{- if .Values.external.enabled }}
{{- $external := .Values.external }}
{{- range $set := include "gantry.sets" . | fromJsonArray }}
{{- $ctx := dict "root" $ "set" (int $set) }}
{{- $port := include "gantry.external.port" $ctx }}
---
# As the leader Service, for clients outside of the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.external.service" $ctx }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
    gantry.dev/broker-set: {{ include "gantry.set.brokerName" $ctx }}
  {{- with $external.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key }}: {{ replace "$SET" (toString $set) $value | quote }}
    {{- end }}
  {{- end }}
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  {{- include "gantry.external.spec" $ctx | nindent 2 }}
  publishNotReadyAddresses: true
  selector:
    {{- include "gantry.set.selectorLabels" $ctx | nindent 4 }}
    {{ $.Values.sidecar.leaderLabel }}: "true"
  ports:
    {{- if eq $external.type "LoadBalancer" }}
    - {name: remoting, port: {{ $port }}, targetPort: remoting, appProtocol: tcp}
    - {name: fast, port: {{ include "gantry.port.fast" $ }}, targetPort: fast, appProtocol: tcp}
    {{- else if $port }}
    - {name: remoting, port: {{ include "gantry.port.remoting" $ }}, targetPort: remoting, nodePort: {{ $port }}, appProtocol: tcp}
    - {name: fast, port: {{ include "gantry.port.fast" $ }}, targetPort: fast, nodePort: {{ sub $port 2 }}, appProtocol: tcp}
    {{- else }}
    # Kubernetes chooses the node ports. A hook then moves the fast one to two below the other.
    - {name: remoting, port: {{ include "gantry.port.remoting" $ }}, targetPort: remoting, appProtocol: tcp}
    - {name: fast, port: {{ include "gantry.port.fast" $ }}, targetPort: fast, appProtocol: tcp}
    {{- end }}
    - {name: grpc, port: {{ include "gantry.port.grpc" $ }}, targetPort: grpc, appProtocol: tcp}
{{- end }}
{{- if .Values.namesrv.enabled }}
---
# What clients outside are given. At this port the NameServers tell them the addresses of the Services above.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.external.namesrv" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: namesrv
  {{- with $external.namesrv.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  {{- include "gantry.external.spec" (dict "root" .) | nindent 2 }}
  selector:
    {{- include "gantry.namesrv.selectorLabels" . | nindent 4 }}
  ports:
    - name: remoting
      port: {{ include "gantry.port.namesrv" . }}
      targetPort: external
      appProtocol: tcp
      {{- with int $external.namesrv.nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}
{{- end }}
