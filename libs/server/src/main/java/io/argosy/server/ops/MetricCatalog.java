package io.argosy.server.ops;

import java.util.List;
import java.util.stream.Collectors;

/**
 * All metrics, each with its description and its dashboard query. {@code docs/reference/metrics.md} is generated from
 * this list, and tests compare the list with the metrics that servers export.
 */
public final class MetricCatalog {

    private static final List<Metric> ALL = List.of(
            gauge("argosy_up", "Always 1 while the process responds"),
            gauge(
                    "argosy_build_info",
                    "Always 1; the labels identify the running software",
                    "component",
                    "version",
                    "java"),
            gauge(
                    "argosy_replica_state",
                    "1 for the current state of each replica: starting, running, stopped or failed (machine.ops.port only)",
                    "broker_group",
                    "state"),
            gauge("argosy_client_connections", "Open client connections"),
            gauge(
                    "argosy_client_connections_max",
                    "Current limit on client connections. A tenth of the file descriptors is reserved for"
                            + " the log and replication"),
            gauge(
                    "argosy_client_certificate_seconds",
                    "Time until the certificate of the client port expires; negative once it has expired"),
            gauge(
                    "argosy_client_certificate_renew_seconds",
                    "Time until that certificate is due for renewal; negative once it is overdue. Renewal is"
                            + " due 14 days before expiry, or a fifth of the validity period before expiry if that is"
                            + " shorter"),
            gauge("argosy_client_request_bytes", "Memory used by client requests that are in flight"),
            gauge(
                    "argosy_client_request_bytes_max",
                    "Memory limit for client requests in flight: an eighth of the heap"),
            gauge("argosy_client_answer_bytes", "Memory used by responses that clients have not read yet"),
            gauge("argosy_client_answer_bytes_max", "Memory limit for unread responses: an eighth of the heap"),
            gauge(
                    "argosy_working_memory_bytes",
                    "Estimated heap used to track in-flight messages and backlogs. The uses are"
                            + " held_messages, failure_texts, acknowledged_messages, message_groups,"
                            + " filtered_messages, subscriptions and producer_questions (transaction status checks)",
                    "use"),
            gauge(
                    "argosy_working_memory_bytes_max",
                    "Limit for all uses of working memory together: a quarter of the heap. A single use can"
                            + " take half of this limit, and failure_texts an eighth"),
            gauge("process_files_open_files", "Open file descriptors"),
            gauge("process_files_max_files", "File descriptor limit"),
            gauge("argosy_namesrv_groups", "Broker groups that have a route (name server only)"),
            gauge(
                    "argosy_namesrv_refused",
                    "Replicas whose registration is rejected because another broker group or process uses"
                            + " their name (name server only). Investigate any value above 0"),
            gauge(
                    "argosy_registration_accepted",
                    "1 while the name server includes this replica in its routes",
                    "name_server"),
            gauge(
                    "argosy_registration_secret_refused",
                    "1 while the name server rejects the cluster secret of this replica",
                    "name_server"),
            gauge(
                    "argosy_cluster_secrets",
                    "Number of cluster secrets that the server accepts; 2 during a secret rotation"),
            counter(
                    "argosy_raft_copies_total",
                    "Processes that this replica rejected because they run on a copy of a peer's data" + " directory"),
            gauge("argosy_raft_role", "1 for the replica's current Raft role", "role"),
            gauge("argosy_raft_leader", "1 if this replica is the leader"),
            gauge("argosy_raft_leader_known", "1 if this replica knows the current leader"),
            counter("argosy_raft_leader_changes_total", "Leader changes that this replica has seen"),
            counter("argosy_raft_step_downs_total", "Times that this replica stepped down as the leader", "reason"),
            counter(
                    "argosy_raft_elections_total",
                    "Elections that this replica started, including those that failed at the pre-vote",
                    "reason"),
            gauge("argosy_raft_term", "Current Raft term"),
            gauge("argosy_raft_first_index", "Index of the first entry in the log"),
            gauge("argosy_raft_last_index", "Index of the last entry in the log"),
            gauge("argosy_raft_commit_index", "Index of the last committed entry"),
            gauge("argosy_raft_applied_index", "Index of the last entry applied to the state store"),
            histogram(
                    "argosy_raft_commit_latency_seconds", "Time from proposing an entry to applying it (leader only)"),
            gauge(
                    "argosy_raft_follower_lag_entries",
                    "Entries that the follower has not replicated yet (leader only)",
                    "peer"),
            gauge(
                    "argosy_raft_follower_lag_seconds",
                    "Replication lag of the follower in time (leader only). Investigate values above 10",
                    "peer"),
            gauge(
                    "argosy_raft_follower_catchup_priority",
                    "What the leader slows so that the follower catches up: 0 nothing, 1 backlog reads, 2 also sends (leader only)",
                    "peer"),
            gauge("argosy_raft_plaintext_allowed", "1 if peer.plaintext is set"),
            gauge("argosy_raft_plaintext_peers", "Replicas to which this replica is connected without TLS"),
            gauge("argosy_raft_peer_reachable", "1 if the follower responds (leader only)", "peer"),
            gauge(
                    "argosy_clock_ahead_seconds",
                    "How far this machine's clock is ahead of the majority of replicas, or of the only other"
                            + " replica that responds; negative if it is behind"),
            gauge("argosy_log_bytes", "Size of the log on disk"),
            gauge(
                    "argosy_log_limit_bytes",
                    "Limit of the log and the local history files together: what a majority of the voters can hold, given their raft.maxBytes and their disks"),
            gauge("argosy_log_free_bytes", "That limit minus the size of the log and the history files"),
            gauge(
                    "argosy_retained_bytes",
                    "Size of the retained messages of all topics. Beyond 75% of the limit, the largest topics lose their oldest messages"),
            gauge(
                    "argosy_log_capacity_bytes",
                    "Size that this replica can hold now: the lower of its raft.maxBytes and what its disk allows"),
            gauge("argosy_log_capacity_low", "1 while that size is below 90% of the limit"),
            gauge(
                    "argosy_log_limit_pending_bytes",
                    "Lower limit that applies after its grace period of an hour, because it deletes needed messages or rejects sends; otherwise 0 (leader only)"),
            gauge(
                    "argosy_retention_step",
                    "1 for the running step of retention, such as cut, move or compact; idle on a follower",
                    "step"),
            gauge(
                    "argosy_retention_obstacle",
                    "1 for the reason why retention frees no space (leader only)",
                    "obstacle"),
            gauge("argosy_history_bytes", "Size of the history files on disk"),
            counter(
                    "argosy_history_written_bytes_total",
                    "Bytes that this replica has written to history files as the leader"),
            counter("argosy_history_read_bytes_total", "Bytes read from history files"),
            gauge(
                    "argosy_history_missing_files",
                    "History files that this replica lacks or has found corrupt. It downloads them from another replica or the backup"),
            counter(
                    "argosy_log_throttled_total",
                    "Responses to sends that were delayed so that a trim can free space in time"),
            gauge(
                    "argosy_reserve_pool_bytes",
                    "Space that the reserves and the smallest unread backlogs may keep together"),
            gauge("argosy_reserve_pool_used_bytes", "Unread bytes within the reserves and of the smallest backlogs"),
            gauge(
                    "argosy_topic_stored_bytes",
                    "The topic's part of the log and the history files. This and the next six metrics cover"
                            + " the 10,000 topics with the most stored bytes",
                    "topic"),
            gauge("argosy_topic_retained_bytes", "Size of the topic's messages that can be read", "topic"),
            gauge(
                    "argosy_topic_oldest_message_timestamp_seconds",
                    "Store time of the topic's oldest message, in Unix time; NaN if it has none",
                    "topic"),
            gauge(
                    "argosy_topic_unread_bytes",
                    "Size of the messages that the topic's slowest consumer group has not acknowledged, or of all its"
                            + " messages if it has no consumer group",
                    "topic"),
            gauge("argosy_topic_saved_bytes", "Size of the topic's retained messages that have left the log", "topic"),
            gauge(
                    "argosy_topic_reserve_share_bytes",
                    "Size at which the topic rejects sends, or else the unread bytes up to which it is protected, if no other topic changes; NaN without a storage limit",
                    "topic"),
            gauge(
                    "argosy_topic_protected",
                    "1 while a lack of space deletes none of the topic's unread messages",
                    "topic"),
            histogram(
                    "argosy_log_fsync_seconds",
                    "Duration of one fsync of the log, or of the file with the Raft term and vote"),
            gauge("argosy_log_disk_slow", "1 while a write or fsync takes longer than an election timeout"),
            gauge(
                    "argosy_log_disk_full",
                    "1 while new entries are rejected because the disk is full or the log has reached its"
                            + " size limit"),
            gauge("argosy_log_damaged_ranges", "Ranges of log entries that fail their checksum. They are never served"),
            gauge("argosy_scrub_running", "1 while a scrub (a checksum verification of all files) is running"),
            gauge("argosy_scrub_progress_ratio", "Fraction of the data that the running scrub has verified"),
            counter("argosy_scrub_finished_total", "Completed scrubs"),
            counter("argosy_scrub_damaged_total", "Corrupt locations found"),
            counter("argosy_scrub_repaired_total", "Corrupt locations repaired"),
            gauge(
                    "argosy_scrub_open",
                    "Corrupt locations not repaired yet. If this stays above 0 for minutes, run 'argosy raft"
                            + " scrub'"),
            gauge("argosy_disk_free_ratio", "Free fraction of the file system that holds the data directory"),
            counter("argosy_publish_total", "Messages stored by this replica"),
            counter("argosy_publish_bytes_total", "Bytes of the log entries of stored messages"),
            counter(
                    "argosy_publish_duplicates_total",
                    "Messages that were acknowledged but not stored, because their chosen ID was a duplicate"),
            gauge("argosy_produce_bytes", "Bytes of batches from Argosy Java producers that are not acknowledged yet"),
            counter("argosy_fetch_bytes_total", "Bytes sent on Fetch streams, which Argosy pull consumers use"),
            counter("argosy_fetch_disk_bytes_total", "Bytes sent on Fetch streams that had to be read from disk"),
            counter("argosy_fetch_redirects_total", "Redirects of a consumer's queue to a follower"),
            gauge("argosy_fetch_streams", "Open Fetch streams"),
            gauge("argosy_fetch_waiting_bytes", "Bytes of Fetch responses that are waiting for slow clients"),
            gauge(
                    "argosy_token_keys_age_seconds",
                    "Longest time since the keys of a token issuer were fetched; normally below 300, and 0 without an issuer"),
            gauge("argosy_feature_level", "Feature level of the broker group; the same on all its replicas"),
            counter(
                    "argosy_deliver_total",
                    "Messages delivered to consumers. Followers count the remoting pulls that they serve"),
            histogram(
                    "argosy_call_latency_seconds",
                    "Time from the arrival of a request to the end of its response, including long polling"
                            + " (leader only). The method Produce measures batches from Argosy Java producers."
                            + " PullMessage and the methods that start with Kafka are measured on all replicas",
                    "method"),
            counter(
                    "argosy_refused_total",
                    "Requests that did not succeed. Followers count only sends and Kafka requests. The method"
                            + " KafkaConnection counts closed connections. The series for TOO_MANY_REQUESTS,"
                            + " HA_NOT_AVAILABLE and INTERNAL_ERROR start at 0; other reasons appear when they first"
                            + " occur",
                    "method",
                    "reason"),
            counter(
                    "argosy_overload_dropped_total",
                    "Requests that were dropped because their client had canceled them or timed out"),
            counter("argosy_overload_rejected_total", "Sends that were rejected because the broker was overloaded"),
            counter("argosy_user_slowed_total", "Requests and batches that were throttled by a quota", "user", "quota"),
            counter("argosy_user_refused_total", "Requests and batches that were rejected by a quota", "user", "quota"),
            gauge(
                    "argosy_group_lag_messages",
                    "Messages that the consumer group has not acknowledged",
                    "group",
                    "topic"),
            gauge(
                    "argosy_group_lag_seconds",
                    "Age of the oldest message that the consumer group has not acknowledged",
                    "group",
                    "topic"),
            gauge(
                    "argosy_group_level_lag_seconds",
                    "Age of the oldest unacknowledged message at one level of a priority topic",
                    "group",
                    "topic",
                    "level"),
            gauge(
                    "argosy_group_inflight",
                    "Messages delivered to the consumer group and not acknowledged yet",
                    "group",
                    "topic"),
            gauge(
                    "argosy_group_all_fail",
                    "1 while the consumer group is backing off because all its messages of the topic fail"
                            + " (leader only)",
                    "group",
                    "topic"),
            gauge(
                    "argosy_group_pending_retries",
                    "Messages that failed on remoting consumers and wait for a retry, whether it is due or not",
                    "group"),
            counter("argosy_group_retries_total", "Retries for remoting consumers that have become due", "group"),
            gauge("argosy_group_paused", "1 while the consumer group is paused", "group"),
            gauge(
                    "argosy_group_filter_refused",
                    "1 while a consumer of the group receives nothing from a topic because its filter was"
                            + " rejected",
                    "group"),
            counter(
                    "argosy_group_dead_letters_total",
                    "Messages moved to the dead-letter queue of the consumer group",
                    "group"),
            counter(
                    "argosy_group_expired_total",
                    "Messages whose time to live ended before the consumer group processed them. The action is"
                            + " dead-letter or discard",
                    "action",
                    "group",
                    "topic"),
            gauge(
                    "argosy_group_omitted",
                    "Consumer groups that have no metrics because there are more than 10,000 pairs of"
                            + " consumer group and topic"),
            counter(
                    "argosy_group_deleted_unread_total",
                    "Messages deleted before the consumer group read them, by retention or a lack of space."
                            + " Investigate any increase",
                    "group",
                    "topic"),
            gauge(
                    "argosy_topic_at_risk",
                    "1 for a topic that takes at least 80% of the size at which it loses unread messages or rejects sends, or that lost some"
                            + " for lack of space in the last hour. Only the"
                            + " leader reports 1. The label largest_topic is then the topic that takes the most space",
                    "largest_topic",
                    "topic"),
            gauge(
                    "argosy_topic_retention_at_risk",
                    "1 for any other topic that takes at least 80% of the size at which it loses read messages before their"
                            + " retention period ends. Only the leader reports 1",
                    "largest_topic",
                    "topic"),
            gauge(
                    "argosy_group_absence_ratio",
                    "Time for which a consumer group has had no consumers, divided by group.expiry. Lists up to 1,000 consumer groups"
                            + " from 0.75 until their expiry ends the protection of unread messages (leader only)",
                    "group"),
            gauge(
                    "argosy_topic_unread_age_ratio",
                    "Age of the oldest unread message, divided by the retention; it expires at 1. This and the next three metrics"
                            + " list up to 1,000 topics whose value is above 0 (leader only)",
                    "topic"),
            gauge("argosy_topic_compaction_failed", "1 if the topic's last compaction pass has failed", "topic"),
            gauge(
                    "argosy_topic_compaction_paused",
                    "1 if a pass is due, but waits because of a recent restore",
                    "topic"),
            gauge(
                    "argosy_topic_compaction_overdue",
                    "1 if a pass has been due for 30 minutes, and has not finished",
                    "topic"),
            counter(
                    "argosy_topic_deleted_unread_total",
                    "Messages deleted while the topic had no consumer group, or from a dead-letter queue before its"
                            + " first redrive",
                    "topic"),
            counter(
                    "argosy_broadcast_skipped_total",
                    "Deleted offsets that RocketMQ broadcast consumers have skipped at this replica, unless they were cut"
                            + " for space and counted as a loss. These consumers get no error"),
            gauge(
                    "argosy_waiting_messages",
                    "Delayed messages that are not due yet, plus messages of open transactions"),
            gauge(
                    "argosy_waiting_bytes",
                    "Total size of pending messages: delayed messages that are not yet due, and messages in open transactions"),
            gauge(
                    "argosy_waiting_overdue_seconds",
                    "How long the most overdue delayed message has been waiting past its delivery time"
                            + " (leader only)"),
            gauge(
                    "argosy_transactions_parked",
                    "Parked transactions: those still open 456 seconds after their message was stored,"
                            + " counted up to 10,000 (leader only)"),
            gauge("argosy_transactions_kafka_open", "Open Kafka transactions"),
            gauge("argosy_transactions_kafka_oldest_seconds", "Age of the oldest open Kafka transaction (leader only)"),
            gauge(
                    "argosy_backup_state",
                    "State of the backup: 0 off, 1 starting, 2 archiving, 3 failing, 4 diverged, 5 handing over, 6 handed"
                            + " over, 7 taken over. Only the leader reports 3, 4 and 6"),
            gauge(
                    "argosy_backup_lag_seconds",
                    "Age of the oldest committed log entry that is not in the backup: the recovery point (leader only)"),
            gauge(
                    "argosy_backup_lag_bytes",
                    "Size of the committed log entries that are not in the backup (leader only)"),
            gauge(
                    "argosy_backup_checkpoint_age_seconds",
                    "Age of the newest restorable checkpoint in the backup; 0 if there is none"),
            gauge("argosy_backup_size_bytes", "Approximate size of the current backup timeline in the store"),
            gauge("argosy_backup_recent_gaps", "Gaps in the backup that are open or ended less than a day ago"),
            gauge(
                    "argosy_backup_broken",
                    "1 if the backup has diverged, has a damaged object, or has no recent checkpoint"),
            gauge(
                    "argosy_standby_lag_seconds",
                    "Age of the last log entry that a standby replica has replayed, up to a minute if the original"
                            + " cluster is idle; 0 on other replicas"),
            gauge(
                    "argosy_backup_fenced",
                    "1 while the broker group rejects clients because of a hand-over or take-over"),
            counter("argosy_backup_gaps_total", "Gaps that the backup of the broker group has ever had"),
            counter(
                    "argosy_backup_errors_total",
                    "Failed backup tasks, such as requests to the store; each is retried"),
            gauge("argosy_offload_enabled", "1 while the broker group offloads old messages to the backup's store"),
            gauge("argosy_offload_limit_bytes", "Storage limit for local and offloaded messages together; 0 for none"),
            gauge("argosy_offload_bytes", "Size of the history files that exist only in the store"),
            gauge("argosy_offload_files", "Number of those files"),
            gauge("argosy_offload_cached_bytes", "Size of this replica's copies of offloaded files"),
            gauge("argosy_offload_waiting_bytes", "Local bytes that are due to be offloaded (leader only)"),
            counter(
                    "argosy_offload_downloaded_bytes_total",
                    "Size of the offloaded files that this replica has downloaded"),
            gauge("argosy_offload_awaited_files", "Offloaded files for whose download readers wait"),
            gauge(
                    "argosy_offload_missing_files",
                    "Offloaded files that this replica has found missing or corrupt in the store"),
            gauge("argosy_offload_failing", "1 if this replica's last upload or a recent download has failed"),
            gauge(
                    "argosy_offload_readable_until_timestamp_seconds",
                    "Time from which another cluster may delete offloaded files; 0 if none can"),
            gauge(
                    "argosy_topics_full",
                    "Topics that reject new messages because their undeletable messages fill their reserve or share (leader only)"));

    public enum Kind {
        GAUGE,
        COUNTER,
        HISTOGRAM
    }

    /**
     * The definition of one Prometheus metric.
     *
     * @param description the description, as plain text
     */
    public record Metric(String name, Kind kind, List<String> labels, String description) {

        public Metric {
            labels = List.copyOf(labels);
        }

        /**
         * Returns whether this metric describes a consumer group. Every replica exports such metrics, so dashboard
         * queries use only the leader's value.
         */
        public boolean isPerConsumerGroup() {
            return labels.contains("group");
        }

        /**
         * Returns the PromQL query for dashboards: the rate of a counter, the 99th percentile of a histogram, or the
         * value of a gauge.
         *
         * @param matchers the label matchers, such as {@code job="argosy"}
         * @param window the rate window, such as {@code 5m}
         */
        public String toPromQlQuery(String matchers, String window) {
            String series = "{" + matchers + (isPerConsumerGroup() ? ",group!~\"%REDRIVE%.*\"" : "") + "}";
            String value = switch (kind) {
                case GAUGE -> name + series;
                case COUNTER -> "rate(" + name + series + "[" + window + "])";
                case HISTOGRAM ->
                    "histogram_quantile(0.99, sum by (le, instance, broker_group"
                            + labels.stream().map(label -> ", " + label).collect(Collectors.joining()) + ") (rate("
                            + name + "_bucket" + series + "[" + window + "])))";
            };
            return isPerConsumerGroup()
                    ? "max without (instance) (" + value
                            + " and on (job, instance, broker_group) argosy_raft_leader == 1)"
                    : value;
        }

        /** Returns the Grafana unit: bytes, Bps, s, percentunit, ops or short. */
        public String unit() {
            if (kind == Kind.COUNTER) {
                return name.endsWith("_bytes_total") ? "Bps" : "ops";
            }
            if (name.contains("_bytes")) {
                return "bytes";
            }
            return name.endsWith("_seconds") ? "s" : name.endsWith("_ratio") ? "percentunit" : "short";
        }
    }

    private MetricCatalog() {}

    public static List<Metric> all() {
        return ALL;
    }

    private static Metric gauge(String name, String meaning, String... labels) {
        return new Metric(name, Kind.GAUGE, List.of(labels), meaning);
    }

    private static Metric counter(String name, String meaning, String... labels) {
        return new Metric(name, Kind.COUNTER, List.of(labels), meaning);
    }

    private static Metric histogram(String name, String meaning, String... labels) {
        return new Metric(name, Kind.HISTOGRAM, List.of(labels), meaning);
    }
}
