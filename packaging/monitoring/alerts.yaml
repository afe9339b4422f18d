# Alert rules for Prometheus 2 and 3. docs/reference/alerts.md says how to respond to each alert.
#
# The name of the job that scrapes brokers and name servers must start with "argosy".
#
# On a machine's port, several replicas share "instance" and differ in "broker_group", so every join needs both labels.
# A replica's own port has no "broker_group". To name the broker group in its alerts, add that label to the scrape target.
#
# Every replica exports consumer group metrics. The alerts use only the leader's values, because a follower may be catching up.
# They drop the "instance" label, so that a leader change does not resolve them.
#
# Consumer groups named "%REDRIVE%..." are excluded: they only track which dead-letter messages were redriven.
#
# "argosy cluster status" and the console report a health issue with the same threshold for each alert.
#
# critical: clients are cut off, or messages are being lost. warning: this could happen soon, or redundancy is reduced.
# info: no immediate action is needed.
groups:
  - name: argosy-processes
    rules:
      - alert: ArgosyProcessDown
        expr: up{job=~"argosy.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} is not responding"
      - alert: ArgosyNothingScraped
        expr: absent(argosy_up)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot scrape any broker or name server
      - alert: ArgosyConnectionsNearlyFull
        expr: argosy_client_connections > 0.9 * argosy_client_connections_max
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} has {{ $value }} client connections and is close to its limit"
      - alert: ArgosyCertificateEnds
        expr: argosy_client_certificate_seconds and argosy_client_certificate_renew_seconds < 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The certificate that {{ $labels.instance }} presents to clients expires in {{ humanizeDuration $value }}"
      - alert: ArgosyClientMemoryFull
        expr: >-
          argosy_client_request_bytes > 0.9 * argosy_client_request_bytes_max
          or argosy_client_answer_bytes > 0.9 * argosy_client_answer_bytes_max
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} is low on memory for client requests or responses; requests are delayed or rejected"
      - alert: ArgosyNameTaken
        expr: argosy_namesrv_refused > 0 or increase(argosy_raft_copies_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} is rejecting a process with a duplicate identity"
      - alert: ArgosySecretsDiffer
        # A name server has a different secret, or a secret rotation has not reached all servers.
        expr: >-
          max without (name_server) (argosy_registration_secret_refused) == 1
          or argosy_cluster_secrets != on (job) group_left () min by (job) (argosy_cluster_secrets)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} and another server have different cluster secrets"
      - alert: ArgosyAddressUnreachable
        # Needs a Blackbox exporter in the clients' network; see docs/operate/monitoring.md.
        expr: probe_success{job=~"argosy.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Clients are sent to {{ $labels.instance }}, but cannot reach it"

  - name: argosy-replicas
    rules:
      - alert: ArgosyReplicaFailed
        # The process keeps running, so ArgosyProcessDown does not fire.
        expr: max without (state) (argosy_replica_state{state="failed"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The replica on {{ $labels.instance }} has failed"
      - alert: ArgosyReplicaStopped
        # Also covers a start that does not finish.
        expr: max without (state) (argosy_replica_state{state=~"stopped|starting"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The replica on {{ $labels.instance }} has not run for 15 minutes"
      - alert: ArgosyNoLeader
        expr: argosy_raft_leader_known == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} has no leader; its clients cannot send or receive"
      - alert: ArgosyLeaderChangesOften
        expr: floor(increase(argosy_raft_leader_changes_total[10m])) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} saw the leader change {{ $value }} times in ten minutes"
      - alert: ArgosyReplicaUnreachable
        expr: argosy_raft_peer_reachable == 0 and on (job, instance, broker_group) argosy_raft_leader == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The leader {{ $labels.instance }} cannot reach replica {{ $labels.peer }}"
      - alert: ArgosyReplicaLags
        expr: argosy_raft_follower_lag_seconds > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Replica {{ $labels.peer }} is behind the leader {{ $labels.instance }} by {{ $value | humanizeDuration }}"
      - alert: ArgosyNameServerMissing
        expr: argosy_registration_accepted == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Name server {{ $labels.name_server }} has no route to {{ $labels.instance }}"
      - alert: ArgosyClockWrong
        expr: abs(argosy_clock_ahead_seconds) > 5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The clock of {{ $labels.instance }} differs by {{ $value | humanizeDuration }} from those of the other replicas"

  - name: argosy-disks
    rules:
      - alert: ArgosyNoRoom
        expr: argosy_log_disk_full == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} has no space for new messages"
      - alert: ArgosyDiskNearlyFull
        expr: argosy_disk_free_ratio < 0.15
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
      - alert: ArgosyReplicaCapacityLow
        expr: argosy_log_capacity_low == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} cannot hold the storage limit of its broker group, and stops replicating if its disk fills up"
      - alert: ArgosyStorageLimitFallsSoon
        expr: max without (instance) (argosy_log_limit_pending_bytes) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}A lower raft.maxBytes applies within an hour, and then deletes needed messages or rejects sends"
      - alert: ArgosyRetentionBlocked
        expr: max without (instance) (argosy_retention_obstacle) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The leader cannot free space: {{ $labels.obstacle }}"
      - alert: ArgosyDiskSlow
        expr: argosy_log_disk_slow == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The disk of {{ $labels.instance }} is stalling"
      - alert: ArgosyDamage
        expr: argosy_scrub_open > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} has {{ $value }} corrupt locations that have not been repaired"
      - alert: ArgosyHistoryFilesMissing
        # A replica that is catching up lacks files too, but their number falls.
        expr: argosy_history_missing_files > 0 unless delta(argosy_history_missing_files[5m]) < 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} has {{ $value }} missing or corrupt history files"

  - name: argosy-messages
    rules:
      - alert: ArgosyTopicAtRisk
        # Fires at once, because a flood can fill the rest of the log within minutes.
        expr: max without (instance) (argosy_topic_at_risk) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.topic }} nearly fills or exceeds the space at which it loses unread messages or rejects sends; {{ $labels.largest_topic }} takes the most space"
      - alert: ArgosyRetentionAtRisk
        # Exclude the topics that are meant to fill the storage.
        expr: max without (instance) (argosy_topic_retention_at_risk) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The storage limit is about to shorten the retention of {{ $labels.topic }}, or already does; {{ $labels.largest_topic }} takes the most space"
      - alert: ArgosyUnreadMessagesExpireSoon
        expr: max without (instance) (argosy_topic_unread_age_ratio) > 0.75
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Unread messages of {{ $labels.topic }} are near the end of their retention period"
      - alert: ArgosyConsumerGroupExpiresSoon
        expr: max without (instance) (argosy_group_absence_ratio) > 0.75
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Consumer group {{ $labels.group }} has no consumers, and its unread messages soon lose their protection"
      - alert: ArgosyCompactionFailed
        expr: max without (instance) (argosy_topic_compaction_failed) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.topic }} cannot be compacted"
      - alert: ArgosyCompactionOverdue
        expr: max without (instance) (argosy_topic_compaction_overdue) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.topic }} has been due for compaction for over 30 minutes"
      - alert: ArgosyCompactionPaused
        expr: max without (instance) (argosy_topic_compaction_paused) == 1
        labels:
          severity: info
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.topic }} is compacted only if its space is needed, until a day after the restore or forced recovery"
      - alert: ArgosyMessagesLostUnread
        expr: max without (instance) (increase(argosy_group_deleted_unread_total{group!~"%REDRIVE%.*"}[10m]) and on (job, instance, broker_group) argosy_raft_leader == 1) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Messages of {{ $labels.topic }} were deleted before consumer group {{ $labels.group }} had read them"
      - alert: ArgosyDeadLettersDeleted
        # The first redrive of a dead-letter queue creates an internal consumer group, which then has the count.
        expr: >-
          max without (instance, group) ((increase(argosy_topic_deleted_unread_total{topic=~"%DLQ%.*"}[10m])
          or increase(argosy_group_deleted_unread_total{group=~"%REDRIVE%.*"}[10m]))
          and on (job, instance, broker_group) argosy_raft_leader == 1) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Dead letters in {{ $labels.topic }} were deleted without being redriven"
      - alert: ArgosyMessagesDeletedWithoutGroup
        # Exclude the topics whose consumers store no offsets on the broker, such as broadcasting consumers.
        expr: max without (instance) (increase(argosy_topic_deleted_unread_total{topic!~"%DLQ%.*"}[10m]) and on (job, instance, broker_group) argosy_raft_leader == 1) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Messages of {{ $labels.topic }} were deleted before any consumer group had started to read them"
      - alert: ArgosyTopicFull
        expr: argosy_topics_full > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $value }} topics reject sends because the messages that they must keep fill their reserve or share"
      - alert: ArgosyConsumerGroupLags
        # Set the threshold to the lag that your applications can tolerate.
        expr: max without (instance) ((argosy_group_lag_seconds{group!~"%REDRIVE%.*"} unless argosy_group_all_fail == 1) and on (job, instance, broker_group) argosy_raft_leader == 1) > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Consumer group {{ $labels.group }} has not acknowledged its oldest message in {{ $labels.topic }} for {{ $value | humanizeDuration }}"
      - alert: ArgosyConsumerGroupSoonLate
        # Extrapolates the last 10 minutes by 30 minutes. Use the same threshold as above.
        expr: >-
          max without (instance) ((predict_linear(argosy_group_lag_seconds{group!~"%REDRIVE%.*"}[10m], 1800)
          unless argosy_group_all_fail == 1 unless ignoring (topic) argosy_group_paused == 1)
          and on (job, instance, broker_group) argosy_raft_leader == 1) > 900
          unless ignoring (alertname, alertstate, severity) ALERTS{alertname="ArgosyConsumerGroupLags"}
        for: 1m
        labels:
          severity: info
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}At this rate consumer group {{ $labels.group }} will exceed the lag threshold in {{ $labels.topic }} within 30 minutes"
      - alert: ArgosyEverythingFails
        expr: max without (instance) (argosy_group_all_fail and on (job, instance, broker_group) argosy_raft_leader == 1) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}All messages that consumer group {{ $labels.group }} receives from {{ $labels.topic }} fail, so it is backing off. Nothing is lost within the retention period; see argosy topic alter --retention. For poison messages, see argosy dlq move and argosy group alter --if-all-fail continue"
      - alert: ArgosyRetriesPending
        # Messages that fail on remoting consumers do not count as lag. The threshold is the average wait for a retry, in
        # seconds: a first retry waits 10 seconds, so messages that fail only once do not reach it.
        expr: >-
          max without (instance) (min_over_time(argosy_group_pending_retries[10m]) > 60 * rate(argosy_group_retries_total[10m])
          and on (job, instance, broker_group) argosy_raft_leader == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Consumer group {{ $labels.group }} has had {{ $value }} or more pending retries for ten minutes"
      - alert: ArgosyFilterRefused
        expr: max without (instance) (argosy_group_filter_refused and on (job, instance, broker_group) argosy_raft_leader == 1) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}A consumer of group {{ $labels.group }} receives nothing from a topic because its filter was rejected"
      - alert: ArgosyNewDeadLetters
        expr: max without (instance) (increase(argosy_group_dead_letters_total[10m]) and on (job, instance, broker_group) argosy_raft_leader == 1) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Consumer group {{ $labels.group }} has new messages in its dead-letter queue"
      - alert: ArgosyConsumerGroupPaused
        expr: max without (instance) (argosy_group_paused and on (job, instance, broker_group) argosy_raft_leader == 1) == 1
        labels:
          severity: info
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Consumer group {{ $labels.group }} is paused and receives no messages"
      - alert: ArgosyTransactionsParked
        expr: max without (instance) (argosy_transactions_parked) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $value }} transactions are parked because their producers did not resolve them"
      - alert: ArgosyKafkaTransactionOld
        expr: max without (instance) (argosy_transactions_kafka_oldest_seconds) > 600
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}A Kafka transaction has been open for {{ $value | humanizeDuration }} and delays the consumers of its queues"
      - alert: ArgosyDelayedMessagesLate
        expr: max without (instance) (argosy_waiting_overdue_seconds) > 60
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Delayed messages are {{ $value | humanizeDuration }} late"
      - alert: ArgosyHeldMemoryFull
        expr: >-
          argosy_working_memory_bytes > on (job, instance, broker_group) group_left () (0.45 * argosy_working_memory_bytes_max)
          or sum without (use) (argosy_working_memory_bytes) > 0.9 * argosy_working_memory_bytes_max
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}{{ $labels.instance }} has no memory left{{ with $labels.use }} for {{ . }}{{ end }}; consumers receive fewer messages"
  - name: argosy-backup
    rules:
      - alert: ArgosyBackupLags
        expr: max without (instance) (argosy_backup_lag_seconds) > 300
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The backup is {{ $value | humanizeDuration }} behind"
      - alert: ArgosyBackupGap
        expr: max without (instance) (argosy_backup_recent_gaps) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The backup has a gap; some times cannot be restored"
      - alert: ArgosyBackupBroken
        expr: max without (instance) (argosy_backup_broken) == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The backup has diverged, is damaged, or has no recent checkpoint"
      - alert: ArgosyOffloadedFilesMissing
        expr: max without (instance) (argosy_offload_missing_files) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The store lacks {{ $value }} offloaded files; their messages cannot be read"
      - alert: ArgosyOffloadStoreFailing
        expr: max without (instance) (argosy_offload_failing) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Offloaded files cannot be uploaded or downloaded"
      - alert: ArgosyOffloadedFilesExpire
        expr: min without (instance) (argosy_offload_readable_until_timestamp_seconds > 0)
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}Another cluster may delete offloaded messages from {{ $value | humanizeTimestamp }}"
      - alert: ArgosyStandbyLags
        expr: argosy_standby_lag_seconds > 300
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}The standby replica {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
      - alert: ArgosyBrokerGroupFenced
        expr: max without (instance) (argosy_backup_fenced) == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.broker_group }}Broker group {{ . }}: {{ end }}All clients are rejected because of a hand-over or take-over"
