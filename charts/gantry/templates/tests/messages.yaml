{{- /* Applied with kubectl, the Pod would run at once, and could not be changed by the next apply. */}}
{{- if and .Values.tests.enabled (include "gantry.seesCluster" .) }}
# helm test: what a client does first. Sends through the NameServers' Service to the leader of every
# broker set, and reads the same messages back.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "gantry.fullname" . }}-test-messages
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with include "gantry.imagePullSecrets" . }}
  {{- . | nindent 2 }}
  {{- end }}
  securityContext:
    {{- include "gantry.podSecurityContext" . | nindent 4 }}
  containers:
    - name: test
      image: {{ include "gantry.image" (dict "root" . "image" .Values.tests.image) }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      env:
        - name: NAMESRV_ADDR
          value: {{ include "gantry.clientAddress" . | quote }}
        - name: MESSAGES
          value: {{ mul 8 (int .Values.broker.sets) | quote }}
        {{- if include "gantry.security.enabled" . }}
        {{- include "gantry.security.administrator" . | nindent 8 }}
        {{- end }}
      command: [/bin/bash, -euo, pipefail, -c]
      args:
        - |
          topic=HelmTest
          run=$(cat /proc/sys/kernel/random/uuid)
          gantry topic create $topic --queues 4
          # No group consumes these messages, so brokers would keep them, and the log after them.
          trap "gantry topic delete $topic --yes" EXIT
          seq -f "$run-%g" "$MESSAGES" | gantry produce $topic --tag "$run"
          gantry consume $topic --from earliest --tag "$run" --body | sort > /tmp/got
          seq -f "$run-%g" "$MESSAGES" | sort > /tmp/sent
          diff /tmp/sent /tmp/got
          gantry cluster
          echo "$MESSAGES messages sent and received through $NAMESRV_ADDR"
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {memory: 128Mi}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        {{- with include "gantry.security.mounts" (dict "root" . "component" "cli") | trim }}
        {{- . | nindent 8 }}
        {{- end }}
  volumes:
    {{- with include "gantry.security.volumes" (dict "root" . "component" "cli") | trim }}
    {{- . | nindent 4 }}
    {{- end }}
    - name: tmp
      emptyDir:
        sizeLimit: 16Mi
{{- end }}
