package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.LoadGenerator;
import io.argosy.benchmarks.LoadStatistics;
import io.argosy.benchmarks.SendTargetSelector;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;

/**
 * One producer that sends random 1 KiB bodies at a fixed rate. On request, it sends a part of its messages to a quiet
 * topic instead, so that the total rate stays the same. No topic has a consumer group, so all messages are unread.
 */
final class FixedRateLoad implements AutoCloseable {

    static final String TOPIC = "fixed-rate";
    static final int BODY_BYTES = 1024;

    private static final int QUEUES = 4;

    /** The quiet topic gets one of this many messages, so that its backlog spans most of the log. */
    private static final int SENDS_PER_QUIET_TOPIC_MESSAGE = 8;

    private final LoadStatistics statistics = new LoadStatistics();
    private final AtomicLong quietTopicMessagesLeft = new AtomicLong();
    private final Driver driver;
    private final Driver.Sender sender;
    private Optional<LoadGenerator> generator = Optional.empty();
    private volatile String quietTopic = TOPIC;

    /** Creates the topic and the producer, without sending yet. */
    FixedRateLoad(MeasuredCluster cluster) throws Exception {
        driver = cluster.openDriver();
        driver.createTopic(TOPIC, QUEUES);
        sender = new DivertingSender(driver.sender());
    }

    FixedRateLoad start(double megabytesPerSecond) {
        generator = Optional.of(LoadGenerator.start(
                LoadGenerator.LoadProfile.paced(
                        new SendTargetSelector(List.of(TOPIC), QUEUES, false),
                        BODY_BYTES,
                        megabytesPerSecond * 1e6 / BODY_BYTES),
                List.of(sender),
                statistics));
        return this;
    }

    /** Creates a quiet topic, and starts to send bodies of this total size to it. */
    void divertSendsToNewTopic(String topic, long bytes) throws Exception {
        driver.createTopic(topic, QUEUES);
        quietTopic = topic;
        quietTopicMessagesLeft.set(bytes / BODY_BYTES);
    }

    /** Stops sending, and waits until the messages in flight are acknowledged. The load can then be started again. */
    void finish() throws Exception {
        generator.orElseThrow().finish();
        requireNoFailure();
    }

    /** Throws if any send has failed, because the latency results would omit it. */
    long acknowledgedCount() throws IOException {
        requireNoFailure();
        return statistics.completedCount();
    }

    void requireNoFailure() throws IOException {
        if (statistics.firstFailure().isPresent()) {
            throw new IOException(
                    statistics.failedCount() + " sends have failed",
                    statistics.firstFailure().get());
        }
    }

    /** Returns the latencies since the last call, in nanoseconds. */
    Histogram takeLatencies() {
        return statistics.takeLatencies().copy();
    }

    /** Stops sending new messages, without waiting for those that are in flight. */
    void stop() {
        generator.ifPresent(LoadGenerator::stop);
    }

    @Override
    public void close() throws IOException {
        stop();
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
