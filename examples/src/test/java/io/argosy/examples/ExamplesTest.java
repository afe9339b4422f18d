package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs every program against one cluster, side by side, since they mostly wait. */
@Execution(ExecutionMode.CONCURRENT)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ExamplesTest {

    @TempDir
    private static Path directory;

    private ExamplesCluster cluster;
    private ArgosyClient client;

    @BeforeAll
    void start() {
        cluster = ExamplesCluster.start(directory);
        client = ExamplesCluster.client(cluster.endpoints());
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void workQueueProcessesEachTaskOnceAndRedeliversTheFailedTask() throws Exception {
        List<String> lines = outputLinesOf(WorkQueue::run);

        List<String> tasks = List.of("task 1", "task 2", "task 3", "task 4", "task 5", "task 6", "task 7", "task 8");
        assertThat(lines)
                .hasSize(10)
                .endsWith("All tasks are done.")
                .filteredOn(line -> line.contains(" does "))
                .extracting(line -> line.replaceAll("(Ann|Bob) does (.*)\\.", "$2"))
                .containsExactlyInAnyOrderElementsOf(tasks);
        assertThat(lines).filteredOn(line -> line.contains(" fails at task 3.")).hasSize(1);
        assertThat(storedBodies("tasks")).containsExactlyInAnyOrderElementsOf(tasks);
        assertNoBacklogFor("workers");
    }

    @Test
    void eachSubscriberReceivesEveryMessage() throws Exception {
        List<String> lines = outputLinesOf(PublishSubscribe::run);

        List<String> news = storedBodies("news");
        assertThat(news).hasSize(3);
        for (String subscriber : List.of("newsletter", "search-index")) {
            assertThat(lines)
                    .filteredOn(line -> line.startsWith(subscriber))
                    .containsExactlyInAnyOrderElementsOf(news.stream()
                            .map(text -> subscriber + " gets: " + text)
                            .toList());
            assertNoBacklogFor(subscriber);
        }
        assertThat(lines).endsWith("Everybody has everything.");
    }

    @Test
    void eachGroupReceivesOnlyItsSubscribedTags() throws Exception {
        assertThat(outputLinesOf(RoutingByTag::run))
                .containsExactlyInAnyOrder(
                        "fire-brigade gets fire: smoke in the kitchen",
                        "fire-brigade gets flood: water in the cellar",
                        "police gets fire: smoke in the kitchen",
                        "police gets burglary: a broken window",
                        "Each group has what it asked for.");
        assertThat(storedBodies("alarms")).hasSize(4).contains("nobody asks for this one");
    }

    @Test
    void messagesWithTheSameKeyArriveInOrder() throws Exception {
        List<String> lines = outputLinesOf(OrderPerKey::run);

        for (String order : List.of("order-1", "order-2", "order-3")) {
            assertThat(lines)
                    .filteredOn(line -> line.startsWith(order))
                    .containsExactly(order + " is placed", order + " is paid", order + " is shipped");
        }
        assertThat(lines).hasSize(10).endsWith("All orders are shipped.");
        assertThat(storedBodies("steps")).hasSize(9);
    }

    @Test
    void firstReminderIsDeliveredOnTimeAndTheSecondIsRecalled() throws Exception {
        List<String> lines = outputLinesOf(Delay::run);

        assertThat(lines)
                .hasSize(3)
                .contains("The dentist is cancelled: nobody gets that reminder.")
                .last()
                .asString()
                .matches("After \\d+ ms: the tea is ready");
        assertThat(Integer.parseInt(lines.get(2).split(" ", 3)[1])).isGreaterThanOrEqualTo(2000);
        assertThat(storedBodies("reminders")).containsExactly("the tea is ready");
    }

    @Test
    void onlyCommittedTransactionsAreDelivered() throws Exception {
        List<String> lines = outputLinesOf(InTransaction::run);

        assertThat(lines)
                .contains("Transaction status check for payment-3: it was paid.")
                .filteredOn(line -> line.startsWith("Delivered: "))
                .containsExactly("Delivered: payment-1", "Delivered: payment-3");
        assertThat(storedBodies("payments")).hasSize(2);
    }

    @Test
    void orderIsProcessedExactlyOnceDespiteTwoDeliveries() throws Exception {
        assertThat(outputLinesOf(ExactlyOnce::run))
                .hasSize(4)
                .contains("The second worker has sent a bill and a parcel.")
                .last()
                .asString()
                .startsWith("The first worker is too late");
        assertThat(storedBodies("bills")).containsExactly("bill for a lamp");
        assertThat(storedBodies("parcels")).containsExactly("parcel with a lamp");
        assertNoBacklogFor("billing");
    }

    @Test
    void eachRequestGetsItsReply() throws Exception {
        for (int run = 1; run <= 2; run++) {
            assertThat(outputLinesOf(RequestReply::run)).containsExactly("6 * 7 = 42", "12 * 12 = 144");
            assertThat(storedBodies("calls")).hasSize(4 * run).contains("42", "144");
        }
    }

    @FunctionalInterface
    private interface Program {
        void run(String endpoints, PrintStream out) throws Exception;
    }

    private List<String> outputLinesOf(Program program) throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        try (PrintStream out = new PrintStream(printed, true, UTF_8)) {
            program.run(cluster.endpoints(), out);
        }
        return printed.toString(UTF_8).lines().toList();
    }

    /** The bodies of all messages that a topic has. */
    private List<String> storedBodies(String topic) {
        List<String> bodies = new ArrayList<>();
        try (PullConsumer reader = client.pullConsumer("test").build()) {
            for (QueueRef queue : client.queues(topic)) {
                long end = reader.endOffset(queue);
                reader.assign(queue, 0);
                while (reader.position(queue) < end) {
                    for (ReceivedMessage message : reader.poll(Duration.ofSeconds(20))) {
                        bodies.add(new String(message.body(), UTF_8));
                    }
                }
                reader.unassign(queue);
            }
        }
        return bodies;
    }

    private void assertNoBacklogFor(String group) {
        await().untilAsserted(() -> assertThat(cluster.runCli("group", "describe", group, "-o", "json"))
                .containsPattern("\"lag\" ?: ?0\\b"));
    }
}
