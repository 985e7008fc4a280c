{{/* Of the rules in prometheusrule.yaml. */}}

{{/* Matches the series of this release: a ServiceMonitor's job is the name of the Service. Sets are named one by one, so
that one that is given up is not missed. */}}
{{- define "gantry.rule.series" -}}
namespace="{{ .Release.Namespace }}",job=~"{{ include "gantry.fullname" . }}-(namesrv-headless|broker-({{ join "|" (include "gantry.sets" . | fromJsonArray) }}))"
{{- end -}}

{{/* (list METRIC MATCHERS): a gauge that keeps its value for five minutes while its scrapes fail. Otherwise one failed
scrape would resolve an alert, and restart its `for`. MATCHERS begins with the namespace. */}}
{{- define "gantry.rule.held" -}}
{{- $gauge := printf "%s{%s}" (first .) (last .) -}}
({{ $gauge }} or last_over_time({{ $gauge }}[5m]) and on (namespace, job, instance, endpoint) up{ {{- regexFind `^namespace="[^"]*"` (last .) -}} } == 0)
{{- end -}}

{{/* (dict "root" $ "alert" NAME "severity" SEVERITY): labels, and the runbook below `annotations:`. With "withoutJob" true,
the label `release` tells the alert from that of another release in the namespace. */}}
{{- define "gantry.rule.labels" -}}
labels:
  severity: {{ .severity }}
  {{- $release := ternary (dict "release" .root.Release.Name) dict (hasKey . "withoutJob") }}
  {{- with mergeOverwrite $release .root.Values.monitoring.prometheusRule.alertLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
annotations:
  runbook_url: {{ printf "%s#%s" .root.Values.monitoring.prometheusRule.runbooks (lower .alert) | quote }}
{{- end -}}
