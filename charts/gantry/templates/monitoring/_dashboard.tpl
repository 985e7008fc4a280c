{{/*
The ending of this release's dashboard uids, titles and file names; empty for the first release. Grafana stops
provisioning when two dashboards share a uid or a title.

Each release with dashboards records its ending in an annotation of its brokers' Services, because the installer of a
managed cluster may list Services, but no other namespace's ConfigMaps. `.Values` remembers the answer.
*/}}
{{- define "gantry.dashboard.suffix" -}}
{{- if not (hasKey .Values "dashboardSuffix") -}}
{{- $_ := set .Values "dashboardSuffix" (.Values.monitoring.dashboard.suffix | default "") -}}
{{- if not .Values.dashboardSuffix -}}
{{- $_ := set .Values "dashboardSuffix" (include "gantry.dashboard.generatedSuffix" .) -}}
{{- end -}}
{{- end -}}
{{- .Values.dashboardSuffix -}}
{{- end -}}

{{- define "gantry.dashboard.generatedSuffix" -}}
{{- $id := printf "%s/%s" .Release.Namespace .Release.Name -}}
{{- $generated := sha256sum $id | trunc 8 -}}
{{- $plain := lookup "v1" "ConfigMap" (.Values.monitoring.dashboard.namespace | default .Release.Namespace) (printf "%s-dashboard" (include "gantry.fullname" .)) -}}
{{- $releases := include "gantry.dashboard.releases" (lookup "v1" "Service" .Release.Namespace "") | fromJson -}}
{{- $own := get $releases $id | default dict -}}
{{- $isNew := not (or (hasKey $own "suffix") (eq (dig "metadata" "annotations" "meta.helm.sh/release-namespace" "" $plain) .Release.Namespace)) -}}
{{/* An upgrade that leaves the dashboards on must not need rights outside the namespace. */}}
{{- if or .Values.managedBy (and $isNew .Values.checkStorageClass) -}}
{{- $releases = include "set checkStorageClass=false where Helm may not list the Services of all namespaces" . | fromJson -}}
{{- end -}}
{{- $yields := or (eq (get $own "suffix") $generated) (and $isNew $plain) -}}
{{- range $otherId, $other := omit $releases $id -}}
{{- if not (hasKey $other "suffix") -}}
{{/* An earlier chart records nothing, so that release may have the plain names. */}}
{{- $yields = or $yields $isNew -}}
{{- else if not $other.suffix -}}
{{/* If two releases took the plain names at the same time, the older one keeps them. */}}
{{- $yields = or $yields (ne (dig "suffix" "none" $own) "") (lt (print $other.created $otherId) (print $own.created $id)) -}}
{{- end -}}
{{- end -}}
{{- if $yields }}{{ $generated }}{{ end -}}
{{- end -}}

{{/* From a list of Services, as JSON: {"NAMESPACE/RELEASE": {"created": TIME, "suffix": TEXT, if it records one}}. */}}
{{- define "gantry.dashboard.releases" -}}
{{- $releases := dict -}}
{{- range .items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- if and (hasKey $labels "gantry.dev/metrics") (hasKey $labels "gantry.dev/broker-set") -}}
{{- $release := dict "created" .metadata.creationTimestamp -}}
{{- if hasKey (.metadata.annotations | default dict) "gantry.dev/dashboard-suffix" -}}
{{- $_ := set $release "suffix" (get .metadata.annotations "gantry.dev/dashboard-suffix") -}}
{{- end -}}
{{- $id := printf "%s/%s" .metadata.namespace (get $labels "app.kubernetes.io/instance") -}}
{{- if not (hasKey $releases $id) }}{{ $_ := set $releases $id $release }}{{ end -}}
{{- end -}}
{{- end -}}
{{- toJson $releases -}}
{{- end -}}

{{/* Helm shows this name if the lookup is forbidden. */}}
{{- define "set checkStorageClass=false where Helm may not list the Services of all namespaces" -}}
{{- include "gantry.dashboard.releases" (lookup "v1" "Service" "" "") -}}
{{- end -}}
