# SPDX-License-Identifier: Apache-2.0
# A consumer group whose messages are dead-lettered after five retries.
apiVersion: gantry.dev/v1alpha1
kind: GantryConsumerGroup
metadata:
  name: billing
spec:
  maxRetries: 5
