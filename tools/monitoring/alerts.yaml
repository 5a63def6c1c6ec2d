# Prometheus alerting rules for Mainstay. They expect each member to be scraped once, in a job
# named "mainstay", on the Kubernetes port if there is one.
groups:
  - name: mainstay
    rules:
      - alert: MainstayDown
        expr: up{job="mainstay"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond to scrapes."
      - alert: MainstayNoLeader
        expr: etcd_server_has_leader{job="mainstay"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader and cannot write."
      - alert: MainstayFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total{job="mainstay"}[15m]) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees frequent leader changes: check the network and the disks."
      - alert: MainstayPeerUnreachable
        expr: etcd_network_active_peers{job="mainstay"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach member {{ $labels.Remote }}."
      - alert: MainstayWritesRefused
        expr: >
          mainstay_store_no_space{job="mainstay"} == 1
          or max by (job, instance) (etcd_debugging_server_alarms{job="mainstay"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes: the disk is full, the quota is reached, or an alarm is active."
      - alert: MainstayQuotaNearlyReached
        expr: >
          mainstay_store_live_bytes{job="mainstay"}
          / etcd_server_quota_backend_bytes{job="mainstay"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of its quota."
      - alert: MainstayMemoryNearlyFull
        expr: mainstay_memory_used_bytes{job="mainstay"} / mainstay_memory_budget_bytes{job="mainstay"} > 0.82
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 82% of its memory budget, and refuses to grow at 88%."
      - alert: MainstayMemoryShortage
        expr: mainstay_memory_shortages{job="mainstay"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no room for {{ $labels.owner }}: objects are left out, or a controller has stopped."
      - alert: MainstayDiskFilling
        expr: predict_linear(mainstay_disk_available_bytes{job="mainstay"}[1h], 4 * 3600) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} fills within four hours."
      - alert: MainstayBackupOverdue
        expr: >
          time() - mainstay_backup_last_success_timestamp_seconds{job="mainstay"}
          > 2 * mainstay_backup_interval_seconds{job="mainstay"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has missed a scheduled backup: its log has the reason."
      - alert: MainstayBackupsOfAnotherHistory
        expr: mainstay_backup_other_history_files{job="mainstay"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} may have lost its data: restore the backups that its log names, or move them away."
      - alert: MainstayArchiveBehind
        expr: >
          time() - mainstay_archive_last_success_timestamp_seconds{job="mainstay"} > 60
          or increase(mainstay_archive_failures_total{job="mainstay"}[10m]) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The WAL archive of {{ $labels.instance }} is behind or fails: its disk is slow or full, or the member has no quorum."
      - alert: MainstayArchiveGap
        expr: time() - (mainstay_archive_last_gap_timestamp_seconds{job="mainstay"} > 0) < 3600
        labels: {severity: warning}
        annotations:
          summary: "The WAL archive of {{ $labels.instance }} has a gap, to which no restore can go: its log has the reason."
      - alert: MainstayScrubFoundDamage
        expr: >
          mainstay_scrub_damaged_files{job="mainstay"} > 0
          or increase(mainstay_scrub_errors_total{job="mainstay"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The background scrub of {{ $labels.instance }} found damaged files: check the disk, and `scrub:` in its log."
      - alert: MainstaySlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="mainstay"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The slowest 1% of WAL syncs on {{ $labels.instance }} take over 500 ms."
      - alert: MainstayCoreSaturated
        expr: rate(mainstay_core_busy_seconds_total{job="mainstay"}[5m]) > 0.95
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Core {{ $labels.core }} of {{ $labels.instance }} is saturated."
      - alert: MainstayRequestErrors
        expr: >
          sum by (job, instance) (rate(apiserver_request_total{job="mainstay", code=~"5.."}[5m]))
          / sum by (job, instance) (rate(apiserver_request_total{job="mainstay"}[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Over 5% of Kubernetes requests to {{ $labels.instance }} fail with a server error."
      - alert: MainstaySlowRequests
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le) (rate(
            apiserver_request_duration_seconds_bucket{job="mainstay", scope="resource", verb!="CONNECT", subresource!="log"}[5m]
          ))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The slowest 1% of single-object requests to {{ $labels.instance }} take over a second."
      - alert: MainstayFileDescriptorsLow
        expr: process_open_fds{job="mainstay"} / process_max_fds{job="mainstay"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of its file descriptors."
