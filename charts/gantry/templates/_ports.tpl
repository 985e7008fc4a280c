{{/* Ports are fixed inside a pod; nothing is gained by moving them there. */}}
{{- define "gantry.port.remoting" -}}10911{{- end -}}
{{- define "gantry.port.fast" -}}10909{{- end -}}
{{- define "gantry.port.grpc" -}}8081{{- end -}}
{{- define "gantry.port.raft" -}}10912{{- end -}}
{{- define "gantry.port.brokerHttp" -}}5557{{- end -}}
{{- define "gantry.port.namesrv" -}}9876{{- end -}}
{{- define "gantry.port.namesrvExternal" -}}9877{{- end -}}
{{- define "gantry.port.namesrvHttp" -}}5558{{- end -}}
{{- define "gantry.port.sidecarHttp" -}}5559{{- end -}}
{{- define "gantry.port.operatorHttp" -}}5560{{- end -}}
{{- define "gantry.port.scaler" -}}5561{{- end -}}
{{- define "gantry.port.console" -}}5580{{- end -}}
