{{- $names := list }}
{{- if include "gantry.console.tokenIsMade" . }}
{{- $names = list "--name" (include "gantry.console.secret" .) }}
{{- end }}
{{- if and .Values.broker.memberSecret.enabled (not .Values.broker.memberSecret.existingSecret) }}
{{- $names = concat $names (list "--name" (include "gantry.memberSecret" .)) }}
{{- end }}
{{- if $names }}
# Makes the token of the console and the secret of the members before anything needs them, once: a random value in a template
# would be another one each time it is rendered. To create is a right that cannot be limited to a name; nothing here reads,
# changes or deletes a Secret.
{{ include "gantry.hook" (dict "root" . "name" "secret-hook" "when" "pre-install,pre-upgrade"
  "rules" (list (dict "apiGroups" (list "") "resources" (list "secrets") "verbs" (list "create")))
  "command" (concat (list "/usr/local/bin/gantry-sidecar" "make-secret") $names)) }}
{{- end }}
