suite: clients outside of the cluster
release: {name: mq, namespace: shop}
capabilities: {majorVersion: 1, minorVersion: 34}
templates: [templates/external/services.yaml, templates/external/roles.yaml, templates/broker/configmaps.yaml, templates/namesrv/configmap.yaml, templates/broker/statefulsets.yaml, templates/namesrv/statefulset.yaml, templates/namesrv/networkpolicy.yaml]
tests:
  - it: opens nothing unless asked
    templates: [templates/external/services.yaml, templates/external/roles.yaml]
    asserts:
      - hasDocuments: {count: 0}
  - it: has an address for each broker set, which follows the leader, and one for the NameServers
    template: templates/external/services.yaml
    set: {external.enabled: true, broker.sets: 2}
    asserts:
      - hasDocuments: {count: 3}
      - equal: {path: metadata.name, value: mq-gantry-broker-1-external}
        documentIndex: 1
      - equal: {path: spec.type, value: NodePort}
        documentIndex: 1
      - equal: {path: 'spec.selector["gantry.dev/leader"]', value: "true"}
        documentIndex: 1
      - equal: {path: 'spec.selector["gantry.dev/broker-set"]', value: broker-1}
        documentIndex: 1
      - lengthEqual: {path: spec.ports, count: 3}
        documentIndex: 1
      - equal: {path: metadata.name, value: mq-gantry-namesrv-external}
        documentIndex: 2
      - equal: {path: "spec.ports[0].targetPort", value: external}
        documentIndex: 2
      - notExists: {path: "spec.ports[0].nodePort"}
        documentIndex: 2
  - it: takes the fast port with a fixed one
    template: templates/external/services.yaml
    set: {external.enabled: true, broker.sets: 2, external.nodePorts: [30911, 31911], external.namesrv.nodePort: 30876}
    asserts:
      - equal: {path: "spec.ports[0].nodePort", value: 31911}
        documentIndex: 1
      - equal: {path: "spec.ports[1].nodePort", value: 31909}
        documentIndex: 1
      - equal: {path: "spec.ports[0].nodePort", value: 30876}
        documentIndex: 2
  - it: asks for load balancers
    template: templates/external/services.yaml
    set:
      external: {enabled: true, type: LoadBalancer, sourceRanges: [198.51.100.0/24], annotations: {external-dns.alpha.kubernetes.io/hostname: mq-$SET.example.com}}
    asserts:
      - equal: {path: spec.type, value: LoadBalancer}
        documentIndex: 0
      - equal: {path: spec.loadBalancerSourceRanges, value: [198.51.100.0/24]}
        documentIndex: 0
      - equal: {path: 'metadata.annotations["external-dns.alpha.kubernetes.io/hostname"]', value: mq-0.example.com}
        documentIndex: 0
      - equal: {path: "spec.ports[1].port", value: 10909}
        documentIndex: 0
  - it: tells brokers an address that is known
    template: templates/broker/configmaps.yaml
    set: {external.enabled: true, external.type: LoadBalancer, external.address: "mq-$SET.example.com:$PORT", broker.sets: 2}
    asserts:
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'leaderExternalAddress: "mq-1\.example\.com:10911"'}
        documentIndex: 1
  - it: asks nobody for an address that is known
    template: templates/external/roles.yaml
    set: {external.enabled: true, external.address: "mq.example.com:$PORT", external.nodePorts: [30911]}
    asserts:
      - hasDocuments: {count: 0}
  - it: lets the sidecar find any other address
    template: templates/broker/statefulsets.yaml
    set: {external.enabled: true, external.address: "mq.example.com:$PORT"}
    asserts:
      - contains: {path: "spec.template.spec.containers[1].args", content: externalService=mq-gantry-broker-0-external}
      - contains: {path: "spec.template.spec.containers[1].args", content: "externalAddress=mq.example.com:$PORT"}
  - it: lets sidecars read those Services and no others
    template: templates/external/roles.yaml
    documentIndex: 0
    set: {external.enabled: true}
    asserts:
      - hasDocuments: {count: 2}
      - equal: {path: "rules[0].resources", value: [services]}
      - equal: {path: "rules[0].verbs", value: [get]}
      - equal: {path: "rules[0].resourceNames", value: [mq-gantry-broker-0-external]}
  - it: reads nodes only when asked to
    template: templates/external/roles.yaml
    documentIndex: 2
    set: {external.enabled: true, external.nodeAddress: ExternalIP}
    asserts:
      - isKind: {of: ClusterRole}
      - equal: {path: metadata.name, value: shop-mq-gantry-external}
      - equal: {path: "rules[0].resources", value: [nodes]}
  - it: has NameServers listen for clients outside
    template: templates/namesrv/configmap.yaml
    set: {external.enabled: true}
    asserts:
      - matchRegex: {path: 'data["namesrv.yaml"]', pattern: 'externalListenPort: "9877"'}
  - it: names that port
    template: templates/namesrv/statefulset.yaml
    set: {external.enabled: true}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].ports", content: {name: external, containerPort: 9877}}
  - it: lets clients outside through a NetworkPolicy that names them
    template: templates/namesrv/networkpolicy.yaml
    set: {external.enabled: true, networkPolicy.enabled: true, networkPolicy.clients: [{ipBlock: {cidr: 198.51.100.0/24}}]}
    asserts:
      - contains: {path: spec.ingress, content: {from: [{ipBlock: {cidr: 198.51.100.0/24}}], ports: [{protocol: TCP, port: 9876}, {protocol: TCP, port: 9877}]}}
---
suite: notes for clients outside of the cluster
release: {name: mq, namespace: shop}
capabilities: {majorVersion: 1, minorVersion: 34}
templates: [templates/NOTES.txt]
tests:
  - it: asks for the port that Kubernetes chose
    set: {external.enabled: true}
    asserts:
      - matchRegexRaw: {pattern: 'export NAMESRV_ADDR=\$\(kubectl get nodes .*"InternalIP".*\):\$\(kubectl -n shop get service mq-gantry-namesrv-external -o jsonpath=''\{.spec.ports\[0\].nodePort\}''\)\n'}
  - it: knows a fixed port
    set: {external.enabled: true, external.nodeAddress: ExternalIP, external.namesrv.nodePort: 30876}
    asserts:
      - matchRegexRaw: {pattern: 'export NAMESRV_ADDR=\$\(kubectl get nodes .*"ExternalIP".*\):30876\n'}
  - it: asks for the address of the load balancer
    set: {external.enabled: true, external.type: LoadBalancer}
    asserts:
      - matchRegexRaw: {pattern: 'export NAMESRV_ADDR=\$\(kubectl -n shop get service mq-gantry-namesrv-external -o jsonpath=.*loadBalancer.*\):9876\n'}
---
suite: external addresses that are refused
release: {name: mq, namespace: shop}
capabilities: {majorVersion: 1, minorVersion: 34}
template: templates/namesrv/configmap.yaml
tests:
  - it: one address for two sets
    set: {external.enabled: true, external.type: LoadBalancer, external.address: "mq.example.com:$PORT", broker.sets: 2}
    asserts:
      - failedTemplate: {errorPattern: "gives sets 0 and 1 the same address, mq.example.com:10911; include \\$SET in it"}
  - it: one address with a port of its own for each set
    set: {external.enabled: true, external.address: "mq.example.com:$PORT", broker.sets: 2}
    asserts:
      - notFailedTemplate: {}
  - it: an address without a port
    set: {external.enabled: true, external.address: mq-$SET.example.com}
    asserts:
      - failedTemplate: {errorPattern: "expected host:port, which may contain \\$SET, \\$HOST and \\$PORT"}
  - it: a node port twice
    set: {external.enabled: true, broker.sets: 2, external.nodePorts: [30911, 30911]}
    asserts:
      - failedTemplate: {errorPattern: "30911 is used twice, by set 0 and set 1"}
  - it: a node port that another set's fast port takes
    set: {external.enabled: true, broker.sets: 2, external.nodePorts: [30911, 30913]}
    asserts:
      - failedTemplate: {errorPattern: "30911 is used twice, by set 0 and the VIP channel of set 1"}
  - it: the NameServers' node port again
    set: {external.enabled: true, external.nodePorts: [30876], external.namesrv.nodePort: 30876}
    asserts:
      - failedTemplate: {errorPattern: "30876 is used twice, by external.namesrv.nodePort and set 0"}
  - it: fewer node ports than sets
    set: {external.enabled: true, broker.sets: 2, external.nodePorts: [30911]}
    asserts:
      - failedTemplate: {errorPattern: "1 port\\(s\\) for 2 broker set\\(s\\)"}
  - it: node ports of load balancers
    set: {external.enabled: true, external.type: LoadBalancer, external.nodePorts: [30911]}
    asserts:
      - failedTemplate: {errorPattern: "only for external.type=NodePort, not LoadBalancer"}
  - it: a leader that nobody labels
    set: {external.enabled: true, sidecar.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "set sidecar.enabled=true"}
