{{- $values := .Values.broker }}
{{- include "gantry.validate.shrink" . }}
{{- range $set := include "gantry.sets" . | fromJsonArray }}
{{- $ctx := dict "root" $ "set" (int $set) }}
{{- include "gantry.validate.volumes" (dict "root" $ "name" (include "gantry.set.name" $ctx) "what" "broker.persistence" "persistence" $values.persistence "claim" "store" "instead" "install a new release and migrate the topics") }}
{{- if not (include "gantry.restore.pending" $) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "gantry.set.name" $ctx }}
  labels:
    {{- include "gantry.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
    gantry.dev/broker-set: {{ include "gantry.set.brokerName" $ctx }}
  {{- if $.Values.sidecar.freeLostVolumes }}
  # Not in the pods' template, because no pod is restarted while a member is missing.
  annotations:
    gantry.dev/free-lost-volumes: "true"
  {{- end }}
spec:
  replicas: {{ $values.replicas }}
  serviceName: {{ include "gantry.set.name" $ctx }}
  podManagementPolicy: Parallel
  minReadySeconds: {{ $values.minReadySeconds }}
  updateStrategy:
    {{- if eq (include "gantry.set.restartedBySidecar" $) "true" }}
    # The sidecars replace pods of an earlier template: they know whom the set can spare.
    type: OnDelete
    # The API server may have filled this in for the other type, and refuses it for this one.
    rollingUpdate: null
    {{- else }}
    type: RollingUpdate
    {{- end }}
  {{- if $values.persistence.enabled }}
  persistentVolumeClaimRetentionPolicy:
    {{- toYaml $values.persistence.retention | nindent 4 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "gantry.set.selectorLabels" $ctx | nindent 6 }}
  template:
    {{- with include "gantry.upgrade.held" (merge (dict "kind" "statefulSet") $ctx) }}
    {{- (fromYaml .).spec.template | toYaml | nindent 4 }}
    {{- else }}
    metadata:
      labels:
        {{- include "gantry.set.selectorLabels" $ctx | nindent 8 }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: broker
        checksum/config: {{ include "gantry.set.checksum" $ctx }}
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "gantry.serviceAccountName" $ }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $values.terminationGracePeriodSeconds }}
      {{- with include "gantry.imagePullSecrets" $ }}
      {{- . | nindent 6 }}
      {{- end }}
      securityContext:
        {{- include "gantry.podSecurityContext" $ | nindent 8 }}
      {{- include "gantry.pod.scheduling" (dict "values" $values "selector" (include "gantry.set.selectorLabels" $ctx)) | nindent 6 }}
      containers:
        {{- include "gantry.container.broker" $ctx | nindent 8 }}
        {{- if $.Values.sidecar.enabled }}
        {{- include "gantry.container.sidecar" $ctx | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "gantry.set.name" $ctx }}
        {{- if $values.memberSecret.enabled }}
        - name: member-secret
          secret:
            secretName: {{ include "gantry.memberSecret" $ }}
            defaultMode: 0440
            items:
              - {key: secret, path: secret}
        {{- end }}
        {{- with $.Values.tier.s3.caSecret }}
        - name: bucket-ca
          secret:
            secretName: {{ quote . }}
            items:
              - {key: ca.crt, path: ca.crt}
        {{- end }}
        {{- with $.Values.site.secret }}
        - name: site
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
            items:
              - {key: username, path: username}
              - {key: password, path: password}
              - {key: ca.crt, path: ca.crt}
        {{- end }}
        {{- with include "gantry.security.volumes" (dict "root" $ "component" "broker" "set" $ctx.set) | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- if $.Values.sidecar.enabled }}
        {{- include "gantry.sidecar.volumes" $ | nindent 8 }}
        {{- end }}
        {{- if not $values.persistence.enabled }}
        - name: store
          emptyDir:
            sizeLimit: {{ $values.persistence.size }}
        {{- end }}
    {{- end }}
  {{- if $values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: store
        labels:
          {{- include "gantry.set.selectorLabels" $ctx | nindent 10 }}
        {{- with $values.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml $values.persistence.accessModes | nindent 10 }}
        {{- with $values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ include "gantry.set.volumeSize" $ctx }}
  {{- end }}
{{- end }}
{{- end }}
