# One broker without replication, for a laptop.
namesrv: {replicas: 1}
broker:
  replicas: 1
  persistence: {size: 1Gi}
