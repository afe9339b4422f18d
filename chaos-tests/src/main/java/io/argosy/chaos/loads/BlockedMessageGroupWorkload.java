package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.time.Duration;
import java.util.List;

/**
 * A stress workload for head-of-line blocking in a FIFO queue. One unacknowledged message blocks 100,000 messages of
 * its message group. Behind them in the same queue are 100 messages of other groups, which should still be delivered.
 */
final class BlockedMessageGroupWorkload implements StressWorkload {

    private static final int BLOCKED_MESSAGES = 100_000;
    private static final int OTHER_MESSAGES = 100;
    private static final Duration INVISIBLE_DURATION = Duration.ofMinutes(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        cluster.runCli("topic", "create", "orders", "--type", "fifo", "--queues", "1");
        BacklogPreloader.send(cluster, BLOCKED_MESSAGES, i -> message("busy"));
        BacklogPreloader.send(cluster, OTHER_MESSAGES, i -> message("other-" + i));
        int others = 0;
        try (ArgosyClient client = BacklogPreloader.client(cluster);
                SimpleConsumer consumer = client.simpleConsumer("shipping")
                        .subscribe("orders")
                        .awaitDuration(Duration.ofSeconds(5))
                        .build()) {
            List<ReceivedMessage> first = consumer.receive(1, INVISIBLE_DURATION);
            if (first.size() != 1) {
                throw new IllegalStateException("the queue is not read");
            }
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (others < OTHER_MESSAGES && System.nanoTime() - deadline < 0) {
                others += consumer.receive(32, INVISIBLE_DURATION).size();
            }
        }
        return others + " of " + OTHER_MESSAGES + " messages of other groups arrived";
    }

    private static Message message(String group) {
        return Message.builder("orders", BacklogPreloader.smallBody())
                .messageGroup(group)
                .build();
    }
}
