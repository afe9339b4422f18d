package io.argosy.chaos.soak;

import io.argosy.chaos.ClientProgram;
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
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.rocketmq.client.apis.ClientException;

/** The producers and consumers of a soak test. Each topic has one tracker. */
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
    private Optional<ClientProgram> remotingProgram = Optional.empty();
    private volatile boolean sending = true;
    private volatile boolean closed;

    interface Step {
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
        MessageTracker tracker = createTopic("argosy", ORDERING_KEY_COUNT, "normal");
        String topic = tracker.topic();
        startPushConsumer(tracker, topic);
        Producer producer = client.producer().build();
        sendSequentially(tracker, number -> producer.send(Message.of(topic, body(number))));
    }

    void startGrpcClients() throws ClientException {
        MessageTracker tracker = createTopic("grpc", ORDERING_KEY_COUNT, "fifo");
        String topic = tracker.topic();
        var factory = new RocketMqClientFactory(cluster.endpoints(), false, Duration.ofSeconds(30));
        LongConsumer consumed = tracker.addConsumerGroup(topic, true);
        // This consumer ends with the process, because closing it waits for its long polls.
        factory.pushConsumer(topic, topic, message -> {
            consumed.accept(messageNumberOf(message.getBody()));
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
        MessageTracker tracker = createTopic("remoting", ORDERING_KEY_COUNT, "normal");
        LongConsumer consumed = tracker.addConsumerGroup("remoting", true);
        // The program begins each send after the previous acknowledgement, and retries a failed send.
        tracker.beginSend();
        Path directory = cluster.directory();
        ProcessBuilder command =
                RemotingProgramCommand.processBuilder(home, directory, cluster.endpoints(), "-Dpause=" + PAUSE_MILLIS);
        ClientProgram program = new ClientProgram(command, directory.resolve("logs/remoting-client.log"), words -> {
            switch (words[0]) {
                case "> acked" -> {
                    tracker.beginSend();
                    tracker.onSendAcked();
                }
                case "> stopped" -> tracker.cancelSend();
                case "> got" -> consumed.accept(Long.parseLong(words[2].substring("key0-".length())));
                case "> refused", "> failed" -> tracker.reportAnomaly("client errors", String.join(" ", words));
                default -> {}
            }
        });
        resources.push(program);
        remotingProgram = Optional.of(program);
        var _ = program.output()
                .whenComplete((nothing, failure) ->
                        tracker.reportAnomaly("client errors", Objects.toString(failure, "the client has exited")));
        program.sendCommand("orderly", "remoting", "remoting");
        program.sendCommand("load", "ordered", "remoting", "remoting");
    }

    /** Starts the main load, whose rate rises linearly during the first {@code rampSeconds}. */
    void startMainLoad(int queues, int rate, double rampSeconds, boolean unread) {
        MessageTracker tracker = createTopic(MAIN_TOPIC, queues, "normal");
        if (!unread) {
            startPullConsumer(tracker);
            startPushConsumer(tracker, "main-push");
        }
        Producer producer = client.producer()
                .linger(Duration.ofMillis(5))
                .buffer(64 << 20, Duration.ofSeconds(30))
                .build();
        long startNanos = System.nanoTime();
        senders.add(startLoopThread(tracker, () -> sending, () -> {
            long number = tracker.beginSend();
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
                }

                @Override
                public void failed(ArgosyException failure) {
                    tracker.onSendFailed(number, failure);
                }
            });
        }));
    }

    /** Measures a new push consumer on the retained messages of the main topic. Call this after {@link #finish}. */
    StalledConsumerHeap measureStalledConsumer() {
        return StalledConsumerHeap.measure(client, MAIN_TOPIC);
    }

    private void startPushConsumer(MessageTracker tracker, String group) {
        LongConsumer consumed = tracker.addConsumerGroup(group, false);
        resources.push(client.pushConsumer(group)
                .subscribe(tracker.topic())
                .listener(message -> {
                    consumed.accept(messageNumberOf(message.bodyBuffer()));
                    return ConsumeResult.SUCCESS;
                })
                .build());
    }

    private void startPullConsumer(MessageTracker tracker) {
        LongConsumer consumed = tracker.addConsumerGroup(tracker.topic(), true);
        PullConsumer consumer = client.pullConsumer(tracker.topic()).build();
        consumer.assignTopic(tracker.topic());
        startLoopThread(tracker, () -> !closed, () -> {
            long commitNanos = System.nanoTime() + Duration.ofSeconds(1).toNanos();
            while (System.nanoTime() - commitNanos < 0) {
                consumer.poll(Duration.ofMillis(200))
                        .forEach(message -> consumed.accept(messageNumberOf(message.bodyBuffer())));
            }
            consumer.commit();
        });
    }

    private MessageTracker createTopic(String topic, int queues, String type) {
        cluster.runCli("topic", "create", topic, "--queues=" + queues, "--type=" + type);
        return track(topic, queues);
    }

    /** Returns a new tracker for a topic that exists. */
    MessageTracker track(String topic, int queues) {
        MessageTracker tracker = new MessageTracker(topic, queues);
        trackers.add(tracker);
        return tracker;
    }

    /** Repeats a send until {@link #finish}. {@link #close} closes the producer. */
    void sendRepeatedly(MessageTracker tracker, AutoCloseable producer, Step send) {
        resources.push(producer);
        senders.add(startLoopThread(tracker, () -> sending, send));
    }

    /** Repeats a poll until {@link #close}, which then closes the consumer. */
    void consumeRepeatedly(MessageTracker tracker, AutoCloseable consumer, Step poll) {
        resources.push(consumer);
        resources.push(startLoopThread(tracker, () -> !closed, poll)::join);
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

    byte[] body(long number) {
        return ByteBuffer.wrap(bodyTemplate.clone()).putLong(number).array();
    }

    /** Returns the number in a message body, or -1 if the body is corrupt. */
    long messageNumberOf(ByteBuffer body) {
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
        remotingProgram.ifPresent(program -> program.sendCommand("stop"));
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
