package io.argosy.chaos.load;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.AtomicSend;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.RebalanceListener;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs the chaos consumers that use the Argosy Java client, one per consumer group. */
final class ArgosyChaosConsumers {

    private static final Duration INVISIBLE_DURATION = Duration.ofSeconds(15);
    private static final long RETRY_MILLIS = 50;
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
    private static final long COMMIT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SEEK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ArgosyClient client;
    private final DeliveryEventRecorder recorder;
    private final long readerId;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** @param process the process number, unique within the run */
    ArgosyChaosConsumers(ArgosyClient client, DeliveryEventRecorder recorder, int process) {
        this.client = client;
        this.recorder = recorder;
        this.readerId = process;
    }

    /** Starts consumers that run until the process exits. Consumer groups meant for other clients are ignored. */
    void join(Set<ChaosConsumerGroup> groups, long seed) {
        for (ChaosConsumerGroup group : groups) {
            Random random = new Random(seed ^ group.groupName().hashCode());
            switch (group) {
                case SIMPLE -> start(() -> runSimpleConsumer(random));
                case PUSHED -> startPushConsumer(group, 20, random);
                case ORDERED -> startPushConsumer(group, 50, random);
                case REFUSING -> startPushConsumer(group, 1, random);
                case SHARED -> start(this::startSubscribingPullConsumer);
                case SEEKING -> start(() -> runSeekingConsumer(random));
                case PROCESSING -> start(() -> runAtomicAckConsumer(random));
                case OFFICIAL, OFFICIAL_ORDERED, OFFICIAL_SIMPLE, NODE_ORDERED, NODE_SIMPLE, STUCK -> {}
            }
        }
    }

    private void start(Runnable task) {
        threads.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                LoadMain.fail(e);
            }
        });
    }

    /** Starts a push consumer that fails at random, on average once in {@code failsOf} deliveries. */
    private void startPushConsumer(ChaosConsumerGroup group, int failsOf, Random random) {
        client.pushConsumer(group.groupName())
                .subscribe(group.topic().topicName())
                .concurrency(group == ChaosConsumerGroup.ORDERED ? 16 : 4)
                .listener(message -> {
                    OptionalLong id = recorder.recordDelivery(group, message.body(), 0);
                    synchronized (random) {
                        if (random.nextInt(failsOf) == 0) {
                            id.ifPresent(known -> recorder.recordProcessingFailure(group, known));
                            return ConsumeResult.FAILURE;
                        }
                    }
                    id.ifPresent(known -> recorder.recordAckStart(group, known));
                    return ConsumeResult.SUCCESS;
                })
                .build();
    }

    /** Pauses briefly after a client error, such as one caused by a failover. */
    private static void repeat(Runnable step) {
        while (true) {
            try {
                step.run();
            } catch (ArgosyException e) {
                PollingWaiter.pause(RETRY_MILLIS);
            }
        }
    }

    static SimpleConsumer simpleConsumer(ArgosyClient client, ChaosConsumerGroup group) {
        return client.simpleConsumer(group.groupName())
                .subscribe(group.topic().topicName())
                .awaitDuration(Duration.ofSeconds(2))
                .build();
    }

    private void runSimpleConsumer(Random random) {
        try (SimpleConsumer consumer = simpleConsumer(client, ChaosConsumerGroup.SIMPLE)) {
            repeat(() -> receiveBatch(consumer, random));
        }
    }

    /** Leaves one message in twenty unacknowledged, so that the broker must redeliver it. */
    private void receiveBatch(SimpleConsumer consumer, Random random) {
        long requestedNanos = System.nanoTime();
        List<ReceivedMessage> done = new ArrayList<>();
        List<Long> ids = new ArrayList<>();
        for (ReceivedMessage message : consumer.receive(32, INVISIBLE_DURATION)) {
            OptionalLong id = recorder.recordDelivery(ChaosConsumerGroup.SIMPLE, message.body(), requestedNanos);
            if (id.isPresent() && random.nextInt(20) > 0) {
                done.add(message);
                ids.add(id.getAsLong());
            }
        }
        if (!done.isEmpty()) {
            long startNanos = System.nanoTime();
            consumer.ack(done);
            long nowNanos = System.nanoTime();
            ids.forEach(
                    id -> recorder.add(HistoryEvent.acknowledged(ChaosConsumerGroup.SIMPLE, id, startNanos, nowNanos)));
        }
    }

    private void runAtomicAckConsumer(Random random) {
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer = simpleConsumer(client, ChaosConsumerGroup.PROCESSING)) {
            repeat(() -> consumer.receive(8, INVISIBLE_DURATION)
                    .forEach(message -> ackAndForwardAtomically(producer, message, random)));
        }
    }

    /**
     * Acknowledges a message and sends a copy to the results topic in one atomic operation. Occasionally sleeps first,
     * until the broker may redeliver the message, so that two consumers compete to process it.
     */
    private static void ackAndForwardAtomically(Producer producer, ReceivedMessage message, Random random) {
        if (random.nextInt(500) == 0) {
            LockSupport.parkNanos(INVISIBLE_DURATION.toNanos());
        }
        AtomicSend step = producer.atomicSend()
                .acknowledge(ChaosConsumerGroup.PROCESSING.groupName(), message)
                .add(Message.of(ChaosConsumerGroup.RESULTS_TOPIC, message.body()));
        try {
            var _ = step.send();
        } catch (ArgosyException.UnknownOutcome e) {
            // The send may or may not have succeeded. Sending the same atomic operation again cannot apply it twice.
            var _ = step.send();
        }
    }

    private static int queueKey(QueueRef queue) {
        return ChaosTopic.MAIN.queueKey(queue.queueId());
    }

    private void recordReceived(ChaosConsumerGroup group, List<ReceivedMessage> messages) {
        for (ReceivedMessage message : messages) {
            recorder.add(HistoryEvent.polled(group, readerId, queueKey(message.queue()), message.queueOffset()));
            recorder.recordDelivery(group, message.body(), 0);
        }
    }

    private final class AssignmentRecorder implements RebalanceListener {
        private final PullConsumer[] consumer = new PullConsumer[1];
        private long requestedNanos;

        @Override
        public void assigned(Set<QueueRef> queues) {
            for (QueueRef queue : queues) {
                long offset = consumer[0].position(queue);
                recorder.add(HistoryEvent.resumedAtOffset(
                        ChaosConsumerGroup.SHARED, queueKey(queue), offset, requestedNanos));
                recorder.add(HistoryEvent.readStarted(ChaosConsumerGroup.SHARED, readerId, queueKey(queue), offset));
            }
        }
    }

    private void startSubscribingPullConsumer() {
        AssignmentRecorder resuming = new AssignmentRecorder();
        try (PullConsumer consumer = client.pullConsumer(ChaosConsumerGroup.SHARED.groupName())
                .rebalanceListener(resuming)
                .build()) {
            resuming.consumer[0] = consumer;
            boolean subscribed = false;
            long polledNanos = System.nanoTime();
            long committedNanos = System.nanoTime();
            while (true) {
                try {
                    if (!subscribed) {
                        consumer.subscribe(ChaosTopic.MAIN.topicName());
                        subscribed = true;
                    }
                    // Record when the consumer asked the broker for its committed offsets. The exact time is unknown,
                    // and the checker needs a lower bound. The request may have been sent during the previous poll, so
                    // use the start of that poll.
                    resuming.requestedNanos = polledNanos;
                    polledNanos = System.nanoTime();
                    recordReceived(ChaosConsumerGroup.SHARED, consumer.poll(POLL_TIMEOUT));
                    if (System.nanoTime() - committedNanos > COMMIT_INTERVAL_NANOS) {
                        committedNanos = System.nanoTime();
                        commit(consumer);
                    }
                } catch (ArgosyException | IllegalStateException e) {
                    // For example, a queue was just reassigned to another consumer.
                    PollingWaiter.pause(RETRY_MILLIS);
                }
            }
        }
    }

    private void commit(PullConsumer consumer) {
        for (QueueRef queue : consumer.assigned()) {
            long offset = consumer.position(queue);
            consumer.commit(queue, offset);
            recorder.add(HistoryEvent.offsetCommitted(
                    ChaosConsumerGroup.SHARED, queueKey(queue), offset, System.nanoTime()));
        }
    }

    /** Reads all queues of the main topic, and periodically seeks to a random recent offset in one of them. */
    private void runSeekingConsumer(Random random) {
        try (PullConsumer consumer =
                client.pullConsumer(ChaosConsumerGroup.SEEKING.groupName()).build()) {
            long soughtNanos = System.nanoTime();
            while (true) {
                try {
                    if (consumer.assigned().isEmpty()) {
                        for (QueueRef queue : client.queues(ChaosTopic.MAIN.topicName())) {
                            assignOrSeek(consumer, queue, consumer.endOffset(queue), true);
                        }
                    }
                    if (System.nanoTime() - soughtNanos > SEEK_INTERVAL_NANOS) {
                        soughtNanos = System.nanoTime();
                        QueueRef queue = List.copyOf(consumer.assigned())
                                .get(random.nextInt(consumer.assigned().size()));
                        long begin = consumer.beginningOffset(queue);
                        long end = consumer.endOffset(queue);
                        assignOrSeek(consumer, queue, Math.max(begin, end - random.nextInt(1_000)), false);
                    }
                    recordReceived(ChaosConsumerGroup.SEEKING, consumer.poll(POLL_TIMEOUT));
                } catch (ArgosyException e) {
                    PollingWaiter.pause(RETRY_MILLIS);
                }
            }
        }
    }

    private void assignOrSeek(PullConsumer consumer, QueueRef queue, long offset, boolean first) {
        if (first) {
            consumer.assign(queue, offset);
        } else {
            consumer.seek(queue, offset);
        }
        recorder.add(HistoryEvent.readStarted(ChaosConsumerGroup.SEEKING, readerId, queueKey(queue), offset));
    }
}
