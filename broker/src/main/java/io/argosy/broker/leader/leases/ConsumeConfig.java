package io.argosy.broker.leader.leases;

import java.time.Duration;

/**
 * The limits for serving consumers. They are set per broker process, and apply only while it is the leader.
 *
 * @param offsetsBeyondFirstUnackedMax how many offsets beyond a queue's first unacknowledged message delivery may advance once the memory
 *     for tracking out-of-order acknowledgements is exhausted (design decision D22)
 * @param leasesMax the maximum number of delivered but unacknowledged messages per consumer group and topic. Each takes
 *     about 300 bytes of heap; a separate memory limit applies to all groups together.
 * @param longPollsPerSubscriptionMax the maximum number of long-polling receive requests per consumer group and topic, and of
 *     long-polling pull requests per queue
 * @param longPollsMax the maximum total number of long-polling requests
 * @param autoCreateTopics whether topics are created by their first message; if so, consumers wait for a missing topic
 *     instead of getting an error
 */
public record ConsumeConfig(
        int offsetsBeyondFirstUnackedMax,
        int leasesMax,
        int longPollsPerSubscriptionMax,
        int longPollsMax,
        boolean autoCreateTopics) {

    public static final ConsumeConfig DEFAULT = new ConsumeConfig(1 << 20, 200_000, 3072, 100_000, false);

    /** How long new leases are collected into one entry. A longer delay means more redeliveries on failover. */
    static final Duration LEASE_REPLICATION_LINGER = Duration.ofMillis(50);

    /** When this many updates of consumer progress are waiting to be replicated, new consumer requests are rejected. */
    static final int PENDING_UPDATES_MAX = 200_000;

    /** How long an acknowledgement waits for a busy Raft log before it fails with a retryable error. */
    static final Duration LOG_BUSY_TIMEOUT = Duration.ofMillis(2500);

    /** The delay before a departed consumer's unacknowledged messages are redelivered. */
    public static final Duration DEPARTED_CONSUMER_REDELIVERY_DELAY = Duration.ofSeconds(1);

    /** A long poll ends at least this long before the client's deadline, so that the response arrives in time. */
    public static final Duration RESPONSE_DEADLINE_MARGIN = Duration.ofMillis(500);

    /** A soft limit: the message that crosses it is still included, as the last one. */
    public static final int RESPONSE_BYTES_MAX = 8 << 20;

    public ConsumeConfig withAutoCreateTopics(boolean enabled) {
        return new ConsumeConfig(
                offsetsBeyondFirstUnackedMax, leasesMax, longPollsPerSubscriptionMax, longPollsMax, enabled);
    }
}
