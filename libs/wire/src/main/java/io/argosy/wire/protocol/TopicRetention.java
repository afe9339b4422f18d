package io.argosy.wire.protocol;

import java.time.Duration;

/** The retention values that brokers and admin tools agree on. */
public final class TopicRetention {

    /** Reaches back before 1970, so no message expires. It is short enough to be converted to nanoseconds. */
    public static final Duration FOREVER = Duration.ofDays(100_000);

    /** The largest size limit of a queue or a namespace. JavaScript represents all sizes up to it exactly. */
    public static final long LIMIT_BYTES_MAX = 1L << 50;

    private TopicRetention() {}

    /** Returns a retention as Kafka clients and JSON documents show it, which is -1 for forever. */
    public static long toShownMillis(long millis) {
        return millis == FOREVER.toMillis() ? -1 : millis;
    }
}
