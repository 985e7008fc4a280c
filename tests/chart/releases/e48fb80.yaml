# SPDX-License-Identifier: Apache-2.0
# Every value with its default. What each means stands in values.schema.json and, as a table, in
# docs/reference/kubernetes-values.md.
nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local
checkStorageClass: true
commonLabels: {}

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
      memory: 128Mi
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
  replicas: 3
  shrinkTo: 0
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
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 1Gi
  terminationGracePeriodSeconds: 120
  drain:
    enabled: true
    timeoutSeconds: 60
    lingerSeconds: 12
  minReadySeconds: 5
  probes:
    startup: {periodSeconds: 3, timeoutSeconds: 5, failureThreshold: 1200}
    liveness: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
    readiness: {periodSeconds: 5, timeoutSeconds: 6, failureThreshold: 3}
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
  config:
    logFormat: json
  resources:
    requests:
      cpu: 10m
      memory: 32Mi
    limits:
      memory: 64Mi
  extraEnv: []

serviceAccount:
  create: true
  name: ""
  annotations: {}
rbac:
  create: true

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
  dashboard:
    enabled: false
    namespace: ""
    labels:
      grafana_dashboard: "1"
    annotations: {}

tests:
  enabled: true
  image:
    repository: gantry/cli
    tag: ""
    digest: ""
