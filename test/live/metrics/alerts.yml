# For `promtool test rules`: after 20 minutes, each rule fires for the sick node, and none for the
# healthy one.
rule_files: [../../../deploy/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - { series: 'raftcache_has_leader{instance="healthy"}', values: 1x30 }
      - { series: 'raftcache_member_connected{instance="healthy",member="n2"}', values: 1x30 }
      - { series: 'raftcache_member_connected{instance="healthy",member="n3"}', values: 1x30 }
      - { series: 'raftcache_member_lag_entries{instance="healthy",member="n2"}', values: 50x30 }
      - { series: 'raftcache_leader_changes_total{instance="healthy"}', values: 0x8 1 2 3 4 5x18 }
      - { series: 'raftcache_unknown_writes_total{instance="healthy"}', values: 3x30 }
      - { series: 'raftcache_sync_duration_seconds_bucket{instance="healthy",le="0.098304"}', values: 0+100x30 }
      - { series: 'raftcache_sync_duration_seconds_bucket{instance="healthy",le="0.262144"}', values: 0+100x30 }
      - { series: 'raftcache_sync_duration_seconds_bucket{instance="healthy",le="+Inf"}', values: 0+100x30 }
      - { series: 'raftcache_event_loop_delay_seconds_bucket{instance="healthy",le="0.098304"}', values: 0+100x30 }
      - { series: 'raftcache_event_loop_delay_seconds_bucket{instance="healthy",le="0.262144"}', values: 0+100x30 }
      - { series: 'raftcache_event_loop_delay_seconds_bucket{instance="healthy",le="+Inf"}', values: 0+100x30 }
      - { series: 'raftcache_disk_free_bytes{instance="healthy"}', values: 50x30 }
      - { series: 'raftcache_disk_size_bytes{instance="healthy"}', values: 100x30 }
      - { series: 'raftcache_disk_free_inodes{instance="healthy"}', values: 50x30 }
      - { series: 'raftcache_disk_inodes{instance="healthy"}', values: 100x30 }
      - { series: 'raftcache_disk_free_inodes{instance="many files"}', values: 5x30 }
      - { series: 'raftcache_disk_inodes{instance="many files"}', values: 100x30 }
      - { series: 'raftcache_memory_used_bytes{instance="healthy"}', values: 99x30 }
      - { series: 'raftcache_memory_max_effective_bytes{instance="healthy"}', values: 100x30 }
      - { series: 'raftcache_evicted_keys_total{instance="healthy"}', values: 0+9x30 }
      - { series: 'raftcache_tls_certificate_expiry_timestamp_seconds{instance="healthy"}', values: 1296000x30 }
      - { series: 'raftcache_has_leader{instance="sick"}', values: 0x30 }
      - { series: 'raftcache_member_connected{instance="sick",member="n2"}', values: 1x30 }
      - { series: 'raftcache_member_connected{instance="sick",member="n3"}', values: 0x30 }
      - { series: 'raftcache_member_lag_entries{instance="sick",member="n2"}', values: 20000x30 }
      - { series: 'raftcache_leader_changes_total{instance="sick"}', values: 0+1x30 }
      - { series: 'raftcache_unknown_writes_total{instance="sick"}', values: 0+1x30 }
      - { series: 'raftcache_sync_duration_seconds_bucket{instance="sick",le="0.098304"}', values: 0+90x30 }
      - { series: 'raftcache_sync_duration_seconds_bucket{instance="sick",le="0.262144"}', values: 0+100x30 }
      - { series: 'raftcache_sync_duration_seconds_bucket{instance="sick",le="+Inf"}', values: 0+100x30 }
      - { series: 'raftcache_event_loop_delay_seconds_bucket{instance="sick",le="0.098304"}', values: 0+90x30 }
      - { series: 'raftcache_event_loop_delay_seconds_bucket{instance="sick",le="0.262144"}', values: 0+100x30 }
      - { series: 'raftcache_event_loop_delay_seconds_bucket{instance="sick",le="+Inf"}', values: 0+100x30 }
      - { series: 'raftcache_disk_free_bytes{instance="sick"}', values: 5x30 }
      - { series: 'raftcache_disk_size_bytes{instance="sick"}', values: 100x30 }
      - { series: 'raftcache_memory_used_bytes{instance="sick"}', values: 99x30 }
      - { series: 'raftcache_memory_max_effective_bytes{instance="sick"}', values: 100x30 }
      - { series: 'raftcache_evicted_keys_total{instance="sick"}', values: 0x30 }
      - { series: 'raftcache_tls_certificate_expiry_timestamp_seconds{instance="sick"}', values: 1123200x30 }
      - { series: 'raftcache_slow_member_taken_bytes_per_second{instance="sick",member="n2"}', values: 2500000x30 }
      - { series: 'raftcache_slow_member_written_bytes_per_second{instance="sick",member="n2"}', values: 9000000x30 }
      - { series: 'raftcache_heartbeat_delay_seconds{instance="healthy"}', values: 0x30 }
      - { series: 'raftcache_heartbeat_delay_seconds{instance="sick"}', values: 1.2x30 }
      - { series: 'raftcache_overload_refusals_total{instance="healthy"}', values: 3x30 }
      - { series: 'raftcache_overload_refusals_total{instance="sick"}', values: 0+1x30 }
      - { series: 'raftcache_running_script_seconds{instance="healthy"}', values: 0x30 }
      - { series: 'raftcache_running_script_seconds{instance="sick"}', values: 9x30 }
      - { series: 'raftcache_rejected_connections_total{instance="healthy"}', values: 3x30 }
      - { series: 'raftcache_rejected_connections_total{instance="sick"}', values: 0+1x30 }
      - { series: 'raftcache_out_of_memory{instance="healthy"}', values: 0x30 }
      - { series: 'raftcache_out_of_memory{instance="full"}', values: 1x30 }
      - { series: 'raftcache_evicted_keys_total{instance="full"}', values: 0+9x30 }
      - { series: 'raftcache_memory_used_bytes{instance="only read"}', values: 99x30 }
      - { series: 'raftcache_memory_max_effective_bytes{instance="only read"}', values: 100x30 }
      - { series: 'raftcache_keys{instance="only read"}', values: 200x30 }
      - { series: 'raftcache_keys_evictable{instance="only read"}', values: 200x30 }
      - { series: 'raftcache_memory_used_bytes{instance="one TTL"}', values: 99x30 }
      - { series: 'raftcache_memory_max_effective_bytes{instance="one TTL"}', values: 100x30 }
      - { series: 'raftcache_keys{instance="one TTL"}', values: 200x30 }
      - { series: 'raftcache_keys_evictable{instance="one TTL"}', values: 1x30 }
      - { series: 'raftcache_memory_used_bytes{instance="sessions beside values"}', values: 99x30 }
      - { series: 'raftcache_memory_max_effective_bytes{instance="sessions beside values"}', values: 100x30 }
      - { series: 'raftcache_memory_noeviction{instance="sessions beside values"}', values: 1x30 }
      - { series: 'raftcache_memory_reloadable_bytes{instance="sessions beside values"}', values: 5x30 }
      - { series: 'raftcache_keys{instance="sessions beside values"}', values: 200x30 }
      - { series: 'raftcache_keys_evictable{instance="sessions beside values"}', values: 150x30 }
      - { series: 'raftcache_evicted_keys_total{instance="sessions beside values"}', values: 0+9x30 }
      - { series: 'raftcache_memory_used_bytes{instance="full of values"}', values: 99x30 }
      - { series: 'raftcache_memory_max_effective_bytes{instance="full of values"}', values: 100x30 }
      - { series: 'raftcache_memory_noeviction{instance="full of values"}', values: 1x30 }
      - { series: 'raftcache_memory_reloadable_bytes{instance="full of values"}', values: 50x30 }
      - { series: 'raftcache_keys{instance="full of values"}', values: 200x30 }
      - { series: 'raftcache_keys_evictable{instance="full of values"}', values: 150x30 }
      - { series: 'raftcache_evicted_keys_total{instance="full of values"}', values: 0+9x30 }
      - { series: 'raftcache_memory_used_bytes{instance="few large values"}', values: 99x30 }
      - { series: 'raftcache_memory_max_effective_bytes{instance="few large values"}', values: 100x30 }
      - { series: 'raftcache_memory_noeviction{instance="few large values"}', values: 1x30 }
      - { series: 'raftcache_memory_reloadable_bytes{instance="few large values"}', values: 50x30 }
      - { series: 'raftcache_keys{instance="few large values"}', values: 200x30 }
      - { series: 'raftcache_keys_evictable{instance="few large values"}', values: 1x30 }
      - { series: 'raftcache_evicted_keys_total{instance="few large values"}', values: 0x30 }
      - { series: 'raftcache_keys{instance="refusing"}', values: 200x30 }
      - { series: 'raftcache_keys_evictable{instance="refusing"}', values: 200x30 }
      - { series: 'raftcache_out_of_memory{instance="refusing"}', values: 1x30 }
      - { series: 'raftcache_disk_wait_seconds{instance="healthy"}', values: 0.1x30 }
      - { series: 'raftcache_disk_wait_seconds{instance="sick"}', values: 9x30 }
      - { series: 'raftcache_log_time_reset_seconds{instance="healthy"}', values: 0x30 }
      - { series: 'raftcache_log_time_reset_seconds{instance="sick"}', values: 0x19 86400x10 }
    alert_rule_test:
      - alertname: RaftcacheLogTimeReset
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: sick, severity: warning }
            exp_annotations:
              summary: >-
                The log time was set back by 86400 s. Keys that got a TTL while it was ahead
                expire too late: delete them, or set their TTLs again
              runbook: docs/recovery.md#clock-skew
      - alertname: RaftcacheMemberCannotCatchUp
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: sick, member: n2, severity: warning }
            exp_annotations:
              summary: >-
                n2 cannot catch up: it replicates only 2.5MB/s, and clients write 9MB/s.
                Give it a faster link, disk or CPU, or write less
              runbook: docs/monitoring.md#a-node-cannot-catch-up
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{instance="many files"}', value: 1 }
          # These two lack raftcache_keys_evictable, like nodes of 0.8.0.
          - { labels: '{instance="sick"}', value: 17 }
          - { labels: '{instance="full"}', value: 1 }
          - { labels: '{instance="one TTL"}', value: 1 }
          - { labels: '{instance="sessions beside values"}', value: 1 }
          - { labels: '{instance="refusing"}', value: 1 }
