{{- include "gantry.values.complete" . -}}
{{- if and .Values.operator.enabled .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "gantry.operator.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
rules:
  - apiGroups: [gantry.dev]
    resources: [gantryclusters, gantrytopics, gantryconsumergroups, gantryusers]
    verbs: [get, list, watch]
  - apiGroups: [gantry.dev]
    resources: [gantryclusters/status, gantrytopics/status, gantryconsumergroups/status, gantryusers/status]
    verbs: [patch]
  # It makes one GantryCluster. What is applied to a name that does not exist is created, which no Role can limit to a name.
  - apiGroups: [gantry.dev]
    resources: [gantryclusters]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
    resourceNames: [{{ include "gantry.operator.name" . }}]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, update]
    resourceNames: [{{ include "gantry.operator.name" . }}]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  {{- with include "gantry.sets.leaving" . | fromJsonArray }}
  # They go when nobody needs their messages any more.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, delete]
    resourceNames:
      {{- range $set := . }}
      - {{ include "gantry.set.name" (dict "root" $ "set" $set) }}
      {{- end }}
  {{- end }}
  {{- if include "gantry.security.enabled" . }}
  # The passwords of GantryUsers. Their names are not known in advance.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create]
  {{- end }}
  # Of KEDA, where it is installed.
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
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "gantry.operator.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "gantry.operator.name" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry.operator.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
