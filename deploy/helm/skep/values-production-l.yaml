# Production-L: the shape of `skep cluster start --plan production-l`. It needs 6 Kubernetes nodes.
# The resources are starting points, not measurements.
cluster:
  partitions: 12
  replicationFactor: 3

broker:
  replicas: 6
  resources:
    requests: {cpu: "4", memory: 8Gi}
    limits: {memory: 8Gi}
  persistence:
    size: 256Gi
  spread:
    nodes: required

gateway:
  replicas: 3
  resources:
    requests: {cpu: "2", memory: 1Gi}
    limits: {memory: 1Gi}
