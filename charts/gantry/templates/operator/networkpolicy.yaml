{{- if and .Values.networkPolicy.enabled .Values.operator.enabled }}
{{- $release := include "gantry.network.pods" (include "gantry.selectorLabels" .) | fromJsonArray }}
{{- $http := list (include "gantry.port.operatorHttp" .) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry.operator.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  podSelector:
    matchLabels:
      {{- include "gantry.operator.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- include "gantry.network.rule" (dict "from" $release "ports" $http) | nindent 4 }}
    {{- with include "gantry.network.rule" (dict "from" .Values.networkPolicy.prometheus "ports" $http) }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with include "gantry.network.rule" (dict "from" .Values.networkPolicy.keda "ports" (list (include "gantry.port.scaler" .))) }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with include "gantry.network.rule" (dict "from" .Values.networkPolicy.console "ports" (list (include "gantry.port.console" .))) }}
    {{- . | nindent 4 }}
    {{- end }}
{{- end }}
