{{/* The secret by which the members of broker sets know each other. */}}

{{- define "gantry.memberSecret" -}}
{{- default (printf "%s-members" (include "gantry.fullname" .)) .Values.broker.memberSecret.existingSecret -}}
{{- end -}}

{{- define "gantry.validate.memberSecret" -}}
{{- $values := .Values.broker.memberSecret -}}
{{- if and $values.enabled (not $values.existingSecret) (not .Values.rbac.create) -}}
{{- include "gantry.refuse" "rbac.create is false, so the chart cannot create the member secret. Create a Secret whose key \"secret\" has at least 16 characters, and name it in broker.memberSecret.existingSecret" -}}
{{- end -}}
{{- end -}}
