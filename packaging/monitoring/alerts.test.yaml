# For "promtool test rules packaging/monitoring/alerts.test.yaml": each alert in a case where it comes, and in one where it does not.
# AlertRulesTest repeats each case without "broker_group" for several replicas behind the port of a machine.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: "ArgosyProcessDown: a process that answers, one that does not, and one that is none of Argosy"
    interval: 1m
    input_series:
      - series: 'up{job="argosy",instance="a:1"}'
        values: 1x10
      - series: 'up{job="argosy",instance="b:1"}'
        values: 1 0x10
      - series: 'up{job="node",instance="b:9100"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyProcessDown
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyProcessDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: critical}
            exp_annotations: {summary: "b:1 is not responding"}
  - name: "ArgosyNothingScraped: the last process ends after two minutes"
    interval: 1m
    input_series:
      - series: 'argosy_up{job="argosy",instance="a:1"}'
        values: 1 1 1 stale
    alert_rule_test:
      - alertname: ArgosyNothingScraped
        eval_time: 2m
        exp_alerts: []
      - alertname: ArgosyNothingScraped
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Prometheus cannot scrape any broker or name server"}
  - name: ArgosyConnectionsNearlyFull
    interval: 1m
    input_series:
      - series: 'argosy_client_connections{job="argosy",instance="a:1"}'
        values: 89x20
      - series: 'argosy_client_connections_max{job="argosy",instance="a:1"}'
        values: 100x20
      - series: 'argosy_client_connections{job="argosy",instance="b:1"}'
        values: 50 91x20
      - series: 'argosy_client_connections_max{job="argosy",instance="b:1"}'
        values: 100x20
    alert_rule_test:
      - alertname: ArgosyConnectionsNearlyFull
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosyConnectionsNearlyFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: warning}
            exp_annotations: {summary: "b:1 has 91 client connections and is close to its limit"}
  - name: ArgosyCertificateEnds
    interval: 1m
    input_series:
      - series: 'argosy_client_certificate_seconds{job="argosy",instance="a:1"}'
        values: 1209600x20
      - series: 'argosy_client_certificate_renew_seconds{job="argosy",instance="a:1"}'
        values: 0x20
      - series: 'argosy_client_certificate_seconds{job="argosy",instance="b:1"}'
        values: 1209600x10 1123200x10
      - series: 'argosy_client_certificate_renew_seconds{job="argosy",instance="b:1"}'
        values: 0x10 -86400x10
    alert_rule_test:
      - alertname: ArgosyCertificateEnds
        eval_time: 10m
        exp_alerts: []
      - alertname: ArgosyCertificateEnds
        eval_time: 18m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: warning}
            exp_annotations: {summary: "The certificate that b:1 presents to clients expires in 13d 0h 0m 0s"}
  - name: ArgosyClientMemoryFull
    interval: 1m
    input_series:
      - series: 'argosy_client_request_bytes{job="argosy",instance="a:1"}'
        values: 10 95x10
      - series: 'argosy_client_request_bytes_max{job="argosy",instance="a:1"}'
        values: 100x10
      - series: 'argosy_client_answer_bytes{job="argosy",instance="a:1"}'
        values: 10x10
      - series: 'argosy_client_answer_bytes_max{job="argosy",instance="a:1"}'
        values: 100x10
      - series: 'argosy_client_answer_bytes{job="argosy",instance="b:1"}'
        values: 10 96x10
      - series: 'argosy_client_answer_bytes_max{job="argosy",instance="b:1"}'
        values: 100x10
      - series: 'argosy_client_answer_bytes{job="argosy",instance="c:1"}'
        values: 90x10
      - series: 'argosy_client_answer_bytes_max{job="argosy",instance="c:1"}'
        values: 100x10
    alert_rule_test:
      - alertname: ArgosyClientMemoryFull
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyClientMemoryFull
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", severity: warning}
            exp_annotations: {summary: "a:1 is low on memory for client requests or responses; requests are delayed or rejected"}
          - exp_labels: {job: argosy, instance: "b:1", severity: warning}
            exp_annotations: {summary: "b:1 is low on memory for client requests or responses; requests are delayed or rejected"}
  - name: "ArgosyNameTaken: a name server that refuses a replica, and a replica that finds a copy"
    interval: 1m
    input_series:
      - series: 'argosy_namesrv_refused{job="argosy",instance="a:1"}'
        values: 0 0 0 0 0 1x10
      - series: 'argosy_raft_copies_total{job="argosy",instance="b:1"}'
        values: 0 0 0 0 0 1x10
      - series: 'argosy_raft_copies_total{job="argosy",instance="c:1"}'
        values: 0x15
    alert_rule_test:
      - alertname: ArgosyNameTaken
        eval_time: 4m
        exp_alerts: []
      - alertname: ArgosyNameTaken
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", severity: critical}
            exp_annotations: {summary: "a:1 is rejecting a process with a duplicate identity"}
          - exp_labels: {job: argosy, instance: "b:1", severity: critical}
            exp_annotations: {summary: "b:1 is rejecting a process with a duplicate identity"}
  - name: "ArgosyReplicaFailed and ArgosyReplicaStopped: g1 fails, g2 stays stopped and then hangs in its start, g3 stops briefly"
    interval: 1m
    input_series:
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g1",state="running"}'
        values: 1 1 0x30
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g1",state="failed"}'
        values: 0 0 1x30
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g1",state="stopped"}'
        values: 0x32
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g2",state="failed"}'
        values: 0x32
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g2",state="stopped"}'
        values: 1x9 0x22
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g2",state="starting"}'
        values: 0x9 1x22
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g3",state="stopped"}'
        values: 1x9 0x22
      - series: 'argosy_replica_state{job="argosy",instance="a:1",broker_group="g3",state="running"}'
        values: 0x9 1x22
    alert_rule_test:
      - alertname: ArgosyReplicaFailed
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyReplicaFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", broker_group: g1, severity: critical}
            exp_annotations: {summary: "Broker group g1: The replica on a:1 has failed"}
      - alertname: ArgosyReplicaStopped
        eval_time: 14m
        exp_alerts: []
      - alertname: ArgosyReplicaStopped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", broker_group: g2, severity: warning}
            exp_annotations: {summary: "Broker group g2: The replica on a:1 has not run for 15 minutes"}
  - name: ArgosyNoLeader
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader_known{job="argosy",instance="a:1"}'
        values: 1x10
      - series: 'argosy_raft_leader_known{job="argosy",instance="b:1"}'
        values: 1 1 0x10
    alert_rule_test:
      - alertname: ArgosyNoLeader
        eval_time: 2m
        exp_alerts: []
      - alertname: ArgosyNoLeader
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: critical}
            exp_annotations: {summary: "b:1 has no leader; its clients cannot send or receive"}
  - name: "ArgosyLeaderChangesOften: one change in three minutes, and one a minute"
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader_changes_total{job="argosy",instance="a:1"}'
        values: 0 0 0 1 1 1 2 2 2 3x20
      - series: 'argosy_raft_leader_changes_total{job="argosy",instance="b:1"}'
        values: 0+1x20
    alert_rule_test:
      - alertname: ArgosyLeaderChangesOften
        eval_time: 2m
        exp_alerts: []
      - alertname: ArgosyLeaderChangesOften
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: warning}
            exp_annotations: {summary: "b:1 saw the leader change 10 times in ten minutes"}
  - name: "ArgosyReplicaUnreachable: a follower knows nothing of its peers, and says 0 of them"
    interval: 1m
    input_series:
      - series: 'argosy_raft_peer_reachable{job="argosy",instance="a:1",peer="2"}'
        values: 1x10
      - series: 'argosy_raft_peer_reachable{job="argosy",instance="a:1",peer="3"}'
        values: 1 0x10
      - series: 'argosy_raft_peer_reachable{job="argosy",instance="b:1",peer="1"}'
        values: 0x10
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x10
      - series: 'argosy_raft_leader{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyReplicaUnreachable
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyReplicaUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", peer: "3", severity: warning}
            exp_annotations: {summary: "The leader a:1 cannot reach replica 3"}
  - name: ArgosyReplicaLags
    interval: 1m
    input_series:
      - series: 'argosy_raft_follower_lag_seconds{job="argosy",instance="a:1",peer="2"}'
        values: 9x20
      - series: 'argosy_raft_follower_lag_seconds{job="argosy",instance="a:1",peer="3"}'
        values: 0 60x20
    alert_rule_test:
      - alertname: ArgosyReplicaLags
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosyReplicaLags
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", peer: "3", severity: warning}
            exp_annotations: {summary: "Replica 3 is behind the leader a:1 by 1m 0s"}
  - name: ArgosyNameServerMissing
    interval: 1m
    input_series:
      - series: 'argosy_registration_accepted{job="argosy",instance="a:1",name_server="n1:8082"}'
        values: 1x10
      - series: 'argosy_registration_accepted{job="argosy",instance="a:1",name_server="n2:8082"}'
        values: 1 0x10
    alert_rule_test:
      - alertname: ArgosyNameServerMissing
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyNameServerMissing
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", name_server: "n2:8082", severity: warning}
            exp_annotations: {summary: "Name server n2:8082 has no route to a:1"}
  - name: "ArgosyClockWrong: one clock is late"
    interval: 1m
    input_series:
      - series: 'argosy_clock_ahead_seconds{job="argosy",instance="a:1"}'
        values: 4x10
      - series: 'argosy_clock_ahead_seconds{job="argosy",instance="b:1"}'
        values: 0 -90x10
    alert_rule_test:
      - alertname: ArgosyClockWrong
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyClockWrong
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: warning}
            exp_annotations: {summary: "The clock of b:1 differs by 1m 30s from those of the other replicas"}
  - name: ArgosyNoRoom
    interval: 1m
    input_series:
      - series: 'argosy_log_disk_full{job="argosy",instance="a:1"}'
        values: 0x10
      - series: 'argosy_log_disk_full{job="argosy",instance="b:1"}'
        values: 0 1x10
    alert_rule_test:
      - alertname: ArgosyNoRoom
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyNoRoom
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: critical}
            exp_annotations: {summary: "b:1 has no space for new messages"}
  - name: ArgosyDiskNearlyFull
    interval: 1m
    input_series:
      - series: 'argosy_disk_free_ratio{job="argosy",instance="a:1"}'
        values: 0.2x20
      - series: 'argosy_disk_free_ratio{job="argosy",instance="b:1"}'
        values: 0.2 0.125x20
    alert_rule_test:
      - alertname: ArgosyDiskNearlyFull
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosyDiskNearlyFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: warning}
            exp_annotations: {summary: "The disk of b:1 has 12.5% left"}
  - name: ArgosyDiskSlow
    interval: 1m
    input_series:
      - series: 'argosy_log_disk_slow{job="argosy",instance="a:1"}'
        values: 0 1 0x10
      - series: 'argosy_log_disk_slow{job="argosy",instance="b:1"}'
        values: 0 1x10
    alert_rule_test:
      - alertname: ArgosyDiskSlow
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyDiskSlow
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: critical}
            exp_annotations: {summary: "The disk of b:1 is stalling"}
  - name: ArgosyDamage
    interval: 1m
    input_series:
      - series: 'argosy_scrub_open{job="argosy",instance="a:1"}'
        values: 0 2 2 0x20
      - series: 'argosy_scrub_open{job="argosy",instance="b:1"}'
        values: 0 2x20
    alert_rule_test:
      - alertname: ArgosyDamage
        eval_time: 9m
        exp_alerts: []
      - alertname: ArgosyDamage
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: critical}
            exp_annotations: {summary: "b:1 has 2 corrupt locations that have not been repaired"}
  - name: "ArgosyMessagesLostUnread: one trim deletes 5,000 unread messages of one group; a follower that catches up counts old losses"
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x120
      - series: 'argosy_raft_leader{job="argosy",instance="b:1"}'
        values: 0x120
      - series: 'argosy_group_deleted_unread_total{job="argosy",instance="a:1",group="billing",topic="orders"}'
        values: 0x4 5000x30
      - series: 'argosy_group_deleted_unread_total{job="argosy",instance="a:1",group="shipping",topic="orders"}'
        values: 7x40
      - series: 'argosy_group_deleted_unread_total{job="argosy",instance="b:1",group="shipping",topic="orders"}'
        values: 0x4 7x30
      - series: 'argosy_group_deleted_unread_total{job="argosy",instance="a:1",group="%REDRIVE%billing",topic="%DLQ%billing"}'
        values: 0x4 9x30
    alert_rule_test:
      - alertname: ArgosyMessagesLostUnread
        eval_time: 4m
        exp_alerts: []
      - alertname: ArgosyMessagesLostUnread
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, topic: orders, severity: critical}
            exp_annotations: {summary: "Messages of orders were deleted before consumer group billing had read them"}
      - alertname: ArgosyMessagesLostUnread
        eval_time: 30m
        exp_alerts: []
  - name: "ArgosyDeadLettersDeleted and ArgosyMessagesDeletedWithoutGroup"
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x120
      - series: 'argosy_topic_deleted_unread_total{job="argosy",instance="a:1",topic="%DLQ%shipping"}'
        values: 0x4 4x30
      - series: 'argosy_topic_deleted_unread_total{job="argosy",instance="a:1",topic="%DLQ%billing"}'
        values: 0x35
      - series: 'argosy_group_deleted_unread_total{job="argosy",instance="a:1",group="%REDRIVE%billing",topic="%DLQ%billing"}'
        values: 0x4 9x30
      - series: 'argosy_topic_deleted_unread_total{job="argosy",instance="a:1",topic="invoices"}'
        values: 0x4 100x30
    alert_rule_test:
      - alertname: ArgosyDeadLettersDeleted
        eval_time: 4m
        exp_alerts: []
      - alertname: ArgosyDeadLettersDeleted
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: argosy, topic: "%DLQ%shipping", severity: critical}
            exp_annotations: {summary: "Dead letters in %DLQ%shipping were deleted without being redriven"}
          - exp_labels: {job: argosy, topic: "%DLQ%billing", severity: critical}
            exp_annotations: {summary: "Dead letters in %DLQ%billing were deleted without being redriven"}
      - alertname: ArgosyMessagesDeletedWithoutGroup
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: argosy, topic: invoices, severity: warning}
            exp_annotations: {summary: "Messages of invoices were deleted before any consumer group had started to read them"}
      - alertname: ArgosyMessagesDeletedWithoutGroup
        eval_time: 30m
        exp_alerts: []
  - name: ArgosyTopicAtRisk
    interval: 1m
    input_series:
      - series: 'argosy_topic_at_risk{job="argosy",instance="a:1",topic="payments",largest_topic="clicks"}'
        values: _ _ 1x3 stale
      - series: 'argosy_topic_at_risk{job="argosy",instance="b:1",topic="payments"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyTopicAtRisk
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyTopicAtRisk
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, topic: payments, largest_topic: clicks, severity: warning}
            exp_annotations: {summary: "payments nearly fills or exceeds the space at which it loses unread messages or rejects sends; clicks takes the most space"}
      - alertname: ArgosyTopicAtRisk
        eval_time: 7m
        exp_alerts: []
  - name: ArgosyReplicaCapacityLow
    interval: 1m
    input_series:
      - series: 'argosy_log_capacity_low{job="argosy",instance="a:1"}'
        values: 0 1x9 0x3
      - series: 'argosy_log_capacity_low{job="argosy",instance="b:1"}'
        values: 0x14
    alert_rule_test:
      - alertname: ArgosyReplicaCapacityLow
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyReplicaCapacityLow
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", severity: warning}
            exp_annotations: {summary: "a:1 cannot hold the storage limit of its broker group, and stops replicating if its disk fills up"}
      - alertname: ArgosyReplicaCapacityLow
        eval_time: 12m
        exp_alerts: []
  - name: ArgosyStorageLimitFallsSoon
    interval: 1m
    input_series:
      - series: 'argosy_log_limit_pending_bytes{job="argosy",instance="a:1"}'
        values: 0 1000x4 0x8
      - series: 'argosy_log_limit_pending_bytes{job="argosy",instance="b:1"}'
        values: 0x5 1000x3 0x4
    alert_rule_test:
      - alertname: ArgosyStorageLimitFallsSoon
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyStorageLimitFallsSoon
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: argosy, severity: warning}
            exp_annotations: {summary: "A lower raft.maxBytes applies within an hour, and then deletes needed messages or rejects sends"}
      - alertname: ArgosyStorageLimitFallsSoon
        eval_time: 12m
        exp_alerts: []
  - name: ArgosyRetentionBlocked
    interval: 1m
    input_series:
      - series: 'argosy_retention_obstacle{job="argosy",instance="a:1",obstacle="disk_space"}'
        values: _ 1x6 stale
      - series: 'argosy_retention_obstacle{job="argosy",instance="b:1",obstacle="disk_space"}'
        values: _x8 1x2 stale
    alert_rule_test:
      - alertname: ArgosyRetentionBlocked
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosyRetentionBlocked
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: argosy, obstacle: "disk_space", severity: warning}
            exp_annotations: {summary: "The leader cannot free space: disk_space"}
      - alertname: ArgosyRetentionBlocked
        eval_time: 12m
        exp_alerts: []
  - name: ArgosyUnreadMessagesExpireSoon
    interval: 1m
    input_series:
      - series: 'argosy_topic_unread_age_ratio{job="argosy",instance="a:1",topic="ledger"}'
        values: 0.75 0.76x6 stale
      - series: 'argosy_topic_unread_age_ratio{job="argosy",instance="b:1",topic="ledger"}'
        values: _x8 0.76x2 stale
    alert_rule_test:
      - alertname: ArgosyUnreadMessagesExpireSoon
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyUnreadMessagesExpireSoon
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: argosy, topic: "ledger", severity: warning}
            exp_annotations: {summary: "Unread messages of ledger are near the end of their retention period"}
      - alertname: ArgosyUnreadMessagesExpireSoon
        eval_time: 12m
        exp_alerts: []
  - name: ArgosyConsumerGroupExpiresSoon
    interval: 1m
    input_series:
      - series: 'argosy_group_absence_ratio{job="argosy",instance="a:1",group="audit"}'
        values: 0.75 0.76x6 stale
    alert_rule_test:
      - alertname: ArgosyConsumerGroupExpiresSoon
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyConsumerGroupExpiresSoon
        eval_time: 5m
        exp_alerts:
          - exp_labels: {job: argosy, group: "audit", severity: warning}
            exp_annotations: {summary: "Consumer group audit has no consumers, and its unread messages soon lose their protection"}
      - alertname: ArgosyConsumerGroupExpiresSoon
        eval_time: 9m
        exp_alerts: []
  - name: ArgosyCompactionFailed
    interval: 1m
    input_series:
      - series: 'argosy_topic_compaction_failed{job="argosy",instance="a:1",topic="ledger"}'
        values: _ 1x6 stale
      - series: 'argosy_topic_compaction_failed{job="argosy",instance="b:1",topic="ledger"}'
        values: _x8 1x2 stale
    alert_rule_test:
      - alertname: ArgosyCompactionFailed
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosyCompactionFailed
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: argosy, topic: "ledger", severity: warning}
            exp_annotations: {summary: "ledger cannot be compacted"}
      - alertname: ArgosyCompactionFailed
        eval_time: 12m
        exp_alerts: []
  - name: ArgosyCompactionOverdue
    interval: 1m
    input_series:
      - series: 'argosy_topic_compaction_overdue{job="argosy",instance="a:1",topic="ledger"}'
        values: _ 1x6 stale
      - series: 'argosy_topic_compaction_overdue{job="argosy",instance="b:1",topic="ledger"}'
        values: _x8 1x2 stale
    alert_rule_test:
      - alertname: ArgosyCompactionOverdue
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyCompactionOverdue
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: argosy, topic: "ledger", severity: warning}
            exp_annotations: {summary: "ledger has been due for compaction for over 30 minutes"}
      - alertname: ArgosyCompactionOverdue
        eval_time: 12m
        exp_alerts: []
  - name: ArgosyCompactionPaused
    interval: 1m
    input_series:
      - series: 'argosy_topic_compaction_paused{job="argosy",instance="a:1",topic="ledger"}'
        values: _ 1x6 stale
      - series: 'argosy_topic_compaction_paused{job="argosy",instance="b:1",topic="ledger"}'
        values: _x8 1x2 stale
    alert_rule_test:
      - alertname: ArgosyCompactionPaused
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyCompactionPaused
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: argosy, topic: "ledger", severity: info}
            exp_annotations: {summary: "ledger is compacted only if its space is needed, until a day after the restore or forced recovery"}
      - alertname: ArgosyCompactionPaused
        eval_time: 12m
        exp_alerts: []
  - name: ArgosyRetentionAtRisk
    interval: 1m
    input_series:
      - series: 'argosy_topic_retention_at_risk{job="argosy",instance="a:1",topic="payments",largest_topic="clicks"}'
        values: 1x10
      - series: 'argosy_topic_retention_at_risk{job="argosy",instance="b:1",topic="payments"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyRetentionAtRisk
        eval_time: 4m
        exp_alerts: []
      - alertname: ArgosyRetentionAtRisk
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: argosy, topic: payments, largest_topic: clicks, severity: warning}
            exp_annotations: {summary: "The storage limit is about to shorten the retention of payments, or already does; clicks takes the most space"}
  - name: ArgosyHistoryFilesMissing
    interval: 1m
    input_series:
      - series: 'argosy_history_missing_files{job="argosy",instance="a:1"}'
        values: 2x20
      - series: 'argosy_history_missing_files{job="argosy",instance="b:1"}'
        values: 100-1x20
    alert_rule_test:
      - alertname: ArgosyHistoryFilesMissing
        eval_time: 9m
        exp_alerts: []
      - alertname: ArgosyHistoryFilesMissing
        eval_time: 11m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", severity: critical}
            exp_annotations: {summary: "a:1 has 2 missing or corrupt history files"}
  - name: ArgosyTopicFull
    interval: 1m
    input_series:
      - series: 'argosy_topics_full{job="argosy",instance="a:1"}'
        values: 0 2x10
      - series: 'argosy_topics_full{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyTopicFull
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyTopicFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", severity: critical}
            exp_annotations: {summary: "2 topics reject sends because the messages that they must keep fill their reserve or share"}
  - name: ArgosyConsumerGroupLags
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x120
      - series: 'argosy_raft_leader{job="argosy",instance="b:1"}'
        values: 0x120
      - series: 'argosy_group_lag_seconds{job="argosy",instance="a:1",group="billing",topic="orders"}'
        values: 600 1200x30
      - series: 'argosy_group_lag_seconds{job="argosy",instance="b:1",group="billing",topic="orders"}'
        values: 600 1100x30
      - series: 'argosy_group_lag_seconds{job="argosy",instance="a:1",group="shipping",topic="orders"}'
        values: 900x30
      - series: 'argosy_group_lag_seconds{job="argosy",instance="b:1",group="shipping",topic="orders"}'
        values: 5000x30
      - series: 'argosy_group_lag_seconds{job="argosy",instance="a:1",group="%REDRIVE%billing",topic="%DLQ%billing"}'
        values: 5000x30
    alert_rule_test:
      - alertname: ArgosyConsumerGroupLags
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosyConsumerGroupLags
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, topic: orders, severity: warning}
            exp_annotations: {summary: "Consumer group billing has not acknowledged its oldest message in orders for 20m 0s"}
  - name: "ArgosyConsumerGroupSoonLate: 100 arrive and 80 are taken, so it is late after 75 minutes"
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x80
      - series: 'argosy_group_lag_seconds{job="argosy",instance="a:1",group="billing",topic="orders"}'
        values: 0+12x80
      - series: 'argosy_group_lag_seconds{job="argosy",instance="a:1",group="steady",topic="orders"}'
        values: 800x80
      - series: 'argosy_group_lag_seconds{job="argosy",instance="a:1",group="paused",topic="orders"}'
        values: 0+60x80
      - series: 'argosy_group_paused{job="argosy",instance="a:1",group="paused"}'
        values: 1x80
    alert_rule_test:
      - alertname: ArgosyConsumerGroupSoonLate
        eval_time: 40m
        exp_alerts: []
      - alertname: ArgosyConsumerGroupSoonLate
        eval_time: 50m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, topic: orders, severity: info}
            exp_annotations: {summary: "At this rate consumer group billing will exceed the lag threshold in orders within 30 minutes"}
      - alertname: ArgosyConsumerGroupSoonLate
        eval_time: 77m
        exp_alerts: []
  - name: "ArgosyEverythingFails: the only alert of a group that waits"
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x60
      - series: 'argosy_group_all_fail{job="argosy",instance="a:1",group="billing",topic="orders"}'
        values: 0 1x40 0x10
      - series: 'argosy_group_lag_seconds{job="argosy",instance="a:1",group="billing",topic="orders"}'
        values: 0+60x41 0x10
    alert_rule_test:
      - alertname: ArgosyEverythingFails
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, topic: orders, severity: warning}
            exp_annotations: {summary: "All messages that consumer group billing receives from orders fail, so it is backing off. Nothing is lost within the retention period; see argosy topic alter --retention. For poison messages, see argosy dlq move and argosy group alter --if-all-fail continue"}
      - alertname: ArgosyConsumerGroupLags
        eval_time: 30m
        exp_alerts: []
      - alertname: ArgosyConsumerGroupSoonLate
        eval_time: 30m
        exp_alerts: []
      - alertname: ArgosyEverythingFails
        eval_time: 43m
        exp_alerts: []
  - name: "ArgosyNewDeadLetters: the first letter of a group"
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x120
      - series: 'argosy_raft_leader{job="argosy",instance="b:1"}'
        values: 0x120
      - series: 'argosy_group_dead_letters_total{job="argosy",instance="a:1",group="billing"}'
        values: 0x4 1x30
      - series: 'argosy_group_dead_letters_total{job="argosy",instance="b:1",group="billing"}'
        values: 0x4 1x30
      - series: 'argosy_group_dead_letters_total{job="argosy",instance="a:1",group="shipping"}'
        values: 12x40
    alert_rule_test:
      - alertname: ArgosyNewDeadLetters
        eval_time: 4m
        exp_alerts: []
      - alertname: ArgosyNewDeadLetters
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, severity: warning}
            exp_annotations: {summary: "Consumer group billing has new messages in its dead-letter queue"}
      - alertname: ArgosyNewDeadLetters
        eval_time: 30m
        exp_alerts: []
  - name: ArgosyConsumerGroupPaused
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x120
      - series: 'argosy_raft_leader{job="argosy",instance="b:1"}'
        values: 0x120
      - series: 'argosy_group_paused{job="argosy",instance="a:1",group="billing"}'
        values: 0 1x10
      - series: 'argosy_group_paused{job="argosy",instance="b:1",group="billing"}'
        values: 0 1x10
      - series: 'argosy_group_paused{job="argosy",instance="a:1",group="shipping"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyConsumerGroupPaused
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyConsumerGroupPaused
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, severity: info}
            exp_annotations: {summary: "Consumer group billing is paused and receives no messages"}
  - name: ArgosyTransactionsParked
    interval: 1m
    input_series:
      - series: 'argosy_transactions_parked{job="argosy",instance="a:1"}'
        values: 0 5x10
      - series: 'argosy_transactions_parked{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyTransactionsParked
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyTransactionsParked
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: warning}
            exp_annotations: {summary: "5 transactions are parked because their producers did not resolve them"}
  - name: ArgosyKafkaTransactionOld
    interval: 1m
    input_series:
      - series: 'argosy_transactions_kafka_oldest_seconds{job="argosy",instance="a:1"}'
        values: 600 660 0
      - series: 'argosy_transactions_kafka_oldest_seconds{job="argosy",instance="b:1"}'
        values: 0x2
    alert_rule_test:
      - alertname: ArgosyKafkaTransactionOld
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyKafkaTransactionOld
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: warning}
            exp_annotations: {summary: "A Kafka transaction has been open for 11m 0s and delays the consumers of its queues"}
      - alertname: ArgosyKafkaTransactionOld
        eval_time: 2m
        exp_alerts: []
  - name: ArgosyDelayedMessagesLate
    interval: 1m
    input_series:
      - series: 'argosy_waiting_overdue_seconds{job="argosy",instance="a:1"}'
        values: 0 90x10
      - series: 'argosy_waiting_overdue_seconds{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyDelayedMessagesLate
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyDelayedMessagesLate
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, severity: critical}
            exp_annotations: {summary: "Delayed messages are 1m 30s late"}
  - name: "ArgosyHeldMemoryFull: one use gets half of the memory at most"
    interval: 1m
    input_series:
      - series: 'argosy_working_memory_bytes{job="argosy",instance="a:1",use="held_messages"}'
        values: 10 48x10
      - series: 'argosy_working_memory_bytes{job="argosy",instance="a:1",use="message_groups"}'
        values: 40x10
      - series: 'argosy_working_memory_bytes_max{job="argosy",instance="a:1"}'
        values: 100x10
      - series: 'argosy_working_memory_bytes{job="argosy",instance="b:1",use="held_messages"}'
        values: 44x10
      - series: 'argosy_working_memory_bytes_max{job="argosy",instance="b:1"}'
        values: 100x10
      - series: 'argosy_working_memory_bytes{job="argosy",instance="c:1",use="held_messages"}'
        values: 31x10
      - series: 'argosy_working_memory_bytes{job="argosy",instance="c:1",use="message_groups"}'
        values: 31x10
      - series: 'argosy_working_memory_bytes{job="argosy",instance="c:1",use="questions"}'
        values: 10 31x10
      - series: 'argosy_working_memory_bytes_max{job="argosy",instance="c:1"}'
        values: 100x10
    alert_rule_test:
      - alertname: ArgosyHeldMemoryFull
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyHeldMemoryFull
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", use: held_messages, severity: warning}
            exp_annotations: {summary: "a:1 has no memory left for held_messages; consumers receive fewer messages"}
          - exp_labels: {job: argosy, instance: "c:1", severity: warning}
            exp_annotations: {summary: "c:1 has no memory left; consumers receive fewer messages"}
  - name: "ArgosySecretsDiffer: a name server refuses b, and c still takes the old secret"
    interval: 1m
    input_series:
      - series: 'argosy_registration_secret_refused{job="argosy",instance="a:1",name_server="n:1"}'
        values: 0x10
      - series: 'argosy_registration_secret_refused{job="argosy",instance="b:1",name_server="n:1"}'
        values: 0 1x10
      - series: 'argosy_cluster_secrets{job="argosy",instance="a:1"}'
        values: 2 1x10
      - series: 'argosy_cluster_secrets{job="argosy",instance="c:1"}'
        values: 2x10
    alert_rule_test:
      - alertname: ArgosySecretsDiffer
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosySecretsDiffer
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "b:1", severity: warning}
            exp_annotations: {summary: "b:1 and another server have different cluster secrets"}
          - exp_labels: {job: argosy, instance: "c:1", severity: warning}
            exp_annotations: {summary: "c:1 and another server have different cluster secrets"}
  - name: ArgosyAddressUnreachable
    interval: 1m
    input_series:
      - series: 'probe_success{job="argosy-addresses",instance="a:1"}'
        values: 1x10
      - series: 'probe_success{job="argosy-addresses",instance="b:1"}'
        values: 1 0x10
      - series: 'probe_success{job="web",instance="c:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyAddressUnreachable
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyAddressUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy-addresses, instance: "b:1", severity: critical}
            exp_annotations: {summary: "Clients are sent to b:1, but cannot reach it"}
  - name: ArgosyFilterRefused
    interval: 1m
    input_series:
      - series: 'argosy_group_filter_refused{job="argosy",instance="a:1",group="billing"}'
        values: 0 1x10
      - series: 'argosy_group_filter_refused{job="argosy",instance="a:1",group="mailer"}'
        values: 0x10
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x10
    alert_rule_test:
      - alertname: ArgosyFilterRefused
        eval_time: 1m
        exp_alerts: []
      - alertname: ArgosyFilterRefused
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, severity: warning}
            exp_annotations: {summary: "A consumer of group billing receives nothing from a topic because its filter was rejected"}
  - name: ArgosyBackupLags
    interval: 1m
    input_series:
      - series: 'argosy_backup_lag_seconds{job="argosy",instance="a:1"}'
        values: 299 360x10
      - series: 'argosy_backup_lag_seconds{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyBackupLags
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyBackupLags
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: warning}
            exp_annotations: {summary: "The backup is 6m 0s behind"}
  - name: ArgosyOffloadedFilesMissing
    interval: 1m
    input_series:
      - series: 'argosy_offload_missing_files{job="argosy",instance="a:1"}'
        values: 0 2x10
      - series: 'argosy_offload_missing_files{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyOffloadedFilesMissing
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyOffloadedFilesMissing
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: critical}
            exp_annotations: {summary: "The store lacks 2 offloaded files; their messages cannot be read"}
  - name: ArgosyOffloadStoreFailing
    interval: 1m
    input_series:
      - series: 'argosy_offload_failing{job="argosy",instance="a:1"}'
        values: 0 1x10
      - series: 'argosy_offload_failing{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyOffloadStoreFailing
        eval_time: 5m
        exp_alerts: []
      - alertname: ArgosyOffloadStoreFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: argosy, severity: critical}
            exp_annotations: {summary: "Offloaded files cannot be uploaded or downloaded"}
  - name: ArgosyOffloadedFilesExpire
    interval: 1m
    input_series:
      - series: 'argosy_offload_readable_until_timestamp_seconds{job="argosy",instance="a:1"}'
        values: 0 1800000000x10
      - series: 'argosy_offload_readable_until_timestamp_seconds{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyOffloadedFilesExpire
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyOffloadedFilesExpire
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: warning}
            exp_annotations: {summary: "Another cluster may delete offloaded messages from 2027-01-15 08:00:00 +0000 UTC"}
  - name: ArgosyBackupGap
    interval: 1m
    input_series:
      - series: 'argosy_backup_recent_gaps{job="argosy",instance="a:1"}'
        values: 0 1x10
      - series: 'argosy_backup_recent_gaps{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyBackupGap
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyBackupGap
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: critical}
            exp_annotations: {summary: "The backup has a gap; some times cannot be restored"}
  - name: ArgosyBackupBroken
    interval: 1m
    input_series:
      - series: 'argosy_backup_broken{job="argosy",instance="a:1"}'
        values: 0 1x10
      - series: 'argosy_backup_broken{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyBackupBroken
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyBackupBroken
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: critical}
            exp_annotations: {summary: "The backup has diverged, is damaged, or has no recent checkpoint"}
  - name: ArgosyStandbyLags
    interval: 1m
    input_series:
      - series: 'argosy_standby_lag_seconds{job="argosy",instance="a:1"}'
        values: 299 360x10
      - series: 'argosy_standby_lag_seconds{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyStandbyLags
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyStandbyLags
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, instance: "a:1", severity: warning}
            exp_annotations: {summary: "The standby replica a:1 is 6m 0s behind"}
  - name: ArgosyBrokerGroupFenced
    interval: 1m
    input_series:
      - series: 'argosy_backup_fenced{job="argosy",instance="a:1"}'
        values: 0 1x10
      - series: 'argosy_backup_fenced{job="argosy",instance="b:1"}'
        values: 0x10
    alert_rule_test:
      - alertname: ArgosyBrokerGroupFenced
        eval_time: 0m
        exp_alerts: []
      - alertname: ArgosyBrokerGroupFenced
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: argosy, severity: critical}
            exp_annotations: {summary: "All clients are rejected because of a hand-over or take-over"}
  - name: "ArgosyRetriesPending: repeated failures, also across a failover, but not messages that fail once"
    interval: 1m
    input_series:
      - series: 'argosy_raft_leader{job="argosy",instance="a:1"}'
        values: 1x17 0x20
      - series: 'argosy_raft_leader{job="argosy",instance="b:1"}'
        values: 0x17 1x20
      - series: 'argosy_group_pending_retries{job="argosy",instance="a:1",group="billing"}'
        values: 0 20x30
      - series: 'argosy_group_retries_total{job="argosy",instance="a:1",group="billing"}'
        values: 0 40 60x1 80x2 100x3 120x4 140x15
      - series: 'argosy_group_pending_retries{job="argosy",instance="b:1",group="billing"}'
        values: 0 20x21 0x8
      - series: 'argosy_group_retries_total{job="argosy",instance="b:1",group="billing"}'
        values: 0 40 60x1 80x2 100x3 120x4 140x5 160x9
      - series: 'argosy_group_pending_retries{job="argosy",instance="a:1",group="busy"}'
        values: 150x30
      - series: 'argosy_group_retries_total{job="argosy",instance="a:1",group="busy"}'
        values: 0+600x30
      - series: 'argosy_group_pending_retries{job="argosy",instance="a:1",group="idle"}'
        values: 0x30
      - series: 'argosy_group_retries_total{job="argosy",instance="a:1",group="idle"}'
        values: 0x30
    alert_rule_test:
      - alertname: ArgosyRetriesPending
        eval_time: 14m
        exp_alerts: []
      - alertname: ArgosyRetriesPending
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, severity: warning}
            exp_annotations: {summary: "Consumer group billing has had 20 or more pending retries for ten minutes"}
      - alertname: ArgosyRetriesPending
        eval_time: 19m
        exp_alerts:
          - exp_labels: {job: argosy, group: billing, severity: warning}
            exp_annotations: {summary: "Consumer group billing has had 20 or more pending retries for ten minutes"}
      - alertname: ArgosyRetriesPending
        eval_time: 24m
        exp_alerts: []
