package io.argosy.chaos.loads;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.PushConsumer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A stress workload that makes the broker read old messages scattered across its log. It redrives (re-sends) 20,000
 * dead-letter messages, then consumes 5,000 queues with one message each.
 */
final class DeadLetterRedriveWorkload implements StressWorkload {

    private static final int DEAD_LETTERS = 20_000;
    private static final int QUEUES = 5_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        cluster.runCli("group", "create", "failing", "--attempts", "1");
        BacklogPreloader.send(cluster, DEAD_LETTERS, i -> Message.of("work", BacklogPreloader.smallBody()));

        int deadLetters = receive(cluster, "failing", "work", DEAD_LETTERS, ConsumeResult.FAILURE);
        ProcessCluster.ScriptResult sentBack = cluster.cliResult("dlq", "redrive", "failing", "--timeout", "90s");

        int again = receive(cluster, "failing", "work", DEAD_LETTERS, ConsumeResult.SUCCESS);

        cluster.runCli("topic", "create", "wide", "--queues", Integer.toString(QUEUES));
        BacklogPreloader.send(
                cluster,
                QUEUES,
                i -> Message.builder("wide", BacklogPreloader.smallBody())
                        .queueIndex(i)
                        .build());
        int wide = receive(cluster, "reading", "wide", QUEUES, ConsumeResult.SUCCESS);
        return deadLetters + " dead-letter messages, " + again + " were redelivered"
                + (sentBack.exitCode() == 0 ? "" : " (the command ended with " + sentBack.exitCode() + ")") + "; "
                + wide
                + " of " + QUEUES + " queues read";
    }

    private static int receive(ProcessCluster cluster, String group, String topic, int wanted, ConsumeResult result) {
        AtomicInteger got = new AtomicInteger();
        // Closing the client also closes the consumer.
        try (ArgosyClient client = BacklogPreloader.client(cluster)) {
            PushConsumer _ = client.pushConsumer(group)
                    .subscribe(topic)
                    .listener(message -> {
                        got.incrementAndGet();
                        return result;
                    })
                    .build();
            PollingWaiter.waitUntil(TIMEOUT, () -> got.get() >= wanted);
        }
        return got.get();
    }
}
