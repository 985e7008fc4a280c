{{/* The operator: one for each release. */}}

{{- define "gantry.operator.name" -}}{{ include "gantry.fullname" . }}-operator{{- end -}}

{{- define "gantry.operator.selectorLabels" -}}
{{ include "gantry.selectorLabels" . }}
app.kubernetes.io/component: operator
{{- end -}}

{{- define "gantry.operator.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}{{ include "gantry.operator.name" . }}{{- else -}}{{ include "gantry.serviceAccountName" . }}{{- end -}}
{{- end -}}

{{/* The name of the release's GantryCluster. */}}
{{- define "gantry.operator.cluster" -}}{{ default (include "gantry.fullname" .) .Values.managedBy }}{{- end -}}

{{/* What it may do in each namespace whose resources it serves. charts/gantry-operator has the same rules. */}}
{{- define "gantry.operator.resourceRules" -}}
- apiGroups: [gantry.dev]
  resources: [gantrytopics, gantryconsumergroups, gantryusers]
  verbs: [get, list, watch]
- apiGroups: [gantry.dev]
  resources: [gantrytopics/status, gantryconsumergroups/status, gantryusers/status]
  verbs: [patch]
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
{{- if .Values.operator.scaler.tlsSecret }}
# The scaler's CA, which KEDA reads in the namespace of each group.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create]
{{- end }}
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch]
{{- end -}}

{{- define "gantry.operator.scalerTlsPath" -}}/etc/gantry-scaler-tls{{- end -}}

{{/* operator.yaml */}}
{{- define "gantry.operator.config" -}}
{{- $names := list -}}
{{- range $set := until (int .Values.broker.sets) -}}
{{- $names = append $names (include "gantry.set.brokerName" (dict "root" $ "set" $set)) -}}
{{- end -}}
{{- $leaving := list -}}
{{- range $set := include "gantry.sets.leaving" . | fromJsonArray -}}
{{- $ctx := dict "root" $ "set" $set -}}
{{- $leaving = append $leaving (printf "%s=%s" (include "gantry.set.brokerName" $ctx) (include "gantry.set.name" $ctx)) -}}
{{- end -}}
{{- $own := dict
  "clusterResource" (include "gantry.operator.cluster" .)
  "releaseName" .Release.Name
  "namesrvAddr" (include "gantry.namesrv.addresses" . | fromJsonArray)
  "brokerClusterName" .Values.broker.clusterName
  "brokerNames" $names
  "httpPort" (include "gantry.port.operatorHttp" .)
  "scalerPort" (include "gantry.port.scaler" .)
  "scalerAddress" (printf "%s.%s:%s" (include "gantry.operator.name" .) (include "gantry.serviceDomain" .) (include "gantry.port.scaler" .)) -}}
{{- with .Values.operator.scaler.tlsSecret -}}
{{- $_ := set $own "scalerTlsPath" (include "gantry.operator.scalerTlsPath" $) -}}
{{- $_ := set $own "scalerTlsSecret" . -}}
{{- end -}}
{{- if .Values.managedBy }}{{ $_ := set $own "managed" true }}{{ else }}{{ $_ := set $own "ownerConfigMap" (include "gantry.operator.name" .) }}{{ end -}}
{{- with .Values.allowedNamespaces }}{{ $_ := set $own "allowedNamespaces" . }}{{ end -}}
{{- with .Values.site.name }}{{ $_ := set $own "siteName" . }}{{ end -}}
{{- with .Values.broker.dropSets }}{{ $_ := set $own "droppedBrokers" . }}{{ end -}}
{{- if include "gantry.backup.place" .Values.backup -}}
{{- $own = merge $own (dict "backupCronJob" (include "gantry.backup.name" .) "backupsKept" .Values.backup.keep) -}}
{{- end -}}
{{- if $leaving }}{{ $_ := set $own "leavingBrokers" $leaving }}{{ end -}}
{{- $own = merge $own (include "gantry.security.config" (dict "root" . "component" "operator") | fromJson) -}}
{{- include "gantry.config.lines" (merge $own .Values.operator.config) -}}
{{- end -}}
