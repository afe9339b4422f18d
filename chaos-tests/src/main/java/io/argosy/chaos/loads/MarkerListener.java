package io.argosy.chaos.loads;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Consumes a backlog, and times the marker messages that are sent behind it. A marker has a body of one byte. */
final class MarkerListener {

    static final int BACKLOG_MESSAGES = Integer.getInteger("argosy.backlog", 1_000_000);
    private static final int BACKLOG_BODY_BYTES = Math.max(2, Integer.getInteger("argosy.bodyBytes", 100));

    final AtomicInteger backlogReceived = new AtomicInteger();
    final Semaphore markers = new Semaphore(0);
    private final Duration workPerMessage;

    MarkerListener(Duration workPerMessage) {
        this.workPerMessage = workPerMessage;
    }

    static Message.Builder backlogMessage(String topic) {
        return Message.builder(topic, new byte[BACKLOG_BODY_BYTES]);
    }

    static Message.Builder marker(String topic) {
        return Message.builder(topic, new byte[1]);
    }

    PushConsumer consume(ArgosyClient client, String group, String topic) {
        return client.pushConsumer(group)
                .subscribe(topic)
                .listener(message -> {
                    onMessage(message.bodySizeBytes());
                    return ConsumeResult.SUCCESS;
                })
                .build();
    }

    void onMessage(int bodyBytes) {
        if (bodyBytes == 1) {
            markers.release();
        } else {
            backlogReceived.incrementAndGet();
            LockSupport.parkNanos(workPerMessage.toNanos());
        }
    }

    long millisToReceive(Producer producer, Message.Builder marker) throws InterruptedException {
        long startNanos = System.nanoTime();
        producer.send(marker.build());
        markers.acquire();
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }
}
