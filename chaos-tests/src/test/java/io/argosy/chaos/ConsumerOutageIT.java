package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Unmodified official clients fail on everything for five minutes, and the leader is killed meanwhile. */
@ExtendWith(SharedCluster.class)
@LongRun
class ConsumerOutageIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int MESSAGES = 200;

    /** With this between its 17 attempts, a message would be a dead letter within three minutes. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private static final int DELIVERIES_TO_DETECT_BACKOFF = 12;

    private static final class Application {
        final String group;
        final List<Long> failureTimesNanos = new CopyOnWriteArrayList<>();
        final Set<String> processedMessages = ConcurrentHashMap.newKeySet();

        Application(String group) {
            this.group = group;
        }

        /** Its last messages came 10 s apart. The first of them may have been slow. */
        boolean isDeliveryRateBackedOff() {
            int count = failureTimesNanos.size();
            return count > DELIVERIES_TO_DETECT_BACKOFF
                    && failureTimesNanos.get(count - 1)
                                    - failureTimesNanos.get(count - 1 - DELIVERIES_TO_DETECT_BACKOFF)
                            > Duration.ofSeconds(10L * DELIVERIES_TO_DETECT_BACKOFF - 5)
                                    .toNanos();
        }
    }

    /** Two consumer groups of one language, with a topic of their own. */
    private static final class ConsumerPair {
        final TestCluster cluster;
        final String topic;
        final Application pushApplication;
        final Application simpleApplication;
        final List<Application> applications;

        /** The consumers fail until this file exists. */
        final Path outageEndedFile;

        ConsumerPair(TestCluster cluster, String language, Path directory) throws Exception {
            this.cluster = cluster;
            this.topic = "invoices-" + language;
            this.pushApplication = new Application(topic + "-pushed");
            this.simpleApplication = new Application(topic + "-asking");
            this.applications = List.of(pushApplication, simpleApplication);
            this.outageEndedFile = directory.resolve("repaired");
            try (Producer producer = cluster.grpcClient().producer(topic)) {
                for (int i = 0; i < MESSAGES; i++) {
                    producer.send(RocketMqClientFactory.message(topic, "invoice-" + i));
                }
            }
            String delay = RETRY_DELAY.toSeconds() + "s";
            cluster.runCli("group", "create", pushApplication.group, "--delays", delay, "--timeout", "1m");
        }

        boolean tryProcess(Application application, MessageView view) {
            if (!Files.exists(outageEndedFile)) {
                application.failureTimesNanos.add(System.nanoTime());
                return false;
            }
            application.processedMessages.add(bodyOf(view));
            return true;
        }

        /** @param line as database.py prints it */
        void onOutput(String line) {
            String[] words = line.split(" ", 2);
            Application application = words[0].equals(pushApplication.group) ? pushApplication : simpleApplication;
            if (words.length == 1) {
                application.failureTimesNanos.add(System.nanoTime());
            } else {
                application.processedMessages.add(words[1]);
            }
        }

        /** @param workUntil lets the consumers work until a condition holds */
        void assertBackoffSurvivesFailover(Consumer<Callable<Boolean>> workUntil) throws IOException {
            workUntil.accept(() -> applications.stream().allMatch(Application::isDeliveryRateBackedOff));
            int killed = cluster.awaitLeader();
            cluster.kill(killed);
            applications.forEach(application -> application.failureTimesNanos.clear());
            cluster.restart(killed);
            workUntil.accept(() -> applications.stream().allMatch(Application::isDeliveryRateBackedOff));
            assertThat(cluster.cliOutput("group", "explain", pushApplication.group))
                    .contains("All deliveries from " + topic + " have failed since");

            Files.createFile(outageEndedFile);

            long began = System.nanoTime();
            workUntil.accept(() ->
                    applications.stream().allMatch(application -> application.processedMessages.size() == MESSAGES));
            System.out.println("all done " + Duration.ofNanos(System.nanoTime() - began) + " after the repair");
            assertThat(cluster.cliJson("dlq", "list").get("items").toString())
                    .doesNotContain(pushApplication.group, simpleApplication.group);
        }
    }

    @Test
    void javaClientSurvivesAConsumerOutage(TestCluster cluster, @TempDir Path directory) throws Exception {
        ConsumerPair shop = new ConsumerPair(cluster, "java", directory);
        RocketMqClientFactory client = cluster.grpcClient();
        PushConsumer push = client.pushConsumer(
                shop.pushApplication.group,
                shop.topic,
                view -> shop.tryProcess(shop.pushApplication, view) ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE);
        try (push;
                SimpleConsumer simple =
                        client.simpleConsumer(shop.simpleApplication.group, shop.topic, Duration.ofSeconds(2))) {
            shop.assertBackoffSurvivesFailover(until -> await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(ClientException.class)
                    .until(() -> {
                        for (MessageView view : simple.receive(32, RETRY_DELAY)) {
                            if (shop.tryProcess(shop.simpleApplication, view)) {
                                simple.ack(view);
                            }
                        }
                        return until.call();
                    }));
        }
    }

    @Test
    void pythonClientSurvivesAConsumerOutage(TestCluster cluster, @TempDir Path directory) throws Exception {
        PythonClient python = PythonClient.find();
        ConsumerPair shop = new ConsumerPair(cluster, "python", directory);
        Process consumers = python.start(
                "database.py",
                cluster.endpoints(),
                shop.topic,
                shop.pushApplication.group,
                shop.simpleApplication.group,
                Long.toString(RETRY_DELAY.toSeconds()),
                shop.outageEndedFile.toString());
        try {
            new Thread(() -> consumers.inputReader(UTF_8).lines().forEach(shop::onOutput), "python").start();
            shop.assertBackoffSurvivesFailover(until -> await().atMost(TIMEOUT).until(until));
        } finally {
            // By its handle, which leaves the stream to its reader.
            consumers.toHandle().destroyForcibly();
            consumers.waitFor();
        }
    }
}
