# SPDX-License-Identifier: Apache-2.0
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gantrytopics.gantry.dev
spec:
  group: gantry.dev
  scope: Namespaced
  names:
    kind: GantryTopic
    listKind: GantryTopicList
    plural: gantrytopics
    singular: gantrytopic
    shortNames: [gtopic]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Topic, type: string, jsonPath: .status.name}
        - {name: Queues, type: integer, jsonPath: .spec.queues}
        - {name: Type, type: string, jsonPath: .spec.type}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A topic on every broker set of a Gantry cluster.
          required: [spec]
          x-kubernetes-validations:
            - rule: has(self.spec.topic) || !self.metadata.name.contains('.')
              message: no topic may have a '.' in its name, as this resource does; name the topic in spec.topic
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              x-kubernetes-validations:
                - rule: has(self.topic) == has(oldSelf.topic) && (!has(self.topic) || self.topic == oldSelf.topic)
                  message: a topic cannot be renamed; make another resource
                - rule: '!has(oldSelf.cluster) || (has(self.cluster) && self.cluster == oldSelf.cluster)'
                  message: a topic cannot move to another cluster; make another resource
              properties:
                cluster:
                  type: string
                  maxLength: 253
                  description: Name of the GantryCluster; needed when the namespace has several.
                topic:
                  type: string
                  minLength: 1
                  maxLength: 127
                  pattern: ^[%|a-zA-Z0-9_-]+$
                  description: Name of the topic for clients; without it, that of this resource.
                  x-kubernetes-validations:
                    - rule: "!self.startsWith('%RETRY%') && !self.startsWith('%DLQ%')"
                      message: topics of retries and dead letters belong to their consumer groups
                queues:
                  type: integer
                  minimum: 1
                  maximum: 10000
                  default: 8
                  description: Queues on each broker set. There can be more later, never fewer.
                  x-kubernetes-validations:
                    - rule: self >= oldSelf
                      message: with fewer queues the messages in the others would not be read any more
                permission:
                  type: string
                  enum: [rw, r, w]
                  default: rw
                  description: Whether clients may read and write.
                type:
                  type: string
                  enum: [NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY, LITE, MIXED]
                  default: NORMAL
                  description: What kind of messages the topic is for (the attribute message.type).
                order:
                  type: boolean
                  default: false
                  description: Marks the topic as ordered, for tools of RocketMQ 4.
                attributes:
                  type: object
                  maxProperties: 16
                  additionalProperties: {type: string, maxLength: 128}
                  description: Further attributes, such as reserve.time. Others are removed.
                  x-kubernetes-validations:
                    - rule: "!('message.type' in self)"
                      message: set spec.type instead of the attribute message.type
                deletionPolicy:
                  type: string
                  enum: [Retain, Delete]
                  default: Retain
                  description: Whether the topic and its messages are deleted together with this resource.
            status:
              type: object
              properties:
                observedGeneration: {type: integer, format: int64}
                name:
                  type: string
                  description: Name of the topic for clients.
                brokerSets:
                  type: array
                  items: {type: string}
                  description: Where the topic is as the resource says.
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
