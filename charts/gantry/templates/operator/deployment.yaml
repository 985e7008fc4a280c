{{- if .Values.operator.enabled }}
{{- $values := .Values.operator }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "gantry.operator.name" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  replicas: {{ $values.replicas }}
  selector:
    matchLabels:
      {{- include "gantry.operator.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "gantry.operator.selectorLabels" . | nindent 8 }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: operator
        checksum/config: {{ include "gantry.operator.config" . | sha256sum }}
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "gantry.operator.serviceAccountName" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with include "gantry.imagePullSecrets" . }}
      {{- . | nindent 6 }}
      {{- end }}
      securityContext:
        {{- include "gantry.podSecurityContext" . | nindent 8 }}
      {{- include "gantry.pod.scheduling" (dict "values" $values "selector" (include "gantry.operator.selectorLabels" .)) | nindent 6 }}
      containers:
        - name: operator
          image: {{ include "gantry.image" (dict "root" . "image" $values.image) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [-c, /etc/gantry/operator.yaml]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- if include "gantry.security.enabled" . }}
            # To transfer leaderships.
            - {name: GANTRY_HTTP_TOKEN_FILE, value: /etc/gantry-http/token}
            # The administrator's password follows it.
            - {name: GANTRY_ACCESS_SECRET, value: {{ include "gantry.security.secret" . | quote }}}
            {{- end }}
            {{- with $values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: {{ include "gantry.port.operatorHttp" . }}}
            - {name: scaler, containerPort: {{ include "gantry.port.scaler" . }}}
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml $values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/gantry, readOnly: true}
            - {name: api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            {{- with include "gantry.security.mounts" (dict "root" . "component" "operator") | trim }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- if $values.scaler.tlsSecret }}
            - {name: scaler-tls, mountPath: {{ include "gantry.operator.scalerTlsPath" . }}, readOnly: true}
            {{- end }}
        {{- if include "gantry.console.runs" . }}
        {{- include "gantry.console.container" . | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "gantry.operator.name" . }}
        {{- with include "gantry.security.volumes" (dict "root" . "component" "operator") | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- with $values.scaler.tlsSecret }}
        - name: scaler-tls
          secret:
            secretName: {{ . }}
        {{- end }}
        {{- with and (include "gantry.console.runs" .) (include "gantry.console.volumes" . | trim) }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- include "gantry.apiAccess" . | nindent 8 }}
{{- end }}
