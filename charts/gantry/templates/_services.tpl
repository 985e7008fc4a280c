{{/*
Shared by all Services. Their ports have `appProtocol: tcp`, even those named http or grpc: each port accepts both TLS and
plain text, and a service mesh would otherwise infer a plain-text protocol from the name.
*/}}
{{- define "gantry.service.ipFamilies" -}}
{{- with .Values.service }}
{{- with .ipFamilyPolicy }}
  ipFamilyPolicy: {{ . }}
{{- end }}
{{- with .ipFamilies }}
  ipFamilies: {{ toJson . }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "gantry.validate.service" -}}
{{- $values := default dict .Values.service -}}
{{- if and (gt (len (default list $values.ipFamilies)) 1) (not (hasSuffix "DualStack" (toString $values.ipFamilyPolicy))) -}}
{{- include "gantry.refuse" "service.ipFamilies: two families need service.ipFamilyPolicy PreferDualStack or RequireDualStack" -}}
{{- end -}}
{{- end -}}
