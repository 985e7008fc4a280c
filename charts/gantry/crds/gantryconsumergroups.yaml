# SPDX-License-Identifier: Apache-2.0
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gantryconsumergroups.gantry.dev
spec:
  group: gantry.dev
  scope: Namespaced
  names:
    kind: GantryConsumerGroup
    listKind: GantryConsumerGroupList
    plural: gantryconsumergroups
    singular: gantryconsumergroup
    shortNames: [ggroup]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Group, type: string, jsonPath: .status.name}
        - {name: Retries, type: integer, jsonPath: .spec.maxRetries}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Scaling, type: string, jsonPath: '.status.conditions[?(@.type=="Scaling")].reason'}
        - {name: Lag, type: integer, jsonPath: .status.lag}
        - {name: In/s, type: number, jsonPath: .status.arrivalsPerSecond}
        - {name: Wanted, type: integer, jsonPath: .status.wantedReplicas}
        - {name: Limited by, type: string, jsonPath: .status.limitedBy}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A consumer group on every broker set of a Gantry cluster.
          required: [spec]
          x-kubernetes-validations:
            # A mistyped name can be corrected to the cluster that has served the resource.
            - rule: >-
                !has(oldSelf.spec.cluster) || (has(self.spec.cluster) && (self.spec.cluster == oldSelf.spec.cluster ||
                (!oldSelf.spec.cluster.contains('/') && has(oldSelf.status) && has(oldSelf.status.cluster) &&
                self.spec.cluster == oldSelf.status.cluster)))
              message: a consumer group cannot move to another cluster; create a new resource
            - rule: has(self.spec.group) || !self.metadata.name.contains('.')
              message: the resource name contains a '.', which consumer group names cannot; name the group in spec.group
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              x-kubernetes-validations:
                - rule: has(self.group) == has(oldSelf.group) && (!has(self.group) || self.group == oldSelf.group)
                  message: a consumer group cannot be renamed; create a new resource
              properties:
                cluster:
                  type: string
                  maxLength: 253
                  description: The GantryCluster, as NAME or NAMESPACE/NAME. Required unless this namespace has exactly one.
                group:
                  type: string
                  minLength: 1
                  maxLength: 120
                  pattern: ^[%|a-zA-Z0-9_-]+$
                  description: Consumer group name. Defaults to the resource name.
                enabled:
                  type: boolean
                  default: true
                  description: Whether the group's consumers receive messages.
                broadcast:
                  type: boolean
                  default: true
                  description: Whether consumers may use BROADCASTING mode.
                order:
                  type: boolean
                  description: Whether gRPC consumers get messages in order. If unset, they do once they subscribe to a FIFO topic.
                maxRetries:
                  type: integer
                  minimum: 0
                  maximum: 2147483647
                  default: 16
                  description: Maximum number of redeliveries before a message is dead-lettered.
                retryQueues:
                  type: integer
                  minimum: 1
                  maximum: 10000
                  default: 1
                  description: Number of queues of the group's retry topic on each broker set.
                attributes:
                  type: object
                  maxProperties: 16
                  additionalProperties: {type: string, maxLength: 128}
                  description: Group attributes to set, such as lite.bind.topic. Unlisted attributes are left unchanged.
                scaling:
                  type: object
                  description: Autoscales the consumers by their arrival rate and lag. Requires KEDA.
                  required: [topics, target, maxReplicas]
                  x-kubernetes-validations:
                    - rule: self.minReplicas <= self.maxReplicas
                      message: minReplicas must not exceed maxReplicas
                    - rule: has(self.ratePerReplica) || !has(self.maxWaitSeconds)
                      message: maxWaitSeconds has no effect without ratePerReplica
                  properties:
                    topics:
                      type: array
                      minItems: 1
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items: {type: string, minLength: 1, maxLength: 127}
                      description: Topics that the group consumes. Retries that are due also count as lag.
                    startFrom:
                      type: string
                      enum: [earliest, latest]
                      default: earliest
                      description: Initial offset of a group that has never consumed. Queues added later start at their first message.
                    target:
                      type: object
                      required: [name]
                      description: Workload that runs the consumers.
                      properties:
                        apiVersion: {type: string, default: apps/v1}
                        kind: {type: string, default: Deployment}
                        name: {type: string, minLength: 1}
                    ratePerReplica:
                      type: number
                      minimum: 0
                      exclusiveMinimum: true
                      description: Messages per second that one replica should handle. May be a fraction.
                    maxWaitSeconds:
                      type: integer
                      minimum: 1
                      maximum: 86400
                      description: With ratePerReplica, the time in which to clear a backlog. Defaults to 60.
                    lagPerReplica:
                      type: integer
                      minimum: 1
                      maximum: 1000000000000
                      default: 1000
                      description: Without ratePerReplica, the target consumer lag per replica, in messages.
                    minReplicas: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
                    maxReplicas:
                      type: integer
                      minimum: 1
                      maximum: 2147483647
                      description: Maximum number of replicas. Pull consumers and ordered groups are also limited by the queues of the largest topic.
                    idleSeconds:
                      type: integer
                      minimum: 0
                      maximum: 2147483647
                      default: 300
                      description: Seconds without lag or deliveries before the workload is scaled to zero.
                quota:
                  type: object
                  description: Limits on each broker set. Unlisted limits are removed. Without this field, the quota is left as it is.
                  properties:
                    receiveRate: {type: integer, format: int64, minimum: 1, maximum: 1000000000, description: Messages received per second.}
                    receiveBytes: {type: integer, format: int64, minimum: 1, maximum: 1099511627776, description: Bytes received per second.}
                    coldReadBytes: {type: integer, format: int64, minimum: 1, maximum: 1099511627776, description: Bytes of old messages received per second.}
                deletionPolicy:
                  type: string
                  enum: [Retain, Delete]
                  default: Retain
                  description: Whether the group and its offsets are deleted together with this resource.
            status:
              type: object
              properties:
                observedGeneration: {type: integer, format: int64}
                name:
                  type: string
                  description: Consumer group name on the brokers.
                cluster:
                  type: string
                  description: The GantryCluster with which the resource stays if its spec names none.
                brokerSets:
                  type: array
                  items: {type: string}
                  description: Broker sets on which the group matches the spec.
                started:
                  type: boolean
                  description: Whether the group has offsets for all queues of scaling.topics.
                scaledObject:
                  type: string
                  description: Name of the KEDA ScaledObject.
                lag:
                  type: integer
                  format: int64
                  description: Messages that the group still has to consume.
                arrivalsPerSecond:
                  type: number
                  description: Messages that became ready for the group, over the last minute.
                wantedReplicas:
                  type: integer
                  description: Replicas that the group needs, within its limits.
                limitedBy:
                  type: string
                  description: Why wantedReplicas is not higher. One of Quota, NoProgress, Queues, LiteTopics and MaxReplicas.
                observedRatePerReplica:
                  type: number
                  description: Messages finished per consumer and second, during the last full minute with a backlog.
                lastDrift:
                  type: object
                  description: Most recent manual change that the operator reverted.
                  properties:
                    time: {type: string, format: date-time}
                    message: {type: string}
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
