package io.argosy.broker.api;

import java.time.Duration;

/** The limits to which the broker reduces the requests of {@link PullByOffsetApi} and {@link ReceiveAndAckApi}. */
public final class ReadLimits {

    /** The longest time that a request waits for a message. */
    public static final Duration WAIT_MAX = Duration.ofSeconds(20);

    public static final int MESSAGES_MAX = 1024;

    /** The maximum number of messages in one response to a RocketMQ client. */
    public static final int ROCKETMQ_MESSAGES_MAX = 32;

    private ReadLimits() {}
}
