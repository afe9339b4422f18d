package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.NeedModel.Settings;
import io.argosy.broker.simulation.leader.OffsetConsumer.Absence;
import io.argosy.broker.simulation.leader.SpaceWorkload.Load;
import io.argosy.broker.state.topic.TopicLimits;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/** A topic whose clients make it hard to tell which messages are needed. A history of the theme {@code NEEDS} combines a few. */
enum NeedSituation {
    /** Many messages move to the dead-letter queue, and the consumer may stop afterwards. */
    DEAD_LETTERS,
    /** A few messages wait for a late retry, while the later ones are acknowledged. */
    RETRIES,
    /** A consumer group stays away beyond its expiry, alone or beside another one. */
    ABSENT_GROUP,
    /** A consumer group keeps up, so that only a reader without one notices the cuts. */
    REPLAYS,
    /** Transactions stay open while other sends fill the topic. */
    OPEN_TRANSACTIONS,
    /** Nearly all transactions are aborted, so that the consumer has nothing to commit. */
    ABORTED_TRANSACTIONS,
    /** A small topic with a long retention is read at once. */
    LEDGER;

    static final Duration GROUP_EXPIRY = Duration.ofSeconds(30);

    private static final Duration SHORT_RETENTION = Duration.ofDays(3);
    private static final Duration LONG_RETENTION = Duration.ofDays(3650);

    String topic() {
        return name().toLowerCase(Locale.ROOT);
    }

    void start(SpaceWorkload workload) {
        workload.createTopic(topic(), drawSettings(workload.random()), queues -> {
            startClients(workload, queues);
            if (this == REPLAYS || workload.random().nextInt(3) == 0) {
                queues.forEach(queue -> new ReplayingReader(workload, queue).start());
            }
        });
    }

    private Settings drawSettings(SplittableRandom random) {
        boolean refuses = random.nextInt(this == OPEN_TRANSACTIONS ? 4 : 2) == 0;
        if (this == LEDGER || random.nextInt(6) == 0) {
            return new Settings(LONG_RETENTION, refuses);
        }
        boolean isForever = this == DEAD_LETTERS && random.nextInt(5) == 0;
        return new Settings(isForever ? TopicLimits.RETENTION_FOREVER : SHORT_RETENTION, refuses);
    }

    private void startClients(SpaceWorkload workload, List<Queue> queues) {
        SplittableRandom random = workload.random();
        long endMillis = workload.simulation().script().durationMillis();
        String group = topic() + "-group";
        var load = new Load(random.nextDouble(0.6, 1.4), endMillis);
        switch (this) {
            case DEAD_LETTERS -> {
                workload.produce(queues, load);
                var absence = new Absence(random.nextLong(endMillis / 3, endMillis), endMillis);
                workload.startRetryingConsumer(
                        group, topic(), new RetryingConsumer.Behavior(20 + random.nextInt(60), 0, 0, absence));
            }
            case RETRIES -> {
                workload.produce(queues, load);
                long delayMillis = random.nextLong(endMillis / 2, endMillis);
                workload.startRetryingConsumer(
                        group,
                        topic(),
                        new RetryingConsumer.Behavior(0, 30 + random.nextInt(200), delayMillis, Absence.NONE));
                if (random.nextInt(3) == 0) {
                    var absence = new Absence(random.nextLong(10_000, endMillis), endMillis);
                    new OffsetConsumer(workload, topic() + "-second", queues, absence).start();
                }
            }
            case ABSENT_GROUP -> {
                workload.produce(queues, load);
                var absence = new Absence(random.nextLong(10_000, endMillis / 4), endMillis);
                new OffsetConsumer(workload, group, queues, absence).start();
                if (random.nextBoolean()) {
                    new OffsetConsumer(workload, topic() + "-second", queues, Absence.NONE).start();
                }
            }
            case REPLAYS, LEDGER -> {
                workload.produce(queues, this == LEDGER ? new Load(random.nextDouble(0.1, 0.3), endMillis / 3) : load);
                new OffsetConsumer(workload, group, queues, Absence.NONE).start();
            }
            case OPEN_TRANSACTIONS -> {
                workload.produce(queues, load);
                var behavior = new LongTransactionProducer.Behavior(
                        new Load(random.nextDouble(0.1, 0.5), endMillis), 2 * endMillis, 0.1);
                new LongTransactionProducer(workload, queues, behavior).start();
                new OffsetConsumer(workload, group, queues, Absence.NONE).start();
            }
            case ABORTED_TRANSACTIONS -> {
                var behavior = new LongTransactionProducer.Behavior(load, 20_000, random.nextBoolean() ? 1 : 0.8);
                new LongTransactionProducer(workload, queues, behavior).start();
                var absence = random.nextBoolean() ? Absence.NONE : new Absence(random.nextLong(endMillis), endMillis);
                new OffsetConsumer(workload, group, queues, absence).start();
            }
        }
    }
}
