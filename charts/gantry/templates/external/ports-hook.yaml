{{- $services := include "gantry.external.unpaired" . | fromJsonArray }}
{{- if and $services .Values.rbac.create }}
# Clients that use the VIP channel dial the node port two below the one in the route. Whoever may change a Service can
# redirect traffic, so this right belongs to a hook and not to the brokers' pods.
{{ include "gantry.hook" (dict "root" . "name" "ports-hook" "when" "post-install,post-upgrade"
  "command" (concat (list "/usr/local/bin/gantry-sidecar" "pair-node-ports") $services) "rules" (list
  (dict "apiGroups" (list "") "resources" (list "services") "resourceNames" $services "verbs" (list "get" "update"))
  (dict "apiGroups" (list "") "resources" (list "events") "verbs" (list "create" "patch")))) }}
{{- end }}
