package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.SimpleConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** A workload in which six consumer groups each receive 145,000 messages and acknowledge none, 870,000 in total. */
final class UnackedMessagesWorkload implements StressWorkload {

    private static final int MESSAGES = 145_000;
    private static final int GROUPS = 6;
    private static final Duration INVISIBLE_DURATION = Duration.ofMinutes(30);

    /**
     * The number of consecutive empty receive responses after which the test assumes that a consumer group has reached
     * the broker's limit on unacknowledged messages.
     */
    private static final int EMPTY_RECEIVES_MAX = 3;

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        BacklogPreloader.send(cluster, MESSAGES, i -> Message.of("jobs", BacklogPreloader.smallBody()));
        ExecutorService threads = Executors.newFixedThreadPool(GROUPS);
        int held = 0;
        try (ArgosyClient client = BacklogPreloader.client(cluster)) {
            List<Future<Integer>> taking = new ArrayList<>();
            for (int i = 0; i < GROUPS; i++) {
                String group = "group-" + i;
                taking.add(threads.submit(() -> receiveWithoutAck(client, group)));
            }
            for (Future<Integer> future : taking) {
                held += future.get();
            }
        } finally {
            threads.shutdownNow();
        }
        return held + " of " + GROUPS * MESSAGES + " messages are held";
    }

    private static int receiveWithoutAck(ArgosyClient client, String group) {
        int held = 0;
        try (SimpleConsumer consumer = client.simpleConsumer(group)
                .subscribe("jobs")
                .awaitDuration(Duration.ofSeconds(3))
                .build()) {
            for (int empty = 0; empty < EMPTY_RECEIVES_MAX && held < MESSAGES; ) {
                int got = consumer.receive(1024, INVISIBLE_DURATION).size();
                held += got;
                empty = got == 0 ? empty + 1 : 0;
            }
        }
        return held;
    }
}
