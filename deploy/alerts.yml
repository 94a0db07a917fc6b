# Alert rules for Prometheus: list this file under `rule_files`. Each `runbook` is a section of the
# documentation, which is in the folder `docs` of the package. To be told of a node that Prometheus
# cannot scrape, also keep your usual rule for `up == 0`.
groups:
  - name: raftcache
    rules:
      - alert: RaftcacheNoLeader
        expr: raftcache_has_leader == 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows no leader, and refuses writes: check the quorum"
          runbook: docs/recovery.md#quorum-loss

      - alert: RaftcacheMemberDown
        expr: raftcache_member_connected == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has no connection to the member {{ $labels.member }}"
          runbook: docs/monitoring.md#a-member-is-down

      - alert: RaftcacheMemberLags
        expr: raftcache_member_lag_entries > 10000 and raftcache_member_connected == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} lacks {{ $value }} entries of the leader's log"
          runbook: docs/monitoring.md#a-node-is-slow

      - alert: RaftcacheMemberCannotCatchUp
        # The average bridges the moments in which the member gains ground.
        expr: avg_over_time(raftcache_slow_member_taken_bytes_per_second[1m])
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.member }} cannot catch up: it replicates only {{ humanize $value }}B/s, and clients write
            {{ with printf "avg_over_time(raftcache_slow_member_written_bytes_per_second{instance=%q,member=%q}[1m])" $labels.instance $labels.member | query }}{{ first . | value | humanize }}B/s{{ end }}.
            Give it a faster link, disk or CPU, or write less
          runbook: docs/monitoring.md#a-node-cannot-catch-up

      - alert: RaftcacheLeaderCongested
        expr: max_over_time(raftcache_heartbeat_delay_seconds[1m]) > 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: >-
            The links of the leader {{ $labels.instance }} are congested. If another node has a
            faster link, run raftcache transfer
          runbook: docs/monitoring.md#the-leader-is-congested

      - alert: RaftcacheFrequentElections
        expr: round(increase(raftcache_leader_changes_total[15m])) > 5
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has seen more than 5 new leaders in 15 minutes"
          runbook: docs/recovery.md#frequent-leader-elections

      - alert: RaftcacheUnknownWrites
        expr: increase(raftcache_unknown_writes_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} could not tell clients whether their writes took effect"
          runbook: docs/monitoring.md#writes-have-an-unknown-outcome

      - alert: RaftcacheOverloaded
        expr: increase(raftcache_overload_refusals_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has refused writes, because it is overloaded"
          runbook: docs/operations.md#overload

      - alert: RaftcacheLongScript
        expr: raftcache_running_script_seconds >= 2
        for: 15s
        labels:
          severity: warning
        annotations:
          summary: "A Lua script blocks the requests to {{ $labels.instance }}. SCRIPT KILL ends it"
          runbook: docs/scripts.md#long-scripts

      - alert: RaftcacheConnectionsRejected
        expr: increase(raftcache_rejected_connections_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} rejects clients, because of --max-clients or its memory"
          runbook: docs/monitoring.md#writes-are-refused

      - alert: RaftcacheDiskStalled
        expr: raftcache_disk_wait_seconds >= 5
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "A write or fsync of {{ $labels.instance }} has waited {{ $value }} s for the disk"
          runbook: docs/monitoring.md#writes-are-refused

      - alert: RaftcacheSlowDisk
        expr: histogram_quantile(0.99, rate(raftcache_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The p99 fsync time of {{ $labels.instance }} is above 100 ms"
          runbook: docs/monitoring.md#a-node-is-slow

      - alert: RaftcacheEventLoopBlocked
        expr: histogram_quantile(0.99, rate(raftcache_event_loop_delay_seconds_bucket[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The process of {{ $labels.instance }} often pauses for more than 100 ms"
          runbook: docs/monitoring.md#a-node-is-slow

      - alert: RaftcacheDiskAlmostFull
        expr: >-
          raftcache_disk_free_bytes < 0.1 * raftcache_disk_size_bytes
          or raftcache_disk_free_inodes < 0.1 * raftcache_disk_inodes
          or increase(raftcache_snapshots_failed_total[10m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} has used 90% of its space or inodes, or snapshots cannot be written"
          runbook: docs/recovery.md#a-full-disk

      # A cache that evicts keys stays at its limit, and refuses nothing. A node with few evictable
      # keys is judged by its recent evictions. Under noeviction, the values of `cached` give way,
      # so only the other keys count.
      - alert: RaftcacheOutOfMemory
        expr: >-
          raftcache_memory_used_bytes > 0.9 * (raftcache_memory_max_effective_bytes > 0)
          unless raftcache_keys_evictable > 0.1 * raftcache_keys
          unless increase(raftcache_evicted_keys_total[10m]) > 0
          unless raftcache_memory_noeviction == 1
          or (
            raftcache_memory_used_bytes - raftcache_memory_reloadable_bytes
            > 0.9 * (raftcache_memory_max_effective_bytes > 0)
            and raftcache_memory_noeviction == 1
          )
          or max_over_time(raftcache_out_of_memory[1m]) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Keys that are not evicted take 90% of the limit of {{ $labels.instance }}, or writes are
            refused with -OOM
          runbook: docs/operations.md#memory-limit-and-eviction

      - alert: RaftcacheCertificateExpires
        expr: raftcache_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} has less than 14 days left"
          runbook: docs/security.md#tls-for-clients

      - alert: RaftcacheReplicasDiffer
        expr: raftcache_replicas_differ == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has found that the data of the members differ"
          runbook: docs/recovery.md#replicas-differ

      # An idle cluster compares nothing, and neither does a single node.
      - alert: RaftcacheNotCompared
        expr: >-
          raftcache_comparison_age_seconds > 7200 and raftcache_members > 1
          and delta(raftcache_applied_index[1h]) > 0
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} last compared its data {{ $value }} s ago"
          runbook: docs/recovery.md#replicas-differ

      - alert: RaftcacheWrongClock
        expr: raftcache_clock_error_seconds != 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value }} s"
          runbook: docs/recovery.md#clock-skew

      - alert: RaftcacheLogTimeAhead
        expr: raftcache_log_time_ahead_seconds > 0 and raftcache_is_leader == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No key expires for {{ $value }} s. If the clocks are right: raftcache reset-time"
          runbook: docs/recovery.md#clock-skew

      # The metric stays above 0 for an hour.
      - alert: RaftcacheLogTimeReset
        expr: raftcache_log_time_reset_seconds > 0
        labels:
          severity: warning
        annotations:
          summary: >-
            The log time was set back by {{ $value }} s. Keys that got a TTL while it was ahead
            expire too late: delete them, or set their TTLs again
          runbook: docs/recovery.md#clock-skew

      - alert: RaftcacheDamagedFile
        expr: increase(raftcache_damaged_files_total[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has found a damaged file: check its disk"
          runbook: docs/recovery.md#file-corruption-on-a-running-node
