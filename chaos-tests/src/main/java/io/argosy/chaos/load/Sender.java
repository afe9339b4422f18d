package io.argosy.chaos.load;

import io.argosy.chaos.history.Body;
import io.argosy.chaos.history.Fact;
import io.argosy.chaos.history.FactLog;
import io.argosy.chaos.history.RunTopic;
import io.argosy.chaos.history.Sort;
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
final class Sender implements AutoCloseable {

    /** The number of message groups in use at a time. It is small so that each group has messages queued. */
    private static final int GROUPS = 40;

    /**
     * The approximate number of messages per message group before the sender moves on, if more groups are configured.
     */
    private static final int MESSAGES_OF_GROUP = 6;

    private static final int DELAY_MILLIS_MAX = 5_000;
    private static final int TOGETHER_MAX = 4;
    private static final long SETTLE_SECONDS = 120;

    private final Sending sending;
    private final int producer;
    private final FactLog facts;
    private final Random random;
    private final List<Sort> mix;
    private final ScheduledExecutorService pace = Executors.newSingleThreadScheduledExecutor();
    /**
     * The message groups with a send in flight. They get no further message until it completes, so the order is known.
     */
    private final Set<Integer> busy = ConcurrentHashMap.newKeySet();
    /** Counts the sends in flight, plus one party for this object. */
    private final Phaser open = new Phaser(1);

    private final int messageGroups;

    private int next;
    private int sequences;
    private volatile boolean silent;

    /**
     * @param producer the producer number, unique within the run
     * @param wanted the message kinds to send, as far as the client supports them
     * @param rate the number of messages per second
     * @param messageGroups the total number of message groups
     */
    Sender(Sending sending, int producer, FactLog facts, Random random, Set<Sort> wanted, int rate, int messageGroups) {
        this.sending = sending;
        this.producer = producer;
        this.facts = facts;
        this.random = random;
        this.mix = mix(sending.sorts(), wanted);
        this.messageGroups = messageGroups;
        var unused =
                pace.scheduleAtFixedRate(this::sendOrEnd, 0, TimeUnit.SECONDS.toNanos(1) / rate, TimeUnit.NANOSECONDS);
    }

    /**
     * Returns a list in which each message kind appears according to its percentage. Plain messages make up the
     * remainder.
     */
    private static List<Sort> mix(Set<Sort> possible, Set<Sort> wanted) {
        if (wanted.size() == 1) {
            return List.copyOf(wanted);
        }
        List<Sort> mix = new ArrayList<>();
        for (Sort sort : possible) {
            int share = switch (sort) {
                case SEQUENCE -> 20;
                case LATER, HALF -> 8;
                case TOGETHER -> 5;
                case FAILING -> 1;
                case ORDERED, PLAIN, PASSING, STUCK, WAITING -> 0;
            };
            for (int i = 0; i < share && wanted.contains(sort); i++) {
                mix.add(sort);
            }
        }
        Sort plain = possible.contains(Sort.ORDERED) ? Sort.ORDERED : Sort.PLAIN;
        while (mix.size() < 100) {
            mix.add(plain);
        }
        return mix;
    }

    private void sendOrEnd() {
        try {
            if (!silent) {
                send();
            }
        } catch (RuntimeException e) {
            LoadMain.fail(e);
        }
    }

    private void send() {
        Sort sort = mix.get(random.nextInt(mix.size()));
        int size = 20 + random.nextInt(random.nextInt(50) == 0 ? 100_000 : 1_000);
        switch (sort) {
            case ORDERED, PLAIN -> {
                long id = begin(sort, 0, 0);
                placed(id, sending.toQueue(producer % RunTopic.MAIN.queues(), Body.of(id, size)), () -> {});
            }
            case SEQUENCE -> {
                int group = (sequences++ / MESSAGES_OF_GROUP + random.nextInt(GROUPS)) % messageGroups;
                if (busy.add(group)) {
                    long id = begin(sort, group, 0);
                    placed(id, sending.toGroup(producer + "-" + group, Body.of(id, size)), () -> busy.remove(group));
                }
            }
            case FAILING -> {
                long id = begin(sort, 0, 0);
                placed(id, sending.toFail(Body.of(id, size)), () -> {});
            }
            case LATER -> later(size);
            case HALF -> half(size);
            case TOGETHER -> together(size);
            case PASSING, STUCK, WAITING -> throw new IllegalStateException("not sent here");
        }
    }

    private long begin(Sort sort, long tag, long dueMillis) {
        open.register();
        long id = (long) producer << 32 | next++;
        facts.add(Fact.sent(id, sort, tag, System.nanoTime(), dueMillis));
        return id;
    }

    private void placed(long id, CompletableFuture<Sending.Place> send, Runnable done) {
        ended(id, send, place -> stored(id, place), done);
    }

    private void stored(long id, Sending.Place place) {
        long now = System.nanoTime();
        facts.add(place.queue() < 0 ? Fact.stored(id, now) : Fact.stored(id, place.queue(), place.offset(), now));
    }

    private <T> void ended(long id, CompletableFuture<T> call, Consumer<T> good, Runnable done) {
        var unused = call.whenComplete((result, failure) -> {
            long now = System.nanoTime();
            if (failure == null) {
                good.accept(result);
            } else {
                facts.add(sending.nothingHappened(failure) ? Fact.never(id, now) : Fact.unknown(id, now));
            }
            done.run();
            open.arriveAndDeregister();
        });
    }

    private void later(int size) {
        Instant due = Instant.ofEpochMilli(System.currentTimeMillis() + random.nextInt(DELAY_MILLIS_MAX));
        boolean recalls = random.nextInt(10) == 0;
        long id = begin(Sort.LATER, 0, due.toEpochMilli());
        ended(
                id,
                sending.later(due, Body.of(id, size)),
                waiting -> {
                    if (recalls) {
                        recall(id, waiting);
                    } else {
                        facts.add(Fact.stored(id, System.nanoTime()));
                    }
                },
                () -> {});
    }

    private void recall(long id, Sending.Waiting waiting) {
        open.register();
        var unused = waiting.recall().whenComplete((recalled, failure) -> {
            long now = System.nanoTime();
            if (failure != null) {
                facts.add(Fact.unsure(id, now));
            } else {
                facts.add(recalled ? Fact.never(id, now) : Fact.stored(id, now));
            }
            open.arriveAndDeregister();
        });
    }

    private void half(int size) {
        long id = begin(Sort.HALF, 0, 0);
        ended(id, sending.half(Body.of(id, size)), half -> end(id, half), () -> {});
    }

    private void end(long id, Sending.Half half) {
        open.register();
        boolean commits = Body.commits(id);
        if (commits) {
            facts.add(Fact.ending(id, System.nanoTime()));
        }
        var unused = half.end(commits).whenComplete((nothing, failure) -> {
            long now = System.nanoTime();
            // Even if the commit or rollback failed, a transaction status check produces the same outcome.
            facts.add(commits ? Fact.stored(id, now) : Fact.never(id, now));
            open.arriveAndDeregister();
        });
    }

    private void together(int size) {
        int count = 2 + random.nextInt(TOGETHER_MAX - 1);
        int tag = next;
        List<Long> ids = new ArrayList<>();
        List<byte[]> bodies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long id = begin(Sort.TOGETHER, tag, 0);
            ids.add(id);
            bodies.add(Body.of(id, size / count));
        }
        CompletableFuture<List<Sending.Place>> send = sending.together(bodies);
        for (int i = 0; i < count; i++) {
            int index = i;
            placed(ids.get(i), send.thenApply(places -> places.get(index)), () -> {});
        }
    }

    /** Pauses or resumes sending. */
    void silence(boolean on) {
        silent = on;
    }

    /** Stops sending and waits until all sends have completed. */
    void settle() throws InterruptedException {
        pace.shutdown();
        if (!pace.awaitTermination(SETTLE_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("a send does not return");
        }
        int phase = open.arrive();
        try {
            open.awaitAdvanceInterruptibly(phase, SETTLE_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException(open.getUnarrivedParties() + " sends have no outcome", e);
        }
    }

    @Override
    public void close() {
        pace.shutdownNow();
        sending.close();
    }
}
