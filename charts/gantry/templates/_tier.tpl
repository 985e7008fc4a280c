{{/* Tiered storage. */}}

{{/* JSON: the keys of broker.yaml that the values in `tier` set. */}}
{{- define "gantry.tier.config" -}}
{{- $tier := .Values.tier -}}
{{- $config := dict -}}
{{- range $key, $value := dict "tierPlace" $tier.s3.url "tieredStoreFileReservedTime" $tier.retention "tierLocalTime" $tier.localTime
  "tierLocalBytes" (and $tier.localBytes (print $tier.localBytes "B")) "tierTakeOver" $tier.takeOver -}}
{{- if $value }}{{ $_ := set $config $key $value }}{{ end -}}
{{- end -}}
{{- toJson $config -}}
{{- end -}}

{{- define "gantry.validate.tier" -}}
{{- $tier := .Values.tier -}}
{{- $config := include "gantry.tier.config" . | fromJson -}}
{{- if and (not $tier.s3.url) (or $config $tier.s3.secret $tier.s3.caSecret) -}}
{{- include "gantry.refuse" "tier.s3.url: expected s3://BUCKET/PREFIX, because other values of tier are set" -}}
{{- end -}}
{{- include "gantry.validate.config" (dict "what" "broker.config" "config" .Values.broker.config "keys" (keys $config | sortAlpha)) -}}
{{- if .Values.restore.tier -}}
{{- if not $tier.s3.url -}}
{{- include "gantry.refuse" "restore.tier needs the original's bucket: set tier.s3.url" -}}
{{- else if or (include "gantry.backup.place" .Values.restore) (ne .Values.restore.backup "latest") -}}
{{- include "gantry.refuse" "restore.tier reads tier.s3: remove restore.backup, restore.s3 and restore.volume" -}}
{{- end -}}
{{- end -}}
{{- end -}}
