# What `kubectl gantry` needs to run the command line tool in a pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry.fullname" . }}-cli
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: cli
data:
  image: {{ include "gantry.image" (dict "root" . "image" .Values.tests.image) | quote }}
  namesrvAddr: {{ include "gantry.clientAddress" . | quote }}
  overrides: {{ include "gantry.cliOverrides" . | quote }}
