{{/*
helm upgrade --reuse-values replaces this chart's defaults with those of the installed chart. This adds the values that an earlier
chart did not have. Every template includes it first, because Helm promises no order. With current values it does nothing, so null
still removes a value.
*/}}
{{- define "gantry.values.complete" -}}
{{- if not (and (hasKey .Values.broker "requireSpread") (hasKey .Values.broker "dropSets") (hasKey .Values.sidecar "freeLostVolumes") (hasKey .Values "tier")) -}}
{{- include "gantry.values.addMissing" (dict "to" .Values "from" (include "gantry.values.added" . | fromJson)) -}}
{{- end -}}
{{- end -}}

{{/* (dict "to" <map> "from" <map>). Unlike merge, it keeps false, 0 and "". */}}
{{- define "gantry.values.addMissing" -}}
{{- $to := .to -}}
{{- range $key, $value := .from -}}
{{- if not (hasKey $to $key) -}}
{{- $_ := set $to $key $value -}}
{{- else if and (kindIs "map" $value) (kindIs "map" (get $to $key)) -}}
{{- include "gantry.values.addMissing" (dict "to" (get $to $key) "from" $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}
