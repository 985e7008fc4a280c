{{/*
Whether security is on, and whether it is enforced. The values may say `auto`: see docs/adr/0034-secure-by-default.md.
*/}}

{{/* Not empty: it is. */}}
{{- define "gantry.security.enabled" -}}
{{- if ne (include "gantry.security.mode" .) "off" }}yes{{ end -}}
{{- end -}}
{{- define "gantry.security.enforced" -}}
{{- if eq (include "gantry.security.mode" .) "enforced" }}yes{{ end -}}
{{- end -}}

{{/* "off", "offered" or "enforced". Many templates ask, so the answer is kept and the cluster is asked only once. */}}
{{- define "gantry.security.mode" -}}
{{- $values := .Values.security -}}
{{- if not (hasKey $values "mode") -}}
{{- $mode := ternary "enforced" "off" (eq (toString $values.enabled) "true") -}}
{{- if eq (toString $values.enabled) "auto" }}{{ $mode = include "gantry.security.autoMode" . }}{{ end -}}
{{- if and (ne $mode "off") (kindIs "bool" $values.enforce) }}{{ $mode = ternary "enforced" "offered" $values.enforce }}{{ end -}}
{{- $_ := set $values "mode" $mode -}}
{{- end -}}
{{- $values.mode -}}
{{- end -}}

{{/* Never less than what is installed, and never so much that running clients are locked out. */}}
{{- define "gantry.security.autoMode" -}}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (include "gantry.set.name" (dict "root" . "set" 0)) -}}
{{- $config := dig "data" "broker.yaml" "" $installed | fromYaml -}}
{{- if hasPrefix (include "gantry.security.path" .) (toString $config.innerClientAuthenticationCredentials) -}}
{{- ternary "offered" "enforced" (eq (toString $config.anonymousAllowed) "true") -}}
{{- else if not (include "gantry.security.possible" .) -}}
off
{{- else if $installed -}}
offered
{{- else if and .Release.IsInstall (hasKey (lookup "apps/v1" "StatefulSet" .Release.Namespace "") "items") -}}
enforced
{{- else -}}
{{- /* Without a cluster, as in Argo CD, an upgrade looks like an installation. */ -}}
off
{{- end -}}
{{- end -}}

{{/* Not empty: the other values allow it, and do not set up users or TLS by themselves. */}}
{{- define "gantry.security.possible" -}}
{{- $own := false -}}
{{- range $key := keys .Values.broker.config .Values.namesrv.config .Values.operator.config .Values.sidecar.config -}}
{{- if regexMatch "^(authentication|authorization|anonymous|initAuthentication|innerClient|httpToken|tls|raftTls)" $key }}{{ $own = true }}{{ end -}}
{{- end -}}
{{- if and .Values.rbac.create .Values.namesrv.enabled (not $own) }}yes{{ end -}}
{{- end -}}
