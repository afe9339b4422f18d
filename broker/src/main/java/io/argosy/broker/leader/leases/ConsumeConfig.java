package io.argosy.broker.leader.leases;

import java.time.Duration;

/**
 * How consumers are served; per process, in use only while it leads.
 *
 * @param spanMax offsets above a queue's base that are handed out at most once the memory for more is spent (D22)
 * @param leasesMax messages of one topic that one group holds at most. Each costs about 300 bytes of heap, and all
 *     groups together hold what there is memory for
 * @param parkedPerKeyMax waiting receives of one group in one topic, or pulls of one queue
 * @param parkedMax waiting calls in all
 * @param topicsAppear whether the first message creates a topic: consumers wait for it then
 */
public record ConsumeConfig(int spanMax, int leasesMax, int parkedPerKeyMax, int parkedMax, boolean topicsAppear) {

    public static final ConsumeConfig DEFAULT = new ConsumeConfig(1 << 20, 200_000, 1024, 100_000, false);

    /**
     * How long hand-outs wait for company before they are replicated. Longer means more redelivered messages after a
     * failover.
     */
    static final Duration HAND_OUT_DELAY = Duration.ofMillis(50);

    /** Changes that wait to be replicated; above it new requests are refused. */
    static final int PENDING_MAX = 200_000;

    /** How long an acknowledgement waits while the log refuses entries. */
    static final Duration BUSY_PATIENCE = Duration.ofMillis(2500);

    /** When messages of a client that is gone become visible again. */
    public static final Duration RELEASE_DELAY = Duration.ofSeconds(1);

    /** How long before its deadline a waiting call is answered. */
    public static final Duration ANSWER_MARGIN = Duration.ofMillis(500);

    /** Soft bound of one answer: the message that crosses it is the last. */
    public static final int ANSWER_BYTES_MAX = 8 << 20;

    public ConsumeConfig withTopicsThatAppear(boolean appear) {
        return new ConsumeConfig(spanMax, leasesMax, parkedPerKeyMax, parkedMax, appear);
    }
}
