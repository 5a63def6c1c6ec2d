# Run with: promtool test rules tools/monitoring/alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: no alert is pending or firing on a healthy member
    interval: 1m
    input_series:
      - series: 'up{job="mainstay",instance="a"}'
        values: '1x70'
      - series: 'etcd_server_has_leader{job="mainstay",instance="a"}'
        values: '1x70'
      - series: 'etcd_server_leader_changes_seen_total{job="mainstay",instance="a"}'
        values: '1x70'
      - series: 'etcd_network_active_peers{job="mainstay",instance="a",Remote="b"}'
        values: '1x70'
      - series: 'mainstay_store_no_space{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'etcd_debugging_server_alarms{job="mainstay",instance="a",alarm_type="NOSPACE"}'
        values: '0x70'
      - series: 'mainstay_memory_used_bytes{job="mainstay",instance="a"}'
        values: '50x70'
      - series: 'mainstay_memory_shortages{job="mainstay",instance="a",owner="rbac"}'
        values: '0x70'
      - series: 'mainstay_memory_budget_bytes{job="mainstay",instance="a"}'
        values: '100x70'
      - series: 'mainstay_store_live_bytes{job="mainstay",instance="a"}'
        values: '50x70'
      - series: 'etcd_server_quota_backend_bytes{job="mainstay",instance="a"}'
        values: '100x70'
      - series: 'mainstay_disk_available_bytes{job="mainstay",instance="a"}'
        values: '1000-1x70'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="mainstay",instance="a",le="0.4096"}'
        values: '0+60x70'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="mainstay",instance="a",le="0.8192"}'
        values: '0+60x70'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="mainstay",instance="a",le="+Inf"}'
        values: '0+60x70'
      - series: 'mainstay_core_busy_seconds_total{job="mainstay",instance="a",core="0"}'
        values: '0+30x70'
      - series: 'apiserver_request_total{job="mainstay",instance="a",code="200"}'
        values: '0+600x70'
      - series: 'apiserver_request_total{job="mainstay",instance="a",code="500"}'
        values: '0+1x70'
      - series: 'apiserver_request_duration_seconds_bucket{job="mainstay",instance="a",scope="resource",le="1"}'
        values: '0+60x70'
      - series: 'apiserver_request_duration_seconds_bucket{job="mainstay",instance="a",scope="resource",le="2"}'
        values: '0+60x70'
      - series: 'apiserver_request_duration_seconds_bucket{job="mainstay",instance="a",scope="resource",le="+Inf"}'
        values: '0+60x70'
      - series: 'mainstay_backup_other_history_files{job="mainstay",instance="a"}'
        values: 0x60
      - series: 'mainstay_backup_interval_seconds{job="mainstay",instance="a"}'
        values: '600x70'
      - series: 'mainstay_backup_last_success_timestamp_seconds{job="mainstay",instance="a"}'
        values: '0+60x70'
      - series: 'mainstay_archive_last_success_timestamp_seconds{job="mainstay",instance="a"}'
        values: '0+60x70'
      - series: 'mainstay_archive_failures_total{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'mainstay_archive_last_gap_timestamp_seconds{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'mainstay_scrub_damaged_files{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'mainstay_scrub_errors_total{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'process_open_fds{job="mainstay",instance="a"}'
        values: '10x70'
      - series: 'process_max_fds{job="mainstay",instance="a"}'
        values: '100x70'
    promql_expr_test:
      - expr: ALERTS
        eval_time: 1h
        exp_samples: []
  - name: every alert fires on its fault
    interval: 1m
    input_series:
      - series: 'up{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'etcd_server_has_leader{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'etcd_server_leader_changes_seen_total{job="mainstay",instance="a"}'
        values: '0+1x70'
      - series: 'etcd_network_active_peers{job="mainstay",instance="a",Remote="b"}'
        values: '0x70'
      - series: 'mainstay_store_no_space{job="mainstay",instance="a"}'
        values: '1x70'
      - series: 'etcd_debugging_server_alarms{job="mainstay",instance="a",alarm_type="NOSPACE"}'
        values: '0x70'
      - series: 'mainstay_memory_used_bytes{job="mainstay",instance="a"}'
        values: '85x70'
      - series: 'mainstay_memory_shortages{job="mainstay",instance="a",owner="rbac"}'
        values: '1x70'
      - series: 'mainstay_memory_budget_bytes{job="mainstay",instance="a"}'
        values: '100x70'
      - series: 'mainstay_store_live_bytes{job="mainstay",instance="a"}'
        values: '95x70'
      - series: 'etcd_server_quota_backend_bytes{job="mainstay",instance="a"}'
        values: '100x70'
      - series: 'mainstay_disk_available_bytes{job="mainstay",instance="a"}'
        values: '1000-10x70'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="mainstay",instance="a",le="0.4096"}'
        values: '0x70'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="mainstay",instance="a",le="0.8192"}'
        values: '0+60x70'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="mainstay",instance="a",le="+Inf"}'
        values: '0+60x70'
      - series: 'mainstay_core_busy_seconds_total{job="mainstay",instance="a",core="0"}'
        values: '0+59x70'
      - series: 'apiserver_request_total{job="mainstay",instance="a",code="200"}'
        values: '0+600x70'
      - series: 'apiserver_request_total{job="mainstay",instance="a",code="500"}'
        values: '0+60x70'
      - series: 'apiserver_request_duration_seconds_bucket{job="mainstay",instance="a",scope="resource",le="1"}'
        values: '0x70'
      - series: 'apiserver_request_duration_seconds_bucket{job="mainstay",instance="a",scope="resource",le="2"}'
        values: '0+60x70'
      - series: 'apiserver_request_duration_seconds_bucket{job="mainstay",instance="a",scope="resource",le="+Inf"}'
        values: '0+60x70'
      - series: 'mainstay_backup_other_history_files{job="mainstay",instance="a"}'
        values: 2x60
      - series: 'mainstay_backup_interval_seconds{job="mainstay",instance="a"}'
        values: '600x70'
      - series: 'mainstay_backup_last_success_timestamp_seconds{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'mainstay_archive_last_success_timestamp_seconds{job="mainstay",instance="a"}'
        values: '0x70'
      - series: 'mainstay_archive_failures_total{job="mainstay",instance="a"}'
        values: '0+1x70'
      - series: 'mainstay_archive_last_gap_timestamp_seconds{job="mainstay",instance="a"}'
        values: '1800x70'
      - series: 'mainstay_scrub_damaged_files{job="mainstay",instance="a"}'
        values: '1x70'
      - series: 'mainstay_scrub_errors_total{job="mainstay",instance="a"}'
        values: '0+1x70'
      - series: 'process_open_fds{job="mainstay",instance="a"}'
        values: '95x70'
      - series: 'process_max_fds{job="mainstay",instance="a"}'
        values: '100x70'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="MainstayDown"}', value: 1}
          - {labels: '{alertname="MainstayNoLeader"}', value: 1}
          - {labels: '{alertname="MainstayFrequentElections"}', value: 1}
          - {labels: '{alertname="MainstayPeerUnreachable"}', value: 1}
          - {labels: '{alertname="MainstayWritesRefused"}', value: 1}
          - {labels: '{alertname="MainstayQuotaNearlyReached"}', value: 1}
          - {labels: '{alertname="MainstayMemoryNearlyFull"}', value: 1}
          - {labels: '{alertname="MainstayMemoryShortage"}', value: 1}
          - {labels: '{alertname="MainstayDiskFilling"}', value: 1}
          - {labels: '{alertname="MainstayBackupOverdue"}', value: 1}
          - {labels: '{alertname="MainstayBackupsOfAnotherHistory"}', value: 1}
          - {labels: '{alertname="MainstayArchiveBehind"}', value: 1}
          - {labels: '{alertname="MainstayArchiveGap"}', value: 1}
          - {labels: '{alertname="MainstayScrubFoundDamage"}', value: 1}
          - {labels: '{alertname="MainstaySlowDisk"}', value: 1}
          - {labels: '{alertname="MainstayCoreSaturated"}', value: 1}
          - {labels: '{alertname="MainstayRequestErrors"}', value: 1}
          - {labels: '{alertname="MainstaySlowRequests"}', value: 1}
          - {labels: '{alertname="MainstayFileDescriptorsLow"}', value: 1}
