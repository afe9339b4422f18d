package io.argosy.client.internal.send;

import io.argosy.wire.batch.MessageIdFormatter;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;

/** Generates the IDs of messages that are sent outside batches. The broker uses them to deduplicate retries. */
public final class MessageIdGenerator {

    private final long producerId;
    private final AtomicInteger counter;

    /**
     * Creates a generator.
     *
     * @param producerId the prefix of the IDs, which no other generator may use
     * @param first the initial value of the counter
     */
    public MessageIdGenerator(long producerId, int first) {
        this.producerId = producerId;
        this.counter = new AtomicInteger(first);
    }

    public MessageId next(Instant now) {
        return new MessageId(
                producerId, MessageIdFormatter.toMessageIdSeconds(now.toEpochMilli()), counter.getAndIncrement());
    }
}
