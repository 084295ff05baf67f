# Production-S: the shape of `skep cluster start --plan production-s`. It needs 3 Kubernetes nodes.
# The resources are starting points, not measurements.
cluster:
  partitions: 3
  replicationFactor: 3

broker:
  replicas: 3
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 4Gi}
  persistence:
    size: 64Gi
  spread:
    nodes: required

gateway:
  replicas: 2
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 1Gi}
