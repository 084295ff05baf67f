# Three brokers on one machine, with authentication and mutual TLS between them. See docs/operating/installing.md.
#
#   export SKEP_ADMIN_PASSWORD='choose a long password'
#   docker compose --file deploy/docker/compose.yaml up --wait
#
# The API ports are plaintext, so they are published on loopback only.

name: skep

x-container: &container
  image: ${SKEP_IMAGE:-skep:0.1.4}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-broker: &broker
  <<: *container
  restart: unless-stopped
  stop_grace_period: 60s
  tmpfs: [/tmp]
  # No `ulimits`: Skep raises its limit of open files to the hard limit, which a rootless engine cannot exceed.
  depends_on:
    certificates:
      condition: service_completed_successfully
  # Repeats the image's, which an engine may ignore: the OCI format does not define health checks.
  healthcheck:
    test: [CMD, /usr/local/bin/skep, health]
    interval: 10s
    timeout: 10s
    start_period: 5m

x-settings: &settings
  SKEP_PEERS: 0=broker-0:26502,1=broker-1:26502,2=broker-2:26502
  SKEP_PARTITIONS: "3"
  SKEP_REPLICATION_FACTOR: "3"
  SKEP_CLUSTER_BIND: 0.0.0.0:26502
  SKEP_CLUSTER_TLS_CA: /etc/skep/tls/cluster-ca.crt
  SKEP_CLUSTER_TLS_CERT: /etc/skep/tls/node-broker.crt
  SKEP_CLUSTER_TLS_KEY: /etc/skep/tls/node-broker.key
  SKEP_AUTH: basic
  # Read at the first start. If it is empty, one broker generates a password and logs the name of its file.
  SKEP_ADMIN_PASSWORD: ${SKEP_ADMIN_PASSWORD:-}
  # Turns on the Host check against DNS rebinding, which is off on 0.0.0.0 by default.
  SKEP_TRUSTED_HOSTS: localhost

services:
  # Creates the cluster's CA once, and a new certificate for the brokers at each `up`.
  certificates:
    <<: *container
    command: [cluster, certificates, --nodes, broker, --days, "3650", --renew, --out, /var/lib/skep]
    network_mode: none
    healthcheck:
      disable: true
    # A new volume takes the owner of its mount point, and this one belongs to the image's user.
    volumes: ["certificates:/var/lib/skep"]

  broker-0:
    <<: *broker
    environment:
      <<: *settings
      SKEP_NODE_ID: "0"
    ports: ["127.0.0.1:26500:26500", "127.0.0.1:8080:8080", "127.0.0.1:9600:9600"]
    volumes: ["broker-0:/var/lib/skep", "certificates:/etc/skep/tls:ro"]

  broker-1:
    <<: *broker
    environment:
      <<: *settings
      SKEP_NODE_ID: "1"
    ports: ["127.0.0.1:26510:26500", "127.0.0.1:8081:8080", "127.0.0.1:9601:9600"]
    volumes: ["broker-1:/var/lib/skep", "certificates:/etc/skep/tls:ro"]

  broker-2:
    <<: *broker
    environment:
      <<: *settings
      SKEP_NODE_ID: "2"
    ports: ["127.0.0.1:26520:26500", "127.0.0.1:8082:8080", "127.0.0.1:9602:9600"]
    volumes: ["broker-2:/var/lib/skep", "certificates:/etc/skep/tls:ro"]

volumes:
  certificates:
  broker-0:
  broker-1:
  broker-2:
