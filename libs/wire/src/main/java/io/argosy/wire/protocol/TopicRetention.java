package io.argosy.wire.protocol;

import java.time.Duration;

/** The representation of an unlimited retention in the admin protocol and in the broker's state. */
public final class TopicRetention {

    /** Reaches back before 1970, so no message expires. It is short enough to be converted to nanoseconds. */
    public static final Duration FOREVER = Duration.ofDays(100_000);

    private TopicRetention() {}
}
