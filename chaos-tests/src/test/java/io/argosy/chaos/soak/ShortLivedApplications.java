package io.argosy.chaos.soak;

import static io.argosy.chaos.soak.KafkaSoakClients.POLL_TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.ClientProgram;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RemotingProgramCommand;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Runs applications that each get a new topic, consumer group and clients, pass messages through them, and are deleted. */
final class ShortLivedApplications {

    private enum Kind {
        KAFKA_CLASSIC,
        KAFKA_TRANSACTIONS,
        KAFKA_SHARE,
        ARGOSY,
        ROCKETMQ_GRPC,
        ROCKETMQ_REMOTING,
        /** Reads the offloaded messages of another topic. */
        REPLAY
    }

    private static final List<String> BODIES =
            IntStream.range(0, 50).mapToObj(number -> "message-" + number).toList();
    private static final int REPLAYED_MESSAGES = 5000;

    /** For each step of an application. A lease lasts as long, because a batch is acknowledged message by message. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ProcessCluster cluster;
    private final Lock commandLock;
    private final KafkaSoakClients kafka;
    private final String replayedTopic;
    private final Set<String> received = ConcurrentHashMap.newKeySet();

    /** @param commandLock is held during each command */
    ShortLivedApplications(ProcessCluster cluster, Lock commandLock, KafkaSoakClients kafka, String replayedTopic) {
        this.cluster = cluster;
        this.commandLock = commandLock;
        this.kafka = kafka;
        this.replayedTopic = replayedTopic;
    }

    /** Runs one application, whose kind and number of broker groups follow from the number. Calls must not overlap. */
    void run(int number) throws Exception {
        String name = "app-" + number;
        received.clear();
        runCommand("topic", "create", name, "--queues=3", "--groups=" + (1 + number % 3));
        runCommand("group", "create", name, "--from=earliest", "--attempts=2", "--delays=1s");
        switch (Kind.values()[number % Kind.values().length]) {
            case KAFKA_CLASSIC -> {
                sendWithKafka(name);
                consumeWithKafka(name, GroupProtocol.CLASSIC);
            }
            case KAFKA_TRANSACTIONS -> {
                sendTransaction(name);
                consumeWithKafka(name, GroupProtocol.CONSUMER);
            }
            case KAFKA_SHARE -> {
                sendWithKafka(name);
                consumeWithShareGroup(name);
            }
            case ARGOSY -> runArgosyClients(name);
            case ROCKETMQ_GRPC -> runGrpcClients(name);
            case ROCKETMQ_REMOTING -> runRemotingClients(name);
            case REPLAY -> replay(name);
        }
        // The brokers need a moment to notice that the consumers have left.
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .untilAsserted(() -> runCommand("group", "delete", name, "--permanent", "--yes"));
        runCommand("topic", "delete", name, "--permanent", "--yes");
    }

    private void runCommand(String... arguments) {
        commandLock.lock();
        try {
            cluster.runCli(arguments);
        } finally {
            commandLock.unlock();
        }
    }

    private void sendWithKafka(String topic) throws Exception {
        try (var producer = kafka.producer(Map.of("linger.ms", 0))) {
            for (String body : BODIES) {
                producer.send(record(topic, body)).get();
            }
        }
    }

    private void sendTransaction(String topic) {
        try (var producer = kafka.producer(Map.of("transactional.id", topic))) {
            producer.initTransactions();
            producer.beginTransaction();
            for (String body : BODIES) {
                var _ = producer.send(record(topic, body));
            }
            producer.commitTransaction();
        }
    }

    private static ProducerRecord<byte[], byte[]> record(String topic, String body) {
        return new ProducerRecord<>(topic, body.getBytes(UTF_8), body.getBytes(UTF_8));
    }

    private void consumeWithKafka(String name, GroupProtocol protocol) {
        try (var consumer = kafka.consumer(name, name, protocol)) {
            awaitAll(
                    name, () -> consumer.poll(POLL_TIMEOUT).forEach(each -> onReceived(ByteBuffer.wrap(each.value()))));
        }
    }

    private void consumeWithShareGroup(String name) {
        try (var consumer = kafka.shareConsumer(name, name)) {
            awaitAll(
                    name, () -> consumer.poll(POLL_TIMEOUT).forEach(each -> onReceived(ByteBuffer.wrap(each.value()))));
        }
    }

    private void runArgosyClients(String name) {
        try (ArgosyClient client = ProcessCluster.client(cluster.endpoints()).build();
                var producer = client.producer().build();
                var _ = client.pushConsumer(name)
                        .subscribe(name)
                        .listener(message -> {
                            onReceived(message.bodyBuffer());
                            return ConsumeResult.SUCCESS;
                        })
                        .build()) {
            BODIES.forEach(body -> producer.send(Message.of(name, body.getBytes(UTF_8))));
            awaitAll(name, () -> {});
        }
    }

    private void runGrpcClients(String name) throws Exception {
        var factory = new RocketMqClientFactory(cluster.endpoints(), false, Duration.ofSeconds(30));
        try (var producer = factory.producer(name);
                var consumer = factory.simpleConsumer(name, name, Duration.ofSeconds(1))) {
            for (String body : BODIES) {
                producer.send(RocketMqClientFactory.message(name, body));
            }
            awaitAll(name, () -> {
                for (var message : consumer.receive(32, TIMEOUT)) {
                    onReceived(message.getBody());
                    consumer.ack(message);
                }
            });
        }
    }

    /** The program is killed, so its consumer never unregisters. */
    private void runRemotingClients(String name) throws Exception {
        Path home = Path.of(System.getProperty("argosy.home"));
        var command = RemotingProgramCommand.processBuilder(home, cluster.directory(), cluster.endpoints());
        List<String> errors = new CopyOnWriteArrayList<>();
        try (var program = new ClientProgram(command, cluster.directory().resolve("logs/short-lived.log"), words -> {
            if (words[0].equals("> got")) {
                received.add(words[2]);
            } else if (words[0].equals("> refused") || words[0].equals("> failed")) {
                errors.add(String.join(" ", words));
            }
        })) {
            program.sendCommand("consume", name, name);
            BODIES.forEach(body -> program.sendCommand("send", name, name, "tag", body, body));
            awaitAll(name, () -> assertThat(errors).as("errors of %s", name).isEmpty());
        }
    }

    private void replay(String group) {
        try (var consumer = kafka.consumer(group, replayedTopic, GroupProtocol.CONSUMER)) {
            var count = new AtomicInteger();
            await("the replay of " + group)
                    .atMost(TIMEOUT)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> count.addAndGet(consumer.poll(POLL_TIMEOUT).count()) >= REPLAYED_MESSAGES);
        }
    }

    private void onReceived(ByteBuffer body) {
        received.add(UTF_8.decode(body).toString());
    }

    private void awaitAll(String name, SoakClients.Step poll) {
        await("the messages of " + name)
                .atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    poll.run();
                    return received.containsAll(BODIES);
                });
    }
}
