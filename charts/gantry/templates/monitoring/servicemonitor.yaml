{{- with .Values.monitoring.serviceMonitor }}
{{- if .enabled }}
{{- if not ($.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/ServiceMonitor") }}
{{- include "gantry.refuse" "monitoring.serviceMonitor.enabled: this cluster has no kind ServiceMonitor (monitoring.coreos.com/v1); install the Prometheus operator first, or set it to false (helm template: --api-versions monitoring.coreos.com/v1/ServiceMonitor)" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "gantry.fullname" $ }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "gantry.selectorLabels" $ | nindent 6 }}
      {{- include "gantry.metricsLabel" $ | nindent 6 }}
  namespaceSelector:
    matchNames: [{{ $.Release.Namespace }}]
  endpoints:
    {{- $ports := list "http" }}
    {{- if $.Values.sidecar.enabled }}{{- $ports = append $ports "sidecar-http" }}{{- end }}
    {{- $monitor := . }}
    {{- range $ports }}
    - port: {{ . }}
      path: /metrics
      interval: {{ $monitor.interval }}
      scrapeTimeout: {{ $monitor.scrapeTimeout }}
      {{- with $monitor.relabelings }}
      relabelings:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $monitor.metricRelabelings }}
      metricRelabelings:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if .exporter.enabled }}
    # NameServers have no such path. Another `endpoint` keeps `up` of both pages apart.
    - port: http
      path: /metrics/exporter
      interval: {{ .interval }}
      scrapeTimeout: {{ .scrapeTimeout }}
      relabelings:
        - {sourceLabels: [__meta_kubernetes_service_label_app_kubernetes_io_component], regex: broker, action: keep}
        - {targetLabel: endpoint, replacement: exporter}
        - {targetLabel: Cluster, replacement: {{ quote $.Values.broker.clusterName }}}
        - {targetLabel: Env, replacement: {{ .exporter.env | default $.Release.Namespace | quote }}}
        {{- with .relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .metricRelabelings }}
      metricRelabelings:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
