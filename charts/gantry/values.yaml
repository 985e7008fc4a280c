# SPDX-License-Identifier: Apache-2.0
# Default values. Each value is described in values.schema.json and in
# docs/reference/kubernetes-values.md.
nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local
checkStorageClass: true
commonLabels: {}
managedBy: ""
managedUpgrade: {}
allowedNamespaces: []

image:
  registry: ""
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

namesrv:
  enabled: true
  addresses: []
  replicas: 2
  image:
    repository: gantry/namesrv
    tag: ""
    digest: ""
  config:
    logFormat: json
    waitForFirstBrokerMillis: 40000
  persistence:
    enabled: false
    size: 64Mi
    storageClass: ""
  pdb:
    enabled: true
    maxUnavailable: 1
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 512Mi
  terminationGracePeriodSeconds: 30
  minReadySeconds: 5
  probes:
    startup: {periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 60}
    liveness: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
    readiness: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 3}
  antiAffinity: soft
  affinity: {}
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  extraEnv: []

broker:
  clusterName: DefaultCluster
  namePrefix: broker
  sets: 1
  dropSets: []
  replicas: 3
  memberSecret:
    enabled: true
    existingSecret: ""
  image:
    repository: gantry/broker
    tag: ""
    digest: ""
  config:
    flushDiskType: SYNC_FLUSH
    logFormat: json
  persistence:
    enabled: true
    size: 20Gi
    storageClass: ""
    accessModes: [ReadWriteOnce]
    annotations: {}
    retention:
      whenDeleted: Retain
      whenScaled: Retain
  pdb:
    enabled: true
    maxUnavailable: 1
  resources:
    requests:
      # Enough for a light load. A busy member can use two to four cores, so a set of three up to
      # about six. For more throughput, add sets.
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 1Gi
  terminationGracePeriodSeconds: 3600
  drain:
    enabled: true
    timeoutSeconds: 60
    lingerSeconds: 12
  minReadySeconds: 5
  probes:
    startup: {periodSeconds: 3, timeoutSeconds: 5, failureThreshold: 1200}
    liveness: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
    readiness: {periodSeconds: 5, timeoutSeconds: 6, failureThreshold: 3}
  requireSpread: []
  antiAffinity: soft
  affinity: {}
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  extraEnv: []

sidecar:
  enabled: true
  image:
    repository: gantry/sidecar
    tag: ""
    digest: ""
  leaderLabel: gantry.dev/leader
  manageMembers: true
  freeLostVolumes: false
  config:
    logFormat: json
  resources:
    requests:
      cpu: 10m
      memory: 32Mi
    limits:
      memory: 64Mi
  extraEnv: []

operator:
  enabled: true
  replicas: 1
  image:
    repository: gantry/operator
    tag: ""
    digest: ""
  config:
    logFormat: json
  readNodes: false
  scaler:
    tlsSecret: ""
  resources:
    requests:
      cpu: 10m
      memory: 32Mi
    limits:
      memory: 128Mi
  antiAffinity: soft
  affinity: {}
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  extraEnv: []

console:
  enabled: true
  image:
    repository: gantry/cli
    tag: ""
    digest: ""
  hosts: []
  existingSecret: ""
  tlsSecret: ""
  resources:
    requests:
      cpu: 5m
      memory: 16Mi
    limits:
      memory: 512Mi

autoscaling: {}

backup:
  schedule: ""
  timeZone: ""
  keep: 7
  localOnly: false
  s3: {url: "", secret: "", caSecret: ""}
  volume: {claim: ""}
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
    limits:
      memory: 1Gi

tier:
  s3: {url: "", secret: "", caSecret: ""}
  retention: ""
  localTime: ""
  localBytes: ""
  takeOver: false

site:
  name: ""
  role: primary
  peer: []
  secret: ""
  serverName: ""

restore:
  backup: latest
  tier: false
  s3: {url: "", secret: "", caSecret: ""}
  volume: {claim: ""}

service:
  ipFamilyPolicy: ""
  ipFamilies: []

external:
  enabled: false
  type: NodePort
  address: $HOST:$PORT
  nodeAddress: ""
  nodePorts: []
  checkNodePorts: true
  loadBalancerClass: ""
  sourceRanges: []
  annotations: {}
  namesrv:
    nodePort: 0
    annotations: {}

serviceAccount:
  create: true
  name: ""
  annotations: {}
rbac:
  create: true

security:
  enabled: auto
  enforce: auto
  existingSecret: ""
  tls:
    certificates: generated
    required: false
    issuerRef: {}
    serverName: ""
    extraNames: []
    validityDays: 3650

networkPolicy:
  enabled: false
  clients:
    - namespaceSelector: {}
  prometheus: []
  keda: []
  console: []
  egress: []

platformAssignsIds: false
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

monitoring:
  serviceMonitor:
    enabled: false
    interval: 30s
    scrapeTimeout: 10s
    labels: {}
    relabelings: []
    metricRelabelings: []
    exporter:
      enabled: false
      env: ""
  prometheusRule:
    enabled: false
    labels: {}
    alertLabels: {}
    runbooks: docs/operations/runbooks.md
    memberLagBytes: 67108864
    diskFullHours: 12
    consumerLagMessages: 10000
    ignoredGroups: ""
    restartsPerHour: 2
    backupAgeHours: 26
    standbyLagSeconds: 60
  dashboard:
    enabled: false
    namespace: ""
    suffix: ""
    labels:
      grafana_dashboard: "1"
    annotations: {}

tests:
  enabled: true
  image:
    repository: gantry/cli
    tag: ""
    digest: ""
