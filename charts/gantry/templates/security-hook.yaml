{{- if and (include "gantry.security.enabled" .) (not .Values.security.existingSecret) }}
# Makes the users' Secret, as secret-hook.yaml does for that of the members.
{{ include "gantry.hook" (dict "root" . "name" "access-hook" "when" "pre-install,pre-upgrade"
  "rules" (list (dict "apiGroups" (list "") "resources" (list "secrets") "verbs" (list "create")))
  "command" (list "/usr/local/bin/gantry-sidecar" "make-secret" "--name" (include "gantry.security.secret" .)
    "--key" (print "username=" (include "gantry.site.administrator" .)) "--key" "password" "--key" "members-username=members" "--key" "members-password" "--key" "http-token")) }}
{{- end }}
