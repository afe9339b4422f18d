package io.argosy.cli.messages;

import io.argosy.client.ArgosyException;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.grpc.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Keeps received messages hidden from other consumers until they are printed, by periodically extending their leases.
 * This is needed because a pager such as {@code less} may block the output for minutes. In the end, each message is
 * either acknowledged or returned to the consumer group.
 */
final class MessageLeaseRenewer implements AutoCloseable {

    /** If this process is killed, its messages are redelivered after this time. */
    static final Duration INVISIBLE_DURATION = Duration.ofSeconds(30);

    private final SimpleConsumer consumer;
    private final ScheduledExecutorService scheduler =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("renewal"));
    /**
     * The received messages that are not yet acknowledged or handed back. Guarded by {@code this}. Renewals and
     * acknowledgements hold the same lock, because each renewal invalidates the previous receipt handle.
     */
    private List<ReceivedMessage> leasedMessages = List.of();

    MessageLeaseRenewer(SimpleConsumer consumer) {
        this.consumer = consumer;
        long periodMillis = INVISIBLE_DURATION.toMillis() / 3;
        var _ = scheduler.scheduleAtFixedRate(this::renew, periodMillis, periodMillis, TimeUnit.MILLISECONDS);
    }

    synchronized void startRenewing(List<ReceivedMessage> messages) {
        leasedMessages = messages;
    }

    private synchronized void renew() {
        setInvisibleFor(leasedMessages, INVISIBLE_DURATION);
    }

    /** If the change fails for a message, that message is redelivered when its current lease expires. */
    private void setInvisibleFor(List<ReceivedMessage> messages, Duration time) {
        for (ReceivedMessage message : messages) {
            try {
                consumer.changeInvisible(message, time);
            } catch (ArgosyException e) {
                if (e.retryable()) {
                    return; // The cluster is unavailable, and trying each remaining message would take minutes.
                }
            }
        }
    }

    /**
     * Acknowledges the printed messages, and makes the others available for immediate redelivery.
     *
     * @param printed the number of messages that were written
     * @return the number of messages returned to the consumer group
     */
    synchronized int ackPrintedAndReleaseRest(int printed) {
        List<ReceivedMessage> messages = leasedMessages;
        leasedMessages = List.of();
        List<ReceivedMessage> others = messages.subList(printed, messages.size());
        try {
            if (printed > 0) {
                consumer.ack(new ArrayList<>(messages.subList(0, printed)));
            }
        } finally {
            setInvisibleFor(others, Duration.ZERO);
        }
        return others.size();
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }
}
