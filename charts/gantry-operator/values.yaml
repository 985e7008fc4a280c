# SPDX-License-Identifier: Apache-2.0
# See docs/operations/managed-clusters.md.

# Namespaces whose resources are managed. Empty: all.
namespaces: []
# Let clusters set sidecar.freeLostVolumes, with which their brokers may change any PersistentVolume.
allowLostVolumes: false
# Create and upgrade the CustomResourceDefinitions in a hook. They are never deleted.
upgradeCrds: true

# The registry, tag and pull secrets are also the defaults of new clusters.
image:
  registry: ""
  repository: gantry/cluster-operator
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# One replica is active at a time.
replicas: 1
# Further keys of docs/reference/configuration.md#cluster-operator.
config:
  logFormat: json
# Up to four Helm processes work at once, and six more wait for hooks. Each takes up to 100 MB.
resources:
  requests:
    cpu: 20m
    memory: 128Mi
  limits:
    memory: 1Gi
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  seccompProfile:
    type: RuntimeDefault
