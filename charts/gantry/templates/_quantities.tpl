{{/* Quantities of Kubernetes: what the schema cannot say about them. */}}

{{/* A quantity as a number, for comparisons: the API server writes 1024Mi as 1Gi. */}}
{{- define "gantry.quantity" -}}
{{- $factors := dict "" 1.0 "n" 1e-9 "u" 1e-6 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 1024.0 "Mi" 1048576.0 "Gi" 1073741824.0 "Ti" 1099511627776.0 "Pi" 1125899906842624.0 "Ei" 1152921504606846976.0 -}}
{{- $text := toString . -}}
{{- $unit := regexFind "[A-Za-z]*$" $text -}}
{{- printf "%.3f" (mulf (trimSuffix $unit $text | float64) (get $factors $unit)) -}}
{{- end -}}

{{- define "gantry.validate.resources" -}}
{{- range $name, $least := dict "broker" "64Mi" "namesrv" "16Mi" "sidecar" "16Mi" "operator" "16Mi" "console" "16Mi" -}}
{{- $resources := default dict (index $.Values $name).resources -}}
{{- $limits := default dict $resources.limits -}}
{{- if and (hasKey $limits "memory") (lt (include "gantry.quantity" $limits.memory | float64) (include "gantry.quantity" $least | float64)) -}}
{{- include "gantry.refuse" (printf "%s.resources.limits.memory: %v is too low; use at least %s (a number without a unit means bytes)" $name $limits.memory $least) -}}
{{- end -}}
{{- range $key, $request := default dict $resources.requests -}}
{{- if and (hasKey $limits $key) (gt (include "gantry.quantity" $request | float64) (include "gantry.quantity" (get $limits $key) | float64)) -}}
{{- include "gantry.refuse" (printf "%s.resources.requests.%s: %v is more than the limit, %v; change both" $name $key $request (get $limits $key)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
