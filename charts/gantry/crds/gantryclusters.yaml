# SPDX-License-Identifier: Apache-2.0
# With a spec, the cluster operator installs it. Without one, it only reports on a Helm release.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gantryclusters.gantry.dev
spec:
  group: gantry.dev
  scope: Namespaced
  names:
    kind: GantryCluster
    listKind: GantryClusterList
    plural: gantryclusters
    singular: gantrycluster
    shortNames: [gantry]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Sets, type: string, jsonPath: .status.ready}
        - {name: Members, type: string, jsonPath: .status.members}
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: In/s, type: integer, jsonPath: .status.messagesInPerSecond}
        - {name: Out/s, type: integer, jsonPath: .status.messagesOutPerSecond}
        - {name: Lag, type: integer, jsonPath: .status.consumerLag}
        - {name: Disk %, type: integer, jsonPath: .status.diskUsedPercent}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Updated, type: date, jsonPath: .status.updated}
        - {name: Spec, type: string, jsonPath: '.status.conditions[?(@.type=="Reconciled")].reason'}
        - {name: Role, type: string, jsonPath: .status.site.role}
        - {name: Era, type: integer, priority: 1, jsonPath: .status.site.era}
        - {name: Standby lag, type: integer, priority: 1, jsonPath: .status.site.lagSeconds}
        - {name: At risk, type: string, priority: 1, jsonPath: '.status.conditions[?(@.type=="QuorumAtRisk")].message'}
      schema:
        openAPIV3Schema:
          type: object
          description: A Gantry cluster. With a spec, the cluster operator manages it. Without one, it is the status of a Helm release.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            # Generated from values.schema.json by tests/chart/run --write-schema.
            spec:
              type: object
              properties:
                adoptRelease: {type: string, description: Name of an existing Helm release of the chart gantry to take over., maxLength: 53, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'}
                deletionPolicy: {type: string, description: 'Whether deleting this resource keeps the volumes and generated Secrets (Retain, the default) or not.', enum: [Retain, Delete]}
                upgrade:
                  type: object
                  description: How a change of the image's tag is carried out.
                  properties:
                    waveSeconds: {type: integer, minimum: 0, maximum: 2592000, description: How long the upgraded broker sets must be healthy before the next wave. The default is 60.}
                    finalize: {type: string, description: 'The tag whose upgrade is finalized once all broker sets run it, instead of a day later.'}
                global: {type: object, description: Ignored. Accepted so that the chart can be a subchart., x-kubernetes-preserve-unknown-fields: true}
                nameOverride: {type: string, maxLength: 40, description: Replaces the chart name in object names.}
                fullnameOverride: {type: string, pattern: '^([a-z0-9]([a-z0-9-]*[a-z0-9])?)?$', maxLength: 40, description: Replaces the release and chart names in object names.}
                clusterDomain: {type: string, minLength: 1, description: DNS domain of the cluster.}
                checkStorageClass: {type: boolean, description: 'Fail if the StorageClass, or a default one, does not exist. Helm needs permission to list StorageClasses and, to create dashboards, the Services of all namespaces.'}
                commonLabels: {type: object, description: Labels for all objects., additionalProperties: {type: string}}
                allowedNamespaces: {type: array, maxItems: 32, description: 'Other namespaces whose topics, consumer groups and users the operator serves.', items: {type: string, pattern: '^[a-z0-9]([a-z0-9-]*[a-z0-9])?$', maxLength: 63}}
                image:
                  type: object
                  description: Settings for all images.
                  properties:
                    registry: {type: string, description: Registry prefix for all images.}
                    tag: {type: string, description: 'Tag for all images. Empty: the chart''s appVersion.'}
                    pullPolicy: {type: string, enum: [Always, IfNotPresent, Never], description: Image pull policy.}
                    pullSecrets: {type: array, description: Names of image pull Secrets., items: {type: string}}
                namesrv:
                  type: object
                  description: NameServers, which provide routes to clients.
                  properties:
                    enabled: {type: boolean, description: 'Deploy NameServers. If false, set `namesrv.addresses`.'}
                    addresses: {type: array, description: 'Additional NameServers (`host:port`) that brokers register with.', items: {type: string, pattern: '^(\[[0-9A-Fa-f:]+\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[0-9]{1,5}$'}}
                    replicas: {type: integer, minimum: 1, maximum: 9, description: Number of NameServers. Each holds all routes.}
                    image:
                      type: object
                      description: Container image. The registry and pull policy are set under `image`.
                      properties:
                        repository: {type: string, minLength: 1, description: Image repository.}
                        tag: {type: string, description: Overrides `image.tag`.}
                        digest: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$', description: Image digest. Overrides the tag.}
                    config:
                      type: object
                      description: NameServer configuration keys. Unknown keys are rejected.
                      properties:
                        bindAddress: {x-kubernetes-preserve-unknown-fields: true}
                        listenPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        siteName: {x-kubernetes-preserve-unknown-fields: true}
                        externalListenPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        serverChannelMaxIdleTimeSeconds: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        serverSocketBacklog: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        httpAddress: {x-kubernetes-preserve-unknown-fields: true}
                        httpPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        tlsServerMode: {type: string, enum: [disabled, permissive, enforcing]}
                        tlsServerCertPath: {x-kubernetes-preserve-unknown-fields: true}
                        tlsServerKeyPath: {x-kubernetes-preserve-unknown-fields: true}
                        authenticationEnabled: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        initAuthenticationUser: {x-kubernetes-preserve-unknown-fields: true}
                        innerClientAuthenticationCredentials: {x-kubernetes-preserve-unknown-fields: true}
                        unsignedBrokerHosts: {x-kubernetes-preserve-unknown-fields: true}
                        logLevel: {type: string, enum: [trace, debug, info, warn, error, 'off']}
                        logFormat: {type: string, enum: [text, json]}
                        scanNotActiveBrokerInterval: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        orderMessageEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        returnOrderTopicConfigToBroker: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        supportActingMaster: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        notifyMinBrokerIdChanged: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        enableAllTopicList: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        enableTopicList: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        deleteTopicWithBrokerRegistration: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        needWaitForService: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        waitSecondsForService: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        waitForFirstBrokerMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        clusterTest: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        productEnvName: {x-kubernetes-preserve-unknown-fields: true}
                        kvConfigPath: {x-kubernetes-preserve-unknown-fields: true}
                        configStorePath: {x-kubernetes-preserve-unknown-fields: true}
                        configBlackList: {x-kubernetes-preserve-unknown-fields: true}
                        channelNotActiveInterval: {x-kubernetes-preserve-unknown-fields: true}
                        clientAsyncSemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        clientCallbackExecutorThreads: {x-kubernetes-preserve-unknown-fields: true}
                        clientChannelMaxIdleTimeSeconds: {x-kubernetes-preserve-unknown-fields: true}
                        clientCloseSocketIfTimeout: {x-kubernetes-preserve-unknown-fields: true}
                        clientOnewaySemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        clientPooledByteBufAllocatorEnable: {x-kubernetes-preserve-unknown-fields: true}
                        clientRequestThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        clientRequestThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        clientSocketRcvBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        clientSocketSndBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        clientWorkerThreads: {x-kubernetes-preserve-unknown-fields: true}
                        connectTimeoutMillis: {x-kubernetes-preserve-unknown-fields: true}
                        controllerDLegerGroup: {x-kubernetes-preserve-unknown-fields: true}
                        controllerDLegerPeers: {x-kubernetes-preserve-unknown-fields: true}
                        controllerDLegerSelfId: {x-kubernetes-preserve-unknown-fields: true}
                        controllerRequestThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        controllerStorePath: {x-kubernetes-preserve-unknown-fields: true}
                        controllerThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        controllerType: {x-kubernetes-preserve-unknown-fields: true}
                        defaultThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        defaultThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        disableCallbackExecutor: {x-kubernetes-preserve-unknown-fields: true}
                        disableNettyWorkerGroup: {x-kubernetes-preserve-unknown-fields: true}
                        electMasterMaxRetryCount: {x-kubernetes-preserve-unknown-fields: true}
                        enableControllerInNamesrv: {x-kubernetes-preserve-unknown-fields: true}
                        enableElectUncleanMaster: {x-kubernetes-preserve-unknown-fields: true}
                        enableReconnectForGoAway: {x-kubernetes-preserve-unknown-fields: true}
                        enableShutdownGracefully: {x-kubernetes-preserve-unknown-fields: true}
                        isProcessReadEvent: {x-kubernetes-preserve-unknown-fields: true}
                        isScanAvailableNameSrv: {x-kubernetes-preserve-unknown-fields: true}
                        jraftConfig: {x-kubernetes-preserve-unknown-fields: true}
                        mappedFileSize: {x-kubernetes-preserve-unknown-fields: true}
                        maxReconnectIntervalTimeSeconds: {x-kubernetes-preserve-unknown-fields: true}
                        metricGrpcExporterIntervalInMills: {x-kubernetes-preserve-unknown-fields: true}
                        metricGrpcExporterTimeOutInMills: {x-kubernetes-preserve-unknown-fields: true}
                        metricLoggingExporterIntervalInMills: {x-kubernetes-preserve-unknown-fields: true}
                        metricsExporterType: {x-kubernetes-preserve-unknown-fields: true}
                        metricsGrpcExporterHeader: {x-kubernetes-preserve-unknown-fields: true}
                        metricsGrpcExporterTarget: {x-kubernetes-preserve-unknown-fields: true}
                        metricsInDelta: {x-kubernetes-preserve-unknown-fields: true}
                        metricsLabel: {x-kubernetes-preserve-unknown-fields: true}
                        metricsPromExporterHost: {x-kubernetes-preserve-unknown-fields: true}
                        metricsPromExporterPort: {x-kubernetes-preserve-unknown-fields: true}
                        notifyBrokerRoleChanged: {x-kubernetes-preserve-unknown-fields: true}
                        processReadEvent: {x-kubernetes-preserve-unknown-fields: true}
                        rocketmqHome: {x-kubernetes-preserve-unknown-fields: true}
                        scanAvailableNameSrv: {x-kubernetes-preserve-unknown-fields: true}
                        scanInactiveMasterInterval: {x-kubernetes-preserve-unknown-fields: true}
                        serverAsyncSemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        serverCallbackExecutorThreads: {x-kubernetes-preserve-unknown-fields: true}
                        serverNettyWorkerGroupEnable: {x-kubernetes-preserve-unknown-fields: true}
                        serverOnewaySemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        serverPooledByteBufAllocatorEnable: {x-kubernetes-preserve-unknown-fields: true}
                        serverSelectorThreads: {x-kubernetes-preserve-unknown-fields: true}
                        serverSocketRcvBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        serverSocketSndBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        serverWorkerThreads: {x-kubernetes-preserve-unknown-fields: true}
                        shutdownWaitTimeSeconds: {x-kubernetes-preserve-unknown-fields: true}
                        socksProxyConfig: {x-kubernetes-preserve-unknown-fields: true}
                        unRegisterBrokerQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        useEpollNativeSelector: {x-kubernetes-preserve-unknown-fields: true}
                        useTLS: {x-kubernetes-preserve-unknown-fields: true}
                        writeBufferHighWaterMark: {x-kubernetes-preserve-unknown-fields: true}
                        writeBufferLowWaterMark: {x-kubernetes-preserve-unknown-fields: true}
                    persistence:
                      type: object
                      description: Volume for the key-value table.
                      properties:
                        enabled: {type: boolean, description: Store the key-value table on a persistent volume.}
                        size: {type: string, pattern: '^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', description: 'Volume size, or the `emptyDir` size limit without persistence.'}
                        storageClass: {type: string, description: 'StorageClass. Empty: the cluster default.'}
                    pdb:
                      type: object
                      description: PodDisruptionBudget.
                      properties:
                        enabled: {type: boolean, description: Create a PodDisruptionBudget if there is more than one pod.}
                        maxUnavailable: {type: integer, minimum: 0, description: Pods that may be evicted at once.}
                    resources:
                      type: object
                      description: Container resources.
                      properties:
                        requests: {type: object, description: Resource requests., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        limits: {type: object, description: Resource limits., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        claims: {type: array, description: Resource claims., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    terminationGracePeriodSeconds: {type: integer, minimum: 1, description: Pod termination grace period.}
                    minReadySeconds: {type: integer, minimum: 0, description: 'Delay between restarts in a rolling update, so that brokers can register again.'}
                    probes:
                      type: object
                      description: Container probes.
                      properties:
                        startup:
                          type: object
                          required:
                          - periodSeconds
                          - timeoutSeconds
                          - failureThreshold
                          description: Startup probe (/startupz).
                          properties:
                            periodSeconds: {type: integer, minimum: 1, description: Probe interval.}
                            timeoutSeconds: {type: integer, minimum: 1, description: Probe timeout.}
                            failureThreshold: {type: integer, minimum: 1, description: Consecutive failures until the probe fails.}
                        liveness:
                          type: object
                          required:
                          - periodSeconds
                          - timeoutSeconds
                          - failureThreshold
                          description: Liveness probe (/livez).
                          properties:
                            periodSeconds: {type: integer, minimum: 1, description: Probe interval.}
                            timeoutSeconds: {type: integer, minimum: 1, description: Probe timeout.}
                            failureThreshold: {type: integer, minimum: 1, description: Consecutive failures until the probe fails.}
                        readiness:
                          type: object
                          required:
                          - periodSeconds
                          - timeoutSeconds
                          - failureThreshold
                          description: Readiness probe (/readyz).
                          properties:
                            periodSeconds: {type: integer, minimum: 1, description: Probe interval.}
                            timeoutSeconds: {type: integer, minimum: 1, description: Probe timeout.}
                            failureThreshold: {type: integer, minimum: 1, description: Consecutive failures until the probe fails.}
                    antiAffinity: {type: string, enum: [soft, hard, none], description: 'Pod anti-affinity by node: preferred (`soft`) or required (`hard`).'}
                    affinity: {type: object, description: Pod affinity. A `podAntiAffinity` here overrides `antiAffinity`., x-kubernetes-preserve-unknown-fields: true}
                    topologySpreadConstraints: {type: array, description: Replaces the default best-effort spread across zones., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    nodeSelector: {type: object, description: Node selector., additionalProperties: {type: string}}
                    tolerations: {type: array, description: Pod tolerations., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    priorityClassName: {type: string, description: Pod priority class.}
                    podAnnotations: {type: object, description: Pod annotations., additionalProperties: {type: string}}
                    podLabels: {type: object, description: Extra pod labels., additionalProperties: {type: string}}
                    extraEnv: {type: array, description: Extra environment variables., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                broker:
                  type: object
                  description: Brokers, which store the messages.
                  properties:
                    clusterName: {type: string, pattern: '^[A-Za-z0-9_-]+$', description: RocketMQ's `brokerClusterName`.}
                    namePrefix: {type: string, pattern: '^[a-z]([a-z0-9-]*[a-z0-9])?$', maxLength: 20, description: 'Prefix of each set''s `brokerName`: `broker-0`, `broker-1` and so on.'}
                    sets: {type: integer, minimum: 1, maximum: 64, description: Number of broker sets. A topic's queues are spread across them.}
                    dropSets: {type: array, description: 'Broker sets beyond `broker.sets` to remove without draining, such as `broker-1`. Their unconsumed messages become unavailable.', items: {type: string}}
                    replicas: {type: integer, enum: [1, 3, 5], description: Members per broker set.}
                    memberSecret:
                      type: object
                      description: Shared secret that authenticates the members of a broker set to each other.
                      properties:
                        enabled: {type: boolean, description: Authenticate members to each other with a shared secret. Can be enabled without downtime.}
                        existingSecret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'Existing Secret whose key `secret` has at least 16 characters. Empty: a hook creates one if it is missing.'}
                    image:
                      type: object
                      description: Container image. The registry and pull policy are set under `image`.
                      properties:
                        repository: {type: string, minLength: 1, description: Image repository.}
                        tag: {type: string, description: Overrides `image.tag`.}
                        digest: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$', description: Image digest. Overrides the tag.}
                    config:
                      type: object
                      description: Broker configuration keys. Unknown keys are rejected. A change causes a rolling restart.
                      properties:
                        brokerName: {x-kubernetes-preserve-unknown-fields: true}
                        brokerClusterName: {x-kubernetes-preserve-unknown-fields: true}
                        brokerId: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0}
                        brokerIP1: {x-kubernetes-preserve-unknown-fields: true}
                        brokerIP2: {x-kubernetes-preserve-unknown-fields: true}
                        bindAddress: {x-kubernetes-preserve-unknown-fields: true}
                        listenPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        grpcServerPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: -1, maximum: 65535}
                        grpcAdminServerEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        grpcAdminServerAuthEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        grpcAdminServerPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1, maximum: 65535}
                        enableTopicMessageTypeCheck: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        defaultInvisibleTimeMills: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1000, maximum: 43200000}
                        renewMaxTimeMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 604800000}
                        raftListenPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        raftInitialMembers: {x-kubernetes-preserve-unknown-fields: true}
                        raftAdvertisedAddress: {x-kubernetes-preserve-unknown-fields: true}
                        raftSecretFile: {x-kubernetes-preserve-unknown-fields: true}
                        setRemovedStoreAside: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        maxFeatureLevel: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 1000}
                        leaderAdvertisedAddress: {x-kubernetes-preserve-unknown-fields: true}
                        forwardAfterStopMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0, maximum: 80000}
                        leaderExternalAddress: {x-kubernetes-preserve-unknown-fields: true}
                        storeHostExternal: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        namesrvAddr: {x-kubernetes-preserve-unknown-fields: true}
                        fetchNamesrvAddrByAddressServer: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        rmqAddressServerDomain: {x-kubernetes-preserve-unknown-fields: true}
                        rmqAddressServerSubGroup: {x-kubernetes-preserve-unknown-fields: true}
                        fetchNamesrvAddrInterval: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        serverChannelMaxIdleTimeSeconds: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        serverSocketBacklog: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        tlsServerMode: {type: string, enum: [disabled, permissive, enforcing]}
                        tlsServerCertPath: {x-kubernetes-preserve-unknown-fields: true}
                        tlsServerKeyPath: {x-kubernetes-preserve-unknown-fields: true}
                        tlsEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        tlsClientTrustCertPath: {x-kubernetes-preserve-unknown-fields: true}
                        tlsClientServerName: {x-kubernetes-preserve-unknown-fields: true}
                        raftTlsMode: {type: string, enum: [disabled, permissive, enforcing]}
                        raftTlsName: {x-kubernetes-preserve-unknown-fields: true}
                        siteName: {x-kubernetes-preserve-unknown-fields: true}
                        siteRole: {type: string, enum: [primary, standby, drill]}
                        sitePeer: {x-kubernetes-preserve-unknown-fields: true}
                        siteMembers: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 7}
                        siteCredentials: {x-kubernetes-preserve-unknown-fields: true}
                        siteTrustCertPath: {x-kubernetes-preserve-unknown-fields: true}
                        siteServerName: {x-kubernetes-preserve-unknown-fields: true}
                        authenticationEnabled: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        authorizationEnabled: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        anonymousAllowed: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        initAuthenticationUser: {x-kubernetes-preserve-unknown-fields: true}
                        innerClientAuthenticationCredentials: {x-kubernetes-preserve-unknown-fields: true}
                        authenticationWhitelist: {x-kubernetes-preserve-unknown-fields: true}
                        authorizationWhitelist: {x-kubernetes-preserve-unknown-fields: true}
                        statefulAuthenticationCacheExpiredSecond: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        httpAddress: {x-kubernetes-preserve-unknown-fields: true}
                        httpPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        httpTokenFile: {x-kubernetes-preserve-unknown-fields: true}
                        shards: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 256}
                        tailCacheBytes: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 0}
                        logLevel: {type: string, enum: [trace, debug, info, warn, error, 'off']}
                        logFormat: {type: string, enum: [text, json]}
                        maxMessageSize: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 1, maximum: 1073741824}
                        autoCreateTopicEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        autoCreateSubscriptionGroup: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        clusterTopicEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        brokerTopicEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        defaultTopicQueueNums: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1, maximum: 65536}
                        brokerPermission: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 6}
                        messageDelayLevel: {x-kubernetes-preserve-unknown-fields: true}
                        timerWheelEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        timerMaxDelaySec: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        timerPrecisionMs: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        rejectTransactionMessage: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        transactionTimeOut: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        transactionCheckMax: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        transactionCheckInterval: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        startAcceptSendRequestTimeStamp: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0}
                        recallMessageEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        enableLmq: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        enableMultiDispatch: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        storeReplyMessageEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        maxTransferBytesOnMessageInMemory: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 1}
                        maxTransferCountOnMessageInMemory: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        maxTransferBytesOnMessageInDisk: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 1}
                        maxTransferCountOnMessageInDisk: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        maxFilterMessageSize: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 20}
                        accessMessageInMemoryMaxRatio: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 100}
                        maxMsgsNumBatch: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        defaultQueryMaxNum: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        messageIndexEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        maxHashSlotNum: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        maxIndexNum: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        longPollingEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        shortPollingTimeMills: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        slaveReadEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        litePullMessageEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        enablePropertyFilter: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        useServerSideResetOffset: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        serverLoadBalancerEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        defaultMessageRequestMode: {type: string, enum: [PULL, POP]}
                        defaultPopShareQueueNum: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$'}
                        initPopOffsetByCheckMsgInMem: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        priorityOrderAsc: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        popInflightMessageThreshold: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        maxLiteSubscriptionCount: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        liteSubscriptionCheckTimeoutMills: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1000}
                        minLiteTTl: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        channelExpiredTimeout: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        subscriptionExpiredTimeout: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        notifyConsumerIdsChangedEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        realTimeNotifyConsumerChange: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        flushConsumerOffsetInterval: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        compareStateInterval: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        lockMaxLiveTime: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        registerNameServerPeriod: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        brokerHeartbeatInterval: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        enableSingleTopicRegister: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        registerBrokerTimeoutMills: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        traceOn: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        messageHistory: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        traceTopicEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        msgTraceTopicName: {x-kubernetes-preserve-unknown-fields: true}
                        regionId: {x-kubernetes-preserve-unknown-fields: true}
                        configBlackList: {x-kubernetes-preserve-unknown-fields: true}
                        storePathRootDir: {x-kubernetes-preserve-unknown-fields: true}
                        storePathCommitLog: {x-kubernetes-preserve-unknown-fields: true}
                        mappedFileSizeCommitLog: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 16384, maximum: 2147483647}
                        mappedFileSizeConsumeQueue: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 20, maximum: 2147483640}
                        brokerRole: {type: string, enum: [ASYNC_MASTER, SYNC_MASTER, SLAVE]}
                        flushDiskType: {type: string, enum: [ASYNC_FLUSH, SYNC_FLUSH]}
                        flushIntervalCommitLog: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        syncFlushTimeout: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        dedupWindow: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1, maximum: 86400}
                        fileReservedTime: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        deleteWhen: {x-kubernetes-preserve-unknown-fields: true}
                        diskMaxUsedSpaceRatio: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 100}
                        diskSpaceCleanForciblyRatio: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 100}
                        diskSpaceWarningLevelRatio: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 100}
                        cleanFileForciblyEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        topicRetentionEnable: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        tierPlace: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreFileReservedTime: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        tierLocalTime: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0, maximum: 315360000}
                        tierLocalBytes: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *[KMGTkmgt]?[Ii]?[Bb]? *$', minimum: 0}
                        tierDeleteAfter: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0, maximum: 315360000}
                        tierEraseWithin: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0, maximum: 315360000}
                        tierRecoveryInterval: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0, maximum: 315360000}
                        tierAcceptLossBefore: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0}
                        tierTakeOver: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        metricsExporterType: {type: string, enum: [DISABLE, GRPC_OTLP, PROM, LOG]}
                        metricsLabel: {x-kubernetes-preserve-unknown-fields: true}
                        metricsPromExporterHost: {x-kubernetes-preserve-unknown-fields: true}
                        metricsPromExporterPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1, maximum: 65535}
                        metricsGrpcExporterTarget: {x-kubernetes-preserve-unknown-fields: true}
                        metricsGrpcExporterHeader: {x-kubernetes-preserve-unknown-fields: true}
                        metricGrpcExporterIntervalInMills: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1}
                        metricGrpcExporterTimeOutInMills: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 1, maximum: 60000}
                        metricsOtelCardinalityLimit: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1}
                        abortFile: {x-kubernetes-preserve-unknown-fields: true}
                        accessMessageInMemoryHotRatio: {x-kubernetes-preserve-unknown-fields: true}
                        accountStatsEnable: {x-kubernetes-preserve-unknown-fields: true}
                        accountStatsPrintZeroValues: {x-kubernetes-preserve-unknown-fields: true}
                        ackMessageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        ackThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        aclCacheExpiredSecond: {x-kubernetes-preserve-unknown-fields: true}
                        aclCacheMaxNum: {x-kubernetes-preserve-unknown-fields: true}
                        aclCacheRefreshSecond: {x-kubernetes-preserve-unknown-fields: true}
                        aclEnable: {x-kubernetes-preserve-unknown-fields: true}
                        adminBrokerThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        adminBrokerThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        allAckInSyncStateSet: {x-kubernetes-preserve-unknown-fields: true}
                        allowRecallWhenBrokerNotWriteable: {x-kubernetes-preserve-unknown-fields: true}
                        appendAckAsync: {x-kubernetes-preserve-unknown-fields: true}
                        appendCkAsync: {x-kubernetes-preserve-unknown-fields: true}
                        appendTopicForTimerDeleteKey: {x-kubernetes-preserve-unknown-fields: true}
                        asyncLearner: {x-kubernetes-preserve-unknown-fields: true}
                        asyncSendEnable: {x-kubernetes-preserve-unknown-fields: true}
                        authConfigPath: {x-kubernetes-preserve-unknown-fields: true}
                        authenticationMetadataProvider: {x-kubernetes-preserve-unknown-fields: true}
                        authenticationProvider: {x-kubernetes-preserve-unknown-fields: true}
                        authenticationStrategy: {x-kubernetes-preserve-unknown-fields: true}
                        authorizationMetadataProvider: {x-kubernetes-preserve-unknown-fields: true}
                        authorizationProvider: {x-kubernetes-preserve-unknown-fields: true}
                        authorizationStrategy: {x-kubernetes-preserve-unknown-fields: true}
                        autoDeleteUnusedStats: {x-kubernetes-preserve-unknown-fields: true}
                        autoMessageVersionOnTopicLen: {x-kubernetes-preserve-unknown-fields: true}
                        batchDeleteSubscriptionGroupMaxRate: {x-kubernetes-preserve-unknown-fields: true}
                        batchDeleteTopicMaxRate: {x-kubernetes-preserve-unknown-fields: true}
                        batchDispatchRequestThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        batchWriteKvCqSize: {x-kubernetes-preserve-unknown-fields: true}
                        bitMapLengthConsumeQueueExt: {x-kubernetes-preserve-unknown-fields: true}
                        bottomMostCompressionTypeForConsumeQueueStore: {x-kubernetes-preserve-unknown-fields: true}
                        broadcastOffsetExpireMaxSecond: {x-kubernetes-preserve-unknown-fields: true}
                        broadcastOffsetExpireSecond: {x-kubernetes-preserve-unknown-fields: true}
                        brokerConfigPath: {x-kubernetes-preserve-unknown-fields: true}
                        brokerElectionPriority: {x-kubernetes-preserve-unknown-fields: true}
                        brokerFastFailureEnable: {x-kubernetes-preserve-unknown-fields: true}
                        brokerNotActiveTimeoutMillis: {x-kubernetes-preserve-unknown-fields: true}
                        cgColdReadThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        channelNotActiveInterval: {x-kubernetes-preserve-unknown-fields: true}
                        checkCRCOnRecover: {x-kubernetes-preserve-unknown-fields: true}
                        checkCommitLogOffsetOnRecover: {x-kubernetes-preserve-unknown-fields: true}
                        checkSyncStateSetPeriod: {x-kubernetes-preserve-unknown-fields: true}
                        checkTransactionMessageEnable: {x-kubernetes-preserve-unknown-fields: true}
                        cleanOfflineBrokerInterval: {x-kubernetes-preserve-unknown-fields: true}
                        cleanResourceInterval: {x-kubernetes-preserve-unknown-fields: true}
                        cleanRocksDBDirtyCQIntervalMin: {x-kubernetes-preserve-unknown-fields: true}
                        cleanSwapedMapInterval: {x-kubernetes-preserve-unknown-fields: true}
                        clearRetryTopicWhenDeleteTopic: {x-kubernetes-preserve-unknown-fields: true}
                        clientAsyncSemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        clientCallbackExecutorThreads: {x-kubernetes-preserve-unknown-fields: true}
                        clientChannelMaxIdleTimeSeconds: {x-kubernetes-preserve-unknown-fields: true}
                        clientCloseSocketIfTimeout: {x-kubernetes-preserve-unknown-fields: true}
                        clientManageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        clientManagerThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        clientOnewaySemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        clientPooledByteBufAllocatorEnable: {x-kubernetes-preserve-unknown-fields: true}
                        clientSocketRcvBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        clientSocketSndBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        clientWorkerThreads: {x-kubernetes-preserve-unknown-fields: true}
                        clusterName: {x-kubernetes-preserve-unknown-fields: true}
                        coldCtrStrategyEnable: {x-kubernetes-preserve-unknown-fields: true}
                        coldDataFlowControlEnable: {x-kubernetes-preserve-unknown-fields: true}
                        coldDataScanEnable: {x-kubernetes-preserve-unknown-fields: true}
                        combineAssignOffsetCQType: {x-kubernetes-preserve-unknown-fields: true}
                        combineCQEnableCheckSelf: {x-kubernetes-preserve-unknown-fields: true}
                        combineCQLoadingCQTypes: {x-kubernetes-preserve-unknown-fields: true}
                        combineCQMaxExtraSearchCommitLogFiles: {x-kubernetes-preserve-unknown-fields: true}
                        combineCQPreferCQType: {x-kubernetes-preserve-unknown-fields: true}
                        combineCQUseRocksdbForLmq: {x-kubernetes-preserve-unknown-fields: true}
                        commercialBaseCount: {x-kubernetes-preserve-unknown-fields: true}
                        commercialBigCount: {x-kubernetes-preserve-unknown-fields: true}
                        commercialEnable: {x-kubernetes-preserve-unknown-fields: true}
                        commercialSizePerMsg: {x-kubernetes-preserve-unknown-fields: true}
                        commercialTimerCount: {x-kubernetes-preserve-unknown-fields: true}
                        commercialTransCount: {x-kubernetes-preserve-unknown-fields: true}
                        commitCommitLogLeastPages: {x-kubernetes-preserve-unknown-fields: true}
                        commitCommitLogThoroughInterval: {x-kubernetes-preserve-unknown-fields: true}
                        commitIntervalCommitLog: {x-kubernetes-preserve-unknown-fields: true}
                        commitLogForceSwapMapInterval: {x-kubernetes-preserve-unknown-fields: true}
                        commitLogRecoverMaxNum: {x-kubernetes-preserve-unknown-fields: true}
                        commitLogRollingInterval: {x-kubernetes-preserve-unknown-fields: true}
                        commitLogRollingMinimumSize: {x-kubernetes-preserve-unknown-fields: true}
                        commitLogSwapMapInterval: {x-kubernetes-preserve-unknown-fields: true}
                        commitLogSwapMapReserveFileNum: {x-kubernetes-preserve-unknown-fields: true}
                        compactionCqMappedFileSize: {x-kubernetes-preserve-unknown-fields: true}
                        compactionMappedFileSize: {x-kubernetes-preserve-unknown-fields: true}
                        compactionScheduleInternal: {x-kubernetes-preserve-unknown-fields: true}
                        compactionThreadNum: {x-kubernetes-preserve-unknown-fields: true}
                        compatibleWithOldNameSrv: {x-kubernetes-preserve-unknown-fields: true}
                        compressedRegister: {x-kubernetes-preserve-unknown-fields: true}
                        configManagerVersion: {x-kubernetes-preserve-unknown-fields: true}
                        configName: {x-kubernetes-preserve-unknown-fields: true}
                        connectTimeoutMillis: {x-kubernetes-preserve-unknown-fields: true}
                        consumerFallbehindThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        consumerManageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        consumerManagerThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        consumerOffsetUpdateVersionStep: {x-kubernetes-preserve-unknown-fields: true}
                        controllerAddr: {x-kubernetes-preserve-unknown-fields: true}
                        controllerHeartBeatTimeoutMills: {x-kubernetes-preserve-unknown-fields: true}
                        correctLogicMinOffsetForceInterval: {x-kubernetes-preserve-unknown-fields: true}
                        correctLogicMinOffsetSleepInterval: {x-kubernetes-preserve-unknown-fields: true}
                        correctMinOffsetMadviseEnable: {x-kubernetes-preserve-unknown-fields: true}
                        dLegerGroup: {x-kubernetes-preserve-unknown-fields: true}
                        dLegerPeers: {x-kubernetes-preserve-unknown-fields: true}
                        dLegerSelfId: {x-kubernetes-preserve-unknown-fields: true}
                        dataReadAheadEnable: {x-kubernetes-preserve-unknown-fields: true}
                        debugLockEnable: {x-kubernetes-preserve-unknown-fields: true}
                        delayOffsetUpdateVersionStep: {x-kubernetes-preserve-unknown-fields: true}
                        deleteCommitLogFilesInterval: {x-kubernetes-preserve-unknown-fields: true}
                        deleteConsumeQueueFilesInterval: {x-kubernetes-preserve-unknown-fields: true}
                        deleteFileBatchMax: {x-kubernetes-preserve-unknown-fields: true}
                        destroyMapedFileIntervalForcibly: {x-kubernetes-preserve-unknown-fields: true}
                        destroyMappedFileIntervalForcibly: {x-kubernetes-preserve-unknown-fields: true}
                        disableCallbackExecutor: {x-kubernetes-preserve-unknown-fields: true}
                        disableConsumeIfConsumerReadSlowly: {x-kubernetes-preserve-unknown-fields: true}
                        disableNettyWorkerGroup: {x-kubernetes-preserve-unknown-fields: true}
                        disappearTimeAfterStart: {x-kubernetes-preserve-unknown-fields: true}
                        diskFallRecorded: {x-kubernetes-preserve-unknown-fields: true}
                        dispatchCqCacheNum: {x-kubernetes-preserve-unknown-fields: true}
                        dispatchCqThreads: {x-kubernetes-preserve-unknown-fields: true}
                        dispatchFromSenderThread: {x-kubernetes-preserve-unknown-fields: true}
                        duplicationEnable: {x-kubernetes-preserve-unknown-fields: true}
                        enableAcceleratedRecovery: {x-kubernetes-preserve-unknown-fields: true}
                        enableAsyncReput: {x-kubernetes-preserve-unknown-fields: true}
                        enableAutoInSyncReplicas: {x-kubernetes-preserve-unknown-fields: true}
                        enableBatchPush: {x-kubernetes-preserve-unknown-fields: true}
                        enableBroadcastOffsetStore: {x-kubernetes-preserve-unknown-fields: true}
                        enableBuildConsumeQueueConcurrently: {x-kubernetes-preserve-unknown-fields: true}
                        enableCalcFilterBitMap: {x-kubernetes-preserve-unknown-fields: true}
                        enableCleanExpiredOffset: {x-kubernetes-preserve-unknown-fields: true}
                        enableCompaction: {x-kubernetes-preserve-unknown-fields: true}
                        enableConnectionMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableConsumeQueueExt: {x-kubernetes-preserve-unknown-fields: true}
                        enableControllerMode: {x-kubernetes-preserve-unknown-fields: true}
                        enableCreateSysGroup: {x-kubernetes-preserve-unknown-fields: true}
                        enableDLegerCommitLog: {x-kubernetes-preserve-unknown-fields: true}
                        enableDetailStat: {x-kubernetes-preserve-unknown-fields: true}
                        enableFastChannelEventProcess: {x-kubernetes-preserve-unknown-fields: true}
                        enableLagAndDlqMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableLiteEventMode: {x-kubernetes-preserve-unknown-fields: true}
                        enableLitePopLog: {x-kubernetes-preserve-unknown-fields: true}
                        enableLmqQuota: {x-kubernetes-preserve-unknown-fields: true}
                        enableLmqStats: {x-kubernetes-preserve-unknown-fields: true}
                        enableLogConsumeQueueRepeatedlyBuildWhenRecover: {x-kubernetes-preserve-unknown-fields: true}
                        enableMessageStoreMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableMixedMessageType: {x-kubernetes-preserve-unknown-fields: true}
                        enableNetWorkFlowControl: {x-kubernetes-preserve-unknown-fields: true}
                        enableNotifyAfterPopOrderLockRelease: {x-kubernetes-preserve-unknown-fields: true}
                        enableNotifyBeforePopCalculateLag: {x-kubernetes-preserve-unknown-fields: true}
                        enablePopBatchAck: {x-kubernetes-preserve-unknown-fields: true}
                        enablePopBufferMerge: {x-kubernetes-preserve-unknown-fields: true}
                        enablePopLog: {x-kubernetes-preserve-unknown-fields: true}
                        enablePopMessageThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        enablePopMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableReconnectForGoAway: {x-kubernetes-preserve-unknown-fields: true}
                        enableRegisterProducer: {x-kubernetes-preserve-unknown-fields: true}
                        enableRemoteEscape: {x-kubernetes-preserve-unknown-fields: true}
                        enableRemotingMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableRequestMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableRetryTopicV2: {x-kubernetes-preserve-unknown-fields: true}
                        enableRocksDBLog: {x-kubernetes-preserve-unknown-fields: true}
                        enableRunningFlagsInFlush: {x-kubernetes-preserve-unknown-fields: true}
                        enableScheduleAsyncDeliver: {x-kubernetes-preserve-unknown-fields: true}
                        enableScheduleMessageStats: {x-kubernetes-preserve-unknown-fields: true}
                        enableShutdownGracefully: {x-kubernetes-preserve-unknown-fields: true}
                        enableSkipLongAwaitingAck: {x-kubernetes-preserve-unknown-fields: true}
                        enableSlaveActingMaster: {x-kubernetes-preserve-unknown-fields: true}
                        enableSplitMetadata: {x-kubernetes-preserve-unknown-fields: true}
                        enableSplitRegistration: {x-kubernetes-preserve-unknown-fields: true}
                        enableStatsMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableTransactionMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        enableTransparentRetry: {x-kubernetes-preserve-unknown-fields: true}
                        enabledAppendPropCRC: {x-kubernetes-preserve-unknown-fields: true}
                        endTransactionPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        endTransactionThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        estimateAccumulation: {x-kubernetes-preserve-unknown-fields: true}
                        expectConsumerNumUseFilter: {x-kubernetes-preserve-unknown-fields: true}
                        fastFailIfNoBufferInStorePool: {x-kubernetes-preserve-unknown-fields: true}
                        fetchControllerAddrByDnsLookup: {x-kubernetes-preserve-unknown-fields: true}
                        fetchNameSrvAddrByDnsLookup: {x-kubernetes-preserve-unknown-fields: true}
                        filterDataCleanTimeSpan: {x-kubernetes-preserve-unknown-fields: true}
                        filterServerNums: {x-kubernetes-preserve-unknown-fields: true}
                        filterSupportRetry: {x-kubernetes-preserve-unknown-fields: true}
                        flushCommitLogLeastPages: {x-kubernetes-preserve-unknown-fields: true}
                        flushCommitLogThoroughInterval: {x-kubernetes-preserve-unknown-fields: true}
                        flushCommitLogTimed: {x-kubernetes-preserve-unknown-fields: true}
                        flushConsumeQueueLeastPages: {x-kubernetes-preserve-unknown-fields: true}
                        flushConsumeQueueThoroughInterval: {x-kubernetes-preserve-unknown-fields: true}
                        flushConsumerOffsetHistoryInterval: {x-kubernetes-preserve-unknown-fields: true}
                        flushDelayOffsetInterval: {x-kubernetes-preserve-unknown-fields: true}
                        flushIntervalConsumeQueue: {x-kubernetes-preserve-unknown-fields: true}
                        flushLeastPagesWhenWarmMapedFile: {x-kubernetes-preserve-unknown-fields: true}
                        forceRegister: {x-kubernetes-preserve-unknown-fields: true}
                        forceVerifyPropCRC: {x-kubernetes-preserve-unknown-fields: true}
                        forwardTimeout: {x-kubernetes-preserve-unknown-fields: true}
                        globalColdReadThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        haFlowControlEnable: {x-kubernetes-preserve-unknown-fields: true}
                        haHousekeepingInterval: {x-kubernetes-preserve-unknown-fields: true}
                        haListenPort: {x-kubernetes-preserve-unknown-fields: true}
                        haMasterAddress: {x-kubernetes-preserve-unknown-fields: true}
                        haMaxGapNotInSync: {x-kubernetes-preserve-unknown-fields: true}
                        haMaxTimeSlaveNotCatchup: {x-kubernetes-preserve-unknown-fields: true}
                        haSendHeartbeatInterval: {x-kubernetes-preserve-unknown-fields: true}
                        haSlaveFallbehindMax: {x-kubernetes-preserve-unknown-fields: true}
                        haTransferBatchSize: {x-kubernetes-preserve-unknown-fields: true}
                        heartbeatThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        heartbeatThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        highSpeedMode: {x-kubernetes-preserve-unknown-fields: true}
                        inBrokerContainer: {x-kubernetes-preserve-unknown-fields: true}
                        inSyncReplicas: {x-kubernetes-preserve-unknown-fields: true}
                        indexFileReadEnable: {x-kubernetes-preserve-unknown-fields: true}
                        indexFileWriteEnable: {x-kubernetes-preserve-unknown-fields: true}
                        indexRocksDBEnable: {x-kubernetes-preserve-unknown-fields: true}
                        isBrokerContainer: {x-kubernetes-preserve-unknown-fields: true}
                        isEnableBatchPush: {x-kubernetes-preserve-unknown-fields: true}
                        isInBrokerContainer: {x-kubernetes-preserve-unknown-fields: true}
                        isScanAvailableNameSrv: {x-kubernetes-preserve-unknown-fields: true}
                        isolateLogEnable: {x-kubernetes-preserve-unknown-fields: true}
                        iteratorWhenUseRocksdbConsumeQueue: {x-kubernetes-preserve-unknown-fields: true}
                        liteEventCapacityCacheTtlMs: {x-kubernetes-preserve-unknown-fields: true}
                        liteEventCheckInterval: {x-kubernetes-preserve-unknown-fields: true}
                        liteEventFullDispatchDelayTime: {x-kubernetes-preserve-unknown-fields: true}
                        liteEventFullDispatchDelayTimeForWildcardGroup: {x-kubernetes-preserve-unknown-fields: true}
                        liteLagCountMetricsEnable: {x-kubernetes-preserve-unknown-fields: true}
                        liteLagLatencyCollectEnable: {x-kubernetes-preserve-unknown-fields: true}
                        liteLagLatencyMetricsEnable: {x-kubernetes-preserve-unknown-fields: true}
                        liteLagLatencyTopK: {x-kubernetes-preserve-unknown-fields: true}
                        litePullMessageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        litePullThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        liteSubscriptionCheckInterval: {x-kubernetes-preserve-unknown-fields: true}
                        liteTtlCheckInterval: {x-kubernetes-preserve-unknown-fields: true}
                        loadBalancePollNameServerInterval: {x-kubernetes-preserve-unknown-fields: true}
                        loadBalanceProcessorThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        loadBalanceThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        lockInStrictMode: {x-kubernetes-preserve-unknown-fields: true}
                        logicQueueForceSwapMapInterval: {x-kubernetes-preserve-unknown-fields: true}
                        logicQueueSwapMapInterval: {x-kubernetes-preserve-unknown-fields: true}
                        logicQueueSwapMapReserveFileNum: {x-kubernetes-preserve-unknown-fields: true}
                        logicalDiskSpaceCleanForciblyThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        mapedFileSizeCommitLog: {x-kubernetes-preserve-unknown-fields: true}
                        mapedFileSizeConsumeQueue: {x-kubernetes-preserve-unknown-fields: true}
                        mappedFileSizeConsumeQueueExt: {x-kubernetes-preserve-unknown-fields: true}
                        mappedFileSizeTimerLog: {x-kubernetes-preserve-unknown-fields: true}
                        mappedFileSwapEnable: {x-kubernetes-preserve-unknown-fields: true}
                        mapperFileSizeBatchConsumeQueue: {x-kubernetes-preserve-unknown-fields: true}
                        maxAsyncPutMessageRequests: {x-kubernetes-preserve-unknown-fields: true}
                        maxBatchDeleteFilesNum: {x-kubernetes-preserve-unknown-fields: true}
                        maxCheckMessageReuseBufferSize: {x-kubernetes-preserve-unknown-fields: true}
                        maxChecksumRange: {x-kubernetes-preserve-unknown-fields: true}
                        maxClientEventCount: {x-kubernetes-preserve-unknown-fields: true}
                        maxCommitJitter: {x-kubernetes-preserve-unknown-fields: true}
                        maxConsumeQueueScan: {x-kubernetes-preserve-unknown-fields: true}
                        maxDelayTime: {x-kubernetes-preserve-unknown-fields: true}
                        maxErrorRateOfBloomFilter: {x-kubernetes-preserve-unknown-fields: true}
                        maxHaTransferByteInSecond: {x-kubernetes-preserve-unknown-fields: true}
                        maxLmqConsumeQueueNum: {x-kubernetes-preserve-unknown-fields: true}
                        maxMessageFilterNumForNotification: {x-kubernetes-preserve-unknown-fields: true}
                        maxOffsetMapSize: {x-kubernetes-preserve-unknown-fields: true}
                        maxPopPollingSize: {x-kubernetes-preserve-unknown-fields: true}
                        maxReconnectIntervalTimeSeconds: {x-kubernetes-preserve-unknown-fields: true}
                        maxRecoveryCommitlogFiles: {x-kubernetes-preserve-unknown-fields: true}
                        maxRocksDBIndexQueryDays: {x-kubernetes-preserve-unknown-fields: true}
                        maxSlaveResendLength: {x-kubernetes-preserve-unknown-fields: true}
                        maxStatsIdleTimeInMinutes: {x-kubernetes-preserve-unknown-fields: true}
                        maxTopicLength: {x-kubernetes-preserve-unknown-fields: true}
                        memTableFlushInterval: {x-kubernetes-preserve-unknown-fields: true}
                        memTableFlushIntervalMs: {x-kubernetes-preserve-unknown-fields: true}
                        messageIndexSafe: {x-kubernetes-preserve-unknown-fields: true}
                        messageStorePlugIn: {x-kubernetes-preserve-unknown-fields: true}
                        metricLoggingExporterIntervalInMills: {x-kubernetes-preserve-unknown-fields: true}
                        metricsExportBatchMaxConcurrent: {x-kubernetes-preserve-unknown-fields: true}
                        metricsExportBatchMaxDataPoints: {x-kubernetes-preserve-unknown-fields: true}
                        metricsExportBatchSplitEnabled: {x-kubernetes-preserve-unknown-fields: true}
                        metricsExportOtelMemoryMode: {x-kubernetes-preserve-unknown-fields: true}
                        metricsInDelta: {x-kubernetes-preserve-unknown-fields: true}
                        migrateAuthFromV1Enabled: {x-kubernetes-preserve-unknown-fields: true}
                        minInSyncReplicas: {x-kubernetes-preserve-unknown-fields: true}
                        objectStoreAccessKey: {x-kubernetes-preserve-unknown-fields: true}
                        objectStoreBucket: {x-kubernetes-preserve-unknown-fields: true}
                        objectStoreEndpoint: {x-kubernetes-preserve-unknown-fields: true}
                        objectStoreSecretKey: {x-kubernetes-preserve-unknown-fields: true}
                        offsetCheckInSlave: {x-kubernetes-preserve-unknown-fields: true}
                        osPageCacheBusyTimeOutMills: {x-kubernetes-preserve-unknown-fields: true}
                        ossAccessKey: {x-kubernetes-preserve-unknown-fields: true}
                        ossBucket: {x-kubernetes-preserve-unknown-fields: true}
                        ossEndpoint: {x-kubernetes-preserve-unknown-fields: true}
                        ossSecretKey: {x-kubernetes-preserve-unknown-fields: true}
                        persistConsumerOffsetIncrementally: {x-kubernetes-preserve-unknown-fields: true}
                        popCkMaxBufferSize: {x-kubernetes-preserve-unknown-fields: true}
                        popCkOffsetMaxQueueSize: {x-kubernetes-preserve-unknown-fields: true}
                        popCkStayBufferTime: {x-kubernetes-preserve-unknown-fields: true}
                        popCkStayBufferTimeOut: {x-kubernetes-preserve-unknown-fields: true}
                        popConsumerFSServiceInit: {x-kubernetes-preserve-unknown-fields: true}
                        popConsumerKVServiceEnable: {x-kubernetes-preserve-unknown-fields: true}
                        popConsumerKVServiceInit: {x-kubernetes-preserve-unknown-fields: true}
                        popConsumerKVServiceLog: {x-kubernetes-preserve-unknown-fields: true}
                        popFromRetryProbability: {x-kubernetes-preserve-unknown-fields: true}
                        popFromRetryProbabilityForPriority: {x-kubernetes-preserve-unknown-fields: true}
                        popLongPollingForceNotifyInterval: {x-kubernetes-preserve-unknown-fields: true}
                        popOrderLockTimerTickMs: {x-kubernetes-preserve-unknown-fields: true}
                        popOrderLockTimerTicksPerWheel: {x-kubernetes-preserve-unknown-fields: true}
                        popPollingMapExpireTimeSeconds: {x-kubernetes-preserve-unknown-fields: true}
                        popPollingMapSize: {x-kubernetes-preserve-unknown-fields: true}
                        popPollingSize: {x-kubernetes-preserve-unknown-fields: true}
                        popResponseReturnActualRetryTopic: {x-kubernetes-preserve-unknown-fields: true}
                        popReviveConcurrency: {x-kubernetes-preserve-unknown-fields: true}
                        popReviveMaxAttemptTimes: {x-kubernetes-preserve-unknown-fields: true}
                        popReviveMaxReturnSizePerRead: {x-kubernetes-preserve-unknown-fields: true}
                        popReviveSkipIfGroupAbsent: {x-kubernetes-preserve-unknown-fields: true}
                        popRocksdbBlockCacheSize: {x-kubernetes-preserve-unknown-fields: true}
                        popRocksdbWriteBufferSize: {x-kubernetes-preserve-unknown-fields: true}
                        preferredLeaderId: {x-kubernetes-preserve-unknown-fields: true}
                        printChannelGroups: {x-kubernetes-preserve-unknown-fields: true}
                        printChannelGroupsMinNum: {x-kubernetes-preserve-unknown-fields: true}
                        processReplyMessageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        pullBatchMaxMessageCount: {x-kubernetes-preserve-unknown-fields: true}
                        pullMessageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        pullThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        putConsumeQueueDataByFileChannel: {x-kubernetes-preserve-unknown-fields: true}
                        putMessageFutureThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        putMessageTimeout: {x-kubernetes-preserve-unknown-fields: true}
                        putMsgIndexHightWater: {x-kubernetes-preserve-unknown-fields: true}
                        putThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        queryMessageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        queryThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadBatchSizeFactorThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadCacheAfterReadExpireDuration: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadCacheCreateExpireDuration: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadCacheEnable: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadCacheExpireDuration: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadCacheSizeThresholdRate: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadMaxFactor: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadMessageCountThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadMessageSizeThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        readAheadMinFactor: {x-kubernetes-preserve-unknown-fields: true}
                        readOnlyCommitLogStorePaths: {x-kubernetes-preserve-unknown-fields: true}
                        readUnCommitted: {x-kubernetes-preserve-unknown-fields: true}
                        realTimePersistRocksDBConfig: {x-kubernetes-preserve-unknown-fields: true}
                        recheckReputOffsetFromCq: {x-kubernetes-preserve-unknown-fields: true}
                        recordGetMessageResult: {x-kubernetes-preserve-unknown-fields: true}
                        recoverConcurrently: {x-kubernetes-preserve-unknown-fields: true}
                        recoverThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        redeleteHangedFileInterval: {x-kubernetes-preserve-unknown-fields: true}
                        rejectPullConsumerEnable: {x-kubernetes-preserve-unknown-fields: true}
                        replicasPerDiskPartition: {x-kubernetes-preserve-unknown-fields: true}
                        replyThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        retrieveMessageFromPopRetryTopicV1: {x-kubernetes-preserve-unknown-fields: true}
                        reviveAckWaitMs: {x-kubernetes-preserve-unknown-fields: true}
                        reviveInterval: {x-kubernetes-preserve-unknown-fields: true}
                        reviveMaxSlow: {x-kubernetes-preserve-unknown-fields: true}
                        reviveQueueNum: {x-kubernetes-preserve-unknown-fields: true}
                        reviveScanTime: {x-kubernetes-preserve-unknown-fields: true}
                        rocketmqHome: {x-kubernetes-preserve-unknown-fields: true}
                        rocksdbCQDoubleWriteEnable: {x-kubernetes-preserve-unknown-fields: true}
                        rocksdbCQSelectiveDoubleWriteEnable: {x-kubernetes-preserve-unknown-fields: true}
                        rocksdbCompressionType: {x-kubernetes-preserve-unknown-fields: true}
                        rocksdbFlushWalFrequency: {x-kubernetes-preserve-unknown-fields: true}
                        rocksdbMaxSizeAmplificationPercent: {x-kubernetes-preserve-unknown-fields: true}
                        rocksdbWalFileRollingThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        sampleCountThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        sampleSteps: {x-kubernetes-preserve-unknown-fields: true}
                        scanAvailableNameSrv: {x-kubernetes-preserve-unknown-fields: true}
                        scheduleAsyncDeliverMaxPendingLimit: {x-kubernetes-preserve-unknown-fields: true}
                        scheduleAsyncDeliverMaxResendNum2Blocked: {x-kubernetes-preserve-unknown-fields: true}
                        searchBcqByCacheEnable: {x-kubernetes-preserve-unknown-fields: true}
                        sendHeartbeatTimeoutMillis: {x-kubernetes-preserve-unknown-fields: true}
                        sendMessageThreadPoolNums: {x-kubernetes-preserve-unknown-fields: true}
                        sendThreadPoolQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        serverAsyncSemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        serverCallbackExecutorThreads: {x-kubernetes-preserve-unknown-fields: true}
                        serverNettyWorkerGroupEnable: {x-kubernetes-preserve-unknown-fields: true}
                        serverOnewaySemaphoreValue: {x-kubernetes-preserve-unknown-fields: true}
                        serverPooledByteBufAllocatorEnable: {x-kubernetes-preserve-unknown-fields: true}
                        serverSelectorThreads: {x-kubernetes-preserve-unknown-fields: true}
                        serverSocketRcvBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        serverSocketSndBufSize: {x-kubernetes-preserve-unknown-fields: true}
                        serverWorkerThreads: {x-kubernetes-preserve-unknown-fields: true}
                        sharedByteBufferNum: {x-kubernetes-preserve-unknown-fields: true}
                        shutdownWaitTimeSeconds: {x-kubernetes-preserve-unknown-fields: true}
                        skipPreOnline: {x-kubernetes-preserve-unknown-fields: true}
                        skipWhenCKRePutReachMaxTimes: {x-kubernetes-preserve-unknown-fields: true}
                        slaveTimeout: {x-kubernetes-preserve-unknown-fields: true}
                        socksProxyConfig: {x-kubernetes-preserve-unknown-fields: true}
                        spinLockCollisionRetreatOptimalDegree: {x-kubernetes-preserve-unknown-fields: true}
                        splitMetadataSize: {x-kubernetes-preserve-unknown-fields: true}
                        splitRegistrationSize: {x-kubernetes-preserve-unknown-fields: true}
                        statRocksDBCQIntervalSec: {x-kubernetes-preserve-unknown-fields: true}
                        statefulAuthenticationCacheMaxNum: {x-kubernetes-preserve-unknown-fields: true}
                        statefulAuthorizationCacheExpiredSecond: {x-kubernetes-preserve-unknown-fields: true}
                        statefulAuthorizationCacheMaxNum: {x-kubernetes-preserve-unknown-fields: true}
                        storeCheckpoint: {x-kubernetes-preserve-unknown-fields: true}
                        storePathBrokerIdentity: {x-kubernetes-preserve-unknown-fields: true}
                        storePathConsumeQueue: {x-kubernetes-preserve-unknown-fields: true}
                        storePathConsumerQueue: {x-kubernetes-preserve-unknown-fields: true}
                        storePathDLedgerCommitLog: {x-kubernetes-preserve-unknown-fields: true}
                        storePathEpochFile: {x-kubernetes-preserve-unknown-fields: true}
                        storePathIndex: {x-kubernetes-preserve-unknown-fields: true}
                        storeType: {x-kubernetes-preserve-unknown-fields: true}
                        syncBrokerMemberGroupPeriod: {x-kubernetes-preserve-unknown-fields: true}
                        syncBrokerMetadataPeriod: {x-kubernetes-preserve-unknown-fields: true}
                        syncControllerMetadataPeriod: {x-kubernetes-preserve-unknown-fields: true}
                        syncFromLastFile: {x-kubernetes-preserve-unknown-fields: true}
                        syncMasterFlushOffsetWhenStartup: {x-kubernetes-preserve-unknown-fields: true}
                        tieredBackendServiceProvider: {x-kubernetes-preserve-unknown-fields: true}
                        tieredMetadataServiceProvider: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStorageLevel: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreCommitLogMaxSize: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreConsumeQueueMaxSize: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreCrcCheckEnable: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreDeleteFileEnable: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreDeleteFileInterval: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreDispatchMinFreeMemoryMaxBytes: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreDispatchMinFreeMemoryRatio: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreFilePath: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreFilepath: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreGroupCommit: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreGroupCommitCount: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreGroupCommitSize: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreGroupCommitTimeout: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreIndexFileMaxHashSlotNum: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreIndexFileMaxIndexNum: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreIndexFileRollingIdleInterval: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreMaxFallBehindSize: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreMaxGroupCommitCount: {x-kubernetes-preserve-unknown-fields: true}
                        tieredStoreMaxPendingLimit: {x-kubernetes-preserve-unknown-fields: true}
                        timerCheckMetricsWhen: {x-kubernetes-preserve-unknown-fields: true}
                        timerColdDataCheckIntervalMs: {x-kubernetes-preserve-unknown-fields: true}
                        timerCongestNumEachSlot: {x-kubernetes-preserve-unknown-fields: true}
                        timerEnableCheckMetrics: {x-kubernetes-preserve-unknown-fields: true}
                        timerEnableDisruptor: {x-kubernetes-preserve-unknown-fields: true}
                        timerEnableRetryUntilSuccess: {x-kubernetes-preserve-unknown-fields: true}
                        timerFlushIntervalMs: {x-kubernetes-preserve-unknown-fields: true}
                        timerGetMessageThreadNum: {x-kubernetes-preserve-unknown-fields: true}
                        timerInterceptDelayLevel: {x-kubernetes-preserve-unknown-fields: true}
                        timerMetricSmallThreshold: {x-kubernetes-preserve-unknown-fields: true}
                        timerProgressLogIntervalMs: {x-kubernetes-preserve-unknown-fields: true}
                        timerPutMessageThreadNum: {x-kubernetes-preserve-unknown-fields: true}
                        timerRecallToTimeWheelEnable: {x-kubernetes-preserve-unknown-fields: true}
                        timerRecallToTimelineEnable: {x-kubernetes-preserve-unknown-fields: true}
                        timerReputServiceCorePoolSize: {x-kubernetes-preserve-unknown-fields: true}
                        timerReputServiceMaxPoolSize: {x-kubernetes-preserve-unknown-fields: true}
                        timerReputServiceQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        timerRocksDBEnable: {x-kubernetes-preserve-unknown-fields: true}
                        timerRocksDBPrecisionMs: {x-kubernetes-preserve-unknown-fields: true}
                        timerRocksDBRollIntervalHours: {x-kubernetes-preserve-unknown-fields: true}
                        timerRocksDBRollMaxTps: {x-kubernetes-preserve-unknown-fields: true}
                        timerRocksDBRollRangeHours: {x-kubernetes-preserve-unknown-fields: true}
                        timerRocksDBStopScan: {x-kubernetes-preserve-unknown-fields: true}
                        timerRocksDBTimeExpiredMaxTps: {x-kubernetes-preserve-unknown-fields: true}
                        timerRollWindowSlot: {x-kubernetes-preserve-unknown-fields: true}
                        timerSkipUnknownError: {x-kubernetes-preserve-unknown-fields: true}
                        timerStopDequeue: {x-kubernetes-preserve-unknown-fields: true}
                        timerStopEnqueue: {x-kubernetes-preserve-unknown-fields: true}
                        timerWarmEnable: {x-kubernetes-preserve-unknown-fields: true}
                        timerWheelSnapshotFlush: {x-kubernetes-preserve-unknown-fields: true}
                        timerWheelSnapshotIntervalMs: {x-kubernetes-preserve-unknown-fields: true}
                        topicQueueLockNum: {x-kubernetes-preserve-unknown-fields: true}
                        totalReplicas: {x-kubernetes-preserve-unknown-fields: true}
                        transRocksDBEnable: {x-kubernetes-preserve-unknown-fields: true}
                        transWriteOriginTransHalfEnable: {x-kubernetes-preserve-unknown-fields: true}
                        transactionCheckRocksdbCoreThreads: {x-kubernetes-preserve-unknown-fields: true}
                        transactionCheckRocksdbMaxThreads: {x-kubernetes-preserve-unknown-fields: true}
                        transactionCheckRocksdbQueueCapacity: {x-kubernetes-preserve-unknown-fields: true}
                        transactionMetricFlushInterval: {x-kubernetes-preserve-unknown-fields: true}
                        transactionOpBatchInterval: {x-kubernetes-preserve-unknown-fields: true}
                        transactionOpMsgMaxSize: {x-kubernetes-preserve-unknown-fields: true}
                        transferMetadataJsonToRocksdb: {x-kubernetes-preserve-unknown-fields: true}
                        transferMsgByHeap: {x-kubernetes-preserve-unknown-fields: true}
                        transferOffsetJsonToRocksdb: {x-kubernetes-preserve-unknown-fields: true}
                        transientStorePoolEnable: {x-kubernetes-preserve-unknown-fields: true}
                        transientStorePoolSize: {x-kubernetes-preserve-unknown-fields: true}
                        travelCqFileNumWhenGetMessage: {x-kubernetes-preserve-unknown-fields: true}
                        updateNameServerAddrPeriod: {x-kubernetes-preserve-unknown-fields: true}
                        useABSLock: {x-kubernetes-preserve-unknown-fields: true}
                        useEpollNativeSelector: {x-kubernetes-preserve-unknown-fields: true}
                        useMessageFilterForNotification: {x-kubernetes-preserve-unknown-fields: true}
                        usePIDColdCtrStrategy: {x-kubernetes-preserve-unknown-fields: true}
                        useReentrantLockWhenPutMessage: {x-kubernetes-preserve-unknown-fields: true}
                        useSeparateRetryQueue: {x-kubernetes-preserve-unknown-fields: true}
                        useSeparateStorePathForRocksdbCQ: {x-kubernetes-preserve-unknown-fields: true}
                        useSingleRocksDBForAllConfigs: {x-kubernetes-preserve-unknown-fields: true}
                        useStaticSubscription: {x-kubernetes-preserve-unknown-fields: true}
                        useTLS: {x-kubernetes-preserve-unknown-fields: true}
                        userCacheExpiredSecond: {x-kubernetes-preserve-unknown-fields: true}
                        userCacheMaxNum: {x-kubernetes-preserve-unknown-fields: true}
                        userCacheRefreshSecond: {x-kubernetes-preserve-unknown-fields: true}
                        validateSystemTopicWhenUpdateTopic: {x-kubernetes-preserve-unknown-fields: true}
                        waitTimeMillsInAckQueue: {x-kubernetes-preserve-unknown-fields: true}
                        waitTimeMillsInAdminBrokerQueue: {x-kubernetes-preserve-unknown-fields: true}
                        waitTimeMillsInHeartbeatQueue: {x-kubernetes-preserve-unknown-fields: true}
                        waitTimeMillsInLitePullQueue: {x-kubernetes-preserve-unknown-fields: true}
                        waitTimeMillsInPullQueue: {x-kubernetes-preserve-unknown-fields: true}
                        waitTimeMillsInSendQueue: {x-kubernetes-preserve-unknown-fields: true}
                        waitTimeMillsInTransactionQueue: {x-kubernetes-preserve-unknown-fields: true}
                        wakeCommitWhenPutMessage: {x-kubernetes-preserve-unknown-fields: true}
                        wakeFlushWhenPutMessage: {x-kubernetes-preserve-unknown-fields: true}
                        warmMapedFileEnable: {x-kubernetes-preserve-unknown-fields: true}
                        writeBufferHighWaterMark: {x-kubernetes-preserve-unknown-fields: true}
                        writeBufferLowWaterMark: {x-kubernetes-preserve-unknown-fields: true}
                        writeWithoutMmap: {x-kubernetes-preserve-unknown-fields: true}
                    persistence:
                      type: object
                      description: Volumes for the broker stores.
                      properties:
                        enabled: {type: boolean, description: Store messages on a persistent volume. Disable only for testing.}
                        size: {type: string, pattern: '^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', description: 'Size of each volume. Can grow, but not shrink.'}
                        storageClass: {type: string, description: 'StorageClass. Empty: the cluster default.'}
                        accessModes: {type: array, minItems: 1, description: PVC access modes., items: {type: string, enum: [ReadWriteOnce, ReadWriteOncePod]}}
                        annotations: {type: object, description: PVC annotations., additionalProperties: {type: string}}
                        retention:
                          type: object
                          description: PVC retention policy.
                          properties:
                            whenDeleted: {type: string, enum: [Retain, Delete], description: PVC retention when the StatefulSet is deleted.}
                            whenScaled: {type: string, enum: [Retain, Delete], description: PVC retention when `broker.replicas` is lowered.}
                    pdb:
                      type: object
                      description: PodDisruptionBudget of each broker set.
                      properties:
                        enabled: {type: boolean, description: Create a PodDisruptionBudget if there is more than one pod.}
                        maxUnavailable: {type: integer, minimum: 0, description: 'Members of a set that may be evicted at once, at most (replicas - 1) / 2.'}
                    resources:
                      type: object
                      description: Container resources.
                      properties:
                        requests: {type: object, description: Resource requests. The default CPU suits a light load; a busy member can use two to four cores., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        limits: {type: object, description: Resource limits., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        claims: {type: array, description: Resource claims., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    terminationGracePeriodSeconds: {type: integer, minimum: 2, description: Pod termination grace period. Also limits how long a member waits until its set has a quorum without it.}
                    drain:
                      type: object
                      description: Leadership transfer before a pod stops.
                      properties:
                        enabled: {type: boolean, description: 'Drain the broker in a preStop hook. Without it, two members can stop at once, and you must remove members manually.'}
                        timeoutSeconds: {type: integer, minimum: 1, description: 'Drain timeout, at most half of the grace period.'}
                        lingerSeconds: {type: integer, minimum: 0, description: 'How long a stopping broker keeps serving while the Services catch up, within the drain timeout. A former leader closes each connection after ten seconds.'}
                    minReadySeconds: {type: integer, minimum: 0, description: How long a restarted member must be ready before the next one restarts.}
                    probes:
                      type: object
                      description: Container probes.
                      properties:
                        startup:
                          type: object
                          required:
                          - periodSeconds
                          - timeoutSeconds
                          - failureThreshold
                          description: Startup probe (/startupz).
                          properties:
                            periodSeconds: {type: integer, minimum: 1, description: Probe interval.}
                            timeoutSeconds: {type: integer, minimum: 1, description: Probe timeout.}
                            failureThreshold: {type: integer, minimum: 1, description: Consecutive failures until the probe fails.}
                        liveness:
                          type: object
                          required:
                          - periodSeconds
                          - timeoutSeconds
                          - failureThreshold
                          description: Liveness probe (/livez).
                          properties:
                            periodSeconds: {type: integer, minimum: 1, description: Probe interval.}
                            timeoutSeconds: {type: integer, minimum: 1, description: Probe timeout.}
                            failureThreshold: {type: integer, minimum: 1, description: Consecutive failures until the probe fails.}
                        readiness:
                          type: object
                          required:
                          - periodSeconds
                          - timeoutSeconds
                          - failureThreshold
                          description: Readiness probe (/readyz).
                          properties:
                            periodSeconds: {type: integer, minimum: 1, description: Probe interval.}
                            timeoutSeconds: {type: integer, minimum: 1, description: Probe timeout.}
                            failureThreshold: {type: integer, minimum: 1, description: Consecutive failures until the probe fails.}
                    requireSpread: {type: array, description: 'Failure domains (`node`, `zone`) over which a set''s members must be spread. Each needs at least three.', items: {type: string, enum: [node, zone]}}
                    antiAffinity: {type: string, enum: [soft, hard, none], description: 'Pod anti-affinity by node: preferred (`soft`) or required (`hard`).'}
                    affinity: {type: object, description: Pod affinity. A `podAntiAffinity` here overrides `antiAffinity`., x-kubernetes-preserve-unknown-fields: true}
                    topologySpreadConstraints: {type: array, description: Replaces the default best-effort spread across zones., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    nodeSelector: {type: object, description: Node selector., additionalProperties: {type: string}}
                    tolerations: {type: array, description: Pod tolerations., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    priorityClassName: {type: string, description: Pod priority class.}
                    podAnnotations: {type: object, description: Pod annotations., additionalProperties: {type: string}}
                    podLabels: {type: object, description: Extra pod labels., additionalProperties: {type: string}}
                    extraEnv: {type: array, description: Extra environment variables., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                sidecar:
                  type: object
                  description: Sidecar in each broker pod. It maintains the leader label, which the leader Service selects.
                  properties:
                    enabled: {type: boolean, description: 'Run the sidecar and advertise the leader Service. If false, leaders advertise their pod addresses.'}
                    image:
                      type: object
                      description: Container image. The registry and pull policy are set under `image`.
                      properties:
                        repository: {type: string, minLength: 1, description: Image repository.}
                        tag: {type: string, description: Overrides `image.tag`.}
                        digest: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$', description: Image digest. Overrides the tag.}
                    leaderLabel: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?$', description: Label that is `true` on the leader's pod.}
                    manageMembers: {type: boolean, description: 'Let sidecars add, remove, replace and restart members. If false, Kubernetes restarts pods and you manage membership manually.'}
                    freeLostVolumes: {type: boolean, description: Delete a member's PVC when the node of its local volume has been deleted. Retains the volume and adds a ClusterRole. Changing it restarts no pod.}
                    config:
                      type: object
                      description: Sidecar configuration keys. Unknown keys are rejected.
                      properties:
                        brokerHttpAddress: {x-kubernetes-preserve-unknown-fields: true}
                        httpAddress: {x-kubernetes-preserve-unknown-fields: true}
                        httpPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        tlsServerCertPath: {x-kubernetes-preserve-unknown-fields: true}
                        tlsServerKeyPath: {x-kubernetes-preserve-unknown-fields: true}
                        logLevel: {type: string, enum: [trace, debug, info, warn, error, 'off']}
                        logFormat: {type: string, enum: [text, json]}
                        stopTimeoutMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0}
                        manageMembers: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        leaderLabel: {x-kubernetes-preserve-unknown-fields: true}
                        pollIntervalMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 10, maximum: 60000}
                        brokerTimeoutMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 100, maximum: 600000}
                        podCheckIntervalMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 100}
                        serviceAccountPath: {x-kubernetes-preserve-unknown-fields: true}
                        eventDelayMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 0, maximum: 86400000}
                        eventIntervalMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 100, maximum: 86400000}
                        externalService: {x-kubernetes-preserve-unknown-fields: true}
                        externalAddress: {x-kubernetes-preserve-unknown-fields: true}
                        externalNodeAddress: {x-kubernetes-preserve-unknown-fields: true}
                    resources:
                      type: object
                      description: Container resources.
                      properties:
                        requests: {type: object, description: Resource requests., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        limits: {type: object, description: Resource limits., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        claims: {type: array, description: Resource claims., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    extraEnv: {type: array, description: Extra environment variables., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                operator:
                  type: object
                  description: Operator for the GantryTopic, GantryConsumerGroup, GantryUser and GantryCluster resources.
                  properties:
                    enabled: {type: boolean, description: Deploy the operator. Brokers do not depend on it.}
                    replicas: {type: integer, minimum: 1, maximum: 5, description: Number of operator pods. One is active at a time.}
                    image:
                      type: object
                      description: Container image. The registry and pull policy are set under `image`.
                      properties:
                        repository: {type: string, minLength: 1, description: Image repository.}
                        tag: {type: string, description: Overrides `image.tag`.}
                        digest: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$', description: Image digest. Overrides the tag.}
                    config:
                      type: object
                      description: Operator configuration keys. Unknown keys are rejected.
                      properties:
                        clusterResource: {x-kubernetes-preserve-unknown-fields: true}
                        ownerConfigMap: {x-kubernetes-preserve-unknown-fields: true}
                        namesrvAddr: {x-kubernetes-preserve-unknown-fields: true}
                        brokerClusterName: {x-kubernetes-preserve-unknown-fields: true}
                        brokerNames: {x-kubernetes-preserve-unknown-fields: true}
                        leavingBrokers: {x-kubernetes-preserve-unknown-fields: true}
                        droppedBrokers: {x-kubernetes-preserve-unknown-fields: true}
                        managed: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        releaseName: {x-kubernetes-preserve-unknown-fields: true}
                        allowedNamespaces: {x-kubernetes-preserve-unknown-fields: true}
                        backupCronJob: {x-kubernetes-preserve-unknown-fields: true}
                        backupsKept: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 1, maximum: 1000}
                        innerClientAuthenticationCredentials: {x-kubernetes-preserve-unknown-fields: true}
                        siteName: {x-kubernetes-preserve-unknown-fields: true}
                        tlsClientTrustCertPath: {x-kubernetes-preserve-unknown-fields: true}
                        tlsClientServerName: {x-kubernetes-preserve-unknown-fields: true}
                        checkIntervalMillis: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *([Mm]?[Ss]|[MmHhDd])? *$', minimum: 100, maximum: 86400000}
                        dryRun: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        spreadLeaders: {x-kubernetes-preserve-unknown-fields: true, pattern: '^ *([Tt]rue|[Ff]alse|TRUE|FALSE) *$'}
                        httpAddress: {x-kubernetes-preserve-unknown-fields: true}
                        httpPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        tlsServerCertPath: {x-kubernetes-preserve-unknown-fields: true}
                        tlsServerKeyPath: {x-kubernetes-preserve-unknown-fields: true}
                        scalerPort: {x-kubernetes-int-or-string: true, pattern: '^ *[+-]?[0-9]+ *$', minimum: 0, maximum: 65535}
                        scalerAddress: {x-kubernetes-preserve-unknown-fields: true}
                        scalerTlsPath: {x-kubernetes-preserve-unknown-fields: true}
                        scalerTlsSecret: {x-kubernetes-preserve-unknown-fields: true}
                        logLevel: {type: string, enum: [trace, debug, info, warn, error, 'off']}
                        logFormat: {type: string, enum: [text, json]}
                        serviceAccountPath: {x-kubernetes-preserve-unknown-fields: true}
                    readNodes: {type: boolean, description: 'Create a ClusterRole that lets the operator list nodes, to check zones. The operator of a managed cluster always may.'}
                    scaler:
                      type: object
                      description: External scaler endpoint, from which KEDA reads consumer lag.
                      properties:
                        tlsSecret: {type: string, description: 'Secret with `tls.crt`, `tls.key` and `ca.crt` for the KEDA scaler endpoint. Empty: no TLS.'}
                    resources:
                      type: object
                      description: Container resources.
                      properties:
                        requests: {type: object, description: Resource requests., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        limits: {type: object, description: Resource limits., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        claims: {type: array, description: Resource claims., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    antiAffinity: {type: string, enum: [soft, hard, none], description: 'Pod anti-affinity by node: preferred (`soft`) or required (`hard`).'}
                    affinity: {type: object, description: Pod affinity. A `podAntiAffinity` here overrides `antiAffinity`., x-kubernetes-preserve-unknown-fields: true}
                    topologySpreadConstraints: {type: array, description: Replaces the default best-effort spread across zones., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    nodeSelector: {type: object, description: Node selector., additionalProperties: {type: string}}
                    tolerations: {type: array, description: Pod tolerations., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    priorityClassName: {type: string, description: Pod priority class.}
                    podAnnotations: {type: object, description: Pod annotations., additionalProperties: {type: string}}
                    podLabels: {type: object, description: Extra pod labels., additionalProperties: {type: string}}
                    extraEnv: {type: array, description: Extra environment variables., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                console:
                  type: object
                  description: Web console (console.md). It runs in the operator pod.
                  properties:
                    enabled: {type: boolean, description: Run the web console. Requires the operator.}
                    image:
                      type: object
                      description: Container image. The registry and pull policy are set under `image`.
                      properties:
                        repository: {type: string, minLength: 1, description: Image repository.}
                        tag: {type: string, description: Overrides `image.tag`.}
                        digest: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$', description: Image digest. Overrides the tag.}
                    hosts: {type: array, description: 'Host names allowed besides localhost and the Service names, such as an Ingress host.', items: {type: string, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'}}
                    existingSecret: {type: string, description: 'Existing Secret whose key `secret` holds the login token, at least 16 characters. Empty: a hook creates one. Unused with access control.'}
                    tlsSecret: {type: string, description: 'Secret with `tls.crt` and `tls.key` for HTTPS. Empty: plain HTTP.'}
                    resources:
                      type: object
                      description: Container resources.
                      properties:
                        requests: {type: object, description: Resource requests., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        limits: {type: object, description: Resource limits., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        claims: {type: array, description: Resource claims., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                autoscaling: {type: object, description: 'Consumer groups to autoscale, by name. Each entry is a GantryConsumerGroup''s `spec.scaling`, plus an optional `group`.', additionalProperties: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                backup:
                  type: object
                  description: Backups of all broker sets.
                  properties:
                    schedule: {type: string, description: 'Cron schedule, such as `0 3 * * *`. Empty: only a GantryBackup starts a backup.'}
                    localOnly: {type: boolean, description: Leave out the segments of tiered storage.}
                    timeZone: {type: string, description: 'Time zone of the schedule. Empty: that of the Kubernetes controller manager.'}
                    keep: {type: integer, minimum: 1, maximum: 1000, description: Number of backups to keep.}
                    s3:
                      type: object
                      description: An S3 bucket.
                      properties:
                        url: {type: string, pattern: '^(s3://[^/ ].*)?$', description: '`s3://BUCKET/PREFIX` to write backups to.'}
                        secret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: Secret with the S3 variables as keys.}
                        caSecret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'Secret with the server''s CA in `ca.crt`. Empty: the public CAs.'}
                    volume:
                      type: object
                      description: A volume, instead of a bucket.
                      properties:
                        claim: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: Existing PersistentVolumeClaim to write backups to.}
                    resources:
                      type: object
                      description: Container resources.
                      properties:
                        requests: {type: object, description: Resource requests., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        limits: {type: object, description: Resource limits., additionalProperties: {x-kubernetes-preserve-unknown-fields: true, pattern: '^[0-9]+(\.[0-9]+)?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$', minimum: 0}}
                        claims: {type: array, description: Resource claims., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                tier:
                  type: object
                  description: Tiered storage.
                  properties:
                    s3:
                      type: object
                      description: The bucket.
                      properties:
                        url: {type: string, pattern: '^(s3://[^/ ].*)?$', description: '`s3://BUCKET/PREFIX` for old messages. Empty: no tiered storage.'}
                        secret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'Secret with the S3 variables as keys. Empty: the service account''s identity.'}
                        caSecret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'Secret with the server''s CA in `ca.crt`. Empty: the public CAs.'}
                    retention: {type: string, pattern: '^([0-9]+[hd])?$', description: 'Retention of topics without `reserve.time`, such as `90d`. Sets `tieredStoreFileReservedTime`.'}
                    localTime: {type: string, pattern: '^([0-9]+[smhd])?$', description: 'How long offloaded files stay on the volume, such as `2h`. Sets `tierLocalTime`.'}
                    localBytes: {type: string, pattern: '^([0-9]+[KMGT]i)?$', description: 'Size of the local log above which offloaded files are deleted earlier, such as `10Gi`. Sets `tierLocalBytes`.'}
                    takeOver: {type: boolean, description: The restored release replaces the original. Sets `tierTakeOver`.}
                site:
                  type: object
                  description: A standby in another region.
                  properties:
                    name: {type: string, pattern: '^[a-z0-9-]{0,32}$', description: 'Name of this site. Empty: the cluster has no standby.'}
                    role: {type: string, enum: [primary, standby, drill], description: Role of this site while neither site has data. Changing it later does not switch. `drill` is a standby that can never become the primary.}
                    peer: {type: array, description: 'External NameServer addresses of the other site, as `host:port`.', items: {type: string, pattern: '^([A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}$'}}
                    secret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'Secret with the link''s `username` and `password`, the same at both sites, and the other site''s CA in `ca.crt`.'}
                    serverName: {type: string, pattern: '^[A-Za-z0-9.-]*$', description: DNS name that the other site's certificates must contain. Set it if their CA also signs others.}
                restore:
                  type: object
                  description: Start a new release from a backup.
                  properties:
                    backup: {type: string, pattern: '^[A-Za-z0-9_][A-Za-z0-9._-]*$', description: 'Name of the backup, or `latest`.'}
                    tier: {type: boolean, description: Restore the newest recovery points in `tier.s3` instead of a backup.}
                    s3:
                      type: object
                      description: An S3 bucket.
                      properties:
                        url: {type: string, pattern: '^(s3://[^/ ].*)?$', description: '`s3://BUCKET/PREFIX` to restore from.'}
                        secret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: Secret with the S3 variables as keys.}
                        caSecret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'Secret with the server''s CA in `ca.crt`. Empty: the public CAs.'}
                    volume:
                      type: object
                      description: A volume, instead of a bucket.
                      properties:
                        claim: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: Existing PersistentVolumeClaim to restore from.}
                service:
                  type: object
                  description: Settings of all Services.
                  properties:
                    ipFamilyPolicy: {type: string, enum: ['', SingleStack, PreferDualStack, RequireDualStack], description: 'IP family policy of all Services. Empty: the cluster''s primary family.'}
                    ipFamilies: {type: array, description: 'IP families of all Services, primary first: `IPv4`, `IPv6` or both. Kubernetes cannot change an existing Service''s primary family.', items: {type: string, enum: [IPv4, IPv6]}}
                external:
                  type: object
                  description: Access from outside the Kubernetes cluster.
                  properties:
                    enabled: {type: boolean, description: 'Create external Services for each broker set and the NameServers. Without access control, they give full access to anyone who can connect.'}
                    type: {type: string, enum: [NodePort, LoadBalancer], description: Service type.}
                    address: {type: string, description: 'Advertised address of a broker set, such as `mq-$SET.example.com:$PORT`. `$SET` is the set''s number; `$HOST` and `$PORT` are those of the load balancer or the leader''s node.'}
                    nodeAddress: {type: string, enum: ['', InternalIP, ExternalIP, Hostname, InternalDNS, ExternalDNS], description: 'Node address type for `$HOST` with `NodePort`. Empty: the pod''s host IP. Other values add a ClusterRole.'}
                    checkNodePorts: {type: boolean, description: Fail if another Service uses a configured node port. Helm needs permission to list Services in all namespaces.}
                    nodePorts: {type: array, description: 'One node port per broker set. The VIP channel also uses that port minus 2. Empty: assigned automatically.', items: {type: integer, minimum: 3, maximum: 65535}}
                    loadBalancerClass: {type: string, description: 'Load balancer class. Empty: the cluster default.'}
                    sourceRanges: {type: array, description: 'CIDR ranges allowed to use the load balancers. Empty: all.', items: {type: string}}
                    annotations: {type: object, description: Annotations for the broker sets' Services. `$SET` in a value becomes the set's number., additionalProperties: {type: string}}
                    namesrv:
                      type: object
                      description: External Service of the NameServers.
                      properties:
                        nodePort: {type: integer, minimum: 0, maximum: 65535, description: 'Node port of the NameServers. 0: assigned automatically.'}
                        annotations: {type: object, description: Annotations for the NameServers' Service., additionalProperties: {type: string}}
                serviceAccount:
                  type: object
                  description: ServiceAccount of the broker pods. Only the sidecar mounts its token.
                  properties:
                    create: {type: boolean, description: Create a ServiceAccount for the broker pods.}
                    name: {type: string, description: 'ServiceAccount name. Empty: derived from the release name, or `default` if none is created.'}
                    annotations: {type: object, description: ServiceAccount annotations., additionalProperties: {type: string}}
                rbac:
                  type: object
                  description: RBAC objects.
                  properties:
                    create: {type: boolean, description: 'Create the roles and bindings for the sidecar, the operator and the hooks.'}
                security:
                  type: object
                  description: Access control and TLS.
                  properties:
                    enabled: {x-kubernetes-preserve-unknown-fields: true, enum: [true, false, auto], description: 'Enable authentication, authorization and TLS. `auto` enables them, unless `broker.config` has `authenticationEnabled`, or an installed release without them has values that conflict.'}
                    enforce: {x-kubernetes-preserve-unknown-fields: true, enum: [true, false, auto], description: 'Reject anonymous clients, and members without a certificate. Use `false` first on a running release. `auto` is `true` for a new release, without a cluster (Argo CD) or with `security.enabled=true`, and otherwise keeps the installed setting.'}
                    existingSecret: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'Existing Secret with the keys `username`, `password` (first administrator), `members-username`, `members-password` (broker credentials) and `http-token` (at least 16 characters). Empty: a hook creates one if it is missing.'}
                    tls:
                      type: object
                      description: TLS for clients and between members. Requires `security.enabled`.
                      properties:
                        certificates: {type: string, enum: [generated, cert-manager, existing, none], description: Source of the certificates. `none` disables TLS.}
                        required: {type: boolean, description: Reject clients that do not use TLS.}
                        issuerRef: {type: object, description: 'cert-manager issuer: `name`, and optionally `kind` and `group`. It must provide `ca.crt`.', additionalProperties: {type: string}}
                        serverName: {type: string, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$', description: 'DNS name in all certificates, which the release''s own clients verify. Empty: derived from the release name.'}
                        extraNames: {type: array, description: 'Extra DNS names for all certificates, such as external host names.', items: {type: string, pattern: '^[a-z0-9*]([a-z0-9.-]*[a-z0-9])?$'}}
                        validityDays: {type: integer, minimum: 7, maximum: 36500, description: Lifetime of generated certificates. They are renewed in its last third.}
                networkPolicy:
                  type: object
                  description: NetworkPolicies.
                  properties:
                    enabled: {type: boolean, description: Create NetworkPolicies.}
                    clients:
                      type: array
                      description: Peers allowed on the client ports. The default is every pod; add an `ipBlock` for external clients.
                      items:
                        type: object
                        minProperties: 1
                        properties:
                          podSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          namespaceSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          ipBlock: {type: object, required: [cidr], x-kubernetes-preserve-unknown-fields: true}
                    prometheus:
                      type: array
                      description: Peers allowed on the HTTP ports, which serve metrics and the membership API.
                      items:
                        type: object
                        minProperties: 1
                        properties:
                          podSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          namespaceSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          ipBlock: {type: object, required: [cidr], x-kubernetes-preserve-unknown-fields: true}
                    keda:
                      type: array
                      description: Peers allowed on the operator's KEDA scaler port.
                      items:
                        type: object
                        minProperties: 1
                        properties:
                          podSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          namespaceSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          ipBlock: {type: object, required: [cidr], x-kubernetes-preserve-unknown-fields: true}
                    console:
                      type: array
                      description: Peers allowed on the console port, such as an ingress controller. `kubectl port-forward` always works.
                      items:
                        type: object
                        minProperties: 1
                        properties:
                          podSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          namespaceSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          ipBlock: {type: object, required: [cidr], x-kubernetes-preserve-unknown-fields: true}
                    egress: {type: array, description: 'Egress rules, in addition to DNS and the release''s pods. Include the API server, which the sidecar needs. Empty: unrestricted.', items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                platformAssignsIds: {type: boolean, description: 'Omit `runAsUser`, `runAsGroup` and `fsGroup` from `podSecurityContext`, so that OpenShift assigns them.'}
                podSecurityContext: {type: object, description: Pod security context. The default meets the `restricted` Pod Security Standard., x-kubernetes-preserve-unknown-fields: true}
                securityContext: {type: object, description: Container security context. The default meets the same standard., x-kubernetes-preserve-unknown-fields: true}
                monitoring:
                  type: object
                  description: Prometheus and Grafana.
                  properties:
                    serviceMonitor:
                      type: object
                      description: ServiceMonitor for the Prometheus operator.
                      properties:
                        enabled: {type: boolean, description: Create a ServiceMonitor. Requires the Prometheus operator.}
                        interval: {type: string, pattern: '^[0-9]+(ms|s|m)$', description: Scrape interval.}
                        scrapeTimeout: {type: string, pattern: '^[0-9]+(ms|s|m)$', description: Scrape timeout.}
                        labels: {type: object, description: Labels by which Prometheus selects the ServiceMonitor., additionalProperties: {type: string}}
                        relabelings: {type: array, description: Target relabelings., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                        metricRelabelings: {type: array, description: Metric relabelings., items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                        exporter:
                          type: object
                          description: Metrics for rocketmq-exporter dashboards.
                          properties:
                            enabled: {type: boolean, description: 'Also scrape `/metrics/exporter`, with the labels `Cluster` and `Env` that Grafana dashboard 14612 needs.'}
                            env: {type: string, description: 'Value of the `Env` label. Empty: the release namespace.'}
                    prometheusRule:
                      type: object
                      description: Alerts for the Prometheus operator (runbooks.md).
                      properties:
                        enabled: {type: boolean, description: Create a PrometheusRule with alerts. Requires the Prometheus operator and the target labels of the chart's ServiceMonitor.}
                        labels: {type: object, description: Labels by which Prometheus selects the PrometheusRule., additionalProperties: {type: string}}
                        alertLabels: {type: object, description: 'Extra labels on every alert, such as the owning team.', additionalProperties: {type: string}}
                        runbooks: {type: string, minLength: 1, description: 'URL of the runbooks, used in each alert''s `runbook_url`.'}
                        memberLagBytes: {type: integer, minimum: 0, description: Replication lag threshold of `GantryMemberLagging`.}
                        diskFullHours: {type: integer, minimum: 1, description: '`GantryDiskFilling` fires if a volume is predicted to fill within this many hours.'}
                        consumerLagMessages: {type: integer, minimum: 0, description: 'Consumer lag threshold of `GantryConsumerLagGrowing`, per group and topic.'}
                        ignoredGroups: {type: string, description: Regular expression of consumer groups to exclude from the lag alert.}
                        restartsPerHour: {type: integer, minimum: 0, description: '`GantryRestarts` fires above this many container restarts per hour.'}
                        standbyLagSeconds: {type: integer, minimum: 1, description: Lag of the standby site above which an alert fires.}
                        backupAgeHours: {type: integer, minimum: 1, description: Hours without a successful backup before an alert fires.}
                    dashboard:
                      type: object
                      description: Grafana dashboards.
                      properties:
                        enabled: {type: boolean, description: Create a ConfigMap with dashboards for Grafana's sidecar.}
                        namespace: {type: string, description: 'Namespace of the ConfigMap. Empty: the release namespace.'}
                        suffix: {type: string, pattern: '^([a-z0-9]([-a-z0-9]{0,22}[a-z0-9])?)?$', description: 'Ending of the dashboards'' uids, titles and file names, up to 24 characters. Empty: one is generated if Helm sees another release.'}
                        labels: {type: object, description: Labels by which Grafana's sidecar selects the ConfigMap., additionalProperties: {type: string}}
                        annotations: {type: object, description: 'ConfigMap annotations, such as the Grafana folder.', additionalProperties: {type: string}}
                tests:
                  type: object
                  description: '`helm test`.'
                  properties:
                    enabled: {type: boolean, description: Create the `helm test` pod.}
                    image:
                      type: object
                      description: Container image. The registry and pull policy are set under `image`.
                      properties:
                        repository: {type: string, minLength: 1, description: Image repository.}
                        tag: {type: string, description: Overrides `image.tag`.}
                        digest: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$', description: Image digest. Overrides the tag.}
              description: The values of the chart gantry, and three fields for the cluster operator.
            # End of the generated part.
            status:
              type: object
              # Without it, kstatus takes a resource that no operator has seen for current.
              default: {observedGeneration: -1}
              properties:
                observedGeneration: {type: integer, format: int64}
                updated:
                  type: string
                  format: date-time
                  description: When the release's operator last observed the cluster. It does so every ten seconds.
                nameServer:
                  type: string
                  description: NameServer address for clients of a managed cluster.
                release:
                  type: object
                  description: The Helm release of a managed cluster.
                  properties:
                    name: {type: string}
                    revision: {type: integer}
                    chart: {type: string}
                    imageTag: {type: string}
                    security:
                      type: string
                      description: Installed security step (Off, Offered, Enforced or TlsRequired).
                    settledSecurity:
                      type: string
                      description: Security step of the last rollout that finished.
                    settledReplicas:
                      type: integer
                      description: Members of each set when all brokers were last available.
                    serviceAccounts:
                      type: object
                      description: Service accounts with rights beyond the namespace, by role.
                      additionalProperties:
                        type: array
                        items: {type: string}
                upgrade:
                  type: object
                  description: The upgrade of a managed cluster until it is finalized, or its rollback until it is done.
                  properties:
                    phase:
                      type: string
                      description: Rolling, Observing (between two waves), Halted or Reversible (all broker sets are upgraded).
                    from:
                      type: string
                      description: The tag that rolls the upgrade back. Absent during a rollback.
                    to: {type: string}
                    waitingSets:
                      type: array
                      description: StatefulSets whose wave has not begun.
                      items: {type: string}
                    healthySince: {type: string, format: date-time}
                    rolledAt: {type: string, format: date-time}
                    finalizesAt: {type: string, format: date-time}
                allowedNamespaces:
                  type: array
                  description: Other namespaces whose resources are served.
                  items: {type: string}
                nodes:
                  type: integer
                  description: Nodes that brokers may use. A lower bound if the operator may not list nodes.
                site:
                  type: object
                  description: This site, if the cluster has a standby.
                  properties:
                    name: {type: string}
                    role:
                      type: string
                      description: Primary, Standby, Switching, Fenced, Drill or Unknown.
                    primary:
                      type: string
                      description: The primary site of the first broker set.
                    era:
                      type: integer
                      format: int64
                      description: Era of the first broker set, for a GantrySwitchover. It rises with each switch and promotion.
                    lagSeconds:
                      type: integer
                      format: int64
                      description: Age of the standby's oldest copy. Absent while any broker set does not know it.
                    lagBytes: {type: integer, format: int64}
                lastBackup:
                  type: object
                  description: The last successful backup.
                  properties:
                    name: {type: string}
                    time: {type: string, format: date-time}
                undrainedSets:
                  type: object
                  description: Broker sets that may hold messages, with their last known consumer lag.
                  additionalProperties: {type: integer, format: int64}
                ready:
                  type: string
                  description: Broker sets that have a leader, out of all broker sets.
                members:
                  type: string
                  description: Voters that are caught up, out of all voters.
                version:
                  type: string
                  description: Oldest Gantry version among the leaders.
                messagesInPerSecond: {type: integer}
                messagesOutPerSecond: {type: integer}
                consumerLag:
                  type: integer
                  format: int64
                  description: Total lag of all consumer groups, in messages. Absent while any broker set does not report its lag.
                diskUsedPercent:
                  type: integer
                  description: Highest disk usage among the leaders.
                brokerSets:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string}
                      leader:
                        type: string
                        description: Client address of the leader.
                      members: {type: string}
                      consumerLag: {type: integer, format: int64}
                      featureLevel: {type: integer}
                      supportedFeatureLevel:
                        type: integer
                        description: The feature level that the set gets when its upgrade is finalized.
                      siteState:
                        type: string
                        description: The state that `gantry standby status` shows.
                      era: {type: integer, format: int64}
                      placement:
                        type: array
                        items:
                          type: object
                          properties:
                            pod: {type: string}
                            node: {type: string}
                            zone: {type: string}
                            leader: {type: boolean}
                      equipped:
                        type: boolean
                        description: Whether the set has received the users, topics and consumer groups that existed when it was added.
                deleting:
                  type: object
                  description: Names pending deletion on the brokers, by resource kind. KIND.uids has the uids of their resources.
                  additionalProperties:
                    type: array
                    items: {type: string}
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {type: string}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      reason: {type: string}
                      message: {type: string}
                      lastTransitionTime: {type: string, format: date-time}
                      observedGeneration: {type: integer, format: int64}
