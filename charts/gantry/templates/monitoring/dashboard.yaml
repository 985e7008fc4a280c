{{- with .Values.monitoring.dashboard }}
{{- if .enabled }}
{{- if and $.Values.managedBy .namespace (ne .namespace $.Release.Namespace) }}
{{- include "gantry.refuse" "monitoring.dashboard.namespace: a managed cluster has objects only in its own namespace; remove the value, and let Grafana search that namespace" }}
{{- end }}
{{- $suffix := include "gantry.dashboard.suffix" $ }}
{{- $ending := ternary "" (print "-" $suffix) (empty $suffix) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry.fullname" $ }}-dashboard{{ $ending }}
  {{- with .namespace }}
  namespace: {{ . }}
  {{- end }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- range $path, $_ := $.Files.Glob "dashboards/*.json" }}
  {{- $board := $.Files.Get $path | fromJson }}
  {{- if $suffix }}
  {{- $_ := set $board "uid" (print $board.uid $ending) }}
  {{- $_ := set $board "title" (printf "%s (%s)" $board.title ($.Values.monitoring.dashboard.suffix | default (printf "%s/%s" $.Release.Namespace $.Release.Name))) }}
  {{- end }}
  {{ base $path | trimSuffix ".json" }}{{ $ending }}.json: |
    {{- toRawJson $board | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
