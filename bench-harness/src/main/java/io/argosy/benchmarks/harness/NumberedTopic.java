package io.argosy.benchmarks.harness;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A topic whose bodies follow from their queues and offsets, so that a reader can check every byte. Only reading is thread-safe. */
final class NumberedTopic {

    static final String NAME = "numbered";
    static final int QUEUES = 8;
    static final int BODY_BYTES = 1024;
    static final List<Integer> ALL_QUEUES = IntStream.range(0, QUEUES).boxed().toList();

    private static final Duration STALL_MAX = Duration.ofMinutes(2);
    private static final Duration POLL_TIME = Duration.ofMillis(200);
    private static final int SEND_BUFFER_BYTES = 8 << 20;

    /** Each body is a part of these bytes, except for its leading number. */
    private static final byte[] RANDOM_BYTES = new byte[1 << 20];

    static {
        new Random(1).nextBytes(RANDOM_BYTES);
    }

    private final ArgosyClient client;
    private long endOffset;

    /** Reads a topic that another instance has filled, or that {@link #create} creates. */
    NumberedTopic(ArgosyClient client) {
        this.client = client;
    }

    /** @param cli runs a command of the CLI */
    static NumberedTopic create(ArgosyClient client, Consumer<String[]> cli) {
        cli.accept(new String[] {"topic", "create", NAME, "--queues=" + QUEUES, "--retention=365d"});
        return new NumberedTopic(client);
    }

    /** Returns the number of messages per queue with which the topic has this size. */
    static long offsetsFor(long bytes) {
        return bytes / BODY_BYTES / QUEUES;
    }

    /** Returns the number of messages that this instance has sent to each queue. */
    long endOffset() {
        return endOffset;
    }

    /** Sends so many bytes, evenly to all queues. */
    void send(long bytes) throws IOException {
        var failure = new AtomicReference<@Nullable ArgosyException>();
        SendListener listener = new SendListener() {
            @Override
            public void stored(SendReceipt receipt) {}

            @Override
            public void failed(ArgosyException cause) {
                failure.compareAndSet(null, cause);
            }
        };
        try (Producer producer = client.producer()
                .compression(Compression.NONE)
                .linger(Duration.ofMillis(5))
                .buffer(SEND_BUFFER_BYTES, STALL_MAX)
                .build()) {
            for (long end = endOffset + offsetsFor(bytes); endOffset < end && failure.get() == null; endOffset++) {
                for (int queue = 0; queue < QUEUES; queue++) {
                    long number = endOffset * QUEUES + queue;
                    ByteBuffer body =
                            ByteBuffer.allocate(BODY_BYTES).putLong(number).put(fillerOf(number));
                    producer.sendAsync(
                            Message.builder(NAME, body.array())
                                    .queueIndex(queue)
                                    .build(),
                            listener);
                }
            }
            producer.flush();
        }
        if (failure.get() != null) {
            throw new IOException("a send has failed", failure.get());
        }
    }

    private static ByteBuffer fillerOf(long number) {
        int position = (int) (number * BODY_BYTES % (RANDOM_BYTES.length - BODY_BYTES - 1));
        return ByteBuffer.wrap(RANDOM_BYTES, position, BODY_BYTES - Long.BYTES);
    }

    /** Returns a consumer of a new consumer group, which has begun to fetch the queues from the offset. */
    PullConsumer openConsumer(List<Integer> queues, long fromOffset, long bufferBytes) {
        PullConsumer consumer = client.pullConsumer("reader-" + UUID.randomUUID())
                .bufferBytes(bufferBytes)
                .build();
        for (QueueRef queue : client.queues(NAME)) {
            if (queues.contains(queue.queueId())) {
                consumer.assign(queue, fromOffset);
            }
        }
        return consumer;
    }

    /**
     * Reads a range of offsets from the queues, and returns the longest time without a message.
     *
     * @throws IOException if a message is missing, repeated or changed, or if none arrives for two minutes
     */
    Duration read(List<Integer> queues, long fromOffset, long toOffset, long bufferBytes) throws IOException {
        Map<Integer, Long> nextOffsets = new HashMap<>();
        queues.forEach(queue -> nextOffsets.put(queue, fromOffset));
        long lastNanos = System.nanoTime();
        long longestWaitNanos = 0;
        try (PullConsumer consumer = openConsumer(queues, fromOffset, bufferBytes)) {
            while (!nextOffsets.isEmpty()) {
                List<ReceivedMessage> messages = consumer.poll(POLL_TIME);
                long nowNanos = System.nanoTime();
                longestWaitNanos = Math.max(longestWaitNanos, nowNanos - lastNanos);
                if (!messages.isEmpty()) {
                    lastNanos = nowNanos;
                } else if (longestWaitNanos > STALL_MAX.toNanos()) {
                    throw new IOException("a reader is stuck at these offsets by queue: " + nextOffsets);
                }
                for (ReceivedMessage message : messages) {
                    int queue = message.queue().queueId();
                    Long offset = nextOffsets.get(queue);
                    if (offset != null) {
                        check(message, offset);
                        nextOffsets.put(queue, offset + 1);
                        if (offset + 1 == toOffset) {
                            nextOffsets.remove(queue);
                            consumer.unassign(message.queue());
                        }
                    }
                }
            }
        }
        return Duration.ofNanos(longestWaitNanos);
    }

    private static void check(ReceivedMessage message, long expectedOffset) throws IOException {
        long number = expectedOffset * QUEUES + message.queue().queueId();
        ByteBuffer body = message.bodyBuffer();
        if (message.queueOffset() != expectedOffset
                || body.remaining() != BODY_BYTES
                || body.getLong() != number
                || !body.equals(fillerOf(number))) {
            throw new IOException("expected the message of offset " + expectedOffset + ", but received " + message);
        }
    }
}
