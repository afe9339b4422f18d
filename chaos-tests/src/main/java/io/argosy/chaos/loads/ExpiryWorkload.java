package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Measures how quickly a backlog of expired messages is passed over, and how long another consumer group waits. */
final class ExpiryWorkload implements StressWorkload {

    private static final String TOPIC = "quotes";
    private static final String OTHER = "other";
    private static final int QUEUES = 4;

    private final MarkerListener other = new MarkerListener(Duration.ZERO);

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        cluster.runCli("topic", "create", TOPIC, "--queues", Integer.toString(QUEUES));
        cluster.runCli("group", "create", "discarded", "--if-expired", "discard");
        BacklogPreloader.send(
                cluster,
                MarkerListener.BACKLOG_MESSAGES,
                i -> MarkerListener.backlogMessage(TOPIC)
                        .queueIndex(i % QUEUES)
                        .ttl(Duration.ofMillis(1))
                        .build());
        try (ArgosyClient client = BacklogPreloader.client(cluster);
                Producer producer = client.producer().build()) {
            for (int queue = 0; queue < QUEUES; queue++) {
                producer.send(MarkerListener.marker(TOPIC).queueIndex(queue).build());
            }
            producer.send(MarkerListener.marker(OTHER).build());
            PushConsumer consumer = other.consume(client, OTHER, OTHER);
            try (consumer) {
                other.markers.acquire();
                return measure(client, producer, "discarded") + "; " + measure(client, producer, "dead-lettered");
            }
        }
    }

    private String measure(ArgosyClient client, Producer producer, String group) throws InterruptedException {
        MarkerListener listener = new MarkerListener(Duration.ZERO);
        long startNanos = System.nanoTime();
        PushConsumer consumer = listener.consume(client, group, TOPIC);
        try (consumer) {
            long slowestMillis = 0;
            do {
                slowestMillis = Math.max(slowestMillis, other.millisToReceive(producer, MarkerListener.marker(OTHER)));
            } while (!listener.markers.tryAcquire(QUEUES, 100, TimeUnit.MILLISECONDS));
            long rate = Math.round(MarkerListener.BACKLOG_MESSAGES * 1e9 / (System.nanoTime() - startNanos));
            if (listener.backlogReceived.get() > 0) {
                throw new IllegalStateException(listener.backlogReceived + " expired messages were delivered");
            }
            return group + " " + rate + "/s, another group waited at most " + slowestMillis + " ms";
        }
    }
}
