package io.argosy.chaos.flood;

import io.argosy.chaos.ClientProgram;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RemotingProgramCommand;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.chaos.history.FloodHistoryChecker;
import io.argosy.chaos.history.FloodHistoryChecker.Position;
import io.argosy.chaos.history.FloodHistoryChecker.Subscription;
import io.argosy.chaos.load.ClientStartupRetrier;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;

/**
 * Reads the backlogs of the quiet topics with three clients: a pull consumer of the Argosy Java client, a simple
 * consumer of the RocketMQ gRPC client, and an orderly push consumer of the RocketMQ remoting client. Each client has
 * its own consumer group for each topic.
 *
 * @param argosyHome the source checkout
 */
record BacklogReaders(ProcessCluster cluster, Path argosyHome, FloodHistoryChecker checker) {

    private static final List<String> TOPICS = List.of(FloodWorkload.QUIET_TOPIC, FloodWorkload.RESERVED_SPACE_TOPIC);

    /** A consumer gives up when it has received no new message for this long. */
    private static final Duration IDLE_TIME_MAX = Duration.ofSeconds(45);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration INVISIBLE_DURATION = Duration.ofSeconds(30);
    private static final int BATCH_SIZE = 32;

    /** Starts the consumer groups with these suffixes, lets them read every acknowledged message, and stops them. */
    void readAll(String... suffixes) throws InterruptedException, ExecutionException {
        List<Reader> readers = new ArrayList<>();
        List<Subscription> remoting = new ArrayList<>();
        for (String suffix : suffixes) {
            for (String topic : TOPICS) {
                readers.add(() -> readWithArgosy(new Subscription(topic + "-argosy-" + suffix, topic)));
                readers.add(() -> readWithGrpc(new Subscription(topic + "-grpc-" + suffix, topic)));
                remoting.add(new Subscription(topic + "-remoting-" + suffix, topic));
            }
        }
        readers.add(() -> readWithRemoting(remoting));
        for (Future<?> reader :
                readers.stream().map(BacklogReaders::runInThread).toList()) {
            reader.get();
        }
    }

    private interface Reader {
        void read() throws Exception;
    }

    private static Future<?> runInThread(Reader reader) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            reader.read();
            return true;
        });
        Thread thread = new Thread(task, "backlog reader");
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    /** Returns a condition that holds while messages are missing and the consumer groups are making progress. */
    private BooleanSupplier keepReadingCondition(List<Subscription> subscriptions) {
        return new BooleanSupplier() {
            private int lastMissingMessageCount = Integer.MAX_VALUE;
            private long lastProgressNanos;

            @Override
            public boolean getAsBoolean() {
                int missing = subscriptions.stream()
                        .mapToInt(
                                subscription -> checker.missingIds(subscription).size())
                        .sum();
                if (missing < lastMissingMessageCount) {
                    lastMissingMessageCount = missing;
                    lastProgressNanos = System.nanoTime();
                }
                return missing > 0 && System.nanoTime() - lastProgressNanos < IDLE_TIME_MAX.toNanos();
            }
        };
    }

    private void readWithArgosy(Subscription subscription) {
        // A new client reads from the current leader at once.
        try (ArgosyClient client = ArgosyClient.builder()
                        .endpoints(cluster.endpoints())
                        .requestTimeout(REQUEST_TIMEOUT)
                        .build();
                PullConsumer consumer =
                        client.pullConsumer(subscription.group()).build()) {
            consumer.assignTopic(subscription.topic());
            for (BooleanSupplier reading = keepReadingCondition(List.of(subscription)); reading.getAsBoolean(); ) {
                for (ReceivedMessage message : consumer.poll(POLL_TIMEOUT)) {
                    Position position = new Position(message.queue().queueId(), message.queueOffset());
                    checker.onReceived(subscription, message.body(), Optional.of(position), true);
                }
                consumer.commit();
            }
        } catch (ArgosyException.Refused e) {
            // The broker rejects a read of deleted messages, so everything that is still missing is undelivered.
            checker.onConsumerFinished(subscription);
            throw e;
        }
        checker.onConsumerFinished(subscription);
    }

    private void readWithGrpc(Subscription subscription) throws Exception {
        var client = new RocketMqClientFactory(cluster.endpoints(), false, REQUEST_TIMEOUT);
        try (SimpleConsumer consumer = ClientStartupRetrier.retry(
                () -> client.simpleConsumer(subscription.group(), subscription.topic(), POLL_TIMEOUT))) {
            for (BooleanSupplier reading = keepReadingCondition(List.of(subscription)); reading.getAsBoolean(); ) {
                List<Future<Void>> acknowledgements = new ArrayList<>();
                for (MessageView message : consumer.receive(BATCH_SIZE, INVISIBLE_DURATION)) {
                    ByteBuffer view = message.getBody();
                    byte[] body = new byte[view.remaining()];
                    view.get(body);
                    checker.onReceived(subscription, body, Optional.empty(), message.getDeliveryAttempt() == 1);
                    acknowledgements.add(consumer.ackAsync(message));
                }
                for (Future<Void> acknowledgement : acknowledgements) {
                    acknowledgement.get();
                }
            }
        }
        checker.onConsumerFinished(subscription);
    }

    private void readWithRemoting(List<Subscription> subscriptions) throws Exception {
        Path directory = cluster.directory().toAbsolutePath();
        try (ClientProgram program = new ClientProgram(
                RemotingProgramCommand.processBuilder(argosyHome, directory, cluster.endpoints()),
                directory.resolve("logs/remoting.log"),
                words -> recordDelivery(words, subscriptions))) {
            subscriptions.forEach(each -> program.sendCommand("orderly", each.group(), each.topic()));
            BooleanSupplier reading = keepReadingCondition(subscriptions);
            while (reading.getAsBoolean() && !program.output().isDone()) {
                PollingWaiter.pause(200);
            }
            // Closing a consumer commits its offsets.
            program.sendCommand("close");
            program.endInput();
            program.output().get(IDLE_TIME_MAX.toSeconds(), TimeUnit.SECONDS);
        }
        subscriptions.forEach(checker::onConsumerFinished);
    }

    private void recordDelivery(String[] words, List<Subscription> subscriptions) {
        if (words[0].equals("> failed")) {
            throw new IllegalStateException("the remoting client has failed: " + String.join(" ", words));
        }
        if (words[0].equals("> got")) {
            checker.onReceived(
                    subscriptions.stream()
                            .filter(subscription -> subscription.group().equals(words[1]))
                            .findFirst()
                            .orElseThrow(),
                    HexFormat.of().parseHex(words[10].substring("body=".length())),
                    Optional.of(new Position(Integer.parseInt(words[4]), Long.parseLong(words[5]))),
                    true);
        }
    }
}
