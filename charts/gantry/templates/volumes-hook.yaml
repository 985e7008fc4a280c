{{- $growing := include "gantry.growing" . | fromJsonArray }}
{{- if $growing }}
{{- $names := list }}
{{- $claims := list }}
{{- $command := list "/usr/local/bin/gantry-sidecar" "grow-volumes" }}
{{- range $growing }}
{{- $names = append $names .name }}
{{- $claims = concat $claims .claims }}
{{- $command = append $command (printf "%s=%s" .name .size) }}
{{- end }}
# The size in a StatefulSet cannot be changed. This lets the claims grow and deletes the StatefulSets without their pods,
# which go on as if nothing had happened; helm makes the StatefulSets again.
{{ include "gantry.hook" (dict "root" . "name" "volumes-hook" "when" "pre-upgrade" "command" $command "rules" (list
  (dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" $names "verbs" (list "get" "watch" "delete"))
  (dict "apiGroups" (list "") "resources" (list "persistentvolumeclaims") "resourceNames" $claims "verbs" (list "get" "patch")))) }}
{{- end }}
