# Which experiments run on which cluster plan. The path is that of the folder of an experiment.json.
experiments:
  - path: production-s/deployment-distribution
    clusterPlans:
      - production-s
  - path: production-s/deployment-distribution-bpmn
    clusterPlans:
      - production-s
  - path: production-l/deployment-distribution
    clusterPlans:
      - production-l
  - path: production-l/deployment-distribution-bpmn
    clusterPlans:
      - production-l
  - path: production-s/deployment-distribution-multi-version
    clusterPlans:
      - production-s
  - path: production-s/broker-dataloss
    clusterPlans:
      - production-s
  - path: production-s/follower-restart
    clusterPlans:
      - production-s
  - path: production-s/follower-terminate
    clusterPlans:
      - production-s
  - path: production-s/leader-restart
    clusterPlans:
      - production-s
  - path: production-s/leader-terminate
    clusterPlans:
      - production-s
  - path: production-s/multiple-leader-restart
    clusterPlans:
      - production-s
  - path: production-s/msg-correlation
    clusterPlans:
      - production-s
  - path: production-s/stress-cpu-on-broker
    clusterPlans:
      - production-s
  - path: production-s/worker-restart
    clusterPlans:
      - production-s
  - path: production-s/job-push/gateway-restart
    clusterPlans:
      - production-s
  - path: production-s/job-push/gateway-terminate
    clusterPlans:
      - production-s
  - path: production-s/job-push/cluster-restart
    clusterPlans:
      - production-s
  - path: production-s/job-push/cluster-terminate
    clusterPlans:
      - production-s
  - path: production-s/worker-resilience/gateway-restart
    clusterPlans:
      - production-s
  - path: production-s/worker-resilience/gateway-terminate
    clusterPlans:
      - production-s
  - path: production-s/scaling/broker-scaling
    clusterPlans:
      - production-s
  - path: production-s/scaling/kills-under-load
    clusterPlans:
      - production-s
  - path: test/experiment
    clusterPlans:
      - test
  - path: test/version-experiment
    clusterPlans:
      - test
    minVersion: "8.3"
    maxVersion: "8.4"
  - path: production-s/gateway-partition
    clusterPlans:
      - production-s
  - path: production-s/high-load
    clusterPlans:
      - production-s
  - path: production-s/process-continuation
    clusterPlans:
      - production-s
  - path: production-s/stress-cpu-on-gateway
    clusterPlans:
      - production-s
  - path: production-s/multiple-leader-restart-refs
    clusterPlans:
      - production-s
  - path: production-s/broker-outage
    clusterPlans:
      - production-s
  - path: production-s/zeebe-9877/acknowledgement-lost
    clusterPlans:
      - production-s
  - path: production-s/zeebe-9877/acknowledgement-delayed
    clusterPlans:
      - production-s
  - path: production-s/zeebe-9877/fail-over-after-delivery
    clusterPlans:
      - production-s
  - path: production-s/exporter-outage
    clusterPlans:
      - production-s
  - path: production-s/view-outage
    clusterPlans:
      - production-s
  - path: production-s/disaster/disk-replacement
    clusterPlans:
      - production-s
  - path: production-s/disaster/region-loss
    clusterPlans:
      - production-s
  - path: production-s/disaster/restore
    clusterPlans:
      - production-s
  - path: production-s/disaster/snapshot
    clusterPlans:
      - production-s
  - path: production-s/broken-link
    clusterPlans:
      - production-s
  # Last, because a plan's experiments share a cluster, and partitions cannot be removed. With four partitions on three
  # brokers, partitions 1 and 3 may have the same preferred leader, and `--separate` fails.
  - path: production-s/scaling/broker-partition-scaling
    clusterPlans:
      - production-s
