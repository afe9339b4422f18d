package io.argosy.chaos.load;

import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.chaos.history.HistoryEventWriter;
import io.argosy.chaos.history.TestMessageBody;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Sends a mix of message kinds at a fixed rate and records the outcome of each send. */
final class ChaosMessageGenerator {

    /** The message groups in use at a time. They are few, so that messages queue up within each. */
    private static final int ACTIVE_MESSAGE_GROUPS = 40;

    /**
     * The approximate number of messages sent to one FIFO message group (ordering key) before the generator moves on to
     * a new key. This applies only if the test uses more than {@code ACTIVE_MESSAGE_GROUPS} keys in total.
     */
    private static final int MESSAGES_PER_GROUP = 6;

    private static final int DELAY_MILLIS_MAX = 5_000;
    private static final int MESSAGES_PER_ATOMIC_SEND_MAX = 4;
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 120;

    /** The sends in flight, in seconds' worth of messages, above which the generator slows down. */
    private static final int BACKLOG_SECONDS_MAX = 2;

    private static final int SLOWDOWN_FACTOR = 10;

    private final ChaosProducer client;
    private final int producerId;
    private final HistoryEventWriter history;
    private final Random random;
    private final List<ChaosMessageKind> weightedKinds;
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    /**
     * The FIFO message groups that have a send in flight. The generator sends nothing more to such a group until that
     * send completes, so that the expected order of the group's messages is known.
     */
    private final Set<Integer> busyMessageGroups = ConcurrentHashMap.newKeySet();
    /** Lets shutdown wait for the sends in flight. The initial party is the generator itself. */
    private final Phaser inFlightSends = new Phaser(1);

    private final int messageGroups;

    private final int backlogMax;
    private long throttledTicks;
    private int nextSequence;
    private int fifoSendCount;
    private volatile boolean paused;

    /**
     * @param producerId the producer number, unique within the run
     * @param wanted the message kinds to send, as far as the client supports them
     * @param rate the number of messages per second
     * @param messageGroups the total number of message groups
     */
    ChaosMessageGenerator(
            ChaosProducer client,
            int producerId,
            HistoryEventWriter history,
            Random random,
            Set<ChaosMessageKind> wanted,
            int rate,
            int messageGroups) {
        this.client = client;
        this.producerId = producerId;
        this.history = history;
        this.random = random;
        this.weightedKinds = weightedMessageKinds(client.supportedKinds(), wanted);
        this.messageGroups = messageGroups;
        this.backlogMax = BACKLOG_SECONDS_MAX * rate;
        var _ = scheduler.scheduleAtFixedRate(
                this::sendNextOrExitOnError, 0, TimeUnit.SECONDS.toNanos(1) / rate, TimeUnit.NANOSECONDS);
    }

    /**
     * Returns a list from which the kind of each message is drawn at random. Each kind is repeated in proportion to its
     * share of the traffic, and ordinary messages fill the list up to 100 entries.
     */
    private static List<ChaosMessageKind> weightedMessageKinds(
            Set<ChaosMessageKind> possible, Set<ChaosMessageKind> wanted) {
        if (wanted.size() == 1) {
            return List.copyOf(wanted);
        }
        List<ChaosMessageKind> mix = new ArrayList<>();
        for (ChaosMessageKind kind : possible) {
            int share = switch (kind) {
                case SEQUENCE -> 20;
                case LATER, HALF -> 8;
                case TOGETHER -> 5;
                case FAILING -> 1;
                case ORDERED, PLAIN, PASSING, STUCK, WAITING -> 0;
            };
            for (int i = 0; i < share && wanted.contains(kind); i++) {
                mix.add(kind);
            }
        }
        ChaosMessageKind plain =
                possible.contains(ChaosMessageKind.ORDERED) ? ChaosMessageKind.ORDERED : ChaosMessageKind.PLAIN;
        while (mix.size() < 100) {
            mix.add(plain);
        }
        return mix;
    }

    private void sendNextOrExitOnError() {
        try {
            // At the full rate, the retries of timed-out sends can keep a busy machine overloaded after a fault.
            // Some sends continue, so that every phase of a fault is tested.
            boolean backlogged = inFlightSends.getUnarrivedParties() > backlogMax;
            if (!paused && (!backlogged || ++throttledTicks % SLOWDOWN_FACTOR == 0)) {
                send();
            }
        } catch (RuntimeException e) {
            LoadMain.fail(e);
        }
    }

    private void send() {
        ChaosMessageKind kind = weightedKinds.get(random.nextInt(weightedKinds.size()));
        int size = 20 + random.nextInt(random.nextInt(50) == 0 ? 100_000 : 1_000);
        switch (kind) {
            case ORDERED, PLAIN -> {
                long id = startSend(kind, 0, 0);
                recordWhenStored(
                        id,
                        client.sendToQueue(producerId % ChaosTopic.MAIN.queues(), TestMessageBody.of(id, size)),
                        () -> {});
            }
            case SEQUENCE -> {
                int group =
                        (fifoSendCount++ / MESSAGES_PER_GROUP + random.nextInt(ACTIVE_MESSAGE_GROUPS)) % messageGroups;
                if (busyMessageGroups.add(group)) {
                    long id = startSend(kind, group, 0);
                    recordWhenStored(
                            id,
                            client.sendFifo(producerId + "-" + group, TestMessageBody.of(id, size)),
                            () -> busyMessageGroups.remove(group));
                }
            }
            case FAILING -> {
                long id = startSend(kind, 0, 0);
                recordWhenStored(id, client.sendPoisonMessage(TestMessageBody.of(id, size)), () -> {});
            }
            case LATER -> sendDelayed(size);
            case HALF -> sendHalfMessage(size);
            case TOGETHER -> sendAtomically(size);
            case PASSING, STUCK, WAITING -> throw new IllegalStateException("not sent here");
        }
    }

    private long startSend(ChaosMessageKind kind, long tag, long dueMillis) {
        inFlightSends.register();
        long id = (long) producerId << 32 | nextSequence++;
        history.add(HistoryEvent.sent(id, kind, tag, System.nanoTime(), dueMillis));
        return id;
    }

    private void recordWhenStored(long id, CompletableFuture<ChaosProducer.StoredLocation> send, Runnable done) {
        trackOutcome(id, send, location -> recordStored(id, location), done);
    }

    private void recordStored(long id, ChaosProducer.StoredLocation location) {
        long now = System.nanoTime();
        history.add(
                location.queue() < 0
                        ? HistoryEvent.stored(id, now)
                        : HistoryEvent.stored(id, location.queue(), location.offset(), now));
    }

    private <T> void trackOutcome(long id, CompletableFuture<T> call, Consumer<T> good, Runnable done) {
        var _ = call.whenComplete((result, failure) -> {
            long now = System.nanoTime();
            if (failure == null) {
                good.accept(result);
            } else {
                boolean notStored = client.isDefinitelyNotStored(failure);
                history.add(notStored ? HistoryEvent.notStored(id, now) : HistoryEvent.sendOutcomeUnknown(id, now));
            }
            done.run();
            inFlightSends.arriveAndDeregister();
        });
    }

    private void sendDelayed(int size) {
        Instant due = Instant.ofEpochMilli(System.currentTimeMillis() + random.nextInt(DELAY_MILLIS_MAX));
        boolean recalls = random.nextInt(10) == 0;
        long id = startSend(ChaosMessageKind.LATER, 0, due.toEpochMilli());
        trackOutcome(
                id,
                client.sendDelayed(due, TestMessageBody.of(id, size)),
                waiting -> {
                    if (recalls) {
                        recall(id, waiting);
                    } else {
                        history.add(HistoryEvent.stored(id, System.nanoTime()));
                    }
                },
                () -> {});
    }

    private void recall(long id, ChaosProducer.DelayedMessage waiting) {
        inFlightSends.register();
        var _ = waiting.recall().whenComplete((recalled, failure) -> {
            long now = System.nanoTime();
            if (failure != null) {
                history.add(HistoryEvent.recallOutcomeUnknown(id, now));
            } else {
                history.add(recalled ? HistoryEvent.notStored(id, now) : HistoryEvent.stored(id, now));
            }
            inFlightSends.arriveAndDeregister();
        });
    }

    private void sendHalfMessage(int size) {
        long id = startSend(ChaosMessageKind.HALF, 0, 0);
        trackOutcome(
                id, client.sendHalfMessage(TestMessageBody.of(id, size)), half -> endTransaction(id, half), () -> {});
    }

    private void endTransaction(long id, ChaosProducer.OpenTransaction half) {
        inFlightSends.register();
        boolean commits = TestMessageBody.shouldCommitTransaction(id);
        if (commits) {
            history.add(HistoryEvent.transactionCommitStarted(id, System.nanoTime()));
        }
        var _ = half.end(commits).whenComplete((nothing, failure) -> {
            long now = System.nanoTime();
            // Ignore a failure of the commit or rollback request. The broker then asks a producer for the transaction's
            // status, and gets the same decision.
            history.add(commits ? HistoryEvent.stored(id, now) : HistoryEvent.notStored(id, now));
            inFlightSends.arriveAndDeregister();
        });
    }

    private void sendAtomically(int size) {
        int count = 2 + random.nextInt(MESSAGES_PER_ATOMIC_SEND_MAX - 1);
        int tag = nextSequence;
        List<Long> ids = new ArrayList<>();
        List<byte[]> bodies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long id = startSend(ChaosMessageKind.TOGETHER, tag, 0);
            ids.add(id);
            bodies.add(TestMessageBody.of(id, size / count));
        }
        CompletableFuture<List<ChaosProducer.StoredLocation>> send = client.sendAtomically(bodies);
        for (int i = 0; i < count; i++) {
            int index = i;
            recordWhenStored(ids.get(i), send.thenApply(places -> places.get(index)), () -> {});
        }
    }

    void setPaused(boolean on) {
        paused = on;
    }

    /** Stops sending and waits until all sends have completed. */
    void stopAndAwait() throws InterruptedException {
        scheduler.shutdown();
        if (!scheduler.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("a send does not return");
        }
        int phase = inFlightSends.arrive();
        try {
            inFlightSends.awaitAdvanceInterruptibly(phase, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException(inFlightSends.getUnarrivedParties() + " sends have no outcome", e);
        }
    }
}
