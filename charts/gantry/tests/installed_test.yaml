suite: values against what is installed
release: {name: mq, namespace: shop, upgrade: true}
capabilities: {majorVersion: 1, minorVersion: 34}
templates: [templates/broker/statefulsets.yaml]
kubernetesProvider:
  scheme:
    apps/v1/StatefulSet: {gvr: {group: apps, version: v1, resource: statefulsets}, namespaced: true}
  # Numbers with a fraction: the plug-in cannot copy others.
  objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: mq-gantry-broker-0, namespace: shop}
      spec:
        replicas: 3.0
        volumeClaimTemplates: [{metadata: {name: store}, spec: {resources: {requests: {storage: 20Gi}}}}]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: mq-gantry-broker-1, namespace: shop}
      spec:
        replicas: 3.0
        volumeClaimTemplates: [{metadata: {name: store}, spec: {resources: {requests: {storage: 20Gi}}}}]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: five-gantry-broker-0, namespace: shop}
      spec:
        replicas: 5.0
        volumeClaimTemplates: [{metadata: {name: store}, spec: {storageClassName: fast, resources: {requests: {storage: 512Mi}}}}]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: five-gantry-namesrv, namespace: shop}
      spec:
        replicas: 2.0
        volumeClaimTemplates: [{metadata: {name: data}, spec: {resources: {requests: {storage: 64Mi}}}}]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: mq-gantry-broker-0, namespace: elsewhere}
      spec: {replicas: 5.0, volumeClaimTemplates: [{spec: {resources: {requests: {storage: 20Gi}}}}]}
tests:
  - it: the same again
    asserts:
      - notFailedTemplate: {}
  - it: more members
    set: {broker.replicas: 5}
    asserts:
      - notFailedTemplate: {}
      - equal: {path: spec.replicas, value: 5}
  - it: fewer members, whom the sidecars remove
    set: {broker.replicas: 1}
    asserts:
      - notFailedTemplate: {}
      - equal: {path: spec.replicas, value: 1}
  - it: fewer members without sidecars, which would leave a set without a majority
    set: {broker.replicas: 1, sidecar.enabled: false}
    asserts:
      # From the highest number down, as Kubernetes takes the pods. The plug-in drops the first line, which tests/chart looks at.
      - failedTemplate:
          errorPattern: "(?s)gantry cluster remove mq-gantry-broker-0-2\\.mq-gantry-broker-0\\.shop\\.svc\\.cluster\\.local:10912 --broker broker-0\n.*gantry cluster remove mq-gantry-broker-0-1\\.mq-gantry-broker-0\\.shop\\.svc\\.cluster\\.local:10912 --broker broker-0\n[^\n]*kubectl scale --replicas=1"
  - it: fewer members without sidecars in a managed cluster, whose operator would revert kubectl scale
    set: {broker.replicas: 1, sidecar.enabled: false, managedBy: mq}
    asserts:
      - failedTemplate:
          errorPattern: "gantry.dev/paused=true, scale each StatefulSet down \\(kubectl scale --replicas=1\\) and remove the annotation"
  - it: fewer members of several sets, whom nobody removes
    set: {broker.replicas: 1, broker.sets: 2, sidecar.manageMembers: false}
    asserts:
      - failedTemplate:
          errorPattern: "(?s)mq-gantry-broker-0-1\\..* --broker broker-0\n.*mq-gantry-broker-1-1\\..* --broker broker-1\n"
  - it: fewer members than a set of the same name in another namespace has
    asserts:
      - notFailedTemplate: {}
  - it: fewer members in that namespace
    release: {namespace: elsewhere}
    set: {sidecar.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "mq-gantry-broker-0-3\\.mq-gantry-broker-0\\.elsewhere\\.svc"}
  - it: a smaller volume
    set: {broker.persistence.size: 10Gi}
    asserts:
      - failedTemplate: {errorPattern: "broker.persistence.size: 10Gi, but StatefulSet mq-gantry-broker-0 has volumes of 20Gi\\. Volumes cannot shrink"}
  - it: larger volumes
    set: {broker.persistence.size: 40Gi, checkStorageClass: false}
    asserts:
      - notFailedTemplate: {}
  - it: larger volumes, which nothing may let grow
    set: {broker.persistence.size: 40Gi, rbac.create: false, broker.memberSecret.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "has volumes of 20Gi, and with rbac.create=false .* each claim store-mq-gantry-broker-0-N"}
  - it: the same size, written in another way
    set: {broker.persistence.size: 20480Mi}
    asserts:
      - notFailedTemplate: {}
  - it: the same size, written with a fraction
    release: {name: five}
    set: {broker.replicas: 5, broker.persistence: {size: 0.5Gi, storageClass: fast}, namesrv.persistence: {enabled: true, size: 65536Ki}}
    asserts:
      - notFailedTemplate: {}
  - it: volumes of another StorageClass
    set: {broker.persistence.storageClass: slow}
    asserts:
      - failedTemplate: {errorPattern: 'broker.persistence.storageClass: "slow", but StatefulSet mq-gantry-broker-0 was installed with ""'}
  - it: no volumes any more
    set: {broker.persistence.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "broker.persistence.enabled: StatefulSet mq-gantry-broker-0 was installed with the opposite setting"}
