# The chart's defaults, except for what emulation needs.
image: {repository: docker.io/library/skep, pullPolicy: Never}
chaos: {enabled: true}
broker:
  config: {heartbeat-interval: 2s, election-timeout: 10s, flush-timeout: 20s}
  resources:
    requests: {memory: 256Mi}
  startupProbe: &probe {periodSeconds: 10, timeoutSeconds: 30}
  readinessProbe: *probe
  livenessProbe: *probe
gateway:
  resources:
    requests: {memory: 128Mi}
  startupProbe: *probe
  readinessProbe: *probe
  livenessProbe: *probe
