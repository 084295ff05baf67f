# Raises the timeouts of deploy/docker/compose.yaml for emulation.
services:
  broker-0: &broker
    environment: {SKEP_HEARTBEAT_INTERVAL: 2s, SKEP_ELECTION_TIMEOUT: 10s, SKEP_FLUSH_TIMEOUT: 20s}
    healthcheck: {interval: 30s, timeout: 2m}
  broker-1: *broker
  broker-2: *broker
