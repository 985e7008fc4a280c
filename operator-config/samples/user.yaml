# SPDX-License-Identifier: Apache-2.0
# A user that consumes orders and sends invoices. Requires access control (security.enabled).
# The operator puts its password into the Secret billing-gantry-user.
apiVersion: gantry.dev/v1alpha1
kind: GantryUser
metadata:
  name: billing
spec:
  rules:
    - {resource: "Topic:orders", actions: [Sub, Get]}
    - {resource: "Group:billing", actions: [Sub]}
    - {resource: "Topic:invoices*", actions: [Pub]}
