{{/* A primary site and its standby. The brokers store the roles, so nothing that runs may depend on site.role. */}}

{{- define "gantry.site.path" -}}/etc/gantry-site{{- end -}}

{{/* JSON: the keys of broker.yaml that the values in `site` set. */}}
{{- define "gantry.site.config" -}}
{{- $site := .Values.site -}}
{{- $config := dict -}}
{{- if $site.name -}}
{{- $path := include "gantry.site.path" . -}}
{{- $config = dict "siteName" $site.name "siteRole" $site.role "siteCredentials" $path "siteTrustCertPath" (print $path "/ca.crt") -}}
{{- /* raftInitialMembers still lists the former members after a scale-in. */ -}}
{{- $_ := set $config "siteMembers" .Values.broker.replicas -}}
{{- with $site.peer }}{{ $_ := set $config "sitePeer" . }}{{ end -}}
{{- with $site.serverName }}{{ $_ := set $config "siteServerName" . }}{{ end -}}
{{- end -}}
{{- toJson $config -}}
{{- end -}}

{{/* The name of a generated administrator. A standby copies the primary's user `admin`, which has another password. */}}
{{- define "gantry.site.administrator" -}}
admin{{ if ne .Values.site.role "primary" }}-{{ .Values.site.name }}{{ end }}
{{- end -}}

{{/* Shell commands that end a backup Job if the brokers report that this site is not the primary. */}}
{{- define "gantry.site.backupGuard" -}}
{{- with .Values.site.name -}}
roles=$(gantry --json standby status | tr -d ' ')
case $roles in
  *'"state":"drill"'*) echo 'a drill makes no backups'; exit 0 ;;
  *'"primarySite":"{{ . }}"'*) ;;
  *'"primarySite":'*) echo 'only the primary site makes backups'; exit 0 ;;
  *) echo 'cannot tell whether site {{ . }} is the primary' >&2; exit 1 ;;
esac
{{ end -}}
{{- end -}}

{{- define "gantry.validate.site" -}}
{{- $site := .Values.site -}}
{{- $isStandby := ne $site.role "primary" -}}
{{- range $component := list "broker" "operator" -}}
{{- range $key, $_ := (index $.Values $component).config -}}
{{- if hasPrefix "site" $key }}{{ include "gantry.refuse" (printf "%s.config.%s: use the values in `site` instead" $component $key) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if not $site.name -}}
{{- if or $isStandby $site.peer $site.secret $site.serverName -}}
{{- include "gantry.refuse" "site.name: expected a name such as east, because other values of site are set" -}}
{{- end -}}
{{- else if not $site.secret -}}
{{- include "gantry.refuse" "site.secret: expected the name of a Secret with username, password and ca.crt" -}}
{{- else if and $isStandby (not $site.peer) -}}
{{- include "gantry.refuse" "site.peer: a standby needs the primary's external NameServer address, as [host:port]" -}}
{{- else if not (include "gantry.tls.served" .) -}}
{{- include "gantry.refuse" "site.name needs TLS, because the copied log contains passwords: set security.enabled=true, and security.tls.certificates to anything but none" -}}
{{- else if not .Values.external.enabled -}}
{{- include "gantry.refuse" "site.name needs external.enabled=true, because each site connects to the other's external addresses" -}}
{{- else if and $isStandby (include "gantry.restore.place" .) -}}
{{- include "gantry.refuse" "restore: a standby starts empty and copies its primary; remove the values of restore" -}}
{{- else if and $isStandby .Values.tier.takeOver -}}
{{- include "gantry.refuse" "tier.takeOver: a standby takes the bucket over when it becomes the primary; remove the value" -}}
{{- else if and .Values.networkPolicy.enabled (not (contains "\"ipBlock\"" (toJson .Values.networkPolicy.clients))) -}}
{{- include "gantry.refuse" "networkPolicy.clients would block the other site: add an ipBlock with the addresses that its connections come from, which may be those of this cluster's nodes" -}}
{{- else -}}
{{- $map := lookup "v1" "ConfigMap" .Release.Namespace (include "gantry.set.name" (dict "root" . "set" 0)) -}}
{{- $installed := (dig "data" "broker.yaml" "" $map | fromYaml).siteName | default $site.name -}}
{{- if ne $installed $site.name -}}
{{- include "gantry.refuse" (printf "site.name: this release is site %s, and cannot be renamed. To change the roles, create a GantrySwitchover" $installed) -}}
{{- end -}}
{{- end -}}
{{- end -}}
