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
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A consumer group on every broker set of a Gantry cluster.
          required: [spec]
          x-kubernetes-validations:
            - rule: has(self.spec.group) || !self.metadata.name.contains('.')
              message: no consumer group may have a '.' in its name, as this resource does; name the group in spec.group
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              x-kubernetes-validations:
                - rule: has(self.group) == has(oldSelf.group) && (!has(self.group) || self.group == oldSelf.group)
                  message: a consumer group cannot be renamed; make another resource
                - rule: '!has(oldSelf.cluster) || (has(self.cluster) && self.cluster == oldSelf.cluster)'
                  message: a consumer group cannot move to another cluster; make another resource
              properties:
                cluster:
                  type: string
                  maxLength: 253
                  description: Name of the GantryCluster; needed when the namespace has several.
                group:
                  type: string
                  minLength: 1
                  maxLength: 120
                  pattern: ^[%|a-zA-Z0-9_-]+$
                  description: Name of the group for clients; without it, that of this resource.
                enabled:
                  type: boolean
                  default: true
                  description: Whether its members get messages.
                broadcast:
                  type: boolean
                  default: true
                  description: Whether members may consume in the mode BROADCASTING.
                order:
                  type: boolean
                  default: false
                  description: Tells RocketMQ 5 clients to consume in order.
                maxRetries:
                  type: integer
                  minimum: 0
                  maximum: 2147483647
                  default: 16
                  description: How often a message is delivered again before it becomes a dead letter.
                retryQueues:
                  type: integer
                  minimum: 1
                  maximum: 10000
                  default: 1
                  description: Queues of the group's retry topic on each broker set.
                attributes:
                  type: object
                  maxProperties: 16
                  additionalProperties: {type: string, maxLength: 128}
                  description: Attributes to set, such as lite.bind.topic. Others stay as they are.
                scaling:
                  type: object
                  description: Consumers come and go with the group's lag. Needs KEDA.
                  required: [topics, target, maxReplicas]
                  x-kubernetes-validations:
                    - rule: self.minReplicas <= self.maxReplicas
                      message: minReplicas must not be above maxReplicas
                  properties:
                    topics:
                      type: array
                      minItems: 1
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items: {type: string, minLength: 1, maxLength: 127}
                      description: Topics that the group consumes; retries count besides.
                    startFrom:
                      type: string
                      enum: [earliest, latest]
                      default: earliest
                      description: Where a group begins that has never consumed. Queues that come later begin with their first message.
                    target:
                      type: object
                      required: [name]
                      description: What runs the consumers.
                      properties:
                        apiVersion: {type: string, default: apps/v1}
                        kind: {type: string, default: Deployment}
                        name: {type: string, minLength: 1}
                    lagPerReplica:
                      type: integer
                      minimum: 1
                      default: 1000
                      description: Messages that one consumer may be behind before there is another one.
                    minReplicas: {type: integer, minimum: 0, default: 0}
                    maxReplicas:
                      type: integer
                      minimum: 1
                      description: There are never more than the topic with the most queues has.
                    idleSeconds:
                      type: integer
                      minimum: 0
                      default: 300
                      description: How long there must have been nothing to consume before the last consumer goes.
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
                  description: Name of the group for clients.
                brokerSets:
                  type: array
                  items: {type: string}
                  description: Where the group is as the resource says.
                started:
                  type: boolean
                  description: The group has offsets for all queues of the topics that it scales with.
                scaledObject:
                  type: string
                  description: Name of the ScaledObject by which KEDA scales the consumers.
                lastDrift:
                  type: object
                  description: What somebody had changed by hand before it was brought back.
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
