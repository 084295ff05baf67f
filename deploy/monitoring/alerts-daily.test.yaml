# Cases that last more than a day. They have their own file for the sake of a longer evaluation interval.
rule_files: [alerts.yaml]
evaluation_interval: 20m
tests:
  - name: old and missing backups, with a former coordinator
    interval: 5m
    input_series:
      - {series: 'skep_backup_last_success_timestamp_seconds{job="pay", instance="a"}', values: 60x330}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="pay", instance="b"}', values: 0x330}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="never", instance="a"}', values: 0x330}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="new", instance="a"}', values: _x300 0x30}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="ok", instance="a"}', values: 60x330}
      - {series: 'skep_backup_last_success_timestamp_seconds{job="ok", instance="b"}', values: 0x288 86400x41}
    alert_rule_test:
      - {eval_time: 26h, alertname: SkepBackupOld, exp_alerts: []}
      - eval_time: 26h40m
        alertname: SkepBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: pay}
            exp_annotations:
              summary: "pay has no completed backup from the last 26 hours."
              runbook: docs/operating/runbook.md#skepbackupold
          - exp_labels: {severity: warning, job: never}
            exp_annotations:
              summary: "never has no completed backup from the last 26 hours."
              runbook: docs/operating/runbook.md#skepbackupold
  - name: a backup that is dated in the future
    interval: 5m
    input_series:
      - {series: 'skep_backup_last_success_timestamp_seconds{job="ahead", instance="a"}', values: 31536000x12}
    alert_rule_test:
      - eval_time: 40m
        alertname: SkepBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: ahead}
            exp_annotations:
              summary: "ahead has no completed backup from the last 26 hours."
              runbook: docs/operating/runbook.md#skepbackupold
