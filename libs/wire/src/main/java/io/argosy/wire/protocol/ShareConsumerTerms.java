package io.argosy.wire.protocol;

import java.time.Duration;

/** The values that brokers and admin tools both need for Kafka's share consumers. */
public final class ShareConsumerTerms {

    /** The library version under which a broker lists a share consumer. Its client type is that of a push consumer. */
    public static final String LIBRARY_VERSION = "kafka-share";

    /** How long a lease lasts unless its consumer group has an acknowledgement timeout of its own. */
    public static final Duration LOCK_DURATION_DEFAULT = Duration.ofSeconds(30);

    private ShareConsumerTerms() {}
}
