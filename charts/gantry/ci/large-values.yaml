# Three sets of five members, required anti-affinity, and most options enabled.
commonLabels: {team: messaging}
image: {registry: registry.example.com/mirror, pullSecrets: [mirror]}
namesrv:
  replicas: 3
  persistence: {enabled: true, storageClass: fast}
  antiAffinity: hard
  config: {orderMessageEnable: true}
broker:
  clusterName: orders
  sets: 3
  replicas: 5
  pdb: {maxUnavailable: 2}
  config:
    flushDiskType: ASYNC_FLUSH
    mappedFileSizeCommitLog: 1073741824
    fileReservedTime: 7d
    deleteWhen: ["04", "16"]
    slaveReadEnable: true
  persistence:
    size: 500Gi
    storageClass: fast
    annotations: {example.com/backup: nightly}
    retention: {whenDeleted: Retain, whenScaled: Delete}
  antiAffinity: hard
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions: [{key: disk, operator: In, values: [nvme]}]
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
      labelSelector: {matchLabels: {app.kubernetes.io/component: broker}}
  nodeSelector: {pool: messaging}
  tolerations: [{key: messaging, operator: Exists, effect: NoSchedule}]
  priorityClassName: messaging
  podAnnotations: {example.com/note: broker}
  podLabels: {example.com/tier: data}
  extraEnv: [{name: TZ, value: UTC}]
serviceAccount: {annotations: {example.com/role: messaging}}
monitoring:
  serviceMonitor: {enabled: true, labels: {release: prometheus}, exporter: {enabled: true, env: production}}
  prometheusRule: {enabled: true, labels: {release: prometheus}, alertLabels: {team: messaging}}
  dashboard: {enabled: true, annotations: {grafana_folder: Messaging}}
networkPolicy:
  enabled: true
  clients: [{namespaceSelector: {matchLabels: {messages: "yes"}}}, {ipBlock: {cidr: 192.0.2.0/24}}]
  prometheus: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}, podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}}]
  egress: [{to: [{ipBlock: {cidr: 10.96.0.1/32}}], ports: [{port: 443}]}]
external:
  enabled: true
  nodeAddress: ExternalIP
  nodePorts: [30911, 31911, 32911]
  namesrv: {nodePort: 30876, annotations: {example.com/note: outside}}
