suite: configuration files
release: {name: mq, namespace: shop}
capabilities: {majorVersion: 1, minorVersion: 34}
tests:
  - it: names members and NameServers by pod
    template: templates/broker/configmaps.yaml
    set: {clusterDomain: example.internal}
    asserts:
      - matchRegex: {path: 'data["broker.yaml"]', pattern: '"mq-gantry-broker-0-2\.mq-gantry-broker-0\.shop\.svc\.example\.internal:10912"'}
      - matchRegex: {path: 'data["broker.yaml"]', pattern: '"mq-gantry-namesrv-1\.mq-gantry-namesrv-headless\.shop\.svc\.example\.internal:9876"'}
  - it: gives each set a name
    template: templates/broker/configmaps.yaml
    documentIndex: 1
    set: {broker.sets: 2, broker.namePrefix: orders, broker.clusterName: shop}
    asserts:
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'brokerName: "orders-1"'}
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'brokerClusterName: "shop"'}
  - it: advertises the leader Service
    template: templates/broker/configmaps.yaml
    asserts:
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'leaderAdvertisedAddress: "mq-gantry-broker-0-leader\.shop\.svc\.cluster\.local:10911"'}
  - it: advertises no leader Service without a sidecar
    template: templates/broker/configmaps.yaml
    set: {sidecar.enabled: false}
    asserts:
      - notMatchRegex: {path: 'data["broker.yaml"]', pattern: leaderAdvertisedAddress}
  - it: names the one founder of a set of one, so that pods that are added wait for it
    template: templates/broker/configmaps.yaml
    set: {broker.replicas: 1}
    asserts:
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'raftInitialMembers:\n  - "mq-gantry-broker-0-0\.[^\n]*\nraftListenPort'}
  - it: writes numbers, switches, lists and texts as they are meant
    template: templates/broker/configmaps.yaml
    set:
      broker.config: {mappedFileSizeCommitLog: 1073741824, slaveReadEnable: true, deleteWhen: ["04", "16"], messageDelayLevel: 1s 5s}
    asserts:
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'mappedFileSizeCommitLog: "1073741824"'}
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'slaveReadEnable: "true"'}
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'deleteWhen:\n  - "04"\n  - "16"'}
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'messageDelayLevel: "1s 5s"'}
  - it: syncs by default
    template: templates/broker/configmaps.yaml
    asserts:
      - matchRegex: {path: 'data["broker.yaml"]', pattern: 'flushDiskType: "SYNC_FLUSH"'}
  - it: tells the sidecar how long its pod may take
    template: templates/sidecar/configmap.yaml
    set: {broker.terminationGracePeriodSeconds: 300, sidecar.leaderLabel: example.com/leads}
    asserts:
      - matchRegex: {path: 'data["sidecar.yaml"]', pattern: 'stopTimeoutMillis: "298s"'}
      - matchRegex: {path: 'data["sidecar.yaml"]', pattern: 'leaderLabel: "example.com/leads"'}
  - it: keeps what a NameServer writes on its volume
    template: templates/namesrv/configmap.yaml
    set: {namesrv.config.orderMessageEnable: true}
    asserts:
      - matchRegex: {path: 'data["namesrv.yaml"]', pattern: 'kvConfigPath: "/var/lib/gantry/kvConfig.json"'}
      - matchRegex: {path: 'data["namesrv.yaml"]', pattern: 'orderMessageEnable: "true"'}
