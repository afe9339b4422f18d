package io.argosy.benchmarks;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;

/**
 * The load of the reserve pool benchmark: one producer that floods a topic with random 1 KiB bodies. On request, it
 * sends a part of its messages to a quiet topic instead, so that the total rate stays the same. Neither topic has a
 * consumer group, so all messages are unread.
 */
final class ReserveBenchmarkLoad implements AutoCloseable {

    static final int BODY_BYTES = 1024;

    private static final String FLOOD_TOPIC = "flood";
    private static final int QUEUES = 4;

    /** The quiet topic gets one of this many messages, so that a full pool spans most of the log. */
    private static final int SENDS_PER_QUIET_TOPIC_MESSAGE = 8;

    private final LoadStatistics statistics = new LoadStatistics();
    private final AtomicLong quietTopicMessagesLeft = new AtomicLong();
    private final Driver driver;
    private final Driver.Sender sender;
    private final LoadGenerator generator;
    private volatile String quietTopic = FLOOD_TOPIC;

    ReserveBenchmarkLoad(ScriptedCluster cluster, double megabytesPerSecond) throws Exception {
        driver = cluster.openDriver();
        createTopic(FLOOD_TOPIC);
        sender = new DivertingSender(driver.sender());
        generator = LoadGenerator.start(
                LoadGenerator.LoadProfile.paced(
                        SendTargetSelector.of(FLOOD_TOPIC, QUEUES), BODY_BYTES, megabytesPerSecond * 1e6 / BODY_BYTES),
                List.of(sender),
                statistics);
    }

    void createTopic(String topic) throws Exception {
        driver.createTopic(topic, QUEUES);
    }

    /** Starts to send bodies of this total size to the topic. */
    void divertSendsToTopic(String topic, long bytes) {
        quietTopic = topic;
        quietTopicMessagesLeft.set(bytes / BODY_BYTES);
    }

    /** Returns the bytes of the acknowledged bodies. Throws if a send has failed, because it has no latency. */
    long acknowledgedBytes() throws IOException {
        if (statistics.firstFailure().isPresent()) {
            throw new IOException(
                    statistics.failedCount() + " sends have failed",
                    statistics.firstFailure().get());
        }
        return statistics.completedCount() * BODY_BYTES;
    }

    /** Returns the latencies since the last call, in nanoseconds. The result is valid until the next call. */
    Histogram takeLatencies() {
        return statistics.takeLatencies();
    }

    @Override
    public void close() throws IOException {
        generator.stop();
        try (driver) {
            sender.close();
        }
    }

    /** Only the generator's one thread calls {@link #send}. */
    private final class DivertingSender implements Driver.Sender {

        private final Driver.Sender target;
        private long sentCount;

        DivertingSender(Driver.Sender target) {
            this.target = target;
        }

        @Override
        public void send(String topic, int queue, byte[] body, Driver.Completion completion) throws Exception {
            boolean quiet =
                    ++sentCount % SENDS_PER_QUIET_TOPIC_MESSAGE == 0 && quietTopicMessagesLeft.getAndDecrement() > 0;
            target.send(quiet ? quietTopic : topic, queue, body, completion);
        }

        @Override
        public void sendAndWait(String topic, byte[] body) throws Exception {
            target.sendAndWait(topic, body);
        }

        @Override
        public void flush() throws Exception {
            target.flush();
        }

        @Override
        public void close() throws IOException {
            target.close();
        }
    }
}
