package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A stress workload in which the members of a consumer group use different filters, as during a rolling update. Eight
 * consumer groups read a backlog of 800,000 messages. Each has two consumers: one selects 1 message in 10,000, and the
 * other slowly consumes all messages.
 */
final class FilterConflictWorkload implements StressWorkload {

    private static final int MESSAGES = 800_000;
    private static final int MESSAGES_PER_RARE_TAG = 10_000;
    private static final int GROUPS = 8;
    private static final Duration READ_DURATION = Duration.ofSeconds(60);
    private static final Duration INVISIBLE_DURATION = Duration.ofMinutes(1);

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        BacklogPreloader.send(
                cluster,
                MESSAGES,
                i -> Message.builder("events", BacklogPreloader.smallBody())
                        .tag(i % MESSAGES_PER_RARE_TAG == 0 ? "rare" : "common")
                        .build());
        AtomicInteger rare = new AtomicInteger();
        AtomicInteger all = new AtomicInteger();
        ExecutorService threads = Executors.newFixedThreadPool(2 * GROUPS);
        try (ArgosyClient client = BacklogPreloader.client(cluster)) {
            long deadline = System.nanoTime() + READ_DURATION.toNanos();
            List<Future<?>> reading = new ArrayList<>();
            for (int i = 0; i < GROUPS; i++) {
                String group = "group-" + i;
                reading.add(threads.submit(() -> read(client, group, Filter.tags("rare"), 0, deadline, rare)));
                reading.add(threads.submit(() -> read(client, group, Filter.ALL, 1_000, deadline, all)));
            }
            for (Future<?> future : reading) {
                future.get();
            }
        } finally {
            threads.shutdownNow();
        }
        return rare + " of " + GROUPS * MESSAGES / MESSAGES_PER_RARE_TAG + " rare messages arrived, and " + all
                + " to the slow consumers";
    }

    private static Void read(
            ArgosyClient client, String group, Filter filter, long pauseMillis, long deadline, AtomicInteger got)
            throws InterruptedException {
        try (SimpleConsumer consumer = client.simpleConsumer(group)
                .subscribe("events", filter)
                .awaitDuration(Duration.ofSeconds(2))
                .build()) {
            while (System.nanoTime() - deadline < 0) {
                List<ReceivedMessage> messages = consumer.receive(32, INVISIBLE_DURATION);
                got.addAndGet(messages.size());
                if (!messages.isEmpty()) {
                    consumer.ack(messages);
                }
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
            }
        }
        return null;
    }
}
