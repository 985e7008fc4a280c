suite: values that are refused
release: {name: mq, namespace: shop}
capabilities: {majorVersion: 1, minorVersion: 34}
template: templates/namesrv/configmap.yaml
tests:
  - it: a budget that could lose the majority
    set: {broker.pdb.maxUnavailable: 2}
    asserts:
      - failedTemplate: {errorPattern: "2 of 3 members unavailable would break the quorum; use at most 1"}
  - it: a budget that would stop every drain of a node's other pods is no error for a set of one
    set: {broker.replicas: 1}
    asserts:
      - notFailedTemplate: {}
  - it: keys that the chart decides
    set: {broker.config.raftInitialMembers: "a:1"}
    asserts:
      - failedTemplate: {errorPattern: "broker.config.raftInitialMembers: the chart sets this key itself"}
  - it: the cluster's name in two places
    set: {broker.config.brokerClusterName: x}
    asserts:
      - failedTemplate: {errorPattern: "set broker.clusterName instead"}
  - it: a secret that nothing may make
    set: {rbac.create: false}
    asserts:
      - failedTemplate: {errorPattern: "name it in broker.memberSecret.existingSecret"}
  - it: the same of a NameServer
    set: {namesrv.config.listenPort: 1}
    asserts:
      - failedTemplate: {errorPattern: "namesrv.config.listenPort: the chart sets this key itself"}
  - it: the same of a sidecar
    set: {sidecar.config.leaderLabel: x}
    asserts:
      - failedTemplate: {errorPattern: "sidecar.config.leaderLabel: the chart sets this key itself"}
  - it: a drain longer than the pod has
    set: {broker.terminationGracePeriodSeconds: 100}
    asserts:
      - failedTemplate: {errorPattern: "60 s is more than half of broker.terminationGracePeriodSeconds \\(100 s\\)"}
  - it: no NameServers at all
    set: {namesrv.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "list the NameServers in namesrv.addresses"}
