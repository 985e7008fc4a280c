{{/*
Clients outside of the cluster. Each broker set has a Service of its own, which selects the leader, so that its address
stays when another member leads. Of a set: (dict "root" $ "set" N).
*/}}

{{- define "gantry.external.service" -}}{{ include "gantry.set.name" . }}-external{{- end -}}
{{- define "gantry.external.namesrv" -}}{{ include "gantry.namesrv.name" . }}-external{{- end -}}

{{/* Where the set is reached; empty: Kubernetes chooses it. */}}
{{- define "gantry.external.port" -}}
{{- $external := .root.Values.external -}}
{{- if eq $external.type "LoadBalancer" -}}
{{- include "gantry.port.remoting" . -}}
{{- else if lt (int .set) (len $external.nodePorts) -}}
{{- int (index $external.nodePorts .set) -}}
{{- end -}}
{{- end -}}

{{/* external.address for that set, with what is known by now. */}}
{{- define "gantry.external.address" -}}
{{- $address := replace "$SET" (toString .set) .root.Values.external.address -}}
{{- $port := include "gantry.external.port" . -}}
{{- if $port -}}{{- $address = replace "$PORT" $port $address -}}{{- end -}}
{{- $address -}}
{{- end -}}

{{/* Not empty: the rest stands in the Service, and the sidecar looks there. */}}
{{- define "gantry.external.found" -}}
{{- if and .root.Values.external.enabled (contains "$" (include "gantry.external.address" .)) -}}true{{- end -}}
{{- end -}}

{{/* JSON list: names of the Services that sidecars look at. */}}
{{- define "gantry.external.lookedAt" -}}
{{- $names := list -}}
{{- range $set := include "gantry.sets" . | fromJsonArray -}}
{{- $ctx := dict "root" $ "set" (int $set) -}}
{{- if include "gantry.external.found" $ctx -}}{{- $names = append $names (include "gantry.external.service" $ctx) -}}{{- end -}}
{{- end -}}
{{- toJson $names -}}
{{- end -}}

{{/* JSON list: names of the Services whose node ports Kubernetes chooses, unless the fast one is known to be in its place. */}}
{{- define "gantry.external.unpaired" -}}
{{- $names := list -}}
{{- range $set := include "gantry.sets" . | fromJsonArray -}}
{{- $ctx := dict "root" $ "set" (int $set) -}}
{{- if and $.Values.external.enabled (not (include "gantry.external.port" $ctx)) -}}
{{- $name := include "gantry.external.service" $ctx -}}
{{- $ports := dict -}}
{{- range dig "spec" "ports" list (lookup "v1" "Service" $.Release.Namespace $name) -}}
{{- $_ := set $ports .name .nodePort -}}
{{- end -}}
{{- if ne (sub (int $ports.remoting) (int $ports.fast)) 2 -}}{{- $names = append $names $name -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $names -}}
{{- end -}}

{{/* What both kinds of Services have in common: (dict "root" $). */}}
{{- define "gantry.external.spec" -}}
{{- $external := .root.Values.external -}}
type: {{ $external.type }}
{{- if eq $external.type "LoadBalancer" }}
{{- with $external.loadBalancerClass }}
loadBalancerClass: {{ . }}
{{- end }}
{{- with $external.sourceRanges }}
loadBalancerSourceRanges:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "gantry.validate.external" -}}
{{- if .Values.external.enabled -}}
{{- if not .Values.sidecar.enabled -}}
{{- include "gantry.refuse" "external.enabled: the external Services select the leader by a label that the sidecar sets; set sidecar.enabled=true" -}}
{{- end -}}
{{- include "gantry.validate.nodePorts" . -}}
{{- include "gantry.validate.externalAddress" . -}}
{{- end -}}
{{- end -}}

{{- define "gantry.validate.nodePorts" -}}
{{- $external := .Values.external -}}
{{- $sets := int .Values.broker.sets -}}
{{- if and $external.nodePorts (ne $external.type "NodePort") -}}
{{- include "gantry.refuse" (printf "external.nodePorts: only for external.type=NodePort, not %s" $external.type) -}}
{{- end -}}
{{- if and $external.nodePorts (ne (len $external.nodePorts) $sets) -}}
{{- include "gantry.refuse" (printf "external.nodePorts: %d port(s) for %d broker set(s); list one port per set, or none" (len $external.nodePorts) $sets) -}}
{{- end -}}
{{- $taken := dict -}}
{{- if int $external.namesrv.nodePort -}}
{{- $_ := set $taken (toString (int $external.namesrv.nodePort)) "external.namesrv.nodePort" -}}
{{- end -}}
{{- range $set, $port := $external.nodePorts -}}
{{- range list (list (int $port) (printf "set %d" $set)) (list (sub (int $port) 2) (printf "the VIP channel of set %d (its node port minus 2)" $set)) -}}
{{- $number := toString (first .) -}}
{{- $what := last . -}}
{{- if hasKey $taken $number -}}
{{- include "gantry.refuse" (printf "external.nodePorts: %s is used twice, by %s and %s" $number (get $taken $number) $what) -}}
{{- end -}}
{{- $_ := set $taken $number $what -}}
{{- end -}}
{{- end -}}
{{- if and $taken $external.checkNodePorts -}}
{{- range $service := default list (include "set external.checkNodePorts=false where Helm may not list all Services" . | fromJson).items -}}
{{- $labels := default dict $service.metadata.labels -}}
{{- $ours := and (eq $service.metadata.namespace $.Release.Namespace) (eq (toString (get $labels "app.kubernetes.io/instance")) $.Release.Name) -}}
{{- range $service.spec.ports -}}
{{- $number := toString (int .nodePort) -}}
{{- if and (not $ours) (hasKey $taken $number) -}}
{{- include "gantry.refuse" (printf "node port %s, for %s, belongs to Service %s in namespace %s. Choose another port, or leave it unset so that Kubernetes assigns one" $number (get $taken $number) $service.metadata.name $service.metadata.namespace) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Helm shows this name if the lookup is forbidden. */}}
{{- define "set external.checkNodePorts=false where Helm may not list all Services" -}}
{{- lookup "v1" "Service" "" "" | toJson -}}
{{- end -}}

{{/* What Kubernetes will fill in differs from set to set: a load balancer's host, a free port of the nodes. */}}
{{- define "gantry.validate.externalAddress" -}}
{{- $address := .Values.external.address -}}
{{- if not (regexMatch "^([A-Za-z0-9.-]|\\$HOST|\\$SET)+:(\\$PORT|[0-9]+)$" $address) -}}
{{- include "gantry.refuse" (printf "external.address: %q; expected host:port, which may contain $SET, $HOST and $PORT, e.g. mq-$SET.example.com:$PORT" $address) -}}
{{- end -}}
{{- $taken := dict -}}
{{- range $set := until (int .Values.broker.sets) -}}
{{- $own := include "gantry.external.address" (dict "root" $ "set" $set) -}}
{{- $seen := replace "$PORT" (printf "$PORT of set %d" $set) $own -}}
{{- if eq $.Values.external.type "LoadBalancer" -}}{{- $seen = replace "$HOST" (printf "$HOST of set %d" $set) $seen -}}{{- end -}}
{{- if hasKey $taken $seen -}}
{{- include "gantry.refuse" (printf "external.address: %q gives sets %d and %d the same address, %s; include $SET in it" $address (get $taken $seen) $set $own) -}}
{{- end -}}
{{- $_ := set $taken $seen $set -}}
{{- end -}}
{{- end -}}
