package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.MatrixConsumers.Kind;
import io.argosy.chaos.ProcessCluster.ScriptResult;
import io.argosy.client.ArgosyAdmin;
import io.argosy.client.ArgosyClient;
import io.argosy.client.GroupDescription;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.TopicOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * Runs operator commands against consumers, and checks that each command either takes effect or is rejected with an
 * alternative that works. Cells run concurrently, each with its own topic and consumer group. The expected results are
 * those of docs/reference/operator-commands.md.
 */
final class OperatorMatrix implements AutoCloseable {

    private static final int CONCURRENT_TEST_CASES = 16;

    enum Command {
        SEEK,
        PAUSE,
        DLQ_MOVE,
        REDRIVE_TO_ALL_GROUPS,
        REDRIVE_TO_THIS_GROUP,
        REDRIVE_TO_ANOTHER_GROUP,
        FROM_LATEST,
        RECREATE_TOPIC,
        ADD_QUEUE,
        DELETE_GROUP,
        MQADMIN_SEEK,
        MQADMIN_PAUSE,
        MQADMIN_RECREATE_TOPIC,
        MQADMIN_ADD_QUEUE,
        MQADMIN_DELETE_GROUP
    }

    private final TestCluster cluster;
    private final String namePrefix;
    private final ArgosyClient client;
    private final ArgosyAdmin admin;
    private final Producer producer;
    private final MatrixConsumers consumers;

    /** @param namePrefix of the user, topics and consumer groups that the matrix creates */
    OperatorMatrix(TestCluster cluster, String namePrefix, String remotingVersion) throws IOException {
        this.cluster = cluster;
        this.namePrefix = namePrefix;
        String secret = cluster.createUser(namePrefix, "--superuser");
        client = TestCluster.client(cluster.endpoints())
                .accessKey(namePrefix, secret)
                .build();
        admin = client.admin().withTimeout(MatrixConsumers.TIMEOUT);
        producer = client.producer().build();
        consumers = new MatrixConsumers(cluster, client, remotingVersion, namePrefix, secret);
    }

    /** Returns a part of the error message, or empty if the command must take effect. */
    private static Optional<String> expectedRejectionText(Command command, Kind kind, boolean running) {
        boolean pulls = kind == Kind.ARGOSY_PULL || kind == Kind.LITE_PULL;
        boolean broadcasts = kind == Kind.BROADCAST;
        String alternative = switch (command) {
            case SEEK, MQADMIN_SEEK -> broadcasts ? "offsets.json" : pulls && running ? "stop them" : "";
            case DLQ_MOVE ->
                broadcasts
                        ? "offsets.json"
                        : pulls || kind == Kind.REMOTING_PUSH || kind == Kind.ORDERLY ? "--queue 0 --to-offset 3" : "";
            case FROM_LATEST -> broadcasts ? "setConsumeFromWhere" : "";
            case DELETE_GROUP, MQADMIN_DELETE_GROUP -> running ? "stop them" : "";
            case PAUSE, MQADMIN_PAUSE, RECREATE_TOPIC, MQADMIN_RECREATE_TOPIC, ADD_QUEUE, MQADMIN_ADD_QUEUE -> "";
            case REDRIVE_TO_ALL_GROUPS, REDRIVE_TO_THIS_GROUP, REDRIVE_TO_ANOTHER_GROUP -> "";
        };
        return Optional.of(alternative).filter(text -> !text.isEmpty());
    }

    /** Runs each command against each kind, running and stopped, and returns a description of each failed cell. */
    List<String> runAndCollectFailures(Set<Command> commands, Set<Kind> kinds) throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_TEST_CASES);
        try {
            Map<String, Future<?>> cells = new LinkedHashMap<>();
            for (Command command : commands) {
                for (Kind kind : kinds) {
                    for (boolean running : List.of(true, false)) {
                        Cell cell = new Cell(command, kind, running);
                        cells.put(cell.name, threads.submit(() -> {
                            try (cell) {
                                cell.run();
                            }
                            return null;
                        }));
                    }
                }
            }
            List<String> failures = new ArrayList<>();
            for (Map.Entry<String, Future<?>> cell : cells.entrySet()) {
                try {
                    cell.getValue().get();
                } catch (ExecutionException e) {
                    failures.add(cell.getKey() + ": " + e.getCause());
                }
            }
            return failures;
        } finally {
            threads.shutdownNow();
        }
    }

    @Override
    public void close() {
        consumers.close();
        client.close();
    }

    private static void eventually(String step, ThrowingRunnable assertion) {
        Awaitility.await(step)
                .atMost(MatrixConsumers.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .untilAsserted(assertion);
    }

    /** The consumer has received "a" and "b", the two messages of a topic with one queue, when the command runs. */
    @SuppressWarnings("try") // Closing a consumer may be interrupted.
    private final class Cell implements AutoCloseable {

        private final Command command;
        private final Kind kind;
        private final boolean consumerRunning;

        /** Of the topic and of the consumer group. */
        private final String name;

        /** Of a second topic or consumer group. */
        private final String secondTopicOrGroupName;

        private final List<AutoCloseable> startedResources = new ArrayList<>();

        /** How often the consumer had received "a" before the command. */
        private int initialReceiveCount;

        Cell(Command command, Kind kind, boolean consumerRunning) {
            this.command = command;
            this.kind = kind;
            this.consumerRunning = consumerRunning;
            name = String.join("-", namePrefix, command.name(), kind.name(), consumerRunning ? "running" : "stopped")
                    .toLowerCase(Locale.ROOT);
            secondTopicOrGroupName = name + "-other";
        }

        void run() throws Exception {
            prepare();
            String resetOffset = "resetOffsetByTime -g " + name + " -t " + name + " -s 1";
            String updateGroup = "updateSubGroup -c argosy -g " + name + " -s ";
            String updateTopic = "updateTopic -c argosy -t " + name;
            switch (command) {
                case SEEK -> assertRedeliveredIfAccepted(runCli("group seek " + name + " " + name + " --to-earliest"));
                case MQADMIN_SEEK -> assertRedeliveredIfAccepted(runMqadmin(resetOffset));
                case PAUSE ->
                    verifyPauseAndResume(
                            runCli("group pause " + name + " --for 1h"), () -> runCli("group resume " + name));
                case MQADMIN_PAUSE ->
                    verifyPauseAndResume(runMqadmin(updateGroup + false), () -> runMqadmin(updateGroup + true));
                case DLQ_MOVE -> moveToDeadLetterQueue();
                case REDRIVE_TO_ALL_GROUPS ->
                    assertRedeliveredIfAccepted(runCli("dlq redrive " + secondTopicOrGroupName));
                case REDRIVE_TO_THIS_GROUP ->
                    assertRedeliveredIfAccepted(runCli("dlq redrive " + name + " --only-this-group"));
                case REDRIVE_TO_ANOTHER_GROUP -> redriveToAnotherGroup();
                case FROM_LATEST -> startFromLatest();
                case RECREATE_TOPIC ->
                    recreateTopic(
                            runCli("topic delete " + name + " --yes"),
                            () -> runCli("topic create " + name + " --queues 1"));
                case MQADMIN_RECREATE_TOPIC ->
                    recreateTopic(
                            runMqadmin("deleteTopic -c argosy -t " + name),
                            () -> runMqadmin(updateTopic + " -r 1 -w 1"));
                case ADD_QUEUE -> addQueue(runCli("topic alter " + name + " --queues 2"));
                case MQADMIN_ADD_QUEUE -> addQueue(runMqadmin(updateTopic + " -r 2 -w 2"));
                case DELETE_GROUP -> deleteGroup(runCli("group delete " + name + " --yes"));
                case MQADMIN_DELETE_GROUP -> deleteGroup(runMqadmin("deleteSubGroup -c argosy -g " + name));
            }
        }

        private void prepare() throws Exception {
            admin.createTopic(name, new TopicOptions().queues(1));
            admin.createGroup(name, new GroupOptions());
            send(name, "a");
            send(name, "b");
            if (command == Command.REDRIVE_TO_THIS_GROUP) {
                deadLetterFirstMessage(name);
            } else if (command == Command.REDRIVE_TO_ALL_GROUPS || command == Command.REDRIVE_TO_ANOTHER_GROUP) {
                admin.createGroup(secondTopicOrGroupName, new GroupOptions());
                deadLetterFirstMessage(secondTopicOrGroupName);
            }
            start(name, name);
            awaitReceived(name, "b");
            if (kind != Kind.BROADCAST && kind != Kind.ARGOSY_PULL) {
                eventually(
                        "commit",
                        () -> assertThat(describeGroup().queues())
                                .anyMatch(queue -> queue.queue().topic().equals(name) && queue.offset() == 2));
            }
            if (consumerRunning) {
                eventually(
                        "connect", () -> assertThat(describeGroup().consumers()).isNotEmpty());
            } else {
                stop();
            }
            initialReceiveCount = timesReceived("a");
        }

        private void deadLetterFirstMessage(String group) {
            admin.seekToBeginning(group, name);
            assertSucceeded(runCli("dlq move " + group + " " + name + " 0 0"));
        }

        // ---- commands ----

        private void assertRedeliveredIfAccepted(ScriptResult result) throws Exception {
            if (isAccepted(result)) {
                restartConsumerIfStopped();
                eventually("replay", () -> assertThat(timesReceived("a")).isGreaterThan(initialReceiveCount));
            }
        }

        /** A consumer of the same kind in another group shows that the message could have been delivered. */
        private void verifyPauseAndResume(ScriptResult result, Step resume) throws Exception {
            assertSucceeded(result);
            send(name, "held");
            restartConsumerIfStopped();
            start(secondTopicOrGroupName, name);
            awaitReceived(secondTopicOrGroupName, "held");
            assertThat(consumers.receivedBodies(name)).doesNotContain("held");
            assertSucceeded(resume.run());
            awaitReceived(name, "held");
        }

        private void moveToDeadLetterQueue() throws Exception {
            admin.alterGroup(name, new GroupOptions().pause(Duration.ofHours(1), "keeps the message unread"));
            send(name, "poison");
            if (isAccepted(runCli("dlq move " + name + " " + name + " 0 2"))) {
                admin.alterGroup(name, new GroupOptions().resume());
                restartConsumerIfStopped();
                awaitMarkerMessage(name);
                assertThat(consumers.receivedBodies(name)).doesNotContain("poison");
            }
        }

        private void redriveToAnotherGroup() throws Exception {
            assertThat(assertSucceeded(runCli("dlq redrive " + secondTopicOrGroupName + " --only-this-group")))
                    .contains("redrove 1 ");
            restartConsumerIfStopped();
            awaitMarkerMessage(name);
            assertThat(timesReceived("a")).isEqualTo(initialReceiveCount);
        }

        /** The setting applies to the next topic that the group reads. */
        private void startFromLatest() throws Exception {
            admin.createTopic(secondTopicOrGroupName, new TopicOptions().queues(1));
            send(secondTopicOrGroupName, "old");
            if (isAccepted(runCli("group alter " + name + " --from latest"))) {
                stop();
                start(name, secondTopicOrGroupName);
                eventually(
                        "start",
                        () -> assertThat(describeGroup().queues())
                                .anyMatch(queue -> queue.queue().topic().equals(secondTopicOrGroupName)));
                awaitMarkerMessage(secondTopicOrGroupName);
                assertThat(consumers.receivedBodies(name)).doesNotContain("old");
            }
        }

        /** The new topic is longer than the deleted one, so the consumer's old offset is valid in it. */
        private void recreateTopic(ScriptResult deleted, Step create) throws Exception {
            assertSucceeded(deleted);
            admin.alterGroup(name, new GroupOptions().pause(Duration.ofHours(1), "until the new topic is filled"));
            assertSucceeded(create.run());
            List<String> bodies = List.of("c", "d", "e", "f");
            sendWithNewRoute(0, bodies);
            admin.alterGroup(name, new GroupOptions().resume());
            restartConsumerIfStopped();
            eventually(
                    "new topic",
                    () -> assertThat(consumers.receivedBodies(name)).containsAll(bodies));
        }

        private void addQueue(ScriptResult result) throws Exception {
            assertSucceeded(result);
            sendWithNewRoute(1, List.of("added"));
            restartConsumerIfStopped();
            awaitReceived(name, "added");
        }

        /** A broadcast consumer's offsets are not part of the consumer group. */
        private void deleteGroup(ScriptResult result) throws Exception {
            if (kind != Kind.BROADCAST) {
                assertRedeliveredIfAccepted(result);
            } else if (isAccepted(result)) {
                assertThat(admin.describeGroup(name)).isEmpty();
            }
        }

        // ---- steps ----

        private ScriptResult runCli(String line) {
            return cluster.cliResult((line + " --timeout 60s").split(" "));
        }

        /** The tool prints a stack trace and exits with 0 when the broker rejects a request. */
        private ScriptResult runMqadmin(String line) {
            String output = consumers.runMqadmin(line);
            return new ScriptResult(output.contains("Exception") ? 1 : 0, output);
        }

        private String assertSucceeded(ScriptResult result) {
            assertThat(result.exitCode()).as(result.output()).isZero();
            return result.output();
        }

        private boolean isAccepted(ScriptResult result) {
            Optional<String> alternative = expectedRejectionText(command, kind, consumerRunning);
            if (alternative.isEmpty()) {
                assertSucceeded(result);
            } else {
                assertThat(result.output()).contains(alternative.get());
                assertThat(result.exitCode()).isNotZero();
            }
            return alternative.isEmpty();
        }

        private GroupDescription describeGroup() {
            return admin.describeGroup(name).orElseThrow();
        }

        private void send(String topic, String body) {
            producer.send(Message.of(topic, body.getBytes(UTF_8)));
        }

        private void sendWithNewRoute(int queueId, List<String> bodies) {
            try (ArgosyClient fresh = cluster.newClient();
                    Producer sender = fresh.producer().build()) {
                for (String body : bodies) {
                    Message message = Message.builder(name, body.getBytes(UTF_8))
                            .queueIndex(queueId)
                            .build();
                    assertThat(sender.send(message).queue().queueId()).isEqualTo(queueId);
                }
            }
        }

        /** Returns once the consumer has passed all earlier messages of the topic. */
        private void awaitMarkerMessage(String topic) {
            send(topic, "marker");
            awaitReceived(name, "marker");
        }

        private void awaitReceived(String group, String body) {
            eventually(body, () -> assertThat(consumers.receivedBodies(group)).contains(body));
        }

        private int timesReceived(String body) {
            return Collections.frequency(consumers.receivedBodies(name), body);
        }

        private void start(String group, String topic) throws Exception {
            startedResources.add(consumers.start(kind, group, topic));
        }

        private void restartConsumerIfStopped() throws Exception {
            if (!consumerRunning) {
                start(name, name);
            }
        }

        private void stop() throws Exception {
            close();
            eventually(
                    "disconnect", () -> assertThat(describeGroup().consumers()).isEmpty());
        }

        @Override
        public void close() throws Exception {
            while (!startedResources.isEmpty()) {
                startedResources.remove(0).close();
            }
        }
    }

    private interface Step {
        ScriptResult run();
    }
}
