spring:
  main:
    keep-alive: true
camunda:
  client:
    mode: self-managed
    grpc-address: http://${SKEP_GRPC_ADDRESS:127.0.0.1:26500}
    rest-address: http://${SKEP_REST_ADDRESS:127.0.0.1:8080}
