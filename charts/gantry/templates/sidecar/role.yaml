{{- if and .Values.sidecar.enabled .Values.rbac.create }}
# Each sidecar labels its own pod and posts Events about it; that of a leader looks after the pods of its broker set. The
# Role names the objects of this release, no others, and as many pods as a set may ever have, so that pods that are added
# have their rights already. What is created has no name that a Role could limit.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "gantry.fullname" . }}-broker
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, patch{{ if .Values.sidecar.manageMembers }}, delete{{ end }}]
    resourceNames:
      {{- include "gantry.sidecar.pods" . | nindent 6 }}
  {{- if .Values.sidecar.manageMembers }}
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
    resourceNames:
      {{- include "gantry.sidecar.pods" . | nindent 6 }}
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
    resourceNames:
      {{- range $set := include "gantry.sets" . | fromJsonArray }}
      - {{ include "gantry.set.name" (dict "root" $ "set" $set) }}
      {{- end }}
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
    resourceNames: [{{ .Release.Namespace }}]
  {{- end }}
  {{- if .Values.sidecar.freeLostVolumes }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, delete]
    resourceNames:
      {{- range $pod := include "gantry.sidecar.pods" . | fromYamlArray }}
      - store-{{ $pod }}
      {{- end }}
  {{- end }}
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "gantry.fullname" . }}-broker
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "gantry.fullname" . }}-broker
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
