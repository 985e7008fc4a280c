suite: NameServers against what is installed
release: {name: mq, namespace: shop}
capabilities: {majorVersion: 1, minorVersion: 34}
templates: [templates/namesrv/statefulset.yaml]
kubernetesProvider:
  scheme:
    apps/v1/StatefulSet: {gvr: {group: apps, version: v1, resource: statefulsets}, namespaced: true}
    storage.k8s.io/v1/StorageClass: {gvr: {group: storage.k8s.io, version: v1, resource: storageclasses}, namespaced: false}
  objects:
    - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}}
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: with-gantry-namesrv, namespace: shop}
      spec: {replicas: 2.0, volumeClaimTemplates: [{spec: {storageClassName: fast, resources: {requests: {storage: 64Mi}}}}]}
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: without-gantry-namesrv, namespace: shop}
      spec: {replicas: 2.0}
set: {broker.persistence.storageClass: fast, namesrv.persistence: {enabled: true, storageClass: fast}}
tests:
  - it: the same again
    release: {name: with}
    asserts:
      - notFailedTemplate: {}
  - it: fewer of them, who have nothing to lose
    release: {name: with}
    set: {namesrv.replicas: 1}
    asserts:
      - notFailedTemplate: {}
  - it: a smaller volume
    release: {name: with}
    set: {namesrv.persistence.size: 32Mi}
    asserts:
      - failedTemplate: {errorPattern: "namesrv.persistence.size: 32Mi, but StatefulSet with-gantry-namesrv has volumes of 64Mi\\. Volumes cannot shrink"}
  - it: volumes of another StorageClass
    release: {name: with}
    set: {namesrv.persistence.storageClass: slow}
    asserts:
      - failedTemplate: {errorPattern: 'namesrv.persistence.storageClass: "slow", but StatefulSet with-gantry-namesrv was installed with "fast"'}
  - it: no volumes any more
    release: {name: with}
    set: {namesrv.persistence.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "namesrv.persistence.enabled: StatefulSet with-gantry-namesrv was installed with the opposite setting, .* delete StatefulSet with-gantry-namesrv"}
  - it: volumes that it did not have
    release: {name: without}
    asserts:
      - failedTemplate: {errorPattern: "namesrv.persistence.enabled: StatefulSet without-gantry-namesrv"}
  - it: a StorageClass that is not there
    set: {namesrv.persistence.storageClass: no-such-class}
    asserts:
      - failedTemplate: {errorPattern: 'namesrv.persistence.storageClass: the cluster has no StorageClass "no-such-class"; it has fast\.'}
  - it: a StorageClass that nobody needs
    release: {name: without}
    set: {namesrv.persistence: {enabled: false, storageClass: no-such-class}}
    asserts:
      - notFailedTemplate: {}
