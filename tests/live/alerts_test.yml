# SPDX-License-Identifier: Apache-2.0
# For "promtool test rules". Each alert must fire for the member "bad", and not for "good".
rule_files: [../../data/prometheus/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="good",job="blixard"}', values: 1x60}
      - {series: 'up{instance="bad",job="blixard"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardMemberDown", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_has_leader{instance="good"}', values: 0x60}
      - {series: 'blixard_is_removed{instance="good"}', values: 1x60}
      - {series: 'blixard_has_leader{instance="bad"}', values: 0x60}
      - {series: 'blixard_is_removed{instance="bad"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardNoLeader", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_is_removed{instance="good"}', values: 0x60}
      - {series: 'blixard_is_removed{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardRemoved", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_peer_loss_percent{instance="good",peer="x"}', values: 0x60}
      - {series: 'blixard_peer_loss_percent{instance="bad",peer="x"}', values: 5x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardLinkLoss", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_peer_black_hole_bytes{instance="good",peer="x"}', values: 0x60}
      - {series: 'blixard_peer_black_hole_bytes{instance="bad",peer="x"}', values: 1500x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardLinkMtu", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_peer_connected{instance="good",peer="x"}', values: 1x60}
      - {series: 'blixard_peer_connected{instance="bad",peer="x"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardPeerUnreachable", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_leader_changes_total{instance="good"}', values: 1x55 2x4}
      - {series: 'blixard_leader_changes_total{instance="bad"}', values: 0+1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardLeaderChanges", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_peer_lag_entries{instance="good",peer="x"}', values: 900x60}
      - {series: 'blixard_peer_lag_entries{instance="bad",peer="x"}', values: 1100x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardLag", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_peer_clock_offset_seconds{instance="good"}', values: 2x60}
      - {series: 'blixard_peer_clock_error_seconds{instance="good"}', values: 1.5x60}
      - {series: 'blixard_peer_clock_offset_seconds{instance="bad"}', values: -2x60}
      - {series: 'blixard_peer_clock_error_seconds{instance="bad"}', values: 0.1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardClock", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_log_sync_duration_seconds_bucket{instance="good",le="0.01"}', values: 0+995x60}
      - {series: 'blixard_log_sync_duration_seconds_bucket{instance="good",le="1"}', values: 0+1000x60}
      - {series: 'blixard_log_sync_duration_seconds_bucket{instance="good",le="+Inf"}', values: 0+1000x60}
      - {series: 'blixard_log_sync_duration_seconds_bucket{instance="bad",le="0.01"}', values: 0+980x60}
      - {series: 'blixard_log_sync_duration_seconds_bucket{instance="bad",le="1"}', values: 0+1000x60}
      - {series: 'blixard_log_sync_duration_seconds_bucket{instance="bad",le="+Inf"}', values: 0+1000x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDiskSlow", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_peer_diverged{instance="good"}', values: 0x60}
      - {series: 'blixard_peer_diverged{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDiverged", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_groups_disputed{instance="good"}', values: 0x60}
      - {series: 'blixard_groups_disputed{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDisputed", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_split_brain{instance="good"}', values: 0x60}
      - {series: 'blixard_split_brain{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardSplitBrain", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_disk_went_back{instance="good"}', values: 0x60}
      - {series: 'blixard_disk_went_back{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDiskWentBack", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_commit_waiting_seconds{instance="good"}', values: 0x60}
      - {series: 'blixard_commit_waiting_seconds{instance="bad"}', values: 0+60x60}
      - {series: 'blixard_has_leader{instance="good"}', values: 1x60}
      - {series: 'blixard_has_leader{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardCannotCommit", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_disk_is_full{instance="good"}', values: 0x60}
      - {series: 'blixard_disk_is_full{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDiskFull", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_disk_free_bytes{instance="good"}', values: 2000-1x60}
      - {series: 'blixard_disk_free_bytes{instance="bad"}', values: 1000-1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDiskFills", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_store_keys{instance="good"}', values: 95x60}
      - {series: 'blixard_quota_keys{instance="good"}', values: 0x60}
      - {series: 'blixard_store_keys{instance="bad"}', values: 95x60}
      - {series: 'blixard_quota_keys{instance="bad"}', values: 100x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardQuota", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_store_bytes{instance="good"}', values: 10x60}
      - {series: 'blixard_group_bytes{instance="good",group="1"}', values: 40x60}
      - {series: 'blixard_quota_bytes{instance="good"}', values: 100x60}
      - {series: 'blixard_store_bytes{instance="bad"}', values: 10x60}
      - {series: 'blixard_group_bytes{instance="bad",group="1"}', values: 40x60}
      - {series: 'blixard_group_bytes{instance="bad",group="2"}', values: 45x60}
      - {series: 'blixard_quota_bytes{instance="bad"}', values: 100x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardQuota", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_writes_total{instance="good",outcome="applied"}', values: 0+5x60}
      - {series: 'blixard_writes_total{instance="bad",outcome="unknown"}', values: 0+5x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardWritesUnknown", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_certificate_left_seconds{instance="good"}', values: 1300000x60}
      - {series: 'blixard_certificate_left_seconds{instance="bad"}', values: 1200000x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardCertificate", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_ca_left_seconds{instance="good"}', values: 1300000x60}
      - {series: 'blixard_ca_left_seconds{instance="bad"}', values: 1200000x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardCa", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_crl_left_seconds{instance="good"}', values: 260000x60}
      - {series: 'blixard_crl_left_seconds{instance="bad"}', values: 259000x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardRevocationList", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_data_dir_is_lost{instance="good"}', values: 0x60}
      - {series: 'blixard_data_dir_is_lost{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDataDir", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_backup_interval_seconds{instance="good"}', values: 3600x60}
      - {series: 'blixard_backup_age_seconds{instance="good"}', values: 7000x60}
      - {series: 'blixard_backup_interval_seconds{instance="bad"}', values: 3600x60}
      - {series: 'blixard_backup_age_seconds{instance="bad"}', values: 7500x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardBackup", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_host_lease_left_seconds{instance="good"}', values: 8x60}
      - {series: 'blixard_host_lease_left_seconds{instance="bad"}', values: 0x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardHostLease", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_service_failures_total{instance="good"}', values: 0x55 1x4}
      - {series: 'blixard_service_failures_total{instance="bad"}', values: 0+1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardServiceFails", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_log_waiting_seconds{instance="good"}', values: 1x60}
      - {series: 'blixard_log_waiting_seconds{instance="bad"}', values: 3x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardDiskHangs", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  # This alert is about all members.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a",job="blixard"}', values: 0x20}
      - {series: 'up{instance="b",job="blixard"}', values: 1x10 0x10}
    alert_rule_test:
      - {alertname: BlixardAllDown, eval_time: 9m}
      - alertname: BlixardAllDown
        eval_time: 19m
        exp_alerts:
          - exp_labels: {job: blixard, severity: critical}
            exp_annotations: {summary: No member answers}
  - interval: 1m
    input_series:
      - {series: 'blixard_groups_without_leader{instance="good"}', values: 0x59 1x0}
      - {series: 'blixard_groups_without_leader{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardGroupNoLeader", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_region_lag_seconds{instance="good"}', values: 30x60}
      - {series: 'blixard_region_lag_seconds{instance="late"}', values: 31x60}
      - {series: 'blixard_region_link_failing{instance="cut"}', values: 1x60}
      - {series: 'blixard_region_diverged{instance="good"}', values: 0x60}
      - {series: 'blixard_region_diverged{instance="old"}', values: 1x60}
      - {series: 'blixard_region_conflict{instance="rival"}', values: 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BlixardRegionLag", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="late"}', value: 1}, {labels: '{instance="cut"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="BlixardRegionSplit", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="old"}', value: 1}, {labels: '{instance="rival"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_service_is_unserved{name="starts", cause="starting"}', values: _x60 1}
      - {series: 'blixard_service_is_unserved{name="db", cause="failed"}', values: 1x59 stale}
      - {series: 'blixard_service_is_unserved{name="db", cause="starting"}', values: _x60 1}
      - {series: 'blixard_deployment_copies_missing{instance="good"}', values: 0x55 1x4}
      - {series: 'blixard_deployment_copies_missing{instance="bad"}', values: 1x60}
      - {series: 'blixard_replica_is_outdated{instance="good"}', values: 0x59 1x0}
      - {series: 'blixard_replica_is_outdated{instance="bad"}', values: 1x60}
    promql_expr_test:
      - expr: count by (name) (ALERTS{alertname="BlixardServiceUnserved", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{name="db"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="BlixardCopiesMissing", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="BlixardReplicaOutdated", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'blixard_job_is_failing{name="mended", instance="a"}', values: 1x58 0x1}
      - {series: 'blixard_job_is_failing{name="dump", instance="a"}', values: 1x59 stale}
      - {series: 'blixard_job_is_failing{name="dump", instance="b"}', values: _x60 1}
    promql_expr_test:
      - expr: count by (name) (ALERTS{alertname="BlixardJobFails", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{name="dump"}', value: 1}]
