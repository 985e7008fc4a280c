{{- if and .Values.rbac.create (not .Values.operator.enabled) (not .Values.managedBy) }}
# Replaces outdated pods that cannot start, as the operator would. A set with such pods may have no leader whose sidecar could.
{{ include "gantry.hook" (dict "root" . "name" "pods-hook" "when" "post-upgrade,post-rollback"
  "command" (list "/usr/local/bin/gantry-sidecar" "replace-stuck-pods" .Release.Name)
  "rules" (append (include "gantry.stuckPods.rules" . | fromYamlArray) (dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "list")))) }}
{{- end }}
