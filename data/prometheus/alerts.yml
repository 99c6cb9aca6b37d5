# SPDX-License-Identifier: Apache-2.0
# Alerts for a job named "blixard". When one fires, "blixard doctor" says what to do.
groups:
  - name: blixard
    rules:
      - alert: BlixardMemberDown
        expr: up{job="blixard"} == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      - alert: BlixardAllDown
        expr: max by (job) (up{job="blixard"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No member answers"}
      - alert: BlixardNoLeader
        expr: blixard_has_leader == 0 unless blixard_is_removed == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} knows no leader"}
      - alert: BlixardCannotCommit
        expr: blixard_commit_waiting_seconds > 4 and blixard_has_leader == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has a leader, but no majority stores writes"}
      - alert: BlixardGroupNoLeader
        expr: blixard_groups_without_leader > 0 unless blixard_is_removed == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} knows no leader of a group that holds shards"}
      - alert: BlixardRemoved
        expr: blixard_is_removed == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} was removed from its cluster, but still runs"}
      - alert: BlixardPeerUnreachable
        expr: min without (peer) (blixard_peer_connected) == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not reach all members"}
      - alert: BlixardLinkLoss
        expr: blixard_peer_loss_percent > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "the link from {{ $labels.instance }} to {{ $labels.peer }} loses packets"}
      - alert: BlixardLinkMtu
        expr: blixard_peer_black_hole_bytes > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "the link from {{ $labels.instance }} to {{ $labels.peer }} drops large packets"}
      - alert: BlixardLeaderChanges
        expr: increase(blixard_leader_changes_total[10m]) > 3
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} sees the leader change again and again"}
      - alert: BlixardLag
        expr: max without (peer) (blixard_peer_lag_entries) > 1000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} leads a member that is far behind"}
      - alert: BlixardClock
        expr: max without (peer) (abs(blixard_peer_clock_offset_seconds) - blixard_peer_clock_error_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has another time than a peer"}
      - alert: BlixardDiskSlow
        expr: histogram_quantile(0.99, rate(blixard_log_sync_duration_seconds_bucket[10m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} needs more than 10 ms to sync"}
      - alert: BlixardDiskHangs
        expr: blixard_log_waiting_seconds > 2
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has a disk that does not answer"}
      - alert: BlixardDiskFull
        expr: blixard_disk_is_full == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has a full disk"}
      - alert: BlixardDiskFills
        expr: predict_linear(blixard_disk_free_bytes[1h], 24 * 3600) < 0
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} will have a full disk within a day"}
      - alert: BlixardDiverged
        expr: blixard_peer_diverged > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.peer }} has stopped, because its replica has diverged"}
      - alert: BlixardDisputed
        expr: blixard_groups_disputed > 0
        labels: {severity: critical}
        annotations: {summary: "voters differ in a group that {{ $labels.instance }} leads"}
      - alert: BlixardDiskWentBack
        expr: blixard_disk_went_back > 0
        labels: {severity: critical}
        annotations: {summary: "the disk of {{ $labels.instance }} went back in time"}
      - alert: BlixardSplitBrain
        expr: blixard_split_brain > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has met another running cluster with the same history"}
      - alert: BlixardQuota
        expr: >
          (blixard_store_bytes + sum without (group) (blixard_group_bytes) or blixard_store_bytes) / (blixard_quota_bytes > 0) >= 0.9
          or (blixard_store_keys + sum without (group) (blixard_group_keys) or blixard_store_keys) / (blixard_quota_keys > 0) >= 0.9
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has a store near its quota"}
      - alert: BlixardRegionLag
        expr: blixard_region_lag_seconds > 30 or blixard_region_link_failing == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is behind or cut off from the other region"}
      - alert: BlixardRegionSplit
        expr: blixard_region_diverged == 1 or blixard_region_conflict == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has writes that the other region lacks"}
      - alert: BlixardWritesUnknown
        expr: sum without (code, outcome) (rate(blixard_writes_total{outcome="unknown"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} keeps ending writes without an outcome"}
      - alert: BlixardCertificate
        expr: blixard_certificate_left_seconds < 14 * 24 * 3600
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has a certificate for less than 14 days"}
      - alert: BlixardCa
        expr: blixard_ca_left_seconds < 14 * 24 * 3600
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has a CA certificate for less than 14 days"}
      - alert: BlixardRevocationList
        expr: blixard_crl_left_seconds < 3 * 24 * 3600
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has a revocation list for less than 3 days"}
      - alert: BlixardDataDir
        expr: blixard_data_dir_is_lost == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has lost its data directory"}
      - alert: BlixardBackup
        expr: >-
          blixard_backup_is_failing == 1 or blixard_backup_is_unshipped == 1
          or blixard_backup_age_seconds > 2 * blixard_backup_interval_seconds + 60
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not make or ship its backups"}
      - alert: BlixardHostLease
        expr: blixard_host_lease_left_seconds == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} cannot run exclusive services"}
      - alert: BlixardServiceFails
        expr: increase(blixard_service_failures_total[10m]) > 2
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has services that keep failing"}
      - alert: BlixardServiceUnserved
        expr: max without (cause) (blixard_service_is_unserved) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.name }} is to run, but has no ready instance"}
      - alert: BlixardCopiesMissing
        expr: blixard_deployment_copies_missing > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} sees copies of deployments that are not ready"}
      - alert: BlixardReplicaOutdated
        expr: blixard_replica_is_outdated == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has an outdated replica"}
      - alert: BlixardJobFails
        expr: max without (instance) (blixard_job_is_failing) == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "the job {{ $labels.name }} has failed, and no later run has succeeded"}
