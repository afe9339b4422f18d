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

    private static final int BUSY = 100_000;
    private static final int OTHERS = 100;
    private static final Duration HELD = Duration.ofMinutes(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        cluster.runCli("topic", "create", "orders", "--type", "fifo", "--queues", "1");
        BacklogPreloader.send(cluster, BUSY, i -> message("busy"));
        BacklogPreloader.send(cluster, OTHERS, i -> message("other-" + i));
        int others = 0;
        try (ArgosyClient client = BacklogPreloader.client(cluster);
                SimpleConsumer consumer = client.simpleConsumer("shipping")
                        .subscribe("orders")
                        .awaitDuration(Duration.ofSeconds(5))
                        .build()) {
            List<ReceivedMessage> first = consumer.receive(1, HELD);
            if (first.size() != 1) {
                throw new IllegalStateException("the queue is not read");
            }
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (others < OTHERS && System.nanoTime() - deadline < 0) {
                others += consumer.receive(32, HELD).size();
            }
        }
        return others + " of " + OTHERS + " messages of other groups arrived";
    }

    private static Message message(String group) {
        return Message.builder("orders", BacklogPreloader.smallBody())
                .messageGroup(group)
                .build();
    }
}
