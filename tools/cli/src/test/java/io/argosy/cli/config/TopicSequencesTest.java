package io.argosy.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.ParallelRequests;
import io.argosy.cli.TopicCluster;
import io.argosy.cli.config.TopicSequence.Phase;
import io.argosy.client.ArgosyClient;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random sequences of topic commands from all tools keep the {@link TopicInvariants}, also right after an outage and during a
 * drain. Each seed has its own topic. Choose the seeds with {@code -Dargosy.firstSeed} and {@code -Dargosy.sequences}.
 */
final class TopicSequencesTest {

    private static final long FIRST_SEED = Long.getLong("argosy.firstSeed", 1);
    private static final int SEQUENCES = Integer.getInteger("argosy.sequences", LongRun.ENABLED ? 200 : 4);

    /** Each of these has found a fault, in the product or in the expectations. */
    private static final long[] REGRESSION_SEEDS = {
        111, 145, 156, 180, 211, 240, 251, 262, 264243251, 264243296, 264243369
    };

    /** Several sequences run at a time, because the tools wait for disks and routes. */
    private static final int THREADS = 6;

    private static final Phase HEALTHY = new Phase(TopicSteps.BROKER_GROUPS, Set.of());
    private static final Phase OUTAGE = new Phase(List.of("g1", "g3"), Set.of());
    private static final Phase DRAIN = new Phase(TopicSteps.BROKER_GROUPS, Set.of("g3"));

    @FunctionalInterface
    private interface Task {
        void run(TopicSequence sequence, StoredTopics topics) throws Exception;
    }

    @Test
    void everyCommandChangesOnlyWhatItNames(@TempDir Path directory) throws IOException {
        try (var cluster = new TopicCluster(directory, TopicSteps.BROKER_GROUPS.size())) {
            var mqadmin = MqadminTopicTool.withNewUser(cluster, TopicSteps.BROKER_GROUPS);
            try (ArgosyClient client = cluster.openClient(MqadminTopicTool.USER, mqadmin.secret());
                    Admin kafka = Admin.create(Map.of("bootstrap.servers", cluster.brokerAddress("g1")))) {
                var tools = new TopicSteps.Tools(cluster, directory, client, kafka, mqadmin);
                List<TopicSequence> sequences = LongStream.concat(
                                LongStream.of(REGRESSION_SEEDS), LongStream.range(FIRST_SEED, FIRST_SEED + SEQUENCES))
                        .distinct()
                        .mapToObj(seed -> new TopicSequence(tools, seed))
                        .toList();

                runPhases(cluster, sequences);

                List<String> failures = sequences.stream()
                        .flatMap(sequence -> sequence.failure().stream())
                        .toList();
                assertThat(failures)
                        .withFailMessage("%d sequences fail:%n%s", failures.size(), String.join("\n", failures))
                        .isEmpty();
                assertThat(sequences.stream()
                                .mapToInt(TopicSequence::acceptedCount)
                                .sum())
                        .isGreaterThan(5 * sequences.size());
            }
        }
    }

    private static void runPhases(TopicCluster cluster, List<TopicSequence> sequences) {
        Task synchronize = (sequence, topics) -> sequence.awaitSynchronized(HEALTHY, topics);
        forEach(cluster, sequences, (sequence, topics) -> sequence.run(HEALTHY, 8, topics));
        // A change that only the stopped broker group has would be lost, as the manual says.
        forEach(cluster, sequences, synchronize);

        cluster.stop("g2");
        forEach(cluster, sequences, (sequence, topics) -> sequence.run(OUTAGE, 3, topics));
        cluster.restart("g2");
        forEach(cluster, sequences, (sequence, topics) -> sequence.run(HEALTHY, 6, topics));
        forEach(cluster, sequences, synchronize);

        cluster.run("broker-group drain g3 --yes");
        forEach(cluster, sequences, (sequence, topics) -> sequence.run(DRAIN, 6, topics));
        forEach(cluster, sequences, synchronize);
    }

    private static void forEach(TopicCluster cluster, List<TopicSequence> sequences, Task task) {
        Queue<TopicSequence> remaining = new ConcurrentLinkedQueue<>(sequences);
        var counts =
                ParallelRequests.start(Collections.nCopies(THREADS, remaining), queue -> runAll(cluster, queue, task));
        assertThat(counts.stream().mapToInt(Supplier::get).sum()).isEqualTo(sequences.size());
    }

    /** Returns the number of sequences that this thread has taken. */
    private static int runAll(TopicCluster cluster, Queue<TopicSequence> remaining, Task task) {
        try (var topics = new StoredTopics(cluster)) {
            int count = 0;
            for (TopicSequence next = remaining.poll(); next != null; next = remaining.poll()) {
                task.run(next, topics);
                count++;
            }
            return count;
        } catch (Exception e) {
            throw new IllegalStateException("cannot run a sequence", e);
        }
    }
}
