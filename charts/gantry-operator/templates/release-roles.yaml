# Bound in the namespace of each managed cluster: the objects of the chart gantry, and the rights that its Roles grant.
{{ include "operator.clusterRole" (list . "installer") }}
rules:
  {{- range $group, $resources := dict
    "" (list "configmaps" "secrets" "services" "serviceaccounts" "persistentvolumeclaims")
    "apps" (list "statefulsets" "deployments")
    "batch" (list "jobs" "cronjobs")
    "policy" (list "poddisruptionbudgets")
    "networking.k8s.io" (list "networkpolicies")
    "rbac.authorization.k8s.io" (list "roles" "rolebindings")
    "monitoring.coreos.com" (list "servicemonitors" "prometheusrules")
    "cert-manager.io" (list "certificates")
    "keda.sh" (list "scaledobjects" "triggerauthentications")
    "gantry.dev" (list "gantryconsumergroups" "gantrybackups") }}
  - apiGroups: [{{ quote $group }}]
    resources: {{ toJson $resources }}
    verbs: [get, list, watch, create, update, patch, delete]
  {{- end }}
  - apiGroups: [gantry.dev]
    resources: [gantryclusters, gantryswitchovers, gantrytopics, gantryusers]
    verbs: [get, list, watch]
  - apiGroups: [gantry.dev]
    resources: [gantryclusters/status, gantrytopics/status, gantryconsumergroups/status, gantryusers/status, gantrybackups/status, gantryswitchovers/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [list, create, patch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get]
---
# The chart gantry checks StorageClasses and node ports.
{{ include "operator.clusterRole" (list . "lookups") }}
rules:
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
---
{{ include "operator.binding" (dict "root" . "role" "lookups"
  "subject" (dict "apiGroup" "rbac.authorization.k8s.io" "kind" "Group" "name" (print (include "operator.name" .) ":installers"))) }}
---
# Bound to a cluster's operator in each other namespace that it serves.
{{ include "operator.clusterRole" (list . "tenant") }}
rules:
  - apiGroups: [gantry.dev]
    resources: [gantrytopics, gantryconsumergroups, gantryusers]
    verbs: [get, list, watch]
  - apiGroups: [gantry.dev]
    resources: [gantrytopics/status, gantryconsumergroups/status, gantryusers/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [keda.sh]
    resources: [scaledobjects, triggerauthentications]
    verbs: [get, create, patch, delete]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
---
{{ include "operator.clusterRole" (list . "node-reader") }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list]
---
# The operator maintains the subjects.
{{ include "operator.binding" (dict "root" . "role" "node-reader") }}
{{- if .Values.allowLostVolumes }}
---
{{ include "operator.clusterRole" (list . "lost-volumes") }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, patch]
---
{{ include "operator.binding" (dict "root" . "role" "lost-volumes") }}
{{- end }}
