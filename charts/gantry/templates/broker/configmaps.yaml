{{- range $set := include "gantry.sets" . | fromJsonArray }}
{{- $ctx := dict "root" $ "set" (int $set) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry.set.name" $ctx }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
data:
  {{- with include "gantry.upgrade.held" (merge (dict "kind" "configMap") $ctx) }}
  {{- (fromYaml .).data | toYaml | nindent 2 }}
  {{- else }}
  {{- with include "gantry.upgrade.levelEntry" $ }}
  {{ . }}
  {{- end }}
  broker.yaml: |
    # The chart's own.
    {{- include "gantry.set.ownConfig" (merge (dict "forming" true) $ctx) | nindent 4 }}
    # broker.config of the values.
    {{- include "gantry.set.config" $ctx | nindent 4 }}
  {{- end }}
{{- end }}
