# The endpoint of gRPC clients. Any member of any set serves them, so a client whose broker has gone finds another one
# at once, also during an election.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.grpc.service" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
spec:
  {{- include "gantry.service.ipFamilies" $ }}
  selector:
    {{- include "gantry.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: broker
  ports:
    - {name: grpc, port: {{ include "gantry.port.grpc" . }}, targetPort: grpc, appProtocol: tcp}
