package io.argosy.chaos.flood;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.history.FloodHistoryChecker;
import io.argosy.chaos.history.FloodHistoryChecker.Position;
import io.argosy.chaos.history.TestMessageBody;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SendReceipt;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The producers of scenario S17. One thread floods a topic, and another sends to the two quiet topics in proportion to
 * the flood's progress, so that their messages are spread over all five fills of the log.
 */
final class FloodWorkload implements AutoCloseable {

    static final String FLOOD_TOPIC = "clicks";
    /** The quiet topic with default settings. */
    static final String QUIET_TOPIC = "payments";
    /** The quiet topic with {@code --when-full refuse} and a reserve. */
    static final String RESERVED_SPACE_TOPIC = "ledger";

    static final int QUEUES = 4;
    static final int TIMES_TO_FILL_LOG = 5;
    static final long LOG_BYTES = 64 << 20;
    static final long RESERVED_SPACE_BYTES = 2 << 20;

    /**
     * The number of rounds of quiet messages. A round sends about 5 KiB to {@link #QUIET_TOPIC}, 1.5 MiB in total. That is
     * less than half of the unreserved part of the 6.4 MiB that small backlogs keep, so the topic is protected however large the flood is.
     * The messages to {@link #RESERVED_SPACE_TOPIC} add up to 1.5 times the reserve.
     */
    private static final int QUIET_TOPIC_SEND_ROUNDS = 300;

    private static final int QUIET_TOPIC_BURST_MESSAGES_MAX = 9;
    private static final int QUIET_TOPIC_BODY_BYTES = 1 << 10;
    private static final int RESERVED_TOPIC_BODY_BYTES = 10 << 10;
    private static final int FLOOD_BODY_BYTES = 32 << 10;

    private final ProcessCluster cluster;
    private final FloodHistoryChecker checker;
    private final SplittableRandom random;
    private final Producer producer;
    private final RetryingSender reservedTopicSender;
    private final AtomicLong messageIdCounter = new AtomicLong();
    private final AtomicLong floodMessageCount = new AtomicLong();
    private CompletableFuture<Void> floodTask = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> quietTopicSendTask = CompletableFuture.completedFuture(null);
    private volatile boolean stopping;

    FloodWorkload(ProcessCluster cluster, ArgosyClient client, FloodHistoryChecker checker, SplittableRandom random) {
        this.cluster = cluster;
        this.checker = checker;
        this.random = random;
        this.producer =
                client.producer().deliveryTimeout(Duration.ofSeconds(50)).build();
        this.reservedTopicSender = new RetryingSender(cluster, checker, RESERVED_SPACE_TOPIC);
    }

    /** Sends a message to every queue of the quiet topics. */
    void sendFirstMessages() {
        sendBurst(QUEUES);
        for (int queue = 0; queue < QUEUES; queue++) {
            sendToReservedSpaceTopic(queue);
        }
    }

    /** @param rate the maximum number of flood messages per second */
    void start(int rate) {
        floodTask = runInThread("flood", () -> sendFloodMessages(rate));
        quietTopicSendTask = runInThread("quiet", this::sendToQuietTopic);
    }

    private static CompletableFuture<Void> runInThread(String name, Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task, name).start());
    }

    /** Returns the acknowledged bytes of the flood as a multiple of the log limit. */
    double logFillRatio() {
        return (double) floodMessageCount.get() * FLOOD_BODY_BYTES / LOG_BYTES;
    }

    long floodMessageCount() {
        return floodMessageCount.get();
    }

    /** Waits until the flood has filled the log so many times. Throws if a sender has failed or the flood stalls. */
    void awaitLogFilledTimes(double wanted) {
        while (logFillRatio() < wanted) {
            long before = floodMessageCount.get();
            PollingWaiter.await("a message of the flood is accepted", () -> {
                floodTask.getNow(null);
                quietTopicSendTask.getNow(null);
                return floodMessageCount.get() > before;
            });
        }
    }

    /** Waits for the last quiet message, and then stops the flood. */
    void finish() {
        quietTopicSendTask.join();
        stopping = true;
        floodTask.join();
    }

    private void sendFloodMessages(int rate) {
        try (RetryingSender sender = new RetryingSender(cluster, checker, FLOOD_TOPIC)) {
            while (!stopping) {
                long nextNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1) / rate;
                long id = messageIdCounter.incrementAndGet();
                if (sender.send(id, (int) (id % QUEUES), FLOOD_BODY_BYTES).isPresent()) {
                    floodMessageCount.incrementAndGet();
                }
                PollingWaiter.pause(TimeUnit.NANOSECONDS.toMillis(nextNanos - System.nanoTime()));
            }
        }
    }

    private void sendToQuietTopic() {
        for (int round = 0; round < QUIET_TOPIC_SEND_ROUNDS; round++) {
            double dueAtFills = (double) TIMES_TO_FILL_LOG * round / QUIET_TOPIC_SEND_ROUNDS;
            PollingWaiter.await("the flood continues", () -> stopping || logFillRatio() >= dueAtFills);
            if (stopping) {
                return;
            }
            sendBurst(1 + random.nextInt(QUIET_TOPIC_BURST_MESSAGES_MAX));
            sendToReservedSpaceTopic(random.nextInt(QUEUES));
        }
    }

    /** Sends several messages at once with the Argosy Java client, so that queues share log entries. */
    private void sendBurst(int count) {
        Map<Long, CompletableFuture<SendReceipt>> receipts = new LinkedHashMap<>();
        int firstQueue = random.nextInt(QUEUES);
        for (int i = 0; i < count; i++) {
            long id = messageIdCounter.incrementAndGet();
            receipts.put(
                    id,
                    producer.sendAsync(Message.builder(QUIET_TOPIC, TestMessageBody.of(id, QUIET_TOPIC_BODY_BYTES))
                            .queueIndex((firstQueue + i) % QUEUES)
                            .build()));
        }
        receipts.forEach((id, future) -> {
            SendReceipt receipt = future.join();
            checker.onAcknowledged(
                    QUIET_TOPIC,
                    id,
                    QUIET_TOPIC_BODY_BYTES,
                    new Position(receipt.queue().queueId(), receipt.queueOffset()));
        });
    }

    private void sendToReservedSpaceTopic(int queue) {
        long id = messageIdCounter.incrementAndGet();
        reservedTopicSender
                .send(id, queue, RESERVED_TOPIC_BODY_BYTES)
                .ifPresent(offset -> checker.onAcknowledged(
                        RESERVED_SPACE_TOPIC, id, RESERVED_TOPIC_BODY_BYTES, new Position(queue, offset)));
    }

    /** Tries to send one more message to the topic with the reserve, which no consumer group is expected to read. */
    boolean isReservedTopicWritable() {
        OptionalLong offset =
                reservedTopicSender.send(messageIdCounter.incrementAndGet(), 0, RESERVED_TOPIC_BODY_BYTES);
        return offset.isPresent();
    }

    @Override
    public void close() {
        stopping = true;
        // Failures of the senders were already thrown to the caller, or follow from the failure that ends the run.
        CompletableFuture.allOf(floodTask, quietTopicSendTask)
                .exceptionally(failure -> null)
                .join();
        reservedTopicSender.close();
        producer.close();
    }
}
