# The chart's defaults, except for what one emulated node needs.
image: {repository: docker.io/library/skep, pullPolicy: Never}
chaos: {enabled: true}
broker:
  config: {heartbeat-interval: 1s, election-timeout: 5s}
  resources: &resources
    requests: {cpu: 100m, memory: 256Mi}
gateway:
  resources: *resources
