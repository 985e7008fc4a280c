# SPDX-License-Identifier: Apache-2.0
# A topic with 16 queues on each broker set. It is retained when this resource is deleted.
apiVersion: gantry.dev/v1alpha1
kind: GantryTopic
metadata:
  name: orders
spec:
  queues: 16
