camunda:
  process-test:
    # Use a running `skep serve --virtual-time` instead of starting a container.
    runtime-mode: remote
    remote:
      camunda-monitoring-api-address: http://${SKEP_MANAGEMENT_ADDRESS:127.0.0.1:9600}
      client:
        grpc-address: http://${SKEP_GRPC_ADDRESS:127.0.0.1:26500}
        rest-address: http://${SKEP_REST_ADDRESS:127.0.0.1:8080}
