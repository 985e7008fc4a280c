{{/*
What keeps an upgrade reversible (docs/internals/adr/0058-an-upgrade-can-be-undone.md). The limit of the feature level is a file that an
environment variable names: a file can change without a restart.
*/}}

{{- define "gantry.upgrade.version" -}}
{{- coalesce .Values.broker.image.digest .Values.broker.image.tag .Values.image.tag .Chart.AppVersion -}}
{{- end -}}

{{/* Empty: there is no limit. Each version has its own file, so a pod that is about to be replaced finds none, and keeps its level. */}}
{{- define "gantry.upgrade.levelFile" -}}
{{- if or .Values.managedBy (hasKey .Values.broker.config "maxFeatureLevel") -}}
max-feature-level-{{ include "gantry.upgrade.version" . | sha256sum | trunc 12 }}
{{- end -}}
{{- end -}}

{{/* The file as an entry of a ConfigMap. There is none while the cluster operator does not know the level to keep. */}}
{{- define "gantry.upgrade.levelEntry" -}}
{{- $upgrade := default dict .Values.managedUpgrade -}}
{{- $file := include "gantry.upgrade.levelFile" . -}}
{{- if and $file (or $upgrade.featureLevel (not $upgrade.from)) -}}
{{ $file }}: {{ include "gantry.config.scalar" (coalesce $upgrade.featureLevel .Values.broker.config.maxFeatureLevel "0") | nospace }}
{{- end -}}
{{- end -}}

{{/* The manifest that a set keeps until its wave, or nothing: (dict "root" $ "set" N "kind" "statefulSet" or "configMap"). */}}
{{- define "gantry.upgrade.held" -}}
{{- dig "heldSets" (include "gantry.set.name" .) .kind "" (default dict .root.Values.managedUpgrade) -}}
{{- end -}}

{{- define "gantry.validate.upgrade" -}}
{{- if and .Values.managedBy (hasKey .Values.broker.config "maxFeatureLevel") -}}
{{- include "gantry.refuse" "broker.config.maxFeatureLevel: the cluster operator keeps the feature level until it finalizes an upgrade; remove the key" -}}
{{- end -}}
{{- $level := int .Values.broker.config.maxFeatureLevel -}}
{{- if and (gt $level 0) (lt $level 19) -}}
{{- include "gantry.refuse" "broker.config.maxFeatureLevel: this release raises every broker set to 19; write that level" -}}
{{- end -}}
{{- end -}}
