package io.argosy.chaos;

import apache.rocketmq.v2.Code;
import io.argosy.client.ArgosyException;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** Reads one queue to its end with a pull consumer. */
public final class QueueReader {

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    /** The maximum wait for the next message of a queue that has not been read to its end. */
    private static final long STALL_TIMEOUT_NANOS = Duration.ofMinutes(2).toNanos();

    private QueueReader() {}

    /** Reads a queue at least to the end offset it had when the call started, and returns the offset reached. */
    public static long readToEnd(PullConsumer reader, QueueRef queue, long from, Consumer<ReceivedMessage> target) {
        long end = reader.endOffset(queue);
        long readNanos = System.nanoTime();
        reader.assign(queue, from);
        try {
            while (reader.position(queue) < end) {
                List<ReceivedMessage> messages = reader.poll(POLL_TIMEOUT);
                messages.forEach(target);
                if (!messages.isEmpty()) {
                    readNanos = System.nanoTime();
                } else if (System.nanoTime() - readNanos > STALL_TIMEOUT_NANOS) {
                    throw new IllegalStateException("queue " + queue + " ends at " + end + " and cannot be read beyond "
                            + reader.position(queue));
                }
            }
            return reader.position(queue);
        } finally {
            reader.unassign(queue);
        }
    }

    /**
     * Like {@link #readToEnd}, but skips the messages that retention has deleted. A trim can occur without sends, because
     * each new leader checks the size of its own log.
     *
     * @param mayBeTrimmed whether a trim during the read is tolerated
     * @param onSkip receives the offset at which the read continues after deleted messages
     */
    public static long readRetained(
            PullConsumer reader,
            QueueRef queue,
            long from,
            boolean mayBeTrimmed,
            LongConsumer onSkip,
            Consumer<ReceivedMessage> target) {
        return readRetained(() -> reader.beginningOffset(queue), from, mayBeTrimmed, onSkip, position -> {
            // A deletion for lack of space causes a gap instead of an error.
            LongConsumer reportGapBefore = offset -> {
                long begin = mayBeTrimmed && offset > position.get() ? reader.beginningOffset(queue) : 0;
                if (begin > position.get()) {
                    onSkip.accept(Math.min(begin, offset));
                }
            };
            long end = readToEnd(reader, queue, position.get(), message -> {
                reportGapBefore.accept(message.queueOffset());
                target.accept(message);
                position.set(message.queueOffset() + 1);
            });
            reportGapBefore.accept(end);
            return end;
        });
    }

    /** @param read reads from the position, and advances the position with each message */
    static long readRetained(
            LongSupplier beginningOffset,
            long from,
            boolean mayBeTrimmed,
            LongConsumer onSkip,
            ToLongFunction<AtomicLong> read) {
        AtomicLong position = new AtomicLong(from);
        while (true) {
            long begin = beginningOffset.getAsLong();
            if (position.get() < begin) {
                position.set(begin);
                onSkip.accept(begin);
            }
            try {
                return read.applyAsLong(position);
            } catch (ArgosyException e) {
                if (!mayBeTrimmed
                        || e.code() != Code.OFFSET_NOT_FOUND_VALUE
                        || beginningOffset.getAsLong() <= position.get()) {
                    throw e;
                }
            }
        }
    }
}
