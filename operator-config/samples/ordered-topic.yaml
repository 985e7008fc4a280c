# SPDX-License-Identifier: Apache-2.0
# A FIFO topic whose name is not a valid Kubernetes name. It is deleted with this resource.
apiVersion: gantry.dev/v1alpha1
kind: GantryTopic
metadata:
  name: payments
spec:
  topic: Payments_v2
  type: FIFO
  attributes:
    reserve.time: "24"
  deletionPolicy: Delete
