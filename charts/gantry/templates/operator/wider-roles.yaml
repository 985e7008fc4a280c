{{- if and .Values.allowedNamespaces (not .Values.operator.enabled) }}
{{- include "gantry.refuse" "allowedNamespaces: requires the operator; set operator.enabled=true" }}
{{- end }}
{{- /* The cluster operator grants these rights to a managed release. */}}
{{- if and .Values.operator.enabled .Values.rbac.create (not .Values.managedBy) }}
{{- $role := dict "root" . "name" (printf "%s-%s" .Release.Namespace (include "gantry.operator.name" .)) "component" "operator"
  "account" (include "gantry.operator.serviceAccountName" .) }}
{{- range without .Values.allowedNamespaces .Release.Namespace }}
---
{{ include "gantry.role" (merge (dict "namespace" . "rules" (include "gantry.operator.resourceRules" $ | fromYamlArray)) $role) }}
{{- end }}
{{- if .Values.operator.readNodes }}
---
{{ include "gantry.role" (merge (dict "clusterWide" true "rules" (list (dict "apiGroups" (list "") "resources" (list "nodes") "verbs" (list "list")))) $role) }}
{{- end }}
{{- end }}
