{{- if .Values.networkPolicy.enabled }}
{{- $release := include "gantry.network.pods" (include "gantry.selectorLabels" .) | fromJsonArray }}
{{- $forClients := list (include "gantry.port.remoting" .) (include "gantry.port.fast" .) (include "gantry.port.grpc" .) }}
{{- $http := include "gantry.port.brokerHttp" . }}
{{- range $set := include "gantry.sets" . | fromJsonArray }}
{{- $ctx := dict "root" $ "set" (int $set) }}
{{- $labels := include "gantry.set.selectorLabels" $ctx }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry.set.name" $ctx }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
spec:
  podSelector:
    matchLabels:
      {{- $labels | nindent 6 }}
  policyTypes: {{ include "gantry.network.types" $ }}
  ingress:
    # Only members of the set speak Raft with each other.
    {{- include "gantry.network.rule" (dict "from" (include "gantry.network.pods" $labels | fromJsonArray) "ports" (list (include "gantry.port.raft" $))) | nindent 4 }}
    # Other members, NameServers, helm test and the command line tool in a pod.
    {{- include "gantry.network.rule" (dict "from" $release "ports" (append $forClients $http)) | nindent 4 }}
    {{- with include "gantry.network.rule" (dict "from" $.Values.networkPolicy.clients "ports" $forClients) }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with include "gantry.network.rule" (dict "from" $.Values.networkPolicy.prometheus "ports" (list $http (include "gantry.port.sidecarHttp" $))) }}
    {{- . | nindent 4 }}
    {{- end }}
  {{- with include "gantry.network.egress" $ }}
  {{- . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}
