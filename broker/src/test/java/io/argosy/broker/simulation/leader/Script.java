package io.argosy.broker.simulation.leader;

import io.argosy.broker.TestSettings;
import io.argosy.broker.simulation.checker.ChosenIdChecker;
import io.argosy.broker.simulation.checker.SentMessage;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PublishSettings;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a seed draws before anything runs: the shape of the group's topics and consumers, and a list of numbered steps.
 * Each step has dice of its own, so that one can be left out without a change of what the others draw.
 *
 * @param enabledSteps steps that happen; empty for all
 * @param retentionPlans by topic, the settings that differ from {@code retention}
 */
record Script(
        long seed,
        Optional<Set<Integer>> enabledSteps,
        List<TopicPlan> topics,
        List<GroupPlan> groups,
        List<Step> steps,
        long durationMillis,
        Duration retention,
        Map<String, RetentionPlan> retentionPlans,
        List<CompactedTopicPlan> compactedTopics,
        long logBytesMax) {

    /** Seeds that differ by a multiple of this number have the same theme, first feature level and kind of producer. */
    static final long SEEDS_PER_SCENARIO_CYCLE = 512 * 25 * 7;

    private static final long DEFAULT_RUN_MILLIS = 60_000;
    private static final long LONG_RUN_MILLIS = 13 * 60_000;
    private static final long OUTAGE_MILLIS = 5 * 60_000;
    private static final long LEASE_SCENARIO_DURATION_MILLIS = 200_000;
    private static final long KAFKA_TRANSACTIONS_DURATION_MILLIS = 40_000;
    private static final long SPACE_SCENARIO_DURATION_MILLIS = 90_000;
    /** A leader notices within two minutes that a consumer group has expired. */
    private static final long NEEDS_SCENARIO_DURATION_MILLIS = 240_000;

    private static final long FLOOD_SCENARIO_DURATION_MILLIS = 120_000;
    /** The end of a flood has no new faults, so that the history shows whether sends are accepted. */
    private static final long FLOOD_FAULT_PHASE_MILLIS = 80_000;

    /** Holds the messages of a history without a flood through any outage of the store. */
    private static final long OFFLOADING_LOG_BYTES_MAX = 2_000_000;

    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final int MULTI_DAY_SCENARIO_DAYS = 3;

    /** The focus of a seed. With uniform draws alone, bugs that need three coinciding events would rarely occur. */
    enum Scenario {
        NONE(40),
        /** Consumers of a group want different messages, and fail with some. */
        FILTERS(10),
        /** Transactions end while leaders change. */
        TRANSACTIONS(40),
        /** Dead letters go back to message groups that have new messages. */
        REDRIVE(6),
        /** Consumers refuse some messages and end with others, and nothing else goes wrong. */
        POISON_MESSAGES(8),
        /** The log is trimmed again and again while messages wait. */
        SMALL_LOG(40),
        /** Little happens for thirteen minutes, at the end of which the transactions of the first one are committed. */
        LONG(40),
        /** For minutes every message fails, and none before or after that. */
        OUTAGE(Integer.MAX_VALUE),
        /**
         * Three days with one busy minute each: messages grow old, wait for another day, and ends are told again the
         * next one.
         */
        DAYS(20),
        /** An operator deletes the topic and brings it back, and shortens its retention. */
        MISTAKES(40),
        /** Listeners outlast their leases, responses are dropped, and consumers send atomically. */
        LEASES(20),
        /** The leader applies entries late, while recalls, commits, rollbacks and trims overtake its decisions. */
        STALE_LEADER(40),
        /** Backup is on, its store drops, delays and repeats requests, and leaders change. */
        BACKUP(40),
        /**
         * One topic fills the log five times, while consumers of quiet topics are stopped. Leaders fail while they move
         * messages, all replicas lose power, and replicas install snapshots. Every fourth history starts at the last
         * feature level that saves messages instead, which usually rises.
         */
        FLOOD(12),
        /**
         * As {@link #FLOOD}, with history files from the start. Topics keep messages forever or up to a size, operators
         * truncate them, faults interrupt every step of a job, and files are damaged.
         */
        HISTORY(12),
        /** As {@link #HISTORY}, with compacted topics, clients that cross their gaps, and a restore. */
        COMPACTION(12),
        /** Consumers start late on the backlog of a priority topic. */
        PRIORITY(20),
        /** Messages have a time to live, and consumers start late. */
        EXPIRY(12),
        /** New processes of named producers send the same IDs again, within and after the deduplication window. */
        CHOSEN_IDS(40),
        /** Kafka clients produce, fetch, and commit and look up offsets, while leaders change. */
        KAFKA(40),
        /** Kafka transactions of both protocols commit, abort and time out, while their records leave the log. */
        KAFKA_TRANSACTIONS(40),
        /** Unread, read, expired, deleted and replaced messages compete for space, also in a backup outage or after a restore. */
        RECLAIM(40),
        /** The topics of {@link #RECLAIM} on disks of different sizes, which another program fills. */
        DISKS(40),
        /** Retries, dead letters, absent consumer groups, transactions and replays meet a full storage. */
        NEEDS(40);

        /** One of so many messages fails always, and another one ends its consumers. */
        final int messagesPerPoisonMessage;

        Scenario(int messagesPerPoisonMessage) {
            this.messagesPerPoisonMessage = messagesPerPoisonMessage;
        }

        /** Returns whether each history has a leader kill, a trim and a restore. */
        boolean hasRestore() {
            return this == PRIORITY || this == EXPIRY || this == CHOSEN_IDS || this == KAFKA;
        }

        boolean hasFlood() {
            return this == FLOOD || hasStorageFaults();
        }

        boolean hasSpaceWorkload() {
            return this == RECLAIM || this == DISKS || this == NEEDS;
        }

        boolean hasStorageFaults() {
            return this == HISTORY || this == COMPACTION;
        }

        /** Of every fourth seed, and a few more; one of 512 lasts for days, which takes as long as fifty others. */
        static Scenario of(long seed) {
            if (seed % 32 == 6) {
                return SMALL_LOG;
            }
            if (seed % 32 == 28) {
                return BACKUP;
            }
            if (seed % 32 == 12) {
                return FLOOD;
            }
            if (seed % 32 == 5) {
                return HISTORY;
            }
            if (seed % 32 == 26) {
                return PRIORITY;
            }
            if (seed % 32 == 29) {
                return EXPIRY;
            }
            if (seed % 32 == 30) {
                return CHOSEN_IDS;
            }
            if (seed % 64 == 46) {
                return COMPACTION;
            }
            if (seed % 64 == 42) {
                return KAFKA;
            }
            if (seed % 64 == 20) {
                return KAFKA_TRANSACTIONS;
            }
            if (seed % 64 == 36) {
                return RECLAIM;
            }
            if (seed % 64 == 40) {
                return DISKS;
            }
            if (seed % 64 == 53 || seed % 64 == 56) {
                return NEEDS;
            }
            if (seed % 512 == 128) {
                return DAYS;
            }
            if (seed % 32 == 22) {
                return OUTAGE;
            }
            if (seed % 16 == 0) {
                return MISTAKES;
            }
            if (seed % 8 == 1) {
                return LEASES;
            }
            if (seed % 16 == 2) {
                return STALE_LEADER;
            }
            if (seed % 4 != 3) {
                return NONE;
            }
            List<Scenario> themes = List.of(FILTERS, TRANSACTIONS, REDRIVE, POISON_MESSAGES, LONG);
            return themes.get((int) (seed / 4 % themes.size()));
        }
    }

    /** @param precreated before the first client comes; else its first message makes it */
    record TopicPlan(
            String name,
            TopicType type,
            int queueCount,
            boolean precreated,
            long reserveBytes,
            boolean rejectsWhenFull,
            PublishSettings publishSettings) {

        TopicPlan(String name, TopicType type, int queues, PublishSettings publishSettings) {
            this(name, type, queues, true, 0, false, publishSettings);
        }

        TopicPlan(
                String name,
                boolean fifo,
                int queueCount,
                boolean precreated,
                long reserveBytes,
                boolean rejectsWhenFull) {
            this(
                    name,
                    fifo ? TopicType.FIFO : TopicType.NORMAL,
                    queueCount,
                    precreated,
                    reserveBytes,
                    rejectsWhenFull,
                    PublishSettings.NONE);
        }

        TopicPlan(String name, boolean inOrder, int queues, boolean precreated) {
            this(name, inOrder, queues, precreated, 0, false);
        }

        boolean fifo() {
            return type == TopicType.FIFO;
        }
    }

    /**
     * @param backsOffWhenAllDeliveriesFail if everything fails
     * @param ackTimeout empty for the default
     */
    record GroupPlan(
            String name,
            int attemptsMax,
            boolean startsAtLatest,
            boolean backsOffWhenAllDeliveriesFail,
            Optional<Duration> ackTimeout) {}

    record RetentionPlan(Duration period, long queueBytesMax) {}

    /** Something that a client, an operator or the world does. */
    record Step(int number, long atMillis, String description, BiConsumer<BrokerSimulation, SplittableRandom> action) {}

    static Script of(long seed) {
        return new Generator(seed).generate();
    }

    Script withSteps(Set<Integer> steps) {
        return new Script(
                seed,
                Optional.of(steps),
                topics,
                groups,
                this.steps,
                durationMillis,
                retention,
                retentionPlans,
                compactedTopics,
                logBytesMax);
    }

    /**
     * Every seventh group begins with an older replica, so that messages wait in rows of their own; not those whose
     * theme needs a newer level. Another seventh of the themes about trims, and every fourth flood, begins without
     * history files.
     */
    static int initialFeatureLevel(long seed) {
        Scenario scenario = Scenario.of(seed);
        if (scenario == Scenario.FLOOD) {
            return seed / 32 % 4 == 0 ? Feature.HISTORY_FILES.level() - 1 : Feature.LEVEL_SUPPORTED;
        }
        if (seed % 7 == 1
                && EnumSet.of(Scenario.SMALL_LOG, Scenario.BACKUP, Scenario.DAYS, Scenario.MISTAKES)
                        .contains(scenario)) {
            return Feature.HISTORY_FILES.level() - 1;
        }
        boolean mayBeOlder =
                !EnumSet.of(Scenario.MISTAKES, Scenario.OUTAGE, Scenario.BACKUP, Scenario.HISTORY, Scenario.COMPACTION)
                                .contains(scenario)
                        && scenario != Scenario.KAFKA_TRANSACTIONS
                        && !scenario.hasSpaceWorkload()
                        && !scenario.hasRestore();
        return mayBeOlder && seed % 7 == 0 ? Feature.PENDING_IN_LOG.level() - 1 : Feature.LEVEL_SUPPORTED;
    }

    /** Returns whether the history starts at a feature level with acknowledgement timeouts and lease renewal. */
    boolean hasAckTimeouts() {
        return initialFeatureLevel(seed) >= Feature.ACK_TIMEOUT.level();
    }

    /** One block of 512 seeds in seven adds offloading to its themes, except those that last long or have their own model of the space. */
    static boolean offloads(long seed) {
        Scenario scenario = Scenario.of(seed);
        return seed / 512 % 7 == 5
                && initialFeatureLevel(seed) == Feature.LEVEL_SUPPORTED
                && !scenario.hasSpaceWorkload()
                && !EnumSet.of(Scenario.DAYS, Scenario.LONG, Scenario.OUTAGE).contains(scenario);
    }

    boolean offloads() {
        return offloads(seed);
    }

    /** Returns whether offloading stays on and has no limit, so that not even a flood may lose a message. */
    boolean offloadsWithoutLimit() {
        return offloads() && seed / 64 % 2 == 0;
    }

    boolean discardsExpired() {
        return Scenario.of(seed) == Scenario.EXPIRY && seed / 32 % 3 == 1;
    }

    boolean hasFloodProducer() {
        return Scenario.of(seed).hasFlood() || hasKafkaTransactions();
    }

    boolean hasSpaceWorkload() {
        return Scenario.of(seed).hasSpaceWorkload();
    }

    Duration groupExpiry() {
        return Scenario.of(seed) == Scenario.NEEDS ? NeedSituation.GROUP_EXPIRY : Duration.ofDays(7);
    }

    boolean hasSharedDisks() {
        return Scenario.of(seed) == Scenario.DISKS;
    }

    boolean fillsStorage() {
        return hasFloodProducer() || hasSpaceWorkload();
    }

    boolean hasKafkaTransactions() {
        return Scenario.of(seed) == Scenario.KAFKA_TRANSACTIONS;
    }

    /** Returns the number of bytes that producers add to each body, so that some backlogs exceed their share. */
    int bodyPaddingBytes() {
        return hasFloodProducer() ? (int) (seed / 32 % 3) * 150 : 0;
    }

    GroupPlan group(String name) {
        return groups.stream()
                .filter(plan -> plan.name.equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the documented lease of a push consumer that does not renew. */
    long ackTimeoutMillis(String group, String topic) {
        boolean fifo = topics.stream().anyMatch(plan -> plan.name.equals(topic) && plan.fifo());
        return group(group)
                .ackTimeout
                .orElse(fifo || !hasAckTimeouts() ? Duration.ofHours(3) : Duration.ofMinutes(15))
                .toMillis();
    }

    /** Whether a send creates its topic. The checker cannot distinguish two topics with the same name. */
    boolean autoCreatesTopics() {
        return Scenario.of(seed) != Scenario.MISTAKES && !hasSpaceWorkload();
    }

    List<Step> selectedSteps() {
        return steps.stream()
                .filter(step -> enabledSteps.isEmpty() || enabledSteps.get().contains(step.number))
                .toList();
    }

    SplittableRandom randomForStep(Step step) {
        return new SplittableRandom(seed * 0x9E3779B97F4A7C15L + step.number * 0xD1342543DE82EF95L + 1);
    }

    private static final class Generator {
        private static final String[] CLIENT_LANGUAGES = {
            "JAVA", "JAVA", "NODE", "GOLANG", PushConsumer.ARGOSY_LANGUAGE, PushConsumer.ARGOSY_LANGUAGE
        };

        private final long seed;
        private final Scenario scenario;
        private final long durationMillis;
        private final SplittableRandom random;
        private final List<Step> steps = new ArrayList<>();
        private final List<TopicPlan> topics = new ArrayList<>();
        private final List<GroupPlan> groups = new ArrayList<>();
        private final Map<String, RetentionPlan> retentionPlans = new TreeMap<>();
        private final List<CompactedTopicPlan> compactedTopics = new ArrayList<>();
        private int messageCount;

        Generator(long seed) {
            this.seed = seed;
            this.scenario = Scenario.of(seed);
            this.durationMillis = switch (scenario) {
                case LONG -> LONG_RUN_MILLIS;
                case OUTAGE -> OUTAGE_MILLIS;
                case LEASES -> LEASE_SCENARIO_DURATION_MILLIS;
                case FLOOD, HISTORY, COMPACTION -> FLOOD_SCENARIO_DURATION_MILLIS;
                case KAFKA_TRANSACTIONS -> KAFKA_TRANSACTIONS_DURATION_MILLIS;
                case RECLAIM, DISKS -> SPACE_SCENARIO_DURATION_MILLIS;
                case NEEDS -> NEEDS_SCENARIO_DURATION_MILLIS;
                case CHOSEN_IDS -> 2 * DEFAULT_RUN_MILLIS;
                case DAYS -> (MULTI_DAY_SCENARIO_DAYS - 1) * DAY_MILLIS + DEFAULT_RUN_MILLIS;
                default -> DEFAULT_RUN_MILLIS;
            };
            this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 0x632BE59BD9B4E019L);
        }

        Script generate() {
            switch (scenario) {
                case NONE -> {
                    for (int i = 0; i <= random.nextInt(2); i++) {
                        topics.add(new TopicPlan(
                                "t" + (i + 1), random.nextBoolean(), 1 + random.nextInt(3), random.nextInt(4) > 0));
                    }
                    for (int i = 0; i <= random.nextInt(2); i++) {
                        addGroup("g" + (i + 1), 2 + random.nextInt(3), random.nextInt(4) == 0);
                    }
                }
                case FILTERS, POISON_MESSAGES, DAYS, MISTAKES -> addSingleTopicAndGroup(random.nextInt(4) == 0);
                case TRANSACTIONS, LONG, SMALL_LOG, STALE_LEADER, BACKUP, CHOSEN_IDS, KAFKA ->
                    addSingleTopicAndGroup(false);
                case LEASES -> addSingleTopicAndGroup(random.nextBoolean());
                case REDRIVE -> addSingleTopicAndGroup(true);
                case FLOOD, HISTORY, COMPACTION -> addLowTrafficTopics();
                case PRIORITY -> {
                    topics.add(new TopicPlan("t1", TopicType.PRIORITY, 2 + random.nextInt(3), PublishSettings.NONE));
                    addGroup("g1", 3, false);
                }
                case EXPIRY -> {
                    Optional<Duration> ttl = Optional.of(randomTtlMillis())
                            .filter(millis -> millis > 0)
                            .map(Duration::ofMillis);
                    topics.add(new TopicPlan(
                            "t1",
                            random.nextInt(3) == 0 ? TopicType.FIFO : TopicType.NORMAL,
                            1 + random.nextInt(3),
                            TestSettings.publishing(ttl, Optional.empty())));
                    addGroup("g1", 3, false);
                }
                case KAFKA_TRANSACTIONS -> {
                    addKafkaTransactionSteps();
                    return toScript(120_000L + random.nextInt(40_000));
                }
                case RECLAIM, DISKS, NEEDS -> {
                    if (scenario == Scenario.NEEDS) {
                        addNeedSituations();
                    } else {
                        addSpaceLoads();
                    }
                    addSpaceFaults();
                    return toScript(300_000L + random.nextInt(100_000));
                }
                case OUTAGE -> {
                    topics.add(new TopicPlan("t1", random.nextInt(4) == 0, 1 + random.nextInt(3), true));
                    groups.add(new GroupPlan("g1", 10 + random.nextInt(60), false, true, Optional.empty()));
                }
            }
            addConsumers();
            if (scenario.hasFlood()) {
                // Added after the consumers were drawn, so that it has no consumer group.
                topics.add(new TopicPlan("t3", false, 1 + random.nextInt(2), true));
                addFlood();
            }
            addSendSteps();
            if (scenario == Scenario.OUTAGE) {
                addDatabaseOutageSteps();
            } else if (scenario == Scenario.TRANSACTIONS
                    || (scenario != Scenario.POISON_MESSAGES && random.nextInt(3) > 0)) {
                addFaults();
            }
            if (scenario == Scenario.STALE_LEADER) {
                addStaleLeaderSteps();
            }
            if (scenario == Scenario.BACKUP) {
                addBackupSteps();
            }
            addOperatorSteps();
            for (int day = 1; scenario == Scenario.DAYS && day < MULTI_DAY_SCENARIO_DAYS; day++) {
                long nightMillis = DAY_MILLIS * (day - 1) + LONG_RUN_MILLIS;
                addStep(
                        nightMillis,
                        "consumers end for the night",
                        (simulation, random) -> simulation.terminateConsumers(random));
                addStep(DAY_MILLIS * day, "consumers begin again", (simulation, random) -> simulation.startConsumers());
            }
            long logBytesMax = random.nextInt(8) == 0 ? 30_000 + random.nextInt(30_000) : Long.MAX_VALUE / 4;
            if (scenario == Scenario.SMALL_LOG || (scenario.hasRestore() && random.nextBoolean())) {
                logBytesMax = 7_000L + random.nextInt(5_000);
            }
            if (scenario == Scenario.BACKUP && random.nextInt(3) > 0) {
                logBytesMax = 16_000L + random.nextInt(16_000);
            }
            if (scenario.hasFlood()) {
                logBytesMax = 250_000L + random.nextInt(100_000);
            }
            if (scenario != Scenario.OUTAGE && random.nextInt(3) == 0) {
                addStep(
                        randomTime(),
                        "a clock is wrong",
                        (simulation, random) -> simulation.skewClock(simulation.anyMachine(random), random));
            }
            // A pull consumer would receive a redriven message again.
            if (scenario != Scenario.REDRIVE && scenario != Scenario.BACKUP && random.nextInt(3) == 0) {
                String topic = topics.get(random.nextInt(topics.size())).name;
                addStep(
                        randomTime(),
                        "L1 pulls from " + topic,
                        (simulation, random) -> simulation.startPullConsumer("L1", topic, random));
            }
            if (initialFeatureLevel(seed) < Feature.LEVEL_SUPPORTED && random.nextInt(3) > 0) {
                addUpgrade();
            }
            if (scenario == Scenario.STALE_LEADER && random.nextBoolean()) {
                addDeposedLeaderSteps();
            }
            if (scenario == Scenario.CHOSEN_IDS) {
                addChosenIdSteps();
            }
            if (scenario == Scenario.KAFKA) {
                addKafkaSteps();
            }
            if (scenario.hasRestore()) {
                addKillTrimAndRestore();
            }
            if (scenario.hasStorageFaults()) {
                addRetentionPlans(logBytesMax);
                addStorageFaults();
            }
            if ((scenario == Scenario.SMALL_LOG || scenario == Scenario.BACKUP)
                    && initialFeatureLevel(seed) >= Feature.HISTORY_FILES.level()
                    && random.nextBoolean()) {
                retentionPlans.put("t1", new RetentionPlan(randomLongRetention(), RetentionSizeLimit.UNLIMITED));
                addJobFaults(2);
            }
            if (scenario.hasFlood() || scenario == Scenario.SMALL_LOG || scenario == Scenario.NONE) {
                addTruncations();
            }
            if (scenario == Scenario.COMPACTION) {
                addCompactionSteps();
            }
            return toScript(logBytesMax);
        }

        /** Messages reach the store within seconds, so consumers that stop for a while meet offloaded files. */
        private void addOffloadingSteps() {
            for (int i = seed / 64 % 2 == 0 ? 0 : 1 + random.nextInt(4); i > 0; i--) {
                boolean enabled = random.nextBoolean();
                addStep(
                        randomFaultTime(),
                        "an operator switches offloading",
                        (simulation, random) -> simulation.offloading().setEnabled(enabled));
            }
            for (int i = random.nextInt(3); i > 0; i--) {
                addStep(
                        randomFaultTime(),
                        "the backup store is down",
                        (simulation, random) ->
                                simulation.backup().takeStoreDown(random.nextLong(15 * VirtualTime.SECOND)));
            }
            long stopMillis = randomSendTime() / 2;
            addStep(stopMillis, "the consumers stop", (simulation, random) -> simulation.terminateConsumers(random));
            addStep(
                    stopMillis + random.nextLong(durationMillis / 2),
                    "the consumers begin again",
                    (simulation, random) -> simulation.startConsumers());
            addJobFaults(random.nextInt(3));
        }

        private Script toScript(long drawnLogBytesMax) {
            long logBytesMax = drawnLogBytesMax;
            if (offloads(seed)) {
                addOffloadingSteps();
                if (!scenario.hasFlood() && scenario != Scenario.KAFKA_TRANSACTIONS) {
                    logBytesMax = OFFLOADING_LOG_BYTES_MAX;
                }
            }
            steps.sort(Comparator.comparingLong(Step::atMillis).thenComparingInt(Step::number));
            Duration retention =
                    scenario == Scenario.DAYS ? Duration.ofHours(20 + random.nextInt(20)) : Duration.ofDays(3);
            return new Script(
                    seed,
                    Optional.empty(),
                    topics,
                    groups,
                    steps,
                    durationMillis,
                    retention,
                    retentionPlans,
                    compactedTopics,
                    logBytesMax);
        }

        /** One topic and one group. */
        private void addSingleTopicAndGroup(boolean inOrder) {
            topics.add(new TopicPlan("t1", inOrder, 1 + random.nextInt(3), true));
            addGroup("g1", 2 + random.nextInt(2), false);
        }

        /** One topic that usually has default settings, and one that rejects sends at its reserve. */
        private void addLowTrafficTopics() {
            long reserveBytes = random.nextInt(4) == 0 ? 1_000L + random.nextInt(5_000) : 0;
            topics.add(new TopicPlan("t1", random.nextInt(4) == 0, 1 + random.nextInt(3), true, reserveBytes, false));
            topics.add(new TopicPlan("t2", false, 1 + random.nextInt(3), true, 2_000L + random.nextInt(8_000), true));
            addGroup("g1", 2, false);
            addGroup("g2", 2, false);
        }

        private void addFlood() {
            addStep(
                    0,
                    "a producer floods the log",
                    (simulation, random) -> new FloodProducer(simulation, FloodProducer.TOPIC, 5, random).start());
            long stopMillis = 4_000 + random.nextLong(FLOOD_SCENARIO_DURATION_MILLIS / 2);
            addStep(stopMillis, "the consumers stop", (simulation, random) -> simulation.terminateConsumers(random));
            if (random.nextBoolean()) {
                addStep(
                        stopMillis + random.nextLong(FLOOD_SCENARIO_DURATION_MILLIS - stopMillis),
                        "the consumers begin again",
                        (simulation, random) -> simulation.startConsumers());
            }
            for (int i = scenario == Scenario.FLOOD ? random.nextInt(4) : 0; i > 0; i--) {
                if (initialFeatureLevel(seed) < Feature.HISTORY_FILES.level()) {
                    addInterruption(randomFaultTime(), Command.Kind.SAVE);
                } else {
                    addJobFaults(1);
                }
            }
            if (random.nextBoolean()) {
                addStep(
                        randomFaultTime(),
                        "a replica misses a trim",
                        (simulation, random) -> simulation.killReplicaUntilSnapshotNeeded(random));
            }
            if (random.nextInt(3) == 0) {
                addStep(
                        randomFaultTime(),
                        "all replicas lose power",
                        (simulation, random) -> simulation.losePower(random));
            }
            if (random.nextInt(4) == 0) {
                addStep(
                        randomFaultTime(),
                        "the leader proposes an unchecked trim",
                        (simulation, random) -> simulation.proposeUnsafeTrim());
            }
        }

        /** During a flood, the level rises once messages are saved, and faults interrupt their migration. */
        private void addUpgrade() {
            long atMillis =
                    scenario.hasFlood() ? 20_000 + random.nextLong(FLOOD_FAULT_PHASE_MILLIS - 20_000) : randomTime();
            addStep(atMillis, "the feature level rises", (simulation, random) -> simulation.raiseFeatureLevel());
            if (scenario.hasFlood()) {
                Stream.concat(StorageFaults.JOB_COMMANDS.stream(), Stream.of(Command.Kind.RELEASE_SAVED))
                        .filter(any -> random.nextInt(3) == 0)
                        .forEach(kind -> addInterruption(atMillis, kind));
            }
        }

        /** With a size limit on the flood, all retained messages usually fit, although the log is replaced five times. */
        private void addRetentionPlans(long limitBytes) {
            long unlimited = RetentionSizeLimit.UNLIMITED;
            retentionPlans.put("t3", new RetentionPlan(TopicLimits.RETENTION_FOREVER, unlimited));
            retentionPlans.put(FloodProducer.ARCHIVE_TOPIC, new RetentionPlan(randomLongRetention(), unlimited));
            if (random.nextBoolean()) {
                retentionPlans.put(
                        "t1",
                        new RetentionPlan(
                                randomLongRetention(),
                                random.nextBoolean() ? unlimited : 500 + random.nextLong(4_000)));
            }
            if (random.nextBoolean()) {
                retentionPlans.put(
                        FloodProducer.TOPIC,
                        new RetentionPlan(
                                Duration.ofDays(random.nextBoolean() ? 3 : 30), limitBytes / (4 + random.nextInt(12))));
            }
            // Compacted topics share the space for undeletable messages.
            double limitFraction = 0.05 + random.nextDouble(scenario == Scenario.COMPACTION ? 0.15 : 0.37);
            addStep(
                    0,
                    "a producer fills the archive",
                    (simulation, random) ->
                            new FloodProducer(simulation, FloodProducer.ARCHIVE_TOPIC, limitFraction, random).start());
        }

        private void addCompactionSteps() {
            boolean firstIsFifo = random.nextInt(3) == 0;
            addCompactedTopic(CompactedTopicPlan.draw("table", CleanupPolicy.COMPACT, firstIsFifo, random));
            addCompactedTopic(CompactedTopicPlan.draw(
                    "window", CleanupPolicy.COMPACT_DELETE, !firstIsFifo && random.nextBoolean(), random));
            CompactedTopicPlan loaded = compactedTopics.get(random.nextInt(2));
            for (int i = random.nextInt(8) == 0 ? 1 + random.nextInt(2) : 0; i > 0; i--) {
                String name = "B" + i;
                addStep(
                        randomFaultTime(),
                        name + " writes many keys",
                        (simulation, random) -> new KeyedProducer(simulation, name, loaded, random).load());
            }
            for (int i = random.nextInt(3); i > 0; i--) {
                addStep(
                        randomTime(),
                        "an operator truncates window",
                        (simulation, random) -> simulation.truncate("window", random));
            }
            for (int i = 1 + random.nextInt(4); i > 0; i--) {
                Command.Kind kind = List.of(Command.Kind.ADD_FILE, Command.Kind.COMMIT_FILES, Command.Kind.DROP_FILE)
                        .get(random.nextInt(3));
                addStep(
                        randomFaultTime(),
                        "a fault interrupts a later " + kind,
                        (simulation, random) -> simulation.storageFaults().interruptLater(kind, random));
            }
            addStep(randomFaultTime(), "all replicas are restored", BrokerSimulation::restoreFromSnapshot);
        }

        private void addCompactedTopic(CompactedTopicPlan topic) {
            compactedTopics.add(topic);
            String producer = "W" + compactedTopics.size();
            long quietMillis = FLOOD_FAULT_PHASE_MILLIS / 2 + random.nextLong(FLOOD_FAULT_PHASE_MILLIS * 2 / 3);
            addStep(
                    0,
                    producer + " updates " + topic.name(),
                    (simulation, random) ->
                            new KeyedProducer(simulation, producer, topic, random).updateUntil(quietMillis));
            // One consumer group keeps up with the producer, and the other starts behind the gaps.
            for (long atMillis : List.of(random.nextLong(5_000), 10_000 + random.nextLong(durationMillis - 20_000))) {
                String group = topic.name() + "-group-" + steps.size();
                addStep(
                        atMillis,
                        group + " begins",
                        (simulation, random) -> new CompactedTopicConsumer(simulation, group, topic, random).start());
            }
            for (var queue : topic.queues()) {
                boolean usesKafka = random.nextBoolean();
                addStep(
                        randomFaultTime(),
                        "a client reads " + queue,
                        (simulation, random) -> new CompactedQueueReader(simulation, queue, usesKafka, random).start());
            }
        }

        private Duration randomLongRetention() {
            return random.nextBoolean() ? TopicLimits.RETENTION_FOREVER : Duration.ofDays(30);
        }

        private void addStorageFaults() {
            addJobFaults(1 + random.nextInt(5));
            for (int i = random.nextInt(3); i > 0; i--) {
                addStep(
                        randomFaultTime(),
                        "a disk operation is interrupted",
                        (simulation, random) -> simulation.storageFaults().interruptDiskOperation(random));
            }
            // The first files are written after about 15 seconds.
            for (int i = random.nextInt(4); i > 0; i--) {
                addStep(
                        15_000 + randomFaultTime(),
                        "history files are damaged",
                        (simulation, random) -> simulation.storageFaults().damageFiles(random));
            }
            if (random.nextInt(3) == 0) {
                addStep(
                        randomFaultTime(),
                        "a disk is full",
                        (simulation, random) -> simulation.storageFaults().fillDisk(random));
            }
        }

        private void addJobFaults(int count) {
            for (int i = 0; i < count; i++) {
                addInterruption(
                        randomFaultTime(),
                        StorageFaults.JOB_COMMANDS.get(random.nextInt(StorageFaults.JOB_COMMANDS.size())));
            }
        }

        private void addInterruption(long atMillis, Command.Kind kind) {
            addStep(
                    atMillis,
                    "a fault interrupts the next " + kind,
                    (simulation, random) -> simulation.storageFaults().interruptNext(kind, random));
        }

        private void addTruncations() {
            for (int i = random.nextInt(scenario.hasStorageFaults() ? 4 : 2); i > 0; i--) {
                String topic = scenario.hasStorageFaults() && random.nextBoolean()
                        ? FloodProducer.ARCHIVE_TOPIC
                        : topics.get(random.nextInt(topics.size())).name;
                addStep(
                        randomTime(),
                        "an operator truncates " + topic,
                        (simulation, random) -> simulation.truncate(topic, random));
            }
        }

        private long randomFaultTime() {
            return scenario.hasFlood() ? random.nextLong(FLOOD_FAULT_PHASE_MILLIS) : randomTime();
        }

        private void addGroup(String name, int attempts, boolean latest) {
            boolean hasTimeout = initialFeatureLevel(seed) >= Feature.ACK_TIMEOUT.level() && random.nextInt(4) > 0;
            Duration timeout = Duration.ofSeconds(random.nextInt(3) == 0 ? 300 : 30L + random.nextInt(30));
            groups.add(new GroupPlan(
                    name, attempts, latest, false, Optional.of(timeout).filter(any -> hasTimeout)));
        }

        private void addStep(long atMillis, String description, BiConsumer<BrokerSimulation, SplittableRandom> action) {
            steps.add(new Step(steps.size() + 1, atMillis, description, action));
        }

        private long randomTime() {
            return scenario == Scenario.DAYS
                    ? random.nextInt(MULTI_DAY_SCENARIO_DAYS) * DAY_MILLIS + random.nextLong(DEFAULT_RUN_MILLIS)
                    : random.nextLong(durationMillis);
        }

        /** Returns a time at which producers send. Some themes send only at their beginning. */
        private long randomSendTime() {
            return switch (scenario) {
                case LONG, OUTAGE, LEASES -> random.nextLong(DEFAULT_RUN_MILLIS);
                case EXPIRY -> random.nextLong(DEFAULT_RUN_MILLIS / 2);
                default -> randomTime();
            };
        }

        /** True for a fifth of the seeds of each theme. */
        private boolean hasCachingConsumers() {
            return seed / 32 % 5 == 4;
        }

        private void addConsumers() {
            int number = 0;
            boolean filters = scenario == Scenario.FILTERS || (scenario != Scenario.PRIORITY && random.nextInt(3) == 0);
            boolean needsBacklog = scenario == Scenario.PRIORITY || scenario == Scenario.EXPIRY;
            for (GroupPlan group : groups) {
                for (int i = 0; i <= random.nextInt(3); i++) {
                    String name = "C" + ++number;
                    TopicPlan topic = topics.get(random.nextInt(topics.size()));
                    String tags = filters ? List.of("*", "a", "a || b", "b").get(random.nextInt(4)) : "*";
                    boolean push = random.nextInt(scenario == Scenario.LEASES ? 6 : needsBacklog ? 2 : 3) > 0;
                    String language = CLIENT_LANGUAGES[random.nextInt(CLIENT_LANGUAGES.length)];
                    long work = randomProcessingMillis();
                    boolean atomic = random.nextInt(scenario == Scenario.LEASES ? 3 : 8) == 0;
                    int batch = 1 + random.nextInt(16);
                    long begins = needsBacklog || random.nextInt(3) == 0 ? randomTime() : random.nextInt(3_000);
                    addStep(
                            begins,
                            name + " begins",
                            (simulation, random) -> simulation.startConsumer(
                                    name,
                                    (called, more) -> (push
                                                    ? hasCachingConsumers()
                                                            ? new CachingPushConsumer(
                                                                    simulation,
                                                                    called,
                                                                    group.name,
                                                                    Map.of(topic.name, tags),
                                                                    work,
                                                                    more)
                                                            : new PushConsumer(
                                                                    simulation,
                                                                    called,
                                                                    group.name,
                                                                    Map.of(topic.name, tags),
                                                                    language,
                                                                    work,
                                                                    more)
                                                    : new SimpleConsumer(
                                                            simulation,
                                                            called,
                                                            group.name,
                                                            Map.of(topic.name, tags),
                                                            batch,
                                                            Math.min(work, 1_000),
                                                            more))
                                            .withAtomicSends(atomic),
                                    random));
                    for (int drops = responseDropPeriodCount(); drops > 0; drops--) {
                        addStep(
                                randomSendTime(),
                                "responses to " + name + " are dropped",
                                (simulation, random) ->
                                        simulation.client(name).ifPresent(client -> client.dropResponses(random)));
                    }
                    while (scenario != Scenario.POISON_MESSAGES
                            && random.nextInt(scenario == Scenario.LEASES ? 3 : 2) == 0) {
                        addClientFaults(
                                name,
                                scenario == Scenario.DAYS
                                        ? randomTime()
                                        : begins + random.nextLong(durationMillis - begins + 1));
                    }
                }
            }
        }

        /** Returns the time that a push consumer needs for its first message. */
        private long randomProcessingMillis() {
            if (scenario == Scenario.LEASES && random.nextInt(3) > 0) {
                return 30_000L + random.nextInt(random.nextInt(3) == 0 ? 150_000 : 50_000);
            }
            return random.nextInt(8) == 0 ? 35_000 : 1L + random.nextInt(1_000);
        }

        /** Returns the number of periods in which responses to a client are dropped. */
        private int responseDropPeriodCount() {
            return switch (scenario) {
                case LEASES -> random.nextInt(4);
                case OUTAGE, POISON_MESSAGES -> 0;
                default -> random.nextInt(4) == 0 ? 1 : 0;
            };
        }

        private void addStaleLeaderSteps() {
            for (int i = 0; i < 4; i++) {
                addStep(
                        randomTime(),
                        "the leader is slow",
                        (simulation, random) -> simulation
                                .leaderMachine()
                                .ifPresent(
                                        machine -> machine.slowDownApplyFor(random.nextLong(10 * VirtualTime.SECOND))));
            }
            addStep(
                    randomTime(),
                    "the leader proposes an unchecked trim",
                    (simulation, random) -> simulation.proposeUnsafeTrim());
        }

        /** A consumer of an empty topic may reach the deposed leader before that applies the topic's first message. */
        private void addDeposedLeaderSteps() {
            topics.add(new TopicPlan("t2", false, 1, true));
            addGroup("g2", 3, false);
            long atMillis = randomTime();
            SentMessage message = new SentMessage("m" + ++messageCount, "P2", "t2", "", "", 0, false);
            addStep(
                    atMillis,
                    "the leader is deposed before it applies " + message.id(),
                    (simulation, random) -> simulation.deposeLeaderBeforeApply(message, random));
            addStep(
                    atMillis + 500,
                    "D1 begins",
                    (simulation, random) -> simulation.startConsumer(
                            "D1",
                            (name, own) -> new SimpleConsumer(simulation, name, "g2", Map.of("t2", "*"), 1, 1, own),
                            random));
        }

        private void addKillTrimAndRestore() {
            addStep(
                    randomTime(),
                    "the leader dies",
                    (simulation, random) ->
                            simulation.leaderMachine().ifPresent(machine -> simulation.kill(machine, random)));
            addStep(
                    randomTime(),
                    "the leader proposes an unchecked trim",
                    (simulation, random) -> simulation.proposeUnsafeTrim());
            addStep(
                    random.nextLong(durationMillis - 10_000),
                    "all replicas are restored",
                    BrokerSimulation::restoreFromSnapshot);
        }

        private void addKafkaSteps() {
            topics.add(new TopicPlan(KafkaClients.TOPIC, false, 1, true));
            addStep(0, "Kafka clients start", (simulation, random) -> new KafkaClients(simulation, random).run());
            addFaults();
        }

        /** This theme has its own clients, and a flood that is just large enough to move their records to history files. */
        private void addKafkaTransactionSteps() {
            topics.add(TransactionalTopics.ORDERS);
            retentionPlans.put(
                    TransactionalTopics.ORDERS.name(),
                    new RetentionPlan(TopicLimits.RETENTION_FOREVER, RetentionSizeLimit.UNLIMITED));
            addStep(
                    0,
                    "a producer floods the log",
                    (simulation, random) -> new FloodProducer(simulation, FloodProducer.TOPIC, 0.7, random).start());
            addStep(0, "plain sends begin", (simulation, random) -> new PlainProducer(simulation, random).start());
            for (String name : List.of("old1", "old2", "new1", "new2")) {
                addStep(
                        0,
                        name + " begins",
                        (simulation, random) ->
                                new TransactionalApplication(simulation, name, name.startsWith("new"), random).start());
            }
            for (var queue : TransactionalTopics.QUEUES) {
                for (var protocol : ReadCommittedReader.Protocol.values()) {
                    addStep(
                            0,
                            "a client reads " + queue + " with " + protocol,
                            (simulation, random) ->
                                    new ReadCommittedReader(simulation, queue, protocol, random).start());
                }
            }
            for (String topic : List.of(TransactionalTopics.ORDERS.name(), TransactionalTopics.BALANCES.name())) {
                addStep(
                        random.nextBoolean() ? 0 : randomTime(),
                        "a consumer of " + topic + " begins",
                        (simulation, random) ->
                                new ReadCommittedConsumer(simulation, topic + "-group", topic, random).start());
            }
            addFaults();
            addJobFaults(1);
            for (int i = 3 + random.nextInt(3); i > 0; i--) {
                addInterruption(randomTime(), Command.Kind.PRODUCER_TRANSACTION);
            }
            addStep(
                    randomTime(),
                    "the leader stands still",
                    (simulation, random) ->
                            simulation.leaderMachine().ifPresent(machine -> simulation.pause(machine, random)));
            addStep(randomTime(), "the leader hands over", (simulation, random) -> simulation.transferLeadership());
            if (random.nextInt(4) == 0) {
                addStep(randomTime(), "all replicas are restored", BrokerSimulation::restoreFromSnapshot);
            }
        }

        /** In about half of the histories, the unread messages fit, although all messages together do not. */
        private void addSpaceLoads() {
            Duration days = Duration.ofDays(3);
            addSpaceTopic("ledger", days, randomLoad(0.3, 0.9), random.nextBoolean() ? 0 : randomTime() / 4);
            if (random.nextInt(3) > 0) {
                addSpaceTopic(
                        "orders",
                        random.nextBoolean() ? days : Duration.ofDays(30),
                        randomLoad(0.1, 0.6),
                        2 * randomTime());
            }
            if (random.nextBoolean()) {
                addSpaceTopic("events", Duration.ofSeconds(5 + random.nextLong(20)), randomLoad(0.1, 0.5), 0);
            }
            if (random.nextInt(3) == 0) {
                long atMillis = 10_000 + randomTime() / 2;
                addSpaceTopic("drafts", days, new SpaceWorkload.Load(0.2, atMillis), 0);
                addSpaceStep(atMillis, "an operator deletes drafts", workload -> workload.deleteTopic("drafts"));
            }
            if (random.nextInt(4) > 0) {
                int keyCount = random.nextBoolean() ? 20 + random.nextInt(100) : 200 + random.nextInt(500);
                long maxLagMillis = random.nextBoolean() ? Long.MAX_VALUE : 5_000 + random.nextLong(20_000);
                SpaceWorkload.Load load = randomLoad(0.2, 1);
                addSpaceStep(
                        0,
                        "a producer updates the table",
                        workload -> workload.startTable(keyCount, maxLagMillis, load));
            }
        }

        /** Beside them, a topic without a consumer group has a backlog that fits or does not. */
        private void addNeedSituations() {
            List<NeedSituation> situations = new ArrayList<>(List.of(NeedSituation.values()));
            for (int i = 1 + random.nextInt(3); i > 0; i--) {
                NeedSituation situation = situations.remove(random.nextInt(situations.size()));
                addSpaceStep(0, "the clients of " + situation.topic() + " begin", situation::start);
            }
            if (random.nextInt(5) > 0) {
                addSpaceTopic("backlog", Duration.ofDays(3), randomLoad(0.3, random.nextBoolean() ? 0.6 : 1.5), 0);
            }
        }

        private void addSpaceFaults() {
            for (int i = random.nextInt(3); i > 0; i--) {
                addStep(5_000 + randomTime() * 3 / 4, "a replica fails or hands over", (simulation, random) -> {
                    Machine victim = simulation
                            .leaderMachine()
                            .filter(any -> random.nextBoolean())
                            .orElse(simulation.anyMachine(random));
                    switch (random.nextInt(5)) {
                        case 0 -> simulation.transferLeadership();
                        case 1 -> simulation.isolate(victim, random);
                        case 2 -> simulation.losePower(random);
                        default -> simulation.kill(victim, random);
                    }
                });
            }
            for (int i = scenario == Scenario.DISKS ? 1 + random.nextInt(2) : 0; i > 0; i--) {
                addSpaceStep(15_000 + randomTime() * 2 / 3, "another program fills disks", SpaceWorkload::fillDisks);
            }
            // A restore would abort the open transactions.
            if (scenario != Scenario.NEEDS && random.nextInt(4) == 0) {
                addSpaceStep(1_000 + randomTime() / 2, "the broker group is restored", SpaceWorkload::restore);
            } else if (scenario == Scenario.RECLAIM && random.nextBoolean()) {
                addStep(
                        0,
                        "an operator enables backup",
                        (simulation, random) -> simulation.backup().enable(random));
                addStep(
                        randomTime() / 2,
                        "the backup store is down",
                        (simulation, random) ->
                                simulation.backup().takeStoreDown(random.nextLong(20, 90) * VirtualTime.SECOND));
            }
        }

        private SpaceWorkload.Load randomLoad(double limitFractionMin, double limitFractionMax) {
            return new SpaceWorkload.Load(
                    random.nextDouble(limitFractionMin, limitFractionMax), durationMillis - randomTime() * 2 / 3);
        }

        private void addSpaceTopic(String topic, Duration retention, SpaceWorkload.Load load, long readUntilMillis) {
            addSpaceStep(
                    0,
                    "a producer fills " + topic,
                    workload -> workload.startTopic(topic, retention, load, Math.min(durationMillis, readUntilMillis)));
        }

        private void addSpaceStep(long atMillis, String description, Consumer<SpaceWorkload> action) {
            addStep(
                    atMillis,
                    description,
                    (simulation, random) -> action.accept(new SpaceWorkload(simulation, random)));
        }

        private void addChosenIdSteps() {
            Duration window = Duration.ofMillis(ChosenIdChecker.WINDOW_MILLIS);
            topics.add(new TopicPlan(
                    NamedProducer.TOPIC,
                    TopicType.NORMAL,
                    1,
                    TestSettings.publishing(Optional.empty(), Optional.of(window))));
            for (int i = 0; i < 30; i++) {
                String name = "N" + (1 + random.nextInt(2));
                List<String> ids = random.ints(1L + random.nextInt(3), 0, 10)
                        .mapToObj(number -> "order-" + number)
                        .toList();
                addStep(
                        randomTime(),
                        name + " sends " + ids,
                        (simulation, random) -> new NamedProducer(simulation, name, random).send(ids));
            }
        }

        /** Returns a time to live, or 0 for none. */
        private long randomTtlMillis() {
            return scenario == Scenario.EXPIRY && random.nextBoolean() ? 1 + random.nextLong(30_000) : 0;
        }

        private void addClientFaults(String name, long atMillis) {
            // Delayed responses would look like too many backoff probes.
            switch (random.nextInt(scenario == Scenario.OUTAGE ? 2 : 5)) {
                case 0 ->
                    addStep(
                            atMillis,
                            name + " dies",
                            (simulation, random) -> simulation.restartClient(name, false, random));
                case 1 ->
                    addStep(
                            atMillis,
                            name + " leaves",
                            (simulation, random) -> simulation.restartClient(name, true, random));
                case 2 ->
                    addStep(
                            atMillis,
                            name + " stands still",
                            (simulation, random) -> simulation
                                    .client(name)
                                    .ifPresent(client -> client.pause(random.nextLong(20 * VirtualTime.SECOND))));
                case 3 ->
                    addStep(
                            atMillis,
                            name + " loses its connection",
                            (simulation, random) -> simulation.client(name).ifPresent(client -> {
                                simulation.checker().onDisconnected(client.name);
                                client.disconnect();
                            }));
                default ->
                    addStep(
                            atMillis,
                            name + " gets answers late",
                            (simulation, random) -> simulation.client(name).ifPresent(client -> {
                                long nanos = random.nextLong(1_500 * VirtualTime.MILLI);
                                simulation.checker().onResponsesDelayed(client.name, nanos / VirtualTime.MILLI);
                                client.slowDownConnection(nanos);
                            }));
            }
        }

        private void addSendSteps() {
            int count = (scenario.hasFlood() ? 40 : 5) + random.nextInt(60);
            String harmful = scenario == Scenario.LEASES
                    ? BrokerSimulation.SLOW_MESSAGE_ID_SUFFIX
                    : scenario.hasFlood() || scenario == Scenario.PRIORITY
                            ? BrokerSimulation.FAILING_MESSAGE_ID_SUFFIX
                            : BrokerSimulation.CRASHING_MESSAGE_ID_SUFFIX;
            boolean ends = scenario == Scenario.TRANSACTIONS
                    || scenario == Scenario.LONG
                    || scenario == Scenario.SMALL_LOG
                    || scenario == Scenario.STALE_LEADER;
            boolean backsOff =
                    ends || scenario == Scenario.DAYS || scenario == Scenario.MISTAKES || random.nextInt(3) == 0;
            for (int drops = responseDropPeriodCount(); drops > 0; drops--) {
                addStep(
                        randomSendTime(),
                        "responses to P1 are dropped",
                        (simulation, random) -> simulation.producer("P1").dropResponses(random));
            }
            for (int i = 0; i < count; i++) {
                TopicPlan topic = topics.get(random.nextInt(topics.size()));
                String producer = "P" + (1 + random.nextInt(2));
                String messageGroup = topic.fifo() ? "k" + random.nextInt(3) : "";
                String tag = List.of("", "a", "b", "c").get(random.nextInt(4));
                long at = randomSendTime();
                boolean normal = topic.type == TopicType.NORMAL;
                long due = backsOff && normal && random.nextInt(3) == 0 ? at + 1_000 + random.nextInt(40_000) : 0;
                if (due > 0
                        && scenario == Scenario.DAYS
                        && due < (MULTI_DAY_SCENARIO_DAYS - 1) * DAY_MILLIS
                        && random.nextBoolean()) {
                    due += DAY_MILLIS;
                }
                boolean half = backsOff && normal && due == 0 && (ends || random.nextInt(3) == 0);
                List<SentMessage> together = new ArrayList<>();
                // One seed in five, of each theme, has our own client.
                boolean inBatch = seed / 20 % 5 == 2 && (half || due > 0) && i % 4 != 0;
                // In a fifth of those seeds, it also sends normal messages to several queues at once.
                boolean inMany = seed / 20 % 25 == 2 && normal && !half && due == 0 && i % 4 != 0;
                for (int of = inBatch || inMany ? 1 + random.nextInt(4) : random.nextInt(5) == 0 ? 3 : 1;
                        of > 0;
                        of--) {
                    int fate = random.nextInt(scenario.messagesPerPoisonMessage);
                    String id = "m" + ++messageCount
                            + (fate == 0 ? BrokerSimulation.FAILING_MESSAGE_ID_SUFFIX : fate == 1 ? harmful : "");
                    long itsDue = due == 0 ? 0 : due + (of - 1) * 300L; // One entry, several times.
                    together.add(new SentMessage(
                            inBatch
                                    ? PendingBatchSend.messageId(i + 1, together.size())
                                    : inMany ? MultiQueueSend.messageId(messageCount) : id,
                            producer,
                            topic.name,
                            messageGroup,
                            tag,
                            itsDue,
                            half,
                            topic.type == TopicType.PRIORITY ? random.nextInt(topic.queueCount + 1) : -1,
                            randomTtlMillis()));
                }
                Producer.FollowUp then = randomActionAfterSend(due > 0, half);
                if (due > 0 && random.nextInt(4) == 0) {
                    addStep(
                            due - 500,
                            "the leader's log takes nothing",
                            (simulation, random) -> simulation
                                    .leaderMachine()
                                    .ifPresent(machine -> machine.simulateFullLogFor(2 * VirtualTime.SECOND)));
                }
                addStep(
                        at,
                        producer + " sends "
                                + together.stream().map(SentMessage::id).collect(Collectors.joining(" ")),
                        (simulation, random) -> simulation.producer(producer).send(together, then));
            }
        }

        private Producer.FollowUp randomActionAfterSend(boolean delayed, boolean half) {
            if (scenario == Scenario.STALE_LEADER && (delayed || half) && random.nextBoolean()) {
                return delayed ? Producer.FollowUp.RECALL_WHEN_DUE : Producer.FollowUp.END_BOTH_WAYS;
            }
            if (delayed) {
                return random.nextInt(3) == 0 ? Producer.FollowUp.RECALL : Producer.FollowUp.NOTHING;
            }
            if (!half) {
                return Producer.FollowUp.NOTHING;
            }
            return scenario == Scenario.LONG
                    ? Producer.FollowUp.COMMIT_LATE
                    : scenario == Scenario.DAYS && random.nextBoolean()
                            ? Producer.FollowUp.ROLL_BACK_AGAIN
                            : List.of(Producer.FollowUp.COMMIT, Producer.FollowUp.ROLL_BACK, Producer.FollowUp.FORGET)
                                    .get(random.nextInt(3));
        }

        private void addBackupSteps() {
            addStep(
                    random.nextInt(5_000),
                    "an operator enables backup",
                    (simulation, random) -> simulation.backup().enable(random));
            addFaults();
            for (int i = random.nextInt(3); i > 0; i--) {
                addStep(
                        randomTime(),
                        "the backup store is down",
                        (simulation, random) ->
                                simulation.backup().takeStoreDown(random.nextLong(30 * VirtualTime.SECOND)));
            }
            if (random.nextInt(4) == 0) {
                addStep(
                        randomTime(),
                        "an operator resets the backup",
                        (simulation, random) -> simulation.backup().reset());
            }
        }

        private void addDatabaseOutageSteps() {
            addStep(
                    random.nextLong(DEFAULT_RUN_MILLIS / 2),
                    "the database is away",
                    (simulation, random) -> simulation.simulateDatabaseOutage(true));
            addStep(
                    durationMillis - random.nextLong(DEFAULT_RUN_MILLIS),
                    "the database is back",
                    (simulation, random) -> simulation.simulateDatabaseOutage(false));
            if (random.nextBoolean()) {
                addStep(
                        randomTime(),
                        "the leader dies",
                        (simulation, random) ->
                                simulation.leaderMachine().ifPresent(machine -> simulation.kill(machine, random)));
            }
        }

        private void addFaults() {
            for (int i = 0; scenario == Scenario.TRANSACTIONS ? i < 6 : i <= random.nextInt(5); i++) {
                long at = randomFaultTime();
                switch (random.nextInt(8)) {
                    case 0, 1 ->
                        addStep(
                                at,
                                "the leader dies",
                                (simulation, random) -> simulation
                                        .leaderMachine()
                                        .ifPresent(machine -> simulation.kill(machine, random)));
                    case 2 ->
                        addStep(
                                at,
                                "a replica dies",
                                (simulation, random) -> simulation.kill(simulation.anyMachine(random), random));
                    case 3 ->
                        addStep(
                                at,
                                "the leader is cut off",
                                (simulation, random) -> simulation
                                        .leaderMachine()
                                        .ifPresent(machine -> simulation.isolate(machine, random)));
                    case 4 ->
                        addStep(
                                at,
                                "the leader stands still",
                                (simulation, random) -> simulation
                                        .leaderMachine()
                                        .ifPresent(machine -> simulation.pause(machine, random)));
                    case 5 ->
                        addStep(at, "the leader hands over", (simulation, random) -> simulation.transferLeadership());
                    case 6 ->
                        addStep(
                                at,
                                "the leader's log takes nothing",
                                (simulation, random) -> simulation
                                        .leaderMachine()
                                        .ifPresent(machine ->
                                                machine.simulateFullLogFor(random.nextLong(4 * VirtualTime.SECOND))));
                    default ->
                        addStep(
                                at,
                                "a replica is slow",
                                (simulation, random) -> simulation
                                        .anyMachine(random)
                                        .slowDownApplyFor(random.nextLong(10 * VirtualTime.SECOND)));
                }
            }
        }

        private void addOperatorSteps() {
            if (scenario == Scenario.PRIORITY) {
                return; // The checker assumes fixed levels, and no offset resets.
            }
            if (scenario == Scenario.MISTAKES) {
                addStep(
                        randomTime(),
                        "an operator deletes t1 for a while",
                        (simulation, random) -> simulation.deleteTopicTemporarily("t1", random));
                addStep(
                        randomTime(),
                        "an operator shortens the retention of t1",
                        (simulation, random) -> simulation.shortenRetention("t1"));
            }
            if (scenario == Scenario.REDRIVE) {
                for (int i = 0; i < 5; i++) {
                    addStep(
                            randomTime(),
                            "an operator sends dead letters back",
                            (simulation, random) -> simulation.redrive("g1"));
                }
                return; // A consumer group that also seeks backward would get each redriven message twice.
            }
            if (random.nextInt(3) == 0) {
                TopicPlan topic = topics.get(random.nextInt(topics.size()));
                addStep(
                        randomTime(),
                        "an operator adds queues to " + topic.name,
                        (simulation, random) -> simulation.addQueues(topic.name));
            }
            if (random.nextInt(5) == 0) {
                TopicPlan topic = topics.get(random.nextInt(topics.size()));
                GroupPlan group = groups.get(random.nextInt(groups.size()));
                addStep(
                        randomTime(),
                        "an operator moves " + group.name,
                        (simulation, random) -> simulation.seek(group.name, topic.name, random));
            }
            if (random.nextInt(6) == 0) {
                GroupPlan group = groups.get(random.nextInt(groups.size()));
                addStep(
                        randomTime(),
                        "an operator pauses " + group.name,
                        (simulation, random) -> simulation.pauseGroup(group.name, 1_000 + random.nextLong(10_000)));
            }
        }
    }
}
