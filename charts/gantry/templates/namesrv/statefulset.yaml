{{- if .Values.namesrv.enabled }}
{{- $values := .Values.namesrv }}
{{- include "gantry.validate.volumes" (dict "root" . "name" (include "gantry.namesrv.name" .) "what" "namesrv.persistence" "persistence" $values.persistence "claim" "data" "instead" (printf "delete StatefulSet %s, and its claims data-%s-N with the key-value table if there are any, and upgrade again" (include "gantry.namesrv.name" .) (include "gantry.namesrv.name" .))) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "gantry.namesrv.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: namesrv
spec:
  replicas: {{ $values.replicas }}
  serviceName: {{ include "gantry.namesrv.headless" . }}
  podManagementPolicy: Parallel
  # Brokers register at one that was restarted within two seconds: only then may the next one go.
  minReadySeconds: {{ $values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "gantry.namesrv.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "gantry.namesrv.selectorLabels" . | nindent 8 }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "gantry.namesrv.config" . | sha256sum }}
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $values.terminationGracePeriodSeconds }}
      {{- with include "gantry.imagePullSecrets" . }}
      {{- . | nindent 6 }}
      {{- end }}
      securityContext:
        {{- include "gantry.podSecurityContext" . | nindent 8 }}
      {{- include "gantry.pod.scheduling" (dict "values" $values "selector" (include "gantry.namesrv.selectorLabels" .)) | nindent 6 }}
      containers:
        - name: namesrv
          image: {{ include "gantry.image" (dict "root" . "image" $values.image) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [-c, /etc/gantry/namesrv.yaml]
          {{- with $values.extraEnv }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: remoting, containerPort: {{ include "gantry.port.namesrv" . }}}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: {{ include "gantry.port.namesrvExternal" . }}}
            {{- end }}
            - {name: http, containerPort: {{ include "gantry.port.namesrvHttp" . }}}
          startupProbe:
            {{- include "gantry.probe" (dict "probe" $values.probes.startup "path" "/startupz" "port" "http") | nindent 12 }}
          livenessProbe:
            {{- include "gantry.probe" (dict "probe" $values.probes.liveness "path" "/livez" "port" "http") | nindent 12 }}
          readinessProbe:
            {{- include "gantry.probe" (dict "probe" $values.probes.readiness "path" "/readyz" "port" "http") | nindent 12 }}
          {{- /* The Service sends new connections to a terminating pod until every node has updated its rules. */}}
          lifecycle:
            preStop:
              exec:
                command: [sleep, {{ min 5 (div (int $values.terminationGracePeriodSeconds) 2) | quote }}]
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml $values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/gantry, readOnly: true}
            - {name: data, mountPath: /var/lib/gantry}
            {{- with include "gantry.security.mounts" (dict "root" . "component" "namesrv") | trim }}
            {{- . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "gantry.namesrv.name" . }}
        {{- with include "gantry.security.volumes" (dict "root" . "component" "namesrv") | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- if not $values.persistence.enabled }}
        - name: data
          emptyDir:
            sizeLimit: {{ $values.persistence.size }}
        {{- end }}
  {{- if $values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "gantry.namesrv.selectorLabels" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $values.persistence.size }}
  {{- end }}
{{- end }}
