{{- if and .Values.operator.enabled .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "gantry.operator.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
rules:
  {{- include "gantry.operator.resourceRules" . | nindent 2 }}
  - apiGroups: [gantry.dev]
    resources: [gantryclusters, gantrybackups, gantryswitchovers]
    verbs: [get, list, watch]
  - apiGroups: [gantry.dev]
    resources: [gantryclusters/status, gantrybackups/status, gantryswitchovers/status]
    verbs: [patch]
  {{- if not .Values.managedBy }}
  - apiGroups: [gantry.dev]
    resources: [gantryclusters]
    verbs: [create, patch]
    resourceNames: [{{ include "gantry.operator.cluster" . }}]
  {{- include "gantry.stuckPods.rules" . | nindent 2 }}
  {{- end }}
  # The nodes of the members, and the output of failed backups.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
    resourceNames: [{{ include "gantry.operator.name" . }}]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, update]
    resourceNames: [{{ include "gantry.operator.cluster" . }}-operator]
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
  {{- if include "gantry.backup.place" .Values.backup }}
  - apiGroups: [gantry.dev]
    resources: [gantrybackups]
    verbs: [create, delete]
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [get]
    resourceNames: [{{ include "gantry.backup.name" . }}]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list, create, patch]
  {{- end }}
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
