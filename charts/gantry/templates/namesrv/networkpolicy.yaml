{{- if and .Values.networkPolicy.enabled .Values.namesrv.enabled }}
{{- $release := include "gantry.network.pods" (include "gantry.selectorLabels" .) | fromJsonArray }}
{{- $remoting := include "gantry.port.namesrv" . }}
{{- $http := include "gantry.port.namesrvHttp" . }}
{{- $clients := list $remoting }}
{{- if .Values.external.enabled }}{{- $clients = append $clients (include "gantry.port.namesrvExternal" .) }}{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry.namesrv.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: namesrv
spec:
  podSelector:
    matchLabels:
      {{- include "gantry.namesrv.selectorLabels" . | nindent 6 }}
  policyTypes: {{ include "gantry.network.types" . }}
  ingress:
    {{- include "gantry.network.rule" (dict "from" $release "ports" (list $remoting $http)) | nindent 4 }}
    {{- with include "gantry.network.rule" (dict "from" .Values.networkPolicy.clients "ports" $clients) }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with include "gantry.network.rule" (dict "from" .Values.networkPolicy.prometheus "ports" (list $http)) }}
    {{- . | nindent 4 }}
    {{- end }}
  {{- with include "gantry.network.egress" . }}
  {{- . | nindent 2 }}
  {{- end }}
{{- end }}
