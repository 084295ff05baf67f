# `promtool test rules *.test.yaml`. In each case the job `ok` is a second cluster that must stay silent.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a cluster that vanishes, beside one that replaces its pods
    interval: 1m
    input_series:
      - {series: 'skep_node_info{job="pay", instance="a"}', values: 1x5 stale}
      - {series: 'skep_node_info{job="pay", instance="b"}', values: 1x7 stale}
      - {series: 'skep_node_info{job="ok", instance="a"}', values: 1x5 stale}
      - {series: 'skep_node_info{job="ok", instance="b"}', values: _x6 1x20}
    alert_rule_test:
      - {eval_time: 9m, alertname: SkepClusterDown, exp_alerts: []}
      - eval_time: 11m
        alertname: SkepClusterDown
        exp_alerts:
          - exp_labels: {severity: critical, job: pay}
            exp_annotations:
              summary: "No node of pay can be scraped."
              runbook: docs/operating/runbook.md#skepclusterdown

  - name: targets that are down, and those of other products
    interval: 1m
    input_series:
      - {series: 'up{job="pay", instance="a"}', values: 1x1 0x20}
      - {series: 'skep_node_info{job="pay", instance="a"}', values: 1x1 stale}
      # Never scraped successfully.
      - {series: 'up{job="skep", instance="a"}', values: 0x20}
      # A restart.
      - {series: 'up{job="ok", instance="a"}', values: 1 0x3 1x20}
      - {series: 'skep_node_info{job="ok", instance="a"}', values: 1 stale _x3 1x20}
      - {series: 'up{job="postgres", instance="a"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 4m, alertname: SkepNodeDown, exp_alerts: []}
      - eval_time: 8m
        alertname: SkepNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a}
            exp_annotations:
              summary: "Node a of pay cannot be scraped."
              runbook: docs/operating/runbook.md#skepnodedown
          - exp_labels: {severity: warning, job: skep, instance: a}
            exp_annotations:
              summary: "Node a of skep cannot be scraped."
              runbook: docs/operating/runbook.md#skepnodedown

  - name: a clock that jumps, beside a small offset and a step that NTP corrects
    interval: 1m
    input_series:
      - {series: 'skep_clock_skew_seconds{job="pay", instance="a"}', values: 0x2 90x10}
      - {series: 'skep_clock_skew_seconds{job="pay", instance="b"}', values: 0x2 89x10}
      - {series: 'skep_clock_skew_seconds{job="ok", instance="a"}', values: 0.4x4 3 0.4x10}
    alert_rule_test:
      - {eval_time: 4m, alertname: SkepClockSkew, exp_alerts: []}
      - eval_time: 5m
        alertname: SkepClockSkew
        exp_alerts:
          - exp_labels: {severity: warning, job: pay}
            exp_annotations:
              summary: "Clocks of pay differ by at least 1m 30s."
              runbook: docs/operating/runbook.md#skepclockskew

  - name: a broker whose pod is gone, and a gateway that is cut off
    interval: 1m
    input_series:
      - {series: 'skep_cluster_brokers{job="pay", instance="a"}', values: 3x20}
      - {series: 'skep_cluster_brokers_reachable{job="pay", instance="a"}', values: 3x1 2x20}
      # A gateway that knows no configuration yet.
      - {series: 'skep_cluster_brokers{job="pay", instance="g"}', values: 0x20}
      - {series: 'skep_cluster_brokers_reachable{job="pay", instance="g"}', values: 0x20}
      - {series: 'skep_cluster_brokers{job="ok", instance="a"}', values: 3x20}
      - {series: 'skep_cluster_brokers_reachable{job="ok", instance="a"}', values: 3x20}
      - {series: 'skep_cluster_brokers{job="ok", instance="g"}', values: 3x20}
      - {series: 'skep_cluster_brokers_reachable{job="ok", instance="g"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 6m, alertname: SkepBrokerUnreachable, exp_alerts: []}
      - eval_time: 8m
        alertname: SkepBrokerUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, job: pay}
            exp_annotations:
              summary: "pay cannot reach 1 of its brokers."
              runbook: docs/operating/runbook.md#skepbrokerunreachable

  - name: no leader, in clusters that differ in one label
    interval: 1m
    input_series:
      # The only replica of partition 1 goes down with its series.
      - {series: 'skep_partition_leader{job="pay", instance="a", partition="1"}', values: 1x2 stale}
      - {series: 'skep_partition_has_leader{job="pay", instance="b", partition="1"}', values: 1x2 0x10}
      - {series: 'skep_partition_has_leader{job="pay", instance="b", partition="2"}', values: 1x12}
      - {series: 'skep_partition_has_leader{namespace="eu", job="pay", instance="b", partition="1"}', values: 1x12}
      - {series: 'skep_partition_has_leader{cluster="us", job="pay", instance="b", partition="1"}', values: 1x12}
      - {series: 'skep_partition_has_leader{app_kubernetes_io_instance="blue", job="pay", instance="b", partition="1"}', values: 1x12}
      # An earlier release.
      - {series: 'skep_partition_leader{namespace="old", job="pay", instance="a", partition="2"}', values: 1x2 0x10}
      # The leader cannot be scraped, and a gateway is cut off.
      - {series: 'skep_partition_leader{job="ok", instance="b", partition="1"}', values: 0x12}
      - {series: 'skep_partition_has_leader{job="ok", instance="b", partition="1"}', values: 1x12}
      - {series: 'skep_partition_has_leader{job="ok", instance="g", partition="1"}', values: 0x12}
      # A scrape during an election.
      - {series: 'skep_partition_has_leader{job="ok", instance="b", partition="2"}', values: 1x4 0 1x6}
    alert_rule_test:
      - {eval_time: 2m, alertname: SkepPartitionNoLeader, exp_alerts: []}
      - eval_time: 5m
        alertname: SkepPartitionNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: pay, partition: "1"}
            exp_annotations:
              summary: "Partition 1 of pay has no leader."
              runbook: docs/operating/runbook.md#skeppartitionnoleader
          - exp_labels: {severity: critical, namespace: old, job: pay, partition: "2"}
            exp_annotations:
              summary: "Partition 2 of pay has no leader."
              runbook: docs/operating/runbook.md#skeppartitionnoleader

  - name: replicas and views that do not work
    interval: 1m
    input_series:
      - {series: 'skep_replicas{job="pay", instance="a", health="unhealthy"}', values: 0 2x2 1x20}
      - {series: 'skep_replicas{job="pay", instance="a", health="dead"}', values: 0x3 1x20}
      - {series: 'skep_replicas{job="ok", instance="a", health="healthy"}', values: 3x20}
      - {series: 'skep_replicas{job="ok", instance="a", health="dead"}', values: 0x20}
      - {series: 'skep_views{job="pay", instance="a", state="stopped"}', values: 0 1x20}
      - {series: 'skep_views{job="ok", instance="a", state="searchable"}', values: 2x10 3x10}
      - {series: 'skep_views{job="ok", instance="a", state="seeding"}', values: 1x10 0x10}
    alert_rule_test:
      - {eval_time: 5m, alertname: SkepReplicaUnhealthy, exp_alerts: []}
      - eval_time: 6m
        alertname: SkepReplicaUnhealthy
        exp_alerts:
          - exp_labels: {severity: critical, job: pay, instance: a}
            exp_annotations:
              summary: "Broker a of pay has 2 stopped or blocked replicas."
              runbook: docs/operating/runbook.md#skepreplicaunhealthy
      - {eval_time: 15m, alertname: SkepViewUnavailable, exp_alerts: []}
      - eval_time: 16m
        alertname: SkepViewUnavailable
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a}
            exp_annotations:
              summary: "Broker a of pay has 1 views that are stopped or seeding."
              runbook: docs/operating/runbook.md#skepviewunavailable

  - name: backpressure, from a counter that appears late
    interval: 1m
    input_series:
      - {series: 'skep_commands_refused_total{job="pay", instance="a", reason="exhausted"}', values: _x5 200+200x30}
      - {series: 'skep_request_seconds_count{job="pay", instance="a", partition="1"}', values: 0+500x35}
      - {series: 'skep_request_seconds_count{job="pay", instance="b", partition="2"}', values: 0+300x35}
      - {series: 'skep_request_seconds_count{job="pay", instance="b", partition="1"}', values: 70x35}
      - {series: 'skep_commands_refused_total{job="ok", instance="a", reason="exhausted"}', values: 0+100x35}
      - {series: 'skep_commands_refused_total{job="ok", instance="a", reason="unavailable"}', values: 0+9000x35}
      - {series: 'skep_request_seconds_count{job="ok", instance="a", partition="1"}', values: 0+90000x35}
      - {series: 'skep_commands_refused_total{job="idle", instance="a", reason="exhausted"}', values: 500x35}
      - {series: 'skep_request_seconds_count{job="idle", instance="a", partition="1"}', values: 10x35}
    alert_rule_test:
      - {eval_time: 12m, alertname: SkepBackpressure, exp_alerts: []}
      - eval_time: 20m
        alertname: SkepBackpressure
        exp_alerts:
          - exp_labels: {severity: warning, job: pay}
            exp_annotations:
              summary: "pay rejects 20% of its commands."
              runbook: docs/operating/runbook.md#skepbackpressure

  - name: late distributions and failing checkpoints
    interval: 1m
    input_series:
      - {series: 'skep_partition_leader{job="pay", instance="a", partition="1"}', values: 1x25}
      - {series: 'skep_distribution_late{job="pay", instance="a", partition="1", receiver="3"}', values: _x2 1x23}
      - {series: 'skep_checkpoint_failures_total{job="pay", instance="a", partition="1"}', values: 0+1x25}
      - {series: 'skep_partition_leader{job="ok", instance="a", partition="1"}', values: 0x25}
      - {series: 'skep_distribution_late{job="ok", instance="a", partition="1", receiver="3"}', values: 1x25}
      - {series: 'skep_checkpoint_failures_total{job="ok", instance="a", partition="1"}', values: 0 0 1x23}
    alert_rule_test:
      - {eval_time: 6m, alertname: SkepDistributionLate, exp_alerts: []}
      - eval_time: 8m
        alertname: SkepDistributionLate
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, receiver: "3"}
            exp_annotations:
              summary: "Partition 3 of pay has not acknowledged a deployment or another distributed command."
              runbook: docs/operating/runbook.md#skepdistributionlate
      - {eval_time: 14m, alertname: SkepCheckpointsFailing, exp_alerts: []}
      - eval_time: 18m
        alertname: SkepCheckpointsFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a}
            exp_annotations:
              summary: "Broker a of pay cannot write checkpoints."
              runbook: docs/operating/runbook.md#skepcheckpointsfailing

  - name: data that stays missing, and data that a restarted broker brings back
    interval: 1m
    input_series:
      - {series: 'skep_data_losses{job="pay", instance="a", kind="history"}', values: 0x2 1x10}
      - {series: 'skep_data_losses{job="ok", instance="a", kind="export"}', values: 0x2 1x2 0x7}
    alert_rule_test:
      - {eval_time: 5m, alertname: SkepDataMissing, exp_alerts: []}
      - eval_time: 9m
        alertname: SkepDataMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: pay, instance: a, kind: history}
            exp_annotations:
              summary: "a of pay lacks history data that no connected replica has."
              runbook: docs/operating/runbook.md#skepdatamissing

  - name: divergence that lasts, and divergence that is repaired
    interval: 1m
    input_series:
      - {series: 'skep_replica_diverged{job="pay", instance="a", partition="1"}', values: _x3 1x10}
      - {series: 'skep_replica_diverged{job="ok", instance="a", partition="1"}', values: 0x13}
      - {series: 'skep_replica_resyncs_total{job="pay", instance="a", partition="2"}', values: _x5 1x75 2x80}
      - {series: 'skep_replica_resyncs_total{job="ok", instance="a", partition="2"}', values: 0x160}
    alert_rule_test:
      - {eval_time: 2m, alertname: SkepReplicaDiverged, exp_alerts: []}
      - eval_time: 5m
        alertname: SkepReplicaDiverged
        exp_alerts:
          - exp_labels: {severity: critical, job: pay, instance: a, partition: "1"}
            exp_annotations:
              summary: "The replica of partition 1 on a of pay has diverged."
              runbook: docs/operating/runbook.md#skepreplicadiverged
      - {eval_time: 4m, alertname: SkepReplicaResynchronised, exp_alerts: []}
      - eval_time: 6m
        alertname: SkepReplicaResynchronised
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a, partition: "2"}
            exp_annotations:
              summary: "The replica of partition 2 on a of pay diverged and was replaced."
              runbook: docs/operating/runbook.md#skepreplicaresynchronised
      - {eval_time: 70m, alertname: SkepReplicaResynchronised, exp_alerts: []}
      - eval_time: 85m
        alertname: SkepReplicaResynchronised
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a, partition: "2"}
            exp_annotations:
              summary: "The replica of partition 2 on a of pay diverged and was replaced."
              runbook: docs/operating/runbook.md#skepreplicaresynchronised
      - {eval_time: 150m, alertname: SkepReplicaResynchronised, exp_alerts: []}

  - name: disks that are low, almost full, or filling up
    interval: 1m
    input_series:
      - {series: 'skep_disk_size_bytes{job="pay", instance="a"}', values: 1000x90}
      - {series: 'skep_disk_free_bytes{job="pay", instance="a"}', values: 100x30 40x60}
      - {series: 'skep_disk_size_bytes{job="pay", instance="b"}', values: 1000x90}
      - {series: 'skep_disk_free_bytes{job="pay", instance="b"}', values: 380-1x90}
      - {series: 'skep_disk_size_bytes{job="ok", instance="a"}', values: 1000x90}
      - {series: 'skep_disk_free_bytes{job="ok", instance="a"}', values: 300x90}
      - {series: 'skep_disk_size_bytes{job="ok", instance="b"}', values: 1000x90}
      - {series: 'skep_disk_free_bytes{job="ok", instance="b"}', values: 900-2x90}
    alert_rule_test:
      - {eval_time: 9m, alertname: SkepDiskSpaceLow, exp_alerts: []}
      - eval_time: 20m
        alertname: SkepDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a}
            exp_annotations:
              summary: "The disk of a of pay is filling up: 10% free."
              runbook: docs/operating/runbook.md#skepdiskspacelow
      - eval_time: 80m
        alertname: SkepDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a}
            exp_annotations:
              summary: "The disk of a of pay is filling up: 4% free."
              runbook: docs/operating/runbook.md#skepdiskspacelow
          - exp_labels: {severity: warning, job: pay, instance: b}
            exp_annotations:
              summary: "The disk of b of pay is filling up: 30% free."
              runbook: docs/operating/runbook.md#skepdiskspacelow
      - {eval_time: 30m, alertname: SkepDiskAlmostFull, exp_alerts: []}
      - eval_time: 33m
        alertname: SkepDiskAlmostFull
        exp_alerts:
          - exp_labels: {severity: critical, job: pay, instance: a}
            exp_annotations:
              summary: "The disk of a of pay is almost full: 4% free."
              runbook: docs/operating/runbook.md#skepdiskalmostfull

  - name: a failed backup, until another broker completes one
    interval: 1m
    input_series:
      - {series: 'skep_backup_last_success_timestamp_seconds{job="pay", instance="a"}', values: 0x20}
      - {series: 'skep_backup_last_failure_timestamp_seconds{job="pay", instance="a"}', values: 0 60x20}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="pay", instance="b"}', values: _x10 600x10}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="ok", instance="a"}', values: 0x20}
      - {series: 'skep_backup_last_failure_timestamp_seconds{job="ok", instance="a"}', values: 0x20}
    alert_rule_test:
      - eval_time: 7m
        alertname: SkepBackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: pay}
            exp_annotations:
              summary: "The latest backup of pay has failed."
              runbook: docs/operating/runbook.md#skepbackupfailed
      - {eval_time: 11m, alertname: SkepBackupFailed, exp_alerts: []}

  - name: restore points that stop, and that resume
    interval: 1m
    input_series:
      - {series: 'skep_backup_restore_point_lag_seconds{job="pay", instance="a"}', values: 1200x8 30x5}
      - {series: 'skep_backup_restore_point_lag_seconds{job="pay", instance="b"}', values: 0x14}
      - {series: 'skep_backup_restore_point_lag_seconds{job="ok", instance="a"}', values: 60x14}
    alert_rule_test:
      - eval_time: 7m
        alertname: SkepRestorePointOld
        exp_alerts:
          - exp_labels: {severity: warning, job: pay}
            exp_annotations:
              summary: "The last restore point of pay is 20m 0s old."
              runbook: docs/operating/runbook.md#skeprestorepointold
      - {eval_time: 11m, alertname: SkepRestorePointOld, exp_alerts: []}

  - name: a backup that fails its verification, and its replacement
    interval: 1m
    input_series:
      - {series: 'skep_backup_last_success_timestamp_seconds{job="pay", instance="a"}', values: 5000x200}
      - {series: 'skep_backup_verified_timestamp_seconds{job="pay", instance="a"}', values: 0x155 9000x44}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="ok", instance="a"}', values: 5000x200}
      - {series: 'skep_backup_verified_timestamp_seconds{job="ok", instance="a"}', values: 5000x200}
    alert_rule_test:
      - eval_time: 150m
        alertname: SkepBackupUnverified
        exp_alerts:
          - exp_labels: {severity: warning, job: pay}
            exp_annotations:
              summary: "The backups of pay are not known to be restorable."
              runbook: docs/operating/runbook.md#skepbackupunverified
      - {eval_time: 170m, alertname: SkepBackupUnverified, exp_alerts: []}

  - name: view lag that lasts, and a spike
    interval: 1m
    input_series:
      - {series: 'skep_view_lag_seconds{job="pay", instance="a", partition="1"}', values: 0 30x10}
      - {series: 'skep_view_lag_seconds{job="pay", instance="b", partition="1"}', values: 0x10}
      - {series: 'skep_view_lag_seconds{job="ok", instance="a", partition="1"}', values: 0x4 90 90 90 0x5}
    alert_rule_test:
      - {eval_time: 5m, alertname: SkepViewLag, exp_alerts: []}
      - eval_time: 7m
        alertname: SkepViewLag
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a, partition: "1"}
            exp_annotations:
              summary: "The view of partition 1 on a of pay is 30s behind."
              runbook: docs/operating/runbook.md#skepviewlag

  - name: an erasure that is overdue
    interval: 1m
    input_series:
      - {series: 'skep_erasure_overdue{job="pay", instance="a"}', values: 0 1x10}
      - {series: 'skep_erasure_overdue{job="ok", instance="a"}', values: 0x4 1 1 0x5}
    alert_rule_test:
      - {eval_time: 5m, alertname: SkepErasureOverdue, exp_alerts: []}
      - eval_time: 7m
        alertname: SkepErasureOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a}
            exp_annotations:
              summary: "Deleted data is not erased in time on a of pay."
              runbook: docs/operating/runbook.md#skeperasureoverdue

  - name: settings that differ for longer than a rolling restart
    interval: 1m
    input_series:
      - {series: 'skep_settings_problems{job="pay", instance="a"}', values: 1x40}
      - {series: 'skep_settings_problems{job="ok", instance="a"}', values: 1x20 0x20}
    alert_rule_test:
      - {eval_time: 25m, alertname: SkepSettingsDiffer, exp_alerts: []}
      - eval_time: 35m
        alertname: SkepSettingsDiffer
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a}
            exp_annotations:
              summary: "An exporter or store of a is not that of pay, or fails."
              runbook: docs/operating/runbook.md#skepsettingsdiffer

  - name: exporters across a failover, with stale values of former leaders
    interval: 1m
    input_series:
      - {series: 'skep_partition_leader{job="pay", instance="a", partition="1"}', values: 1x5 0x20}
      - {series: 'skep_partition_leader{job="pay", instance="b", partition="1"}', values: 0x4 1x20}
      - {series: 'skep_partition_leader{job="pay", instance="b", partition="2"}', values: 1x25}
      - {series: 'skep_exporter_lag_seconds{job="pay", instance="a", partition="1", exporter="audit"}', values: 9000x25}
      - {series: 'skep_exporter_lag_seconds{job="pay", instance="b", partition="1", exporter="audit"}', values: _x5 120x20}
      - {series: 'skep_exporter_dead_letters{job="pay", instance="a", partition="1", exporter="audit"}', values: 0x1 2x25}
      - {series: 'skep_exporter_dead_letters{job="pay", instance="b", partition="1", exporter="audit"}', values: _x5 2x9 0x10}
      - {series: 'skep_exporter_dead_letters{job="pay", instance="b", partition="2", exporter="audit"}', values: 0x1 1x12 0x10}
      - {series: 'skep_partition_leader{job="ok", instance="a", partition="1"}', values: 0x25}
      - {series: 'skep_exporter_lag_seconds{job="ok", instance="a", partition="1", exporter="audit"}', values: 9000x25}
      - {series: 'skep_exporter_dead_letters{job="ok", instance="a", partition="1", exporter="audit"}', values: 5x25}
    alert_rule_test:
      - {eval_time: 9m, alertname: SkepExporterLag, exp_alerts: []}
      - eval_time: 10m
        alertname: SkepExporterLag
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, exporter: audit, partition: "1"}
            exp_annotations:
              summary: "Exporter audit of pay is 2m 0s behind on partition 1."
              runbook: docs/operating/runbook.md#skepexporterlag
      - {eval_time: 1m, alertname: SkepExporterDeadLetters, exp_alerts: []}
      - eval_time: 5m
        alertname: SkepExporterDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, exporter: audit}
            exp_annotations:
              summary: "Exporter audit of pay has 3 dead letters."
              runbook: docs/operating/runbook.md#skepexporterdeadletters
      - {eval_time: 16m, alertname: SkepExporterDeadLetters, exp_alerts: []}

  - name: dropped records, also before the first scrape
    interval: 1m
    input_series:
      - {series: 'skep_exporter_dropped_total{job="pay", instance="a", partition="1", exporter="audit"}', values: 0x4 500x90}
      - {series: 'skep_exporter_dropped_total{job="pay", instance="b", partition="2", exporter="search"}', values: _x5 500x90}
      - {series: 'skep_exporter_dropped_total{job="ok", instance="a", partition="1", exporter="audit"}', values: 0x95}
    alert_rule_test:
      - {eval_time: 4m, alertname: SkepExporterDroppedRecords, exp_alerts: []}
      - eval_time: 6m
        alertname: SkepExporterDroppedRecords
        exp_alerts:
          - exp_labels: {severity: critical, job: pay, exporter: audit}
            exp_annotations:
              summary: "Exporter audit of pay has dropped records."
              runbook: docs/operating/runbook.md#skepexporterdroppedrecords
          - exp_labels: {severity: critical, job: pay, exporter: search}
            exp_annotations:
              summary: "Exporter search of pay has dropped records."
              runbook: docs/operating/runbook.md#skepexporterdroppedrecords
      - {eval_time: 70m, alertname: SkepExporterDroppedRecords, exp_alerts: []}

  - name: incidents that rise, and old ones that only move or appear
    interval: 1m
    input_series:
      - {series: 'skep_partition_leader{job="pay", instance="a", partition="1"}', values: 1x70}
      - {series: 'skep_partition_leader{job="pay", instance="b", partition="2"}', values: 1x70}
      - {series: 'skep_incidents{job="pay", instance="a", partition="1", error_type="JOB_NO_RETRIES"}', values: 100x39 106x30}
      - {series: 'skep_incidents{job="pay", instance="b", partition="2", error_type="JOB_NO_RETRIES"}', values: _x40 6x30}
      - {series: 'skep_incidents{job="pay", instance="a", partition="1", error_type="CONDITION_ERROR"}', values: _x40 50x30}
      # A failover with ten minutes without a leader.
      - {series: 'skep_partition_leader{job="ok", instance="a", partition="1"}', values: 1x24 stale}
      - {series: 'skep_partition_leader{job="ok", instance="b", partition="1"}', values: 0x34 1x35}
      - {series: 'skep_incidents{job="ok", instance="a", partition="1", error_type="JOB_NO_RETRIES"}', values: 500x24 stale}
      - {series: 'skep_incidents{job="ok", instance="b", partition="1", error_type="JOB_NO_RETRIES"}', values: _x35 503x35}
      # Prometheus starts to scrape a cluster that has old incidents.
      - {series: 'skep_partition_leader{job="new", instance="a", partition="1"}', values: _x38 1x30}
      - {series: 'skep_incidents{job="new", instance="a", partition="1", error_type="JOB_NO_RETRIES"}', values: _x38 500x30}
    alert_rule_test:
      - {eval_time: 39m, alertname: SkepIncidentsRising, exp_alerts: []}
      - eval_time: 46m
        alertname: SkepIncidentsRising
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, error_type: JOB_NO_RETRIES}
            exp_annotations:
              summary: "pay has 12 more JOB_NO_RETRIES incidents than 15 minutes ago."
              runbook: docs/operating/runbook.md#skepincidentsrising
          - exp_labels: {severity: warning, job: pay, error_type: CONDITION_ERROR}
            exp_annotations:
              summary: "pay has 50 more CONDITION_ERROR incidents than 15 minutes ago."
              runbook: docs/operating/runbook.md#skepincidentsrising
      - {eval_time: 60m, alertname: SkepIncidentsRising, exp_alerts: []}

  - name: certificates with 10 days left, expired ones, and short-lived ones
    interval: 1m
    input_series:
      # Without a lifetime, as in an earlier release.
      - {series: 'skep_tls_expiry_timestamp_seconds{job="pay", instance="a", port="rest", kind="certificate"}', values: 864000x10}
      - {series: 'skep_tls_expiry_timestamp_seconds{job="pay", instance="a", port="grpc", kind="certificate"}', values: 30x10}
      - {series: 'skep_tls_lifetime_seconds{job="pay", instance="a", port="grpc", kind="certificate"}', values: 86400x10}
      - {series: 'skep_tls_reload_failed{job="pay", instance="a", port="grpc"}', values: 1x10}
      # Half of one day is left, and 20 days of a year.
      - {series: 'skep_tls_expiry_timestamp_seconds{job="ok", instance="a", port="grpc", kind="certificate"}', values: 43200x10}
      - {series: 'skep_tls_lifetime_seconds{job="ok", instance="a", port="grpc", kind="certificate"}', values: 86400x10}
      - {series: 'skep_tls_expiry_timestamp_seconds{job="ok", instance="a", port="cluster", kind="ca"}', values: 1728000x10}
      - {series: 'skep_tls_lifetime_seconds{job="ok", instance="a", port="cluster", kind="ca"}', values: 31536000x10}
      - {series: 'skep_tls_reload_failed{job="ok", instance="a", port="grpc"}', values: 1 0x10}
    alert_rule_test:
      - {eval_time: 4m, alertname: SkepCertificateExpiring, exp_alerts: []}
      - eval_time: 6m
        alertname: SkepCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a, port: rest, kind: certificate}
            exp_annotations:
              summary: "The certificate of the rest port of a of pay expires within 14 days."
              runbook: docs/operating/runbook.md#skepcertificateexpiring
          - exp_labels: {severity: warning, job: pay, instance: a, port: grpc, kind: certificate}
            exp_annotations:
              summary: "The certificate of the grpc port of a of pay expires within 14 days."
              runbook: docs/operating/runbook.md#skepcertificateexpiring
      - {eval_time: 4m, alertname: SkepCertificateAboutToExpire, exp_alerts: []}
      - eval_time: 6m
        alertname: SkepCertificateAboutToExpire
        exp_alerts:
          - exp_labels: {severity: critical, job: pay, instance: a, port: grpc, kind: certificate}
            exp_annotations:
              summary: "The certificate of the grpc port of a of pay expires within 3 days, or has expired."
              runbook: docs/operating/runbook.md#skepcertificateabouttoexpire
      - {eval_time: 4m, alertname: SkepCertificateReloadFailed, exp_alerts: []}
      - eval_time: 6m
        alertname: SkepCertificateReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: pay, instance: a, port: grpc}
            exp_annotations:
              summary: "a of pay cannot load the new certificate of its grpc port."
              runbook: docs/operating/runbook.md#skepcertificatereloadfailed
