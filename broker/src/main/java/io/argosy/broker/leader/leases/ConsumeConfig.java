package io.argosy.broker.leader.leases;

import java.time.Duration;

/**
 * The limits for serving consumers. They are set per process, and apply only while it is the leader.
 *
 * @param spanMax how far beyond a queue's first unacknowledged offset messages are delivered once the memory for
 *     tracking acknowledgements is exhausted (D22)
 * @param leasesMax the maximum number of in-flight messages per consumer group and topic. Each takes about 300 bytes of
 *     heap; the total of all groups is limited by memory.
 * @param parkedPerKeyMax the maximum number of waiting receives per consumer group and topic, and of waiting pulls per
 *     queue
 * @param parkedMax the maximum total number of waiting requests
 * @param autoCreateTopics whether topics are created by their first message, so that consumers wait for a missing topic
 */
public record ConsumeConfig(int spanMax, int leasesMax, int parkedPerKeyMax, int parkedMax, boolean autoCreateTopics) {

    public static final ConsumeConfig DEFAULT = new ConsumeConfig(1 << 20, 200_000, 1024, 100_000, false);

    /**
     * How long new leases are batched before they are replicated. A longer delay causes more redeliveries after a
     * failover.
     */
    static final Duration LEASE_LINGER = Duration.ofMillis(50);

    /** The number of unreplicated changes at which new requests are rejected. */
    static final int PENDING_MAX = 200_000;

    /** How long an acknowledgement waits while the log rejects entries. */
    static final Duration BUSY_TIMEOUT = Duration.ofMillis(2500);

    /** The delay after which the messages of a departed client become visible again. */
    public static final Duration RELEASE_DELAY = Duration.ofSeconds(1);

    /** How long before its deadline a long-polling request gets its response. */
    public static final Duration RESPONSE_MARGIN = Duration.ofMillis(500);

    /** The soft size limit of a response. The message that crosses it is the last one included. */
    public static final int RESPONSE_BYTES_MAX = 8 << 20;

    public ConsumeConfig withAutoCreateTopics(boolean appear) {
        return new ConsumeConfig(spanMax, leasesMax, parkedPerKeyMax, parkedMax, appear);
    }
}
