# Prometheus alerting rules for Skep. See docs/operating/monitoring.md.
#
# A Skep cluster is the set of targets with the same `cluster`, `namespace`, `job` and
# `app_kubernetes_io_instance` (the Helm release). Only `job` has to exist.
groups:
  - name: skep-availability
    rules:
      # Also detects targets that have vanished from service discovery, which have no `up` series.
      - alert: SkepClusterDown
        expr: |
          group by (cluster, namespace, job, app_kubernetes_io_instance) (last_over_time(skep_node_info[1h]))
          unless group by (cluster, namespace, job, app_kubernetes_io_instance) (skep_node_info)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} can be scraped."
          runbook: docs/operating/runbook.md#skepclusterdown

      # A target is Skep's by the name of its job, or by its earlier metrics.
      - alert: SkepNodeDown
        expr: |
          up{job=~".*skep.*"} == 0
          or (up == 0 and on (cluster, namespace, job, app_kubernetes_io_instance, instance) last_over_time(skep_node_info[1d]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} of {{ $labels.job }} cannot be scraped."
          runbook: docs/operating/runbook.md#skepnodedown

      # The best-connected node decides.
      - alert: SkepBrokerUnreachable
        expr: |
          min by (cluster, namespace, job, app_kubernetes_io_instance) (
            skep_cluster_brokers - skep_cluster_brokers_reachable and skep_cluster_brokers > 0
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} cannot reach {{ $value }} of its brokers."
          runbook: docs/operating/runbook.md#skepbrokerunreachable

      # Earlier releases have only the second metric.
      - alert: SkepPartitionNoLeader
        expr: max by (cluster, namespace, job, app_kubernetes_io_instance, partition) (skep_partition_has_leader or skep_partition_leader) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Partition {{ $labels.partition }} of {{ $labels.job }} has no leader."
          runbook: docs/operating/runbook.md#skeppartitionnoleader

      - alert: SkepReplicaUnhealthy
        expr: sum by (cluster, namespace, job, app_kubernetes_io_instance, instance) (skep_replicas{health!="healthy"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Broker {{ $labels.instance }} of {{ $labels.job }} has {{ $value }} stopped or blocked replicas."
          runbook: docs/operating/runbook.md#skepreplicaunhealthy

      - alert: SkepDistributionLate
        expr: |
          max by (cluster, namespace, job, app_kubernetes_io_instance, receiver) (
            skep_distribution_late and on (cluster, namespace, job, app_kubernetes_io_instance, instance, partition) skep_partition_leader == 1
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Partition {{ $labels.receiver }} of {{ $labels.job }} has not acknowledged a deployment or another distributed command."
          runbook: docs/operating/runbook.md#skepdistributionlate

      - alert: SkepBackpressure
        expr: |
          sum by (cluster, namespace, job, app_kubernetes_io_instance) (rate(skep_commands_refused_total{reason="exhausted"}[5m]))
          / (
            sum by (cluster, namespace, job, app_kubernetes_io_instance) (rate(skep_commands_refused_total{reason="exhausted"}[5m]))
            + sum by (cluster, namespace, job, app_kubernetes_io_instance) (rate(skep_request_seconds_count[5m]))
          ) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} rejects {{ $value | humanizePercentage }} of its commands."
          runbook: docs/operating/runbook.md#skepbackpressure

      # The metric already allows for the round-trip time. Both nodes of a pair report it, so the alert is per cluster.
      - alert: SkepClockSkew
        expr: max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_clock_skew_seconds) > 0.5
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Clocks of {{ $labels.job }} differ by at least {{ $value | humanizeDuration }}."
          runbook: docs/operating/runbook.md#skepclockskew

  - name: skep-data
    rules:
      - alert: SkepReplicaDiverged
        expr: skep_replica_diverged == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The replica of partition {{ $labels.partition }} on {{ $labels.instance }} of {{ $labels.job }} has diverged."
          runbook: docs/operating/runbook.md#skepreplicadiverged

      # A repair can be over between two scrapes. `increase` misses a series that starts above 0.
      - alert: SkepReplicaResynchronised
        expr: |
          increase(skep_replica_resyncs_total[1h]) > 0
          or (skep_replica_resyncs_total > 0 unless last_over_time(skep_replica_resyncs_total[1h] offset 1h))
        labels:
          severity: warning
        annotations:
          summary: "The replica of partition {{ $labels.partition }} on {{ $labels.instance }} of {{ $labels.job }} diverged and was replaced."
          runbook: docs/operating/runbook.md#skepreplicaresynchronised

      - alert: SkepDataMissing
        expr: skep_data_losses > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} lacks {{ $labels.kind }} data that no connected replica has."
          runbook: docs/operating/runbook.md#skepdatamissing

      - alert: SkepCheckpointsFailing
        expr: sum by (cluster, namespace, job, app_kubernetes_io_instance, instance) (increase(skep_checkpoint_failures_total[10m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Broker {{ $labels.instance }} of {{ $labels.job }} cannot write checkpoints."
          runbook: docs/operating/runbook.md#skepcheckpointsfailing

      # A forecast needs an hour of samples.
      - alert: SkepDiskSpaceLow
        expr: |
          skep_disk_free_bytes / skep_disk_size_bytes < 0.15
          or (
            skep_disk_free_bytes / skep_disk_size_bytes < 0.4
            and predict_linear(skep_disk_free_bytes[6h], 86400) < 0
            and skep_disk_free_bytes offset 1h
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} of {{ $labels.job }} is filling up: {{ $value | humanizePercentage }} free."
          runbook: docs/operating/runbook.md#skepdiskspacelow

      - alert: SkepDiskAlmostFull
        expr: skep_disk_free_bytes / skep_disk_size_bytes < 0.05
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} of {{ $labels.job }} is almost full: {{ $value | humanizePercentage }} free."
          runbook: docs/operating/runbook.md#skepdiskalmostfull

      # 0 means that there is no backup. A new cluster gets the same time for its first one.
      # A time in the future comes from a wrong clock, and proves nothing.
      - alert: SkepBackupOld
        expr: |
          time() - (max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_last_success_timestamp_seconds) > 0) > 26 * 3600
          or (
            max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_last_success_timestamp_seconds) == 0
            and on (cluster, namespace, job, app_kubernetes_io_instance) last_over_time(skep_backup_last_success_timestamp_seconds[1h] offset 26h)
          )
          or max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_last_success_timestamp_seconds) > time() + 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has no completed backup from the last 26 hours."
          runbook: docs/operating/runbook.md#skepbackupold

      - alert: SkepBackupFailed
        expr: |
          max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_last_failure_timestamp_seconds)
          > max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_last_success_timestamp_seconds)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The latest backup of {{ $labels.job }} has failed."
          runbook: docs/operating/runbook.md#skepbackupfailed

      - alert: SkepRestorePointOld
        expr: max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_restore_point_lag_seconds) > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The last restore point of {{ $labels.job }} is {{ $value | humanizeDuration }} old."
          runbook: docs/operating/runbook.md#skeprestorepointold

      # A backup from two hours ago, or a later time, should have been verified by now.
      - alert: SkepBackupUnverified
        expr: >-
          max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_last_success_timestamp_seconds offset 2h)
          > max by (cluster, namespace, job, app_kubernetes_io_instance) (skep_backup_verified_timestamp_seconds) + 60
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The backups of {{ $labels.job }} are not known to be restorable."
          runbook: docs/operating/runbook.md#skepbackupunverified

  - name: skep-readers
    rules:
      # Every replica has its own view, so followers count too.
      - alert: SkepViewLag
        expr: skep_view_lag_seconds > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The view of partition {{ $labels.partition }} on {{ $labels.instance }} of {{ $labels.job }} is {{ $value | humanizeDuration }} behind."
          runbook: docs/operating/runbook.md#skepviewlag

      # A rolling restart that changes a setting is shorter.
      - alert: SkepSettingsDiffer
        expr: skep_settings_problems > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "An exporter or store of {{ $labels.instance }} is not that of {{ $labels.job }}, or fails."
          runbook: docs/operating/runbook.md#skepsettingsdiffer

      - alert: SkepErasureOverdue
        expr: skep_erasure_overdue > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Deleted data is not erased in time on {{ $labels.instance }} of {{ $labels.job }}."
          runbook: docs/operating/runbook.md#skeperasureoverdue

      # A stopped view no longer updates its lag.
      - alert: SkepViewUnavailable
        expr: sum by (cluster, namespace, job, app_kubernetes_io_instance, instance) (skep_views{state!="searchable"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Broker {{ $labels.instance }} of {{ $labels.job }} has {{ $value }} views that are stopped or seeding."
          runbook: docs/operating/runbook.md#skepviewunavailable

      # Only the current leader counts. Without `instance`, a failover does not restart the alert.
      - alert: SkepExporterLag
        expr: |
          max by (cluster, namespace, job, app_kubernetes_io_instance, exporter, partition) (
            skep_exporter_lag_seconds
            and on (cluster, namespace, job, app_kubernetes_io_instance, instance, partition) skep_partition_leader == 1
          ) > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Exporter {{ $labels.exporter }} of {{ $labels.job }} is {{ $value | humanizeDuration }} behind on partition {{ $labels.partition }}."
          runbook: docs/operating/runbook.md#skepexporterlag

      - alert: SkepExporterDeadLetters
        expr: |
          sum by (cluster, namespace, job, app_kubernetes_io_instance, exporter) (
            max by (cluster, namespace, job, app_kubernetes_io_instance, exporter, partition) (
              skep_exporter_dead_letters
              and on (cluster, namespace, job, app_kubernetes_io_instance, instance, partition) skep_partition_leader == 1
            )
          ) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Exporter {{ $labels.exporter }} of {{ $labels.job }} has {{ $value }} dead letters."
          runbook: docs/operating/runbook.md#skepexporterdeadletters

      - alert: SkepExporterDroppedRecords
        expr: |
          group by (cluster, namespace, job, app_kubernetes_io_instance, exporter) (
            increase(skep_exporter_dropped_total[1h]) > 0
            or (skep_exporter_dropped_total > 0 unless last_over_time(skep_exporter_dropped_total[1h] offset 1h))
          )
        labels:
          severity: critical
        annotations:
          summary: "Exporter {{ $labels.exporter }} of {{ $labels.job }} has dropped records."
          runbook: docs/operating/runbook.md#skepexporterdroppedrecords

  - name: skep-processes
    rules:
      # Compares each partition with its peak of 15 to 30 minutes ago on any broker, because a failover moves the count
      # to another series. An error type has no series before its first incident. A partition without a known leader in
      # that period has no baseline.
      - alert: SkepIncidentsRising
        expr: |
          sum by (cluster, namespace, job, app_kubernetes_io_instance, error_type) (
            (
              max by (cluster, namespace, job, app_kubernetes_io_instance, partition, error_type) (
                skep_incidents and on (cluster, namespace, job, app_kubernetes_io_instance, instance, partition) skep_partition_leader == 1
              )
              - (
                max by (cluster, namespace, job, app_kubernetes_io_instance, partition, error_type) (max_over_time(skep_incidents[15m] offset 15m))
                or 0 * group by (cluster, namespace, job, app_kubernetes_io_instance, partition, error_type) (skep_incidents)
              )
            )
            and on (cluster, namespace, job, app_kubernetes_io_instance, partition) max_over_time(skep_partition_leader[15m] offset 15m) == 1
          ) >= 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} more {{ $labels.error_type }} incidents than 15 minutes ago."
          runbook: docs/operating/runbook.md#skepincidentsrising

  - name: skep-tls
    rules:
      # A short-lived certificate counts only near the end of its lifetime, when its renewal is overdue.
      - alert: SkepCertificateExpiring
        expr: |
          skep_tls_expiry_timestamp_seconds - time() < 14 * 86400
          unless skep_tls_expiry_timestamp_seconds - time() > skep_tls_lifetime_seconds / 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The {{ $labels.kind }} of the {{ $labels.port }} port of {{ $labels.instance }} of {{ $labels.job }} expires within 14 days."
          runbook: docs/operating/runbook.md#skepcertificateexpiring

      - alert: SkepCertificateAboutToExpire
        expr: |
          skep_tls_expiry_timestamp_seconds - time() < 3 * 86400
          unless skep_tls_expiry_timestamp_seconds - time() > skep_tls_lifetime_seconds / 10
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The {{ $labels.kind }} of the {{ $labels.port }} port of {{ $labels.instance }} of {{ $labels.job }} expires within 3 days, or has expired."
          runbook: docs/operating/runbook.md#skepcertificateabouttoexpire

      - alert: SkepCertificateReloadFailed
        expr: skep_tls_reload_failed == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} cannot load the new certificate of its {{ $labels.port }} port."
          runbook: docs/operating/runbook.md#skepcertificatereloadfailed
