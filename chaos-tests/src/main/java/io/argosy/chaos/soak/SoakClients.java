package io.argosy.chaos.soak;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RemotingProgramCommand;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.rocketmq.client.apis.ClientException;

/** The producers and consumers of a soak test. Each consumer group has a tracker of the same name. */
final class SoakClients {

    private static final String MAIN_TOPIC = "main";

    private static final int BODY_BYTES = 1024;

    /** The number of ordering keys in the ordered load of {@code ClassicProgram}. The gRPC producer uses as many. */
    private static final int ORDERING_KEY_COUNT = 4;

    /** The pause between two sends of the low-rate producers. */
    private static final int PAUSE_MILLIS = 25;

    private final ProcessCluster cluster;
    private final ArgosyClient client;
    private final byte[] bodyTemplate = new byte[BODY_BYTES];
    private final List<MessageTracker> trackers = new ArrayList<>();
    private final List<Thread> senders = new ArrayList<>();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Recorder latencyMicros = new Recorder(2);
    private volatile boolean sending = true;
    private volatile boolean closed;

    private interface Step {
        void run() throws Exception;
    }

    private interface Send {
        void send(long number) throws Exception;
    }

    SoakClients(ProcessCluster cluster) {
        this.cluster = cluster;
        client = ProcessCluster.client(cluster.endpoints()).build();
        resources.push(client);
        new Random(1).nextBytes(bodyTemplate);
    }

    List<MessageTracker> trackers() {
        return trackers;
    }

    /** Returns the latencies of the main topic's sends that were acknowledged since the last call. */
    Histogram takeLatencyHistogram() {
        return latencyMicros.getIntervalHistogram();
    }

    void startArgosyClients() {
        MessageTracker tracker = createTopic(new MessageTracker("argosy", 0, true), ORDERING_KEY_COUNT, "normal");
        String topic = tracker.topic();
        startPushConsumer(topic, tracker);
        Producer producer = client.producer().build();
        sendSequentially(tracker, number -> producer.send(Message.of(topic, body(number))));
    }

    void startGrpcClients() throws ClientException {
        MessageTracker tracker =
                createTopic(new MessageTracker("grpc", ORDERING_KEY_COUNT, true), ORDERING_KEY_COUNT, "fifo");
        String topic = tracker.topic();
        var factory = new RocketMqClientFactory(cluster.endpoints(), false, Duration.ofSeconds(30));
        // This consumer ends with the process, because closing it waits for its long polls.
        factory.pushConsumer(topic, topic, message -> {
            tracker.onConsumed(messageNumberOf(message.getBody()));
            return org.apache.rocketmq.client.apis.consumer.ConsumeResult.SUCCESS;
        });
        var producer = factory.producer(topic);
        sendSequentially(
                tracker,
                number -> producer.send(
                        RocketMqClientFactory.message(topic, "key" + number % ORDERING_KEY_COUNT, body(number))));
    }

    /** Starts the remoting client in its own small JVM, because its libraries conflict with those of this process. */
    void startRemotingClients(Path home) throws IOException {
        MessageTracker tracker =
                createTopic(new MessageTracker("remoting", ORDERING_KEY_COUNT, true), ORDERING_KEY_COUNT, "normal");
        Process process = RemotingProgramCommand.processBuilder(
                        home, cluster.directory(), cluster.endpoints(), "-Dpause=" + PAUSE_MILLIS)
                .redirectError(
                        cluster.directory().resolve("logs/remoting-client.log").toFile())
                .start();
        resources.push(process::destroyForcibly);
        PrintWriter commands = new PrintWriter(process.outputWriter(StandardCharsets.UTF_8), true);
        commands.println("orderly\tremoting\tremoting\nload\tordered\tremoting\tremoting");
        BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
        // The program begins each send after the previous acknowledgement, and retries a failed send.
        tracker.beginSend();
        AtomicBoolean stopRequested = new AtomicBoolean();
        startLoopThread(tracker, () -> !closed, () -> {
            String line = Objects.requireNonNull(output.readLine(), "the remoting client has exited");
            String[] words = line.split("\t", -1);
            switch (words[0]) {
                case "> acked" -> {
                    tracker.beginSend();
                    tracker.onSendAcked();
                }
                case "> stopped" -> tracker.cancelSend();
                case "> got" -> tracker.onConsumed(Long.parseLong(words[2].substring("key0-".length())));
                case "> refused", "> failed" -> tracker.reportAnomaly("client errors", line);
                default -> {}
            }
            if (!sending && !stopRequested.getAndSet(true)) {
                commands.println("stop");
            }
        });
    }

    /** Starts the main load, whose rate rises linearly during the first {@code rampSeconds}. */
    void startMainLoad(int queues, int rate, double rampSeconds, boolean unread) {
        MessageTracker tracker = createTopic(new MessageTracker(MAIN_TOPIC, queues, !unread), queues, "normal");
        MessageTracker pushTracker = new MessageTracker("main-push", 0, !unread);
        if (!unread) {
            startPullConsumer(tracker);
            startPushConsumer(MAIN_TOPIC, pushTracker);
            trackers.add(pushTracker);
        }
        Producer producer = client.producer()
                .linger(Duration.ofMillis(5))
                .buffer(64 << 20, Duration.ofSeconds(30))
                .build();
        long startNanos = System.nanoTime();
        senders.add(startLoopThread(tracker, () -> sending, () -> {
            long number = tracker.beginSend();
            pushTracker.beginSend();
            double atFullRate = (double) number / rate;
            double dueSeconds = atFullRate < rampSeconds / 2
                    ? Math.sqrt(2 * rampSeconds * atFullRate)
                    : atFullRate + rampSeconds / 2;
            long dueNanos = startNanos + (long) (dueSeconds * 1e9);
            while (System.nanoTime() - dueNanos < 0) {
                PollingWaiter.pause(1);
            }
            Message message = Message.builder(tracker.topic(), body(number))
                    .queueIndex((int) (number % queues))
                    .build();
            producer.sendAsync(message, new SendListener() {
                @Override
                public void stored(SendReceipt receipt) {
                    // Measuring from the scheduled time includes the time for which the producer was blocked.
                    latencyMicros.recordValue((System.nanoTime() - dueNanos) / 1000);
                    tracker.onSendAcked(number, receipt.queueOffset());
                    pushTracker.onSendAcked();
                }

                @Override
                public void failed(ArgosyException failure) {
                    tracker.onSendFailed(number, failure);
                    pushTracker.onSendFailed(number, failure);
                }
            });
        }));
    }

    /** Measures a new push consumer on the retained messages of the main topic. Call this after {@link #finish}. */
    StalledConsumerHeap measureStalledConsumer() {
        return StalledConsumerHeap.measure(client, MAIN_TOPIC);
    }

    private void startPushConsumer(String topic, MessageTracker tracker) {
        resources.push(client.pushConsumer(tracker.topic())
                .subscribe(topic)
                .listener(message -> {
                    tracker.onConsumed(messageNumberOf(message.bodyBuffer()));
                    return ConsumeResult.SUCCESS;
                })
                .build());
    }

    private void startPullConsumer(MessageTracker tracker) {
        PullConsumer consumer = client.pullConsumer(tracker.topic()).build();
        consumer.assignTopic(tracker.topic());
        startLoopThread(tracker, () -> !closed, () -> {
            long commitNanos = System.nanoTime() + Duration.ofSeconds(1).toNanos();
            while (System.nanoTime() - commitNanos < 0) {
                consumer.poll(Duration.ofMillis(200))
                        .forEach(message -> tracker.onConsumed(messageNumberOf(message.bodyBuffer())));
            }
            consumer.commit();
        });
    }

    private MessageTracker createTopic(MessageTracker tracker, int queues, String type) {
        cluster.runCli("topic", "create", tracker.topic(), "--queues=" + queues, "--type=" + type);
        trackers.add(tracker);
        return tracker;
    }

    private void sendSequentially(MessageTracker tracker, Send send) {
        senders.add(startLoopThread(tracker, () -> sending, () -> {
            long number = tracker.beginSend();
            try {
                send.send(number);
                tracker.onSendAcked();
            } catch (ArgosyException | ClientException e) {
                tracker.onSendFailed(number, e);
            }
            PollingWaiter.pause(PAUSE_MILLIS);
        }));
    }

    /** Repeats a step on a new thread while the condition holds. An exception is a violation. */
    private static Thread startLoopThread(MessageTracker tracker, BooleanSupplier condition, Step step) {
        Thread thread = DaemonThreads.named("soak-" + tracker.topic()).newThread(() -> {
            while (condition.getAsBoolean()) {
                try {
                    step.run();
                } catch (Exception e) {
                    tracker.reportAnomaly("client errors", e);
                    PollingWaiter.pause(PAUSE_MILLIS);
                }
            }
        });
        thread.start();
        return thread;
    }

    private byte[] body(long number) {
        return ByteBuffer.wrap(bodyTemplate.clone()).putLong(number).array();
    }

    /** Returns the number in a message body, or -1 if the body is corrupt. */
    private long messageNumberOf(ByteBuffer body) {
        if (body.remaining() != BODY_BYTES) {
            return -1;
        }
        ByteBuffer rest = body.slice();
        long number = rest.getLong();
        return rest.equals(ByteBuffer.wrap(bodyTemplate).position(Long.BYTES)) ? number : -1;
    }

    /** Stops sending, gives the consumers a minute to catch up, and returns the violations of all topics. */
    List<String> finish() {
        sending = false;
        PollingWaiter.waitUntil(
                Duration.ofMinutes(1),
                () -> senders.stream().noneMatch(Thread::isAlive)
                        && trackers.stream().allMatch(MessageTracker::isComplete));
        return trackers.stream()
                .flatMap(tracker -> tracker.violations().stream())
                .toList();
    }

    void close() throws Exception {
        sending = false;
        closed = true;
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }
}
