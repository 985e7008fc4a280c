{{- $scaled := list }}
{{- if and (not .Values.managedBy) (semverCompare ">=4.0.0-0" .Capabilities.HelmVersion.Version) }}
{{- range $kind := list "StatefulSet" "Deployment" }}
{{- range $workload := default list (lookup "apps/v1" $kind $.Release.Namespace "").items }}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $workload) $.Release.Name }}
{{- range dig "metadata" "managedFields" list $workload }}
{{- if eq (toString .subresource) "scale" }}{{ $scaled = append $scaled (printf "%ss/%s" (lower $kind) $workload.metadata.name) | uniq }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and $scaled .Values.rbac.create }}
{{- $names := list }}
{{- range $scaled }}{{ $names = append $names (base .) }}{{ end }}
# Helm 4 applies on the server, where kubectl owns the replicas after `kubectl scale`.
{{ include "gantry.hook" (dict "root" . "name" "scale-hook" "when" "pre-upgrade"
  "command" (concat (list "/usr/local/bin/gantry-sidecar" "release-replicas") $scaled)
  "rules" (list (dict "apiGroups" (list "apps") "resources" (list "statefulsets" "deployments") "resourceNames" $names "verbs" (list "get" "patch")))) }}
{{- end }}
