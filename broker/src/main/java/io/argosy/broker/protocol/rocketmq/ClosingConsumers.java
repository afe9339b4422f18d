package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.Timers;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Notices push consumers of one connection that are closing. Official ones ask every 5 s which queues are theirs. The
 * first thing that one does at its end is to stop that; then it waits for its receives, and only then says goodbye. So
 * a consumer that does not ask in time has its receives answered, with or without messages. One that was only late
 * receives again at once.
 */
final class ClosingConsumers {

    /** The time between two questions, and a little for their way. */
    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(5_050);

    private final Timers timers;
    private final Consumer<String> answerReceives;

    /** Of consumers that still ask, by client; guarded by this. */
    private final Map<String, Long> askedNanos = new HashMap<>(2);

    /** @param answerReceives told a consumer that is silent, on the thread of the timers */
    ClosingConsumers(Timers timers, Consumer<String> answerReceives) {
        this.timers = timers;
        this.answerReceives = answerReceives;
    }

    /** The consumer has asked which queues are its own. */
    void asked(String client) {
        synchronized (this) {
            if (askedNanos.put(client, timers.nanoTime()) != null) {
                return;
            }
        }
        lookIn(SILENCE_NANOS, client);
    }

    private void lookIn(long nanos, String client) {
        timers.schedule(nanos, () -> look(client));
    }

    private void look(String client) {
        long leftNanos;
        synchronized (this) {
            leftNanos = askedNanos.getOrDefault(client, 0L) + SILENCE_NANOS - timers.nanoTime();
            if (leftNanos <= 0) {
                askedNanos.remove(client);
            }
        }
        if (leftNanos > 0) {
            lookIn(leftNanos, client);
        } else {
            answerReceives.accept(client);
        }
    }
}
