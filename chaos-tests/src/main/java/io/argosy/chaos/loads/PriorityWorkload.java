package io.argosy.chaos.loads;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Producer;
import java.time.Duration;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;

/** Measures how long an urgent message takes to reach a busy push consumer that has a backlog of low priority. */
final class PriorityWorkload implements StressWorkload {

    private static final String TOPIC = "jobs";
    private static final int URGENT_MESSAGES = 10;
    private static final Duration WORK_PER_MESSAGE = Duration.ofMillis(5);

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        cluster.runCli("topic", "create", TOPIC, "--type", "priority", "--queues", "4");
        BacklogPreloader.send(
                cluster,
                MarkerListener.BACKLOG_MESSAGES,
                i -> MarkerListener.backlogMessage(TOPIC).priority(0).build());
        try (ArgosyClient client = BacklogPreloader.client(cluster);
                Producer producer = client.producer().build()) {
            MarkerListener argosy = new MarkerListener(WORK_PER_MESSAGE);
            String result = "Argosy's client: " + measure(producer, argosy, argosy.consume(client, "argosy", TOPIC));
            MarkerListener grpc = new MarkerListener(WORK_PER_MESSAGE);
            AutoCloseable consumer = new RocketMqClientFactory(cluster.endpoints(), true, Duration.ofSeconds(30))
                    .pushConsumer("grpc", TOPIC, view -> {
                        grpc.onMessage(view.getBody().remaining());
                        return ConsumeResult.SUCCESS;
                    });
            grpc.markers.acquire(URGENT_MESSAGES); // The messages of the first measurement.
            return result + "; gRPC client: " + measure(producer, grpc, consumer);
        }
    }

    private static String measure(Producer producer, MarkerListener listener, AutoCloseable consumer) throws Exception {
        try (consumer) {
            PollingWaiter.await(
                    "the consumer has processed 2% of the backlog",
                    () -> listener.backlogReceived.get() >= MarkerListener.BACKLOG_MESSAGES / 50);
            long slowestMillis = 0;
            for (int i = 0; i < URGENT_MESSAGES; i++) {
                slowestMillis = Math.max(
                        slowestMillis,
                        listener.millisToReceive(
                                producer, MarkerListener.marker(TOPIC).priority(3)));
            }
            int waiting = MarkerListener.BACKLOG_MESSAGES - listener.backlogReceived.get();
            if (waiting <= 0) {
                throw new IllegalStateException("the urgent messages did not overtake the backlog");
            }
            return "at most " + slowestMillis + " ms behind " + waiting + " messages";
        }
    }
}
