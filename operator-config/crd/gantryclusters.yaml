# SPDX-License-Identifier: Apache-2.0
# The operator creates one GantryCluster per release and reports the release's status in it.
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
        - {name: At risk, type: string, priority: 1, jsonPath: '.status.conditions[?(@.type=="QuorumAtRisk")].message'}
      schema:
        openAPIV3Schema:
          type: object
          description: Status of a Gantry cluster, reported by its operator. Configure the cluster through the chart's values.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            status:
              type: object
              properties:
                observedGeneration: {type: integer, format: int64}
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
                      equipped:
                        type: boolean
                        description: Whether the set has received the users, topics and consumer groups that existed when it was added.
                deleting:
                  type: object
                  description: Names pending deletion on the brokers, by resource kind.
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
