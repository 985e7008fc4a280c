{{- if and .Values.sidecar.freeLostVolumes .Values.rbac.create (not .Values.managedBy) }}
{{- $name := printf "%s-%s-lost-volumes" .Release.Namespace (include "gantry.fullname" .) }}
# The leader's sidecar checks that the node of a volume is gone, and keeps the volume before it deletes the claim.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
