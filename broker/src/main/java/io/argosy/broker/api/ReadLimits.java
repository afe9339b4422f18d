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

    /**
     * How long a read by offset waits for an offloaded file, even if it would not wait for new messages. An empty response would look like
     * the end of the queue. It is below the shortest timeout of RocketMQ's tools.
     */
    public static final Duration DOWNLOAD_WAIT_MIN = Duration.ofMillis(2500);
}
