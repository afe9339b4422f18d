package io.argosy.cli.combination;

import static io.argosy.cli.combination.Scenario.pick;

import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * One kind of step in a random sequence. A new feature adds a row to {@link #ALL}.
 *
 * @param weight how often it is chosen, compared with the other operations that are possible
 */
record Operation(String name, int weight, Predicate<Scenario> isPossible, Action action) {

    interface Action {
        /** Changes the cluster and the model alike, and returns the details for a failure report. */
        String apply(Scenario scenario, RandomGenerator random) throws Exception;
    }

    private static final Predicate<Scenario> TOPIC_EXISTS = scenario -> !scenario.model.isDeleted;
    private static final Predicate<Scenario> HAS_MESSAGES =
            TOPIC_EXISTS.and(scenario -> !scenario.model.entries.isEmpty());

    private static final Predicate<Scenario> HAS_KAFKA_OFFSETS = TOPIC_EXISTS.and(
            scenario -> !scenario.model.kafkaOffsets.isEmpty() || !scenario.model.stagedOffsets.isEmpty());

    /** Only Kafka producers can send to a compacted topic on several broker groups. */
    private static final Predicate<Scenario> ACCEPTS_ALL_PROTOCOLS =
            TOPIC_EXISTS.and(scenario -> !scenario.layout.isMapped() || !scenario.model.needsKeys);

    /** A full storage first deletes the messages of deleted topics, and can leave a gap in the backup. */
    private static final Predicate<Scenario> MAY_FILL_STORAGE =
            TOPIC_EXISTS.and(scenario -> !scenario.isBackupEnabled());

    private static final Predicate<Scenario> HAS_ROOM_FOR_PAYMENTS =
            MAY_FILL_STORAGE.and(scenario -> scenario.payments.hasRoomForAStep());

    static final List<Operation> ALL = List.of(
            new Operation("send with Kafka", 20, TOPIC_EXISTS, ClientOperations::sendWithKafka),
            new Operation("send with Argosy", 8, ACCEPTS_ALL_PROTOCOLS, ClientOperations::sendWithArgosy),
            new Operation("send with gRPC", 6, ACCEPTS_ALL_PROTOCOLS, ClientOperations::sendWithGrpc),
            new Operation("send with remoting", 6, ACCEPTS_ALL_PROTOCOLS, ClientOperations::sendWithRemoting),
            new Operation(
                    "send singly with remoting", 6, ACCEPTS_ALL_PROTOCOLS, ClientOperations::sendSinglyWithRemoting),
            new Operation("send a large Kafka batch", 6, TOPIC_EXISTS, ClientOperations::sendLargeKafkaBatch),
            new Operation("import an export", 6, HAS_MESSAGES, ClientOperations::importAnExport),
            new Operation("open a transaction", 14, TOPIC_EXISTS, ClientOperations::openTransaction),
            new Operation(
                    "send in a transaction",
                    8,
                    TOPIC_EXISTS.and(Scenario::hasOpenTransaction),
                    ClientOperations::sendInTransaction),
            new Operation(
                    "stage an offset",
                    12,
                    TOPIC_EXISTS.and(Scenario::hasOpenTransaction),
                    ClientOperations::stageOffset),
            new Operation(
                    "commit",
                    16,
                    Scenario::hasOpenTransaction,
                    (scenario, random) -> ClientOperations.endTransaction(scenario, random, true)),
            new Operation(
                    "abort",
                    16,
                    Scenario::hasOpenTransaction,
                    (scenario, random) -> ClientOperations.endTransaction(scenario, random, false)),
            new Operation("commit a Kafka offset", 4, HAS_MESSAGES, ClientOperations::commitKafkaOffset),
            new Operation("commit a pull offset", 4, HAS_MESSAGES, ClientOperations::commitPullOffset),
            new Operation(
                    "run a share consumer",
                    14,
                    HAS_MESSAGES,
                    (scenario, random) -> scenario.shareGroup.consume(random)),
            new Operation("delete Kafka offsets", 12, HAS_KAFKA_OFFSETS, ClientOperations::deleteKafkaOffsets),
            new Operation(
                    "switch the timestamp type",
                    12,
                    TOPIC_EXISTS,
                    (scenario, random) -> AdminOperations.switchTimestampType(scenario)),
            new Operation("truncate", 14, HAS_MESSAGES, AdminOperations::truncate),
            new Operation("cut for space", 14, HAS_MESSAGES, AdminOperations::cutForSpace),
            new Operation("compact", 14, HAS_MESSAGES, AdminOperations::compact),
            new Operation(
                    "move to history",
                    6,
                    HAS_MESSAGES.and(scenario ->
                            !scenario.offloads.isOn() && !scenario.payments.expiresWithin(Duration.ofDays(6))),
                    AdminOperations::moveToHistory),
            new Operation("offload the log", 6, HAS_MESSAGES, (scenario, random) -> scenario.offloads.offloadLog()),
            new Operation(
                    "evict offloaded files",
                    60,
                    scenario -> scenario.offloads.canStartEvicting(),
                    (scenario, random) -> scenario.offloads.startEvicting()),
            new Operation(
                    "switch offloading off",
                    6,
                    scenario -> scenario.offloads.isOn(),
                    (scenario, random) -> scenario.offloads.switchOff()),
            new Operation(
                    "retry a payment",
                    3,
                    HAS_ROOM_FOR_PAYMENTS,
                    (scenario, random) -> scenario.payments.retryOne(random)),
            new Operation(
                    "dead-letter payments",
                    3,
                    HAS_ROOM_FOR_PAYMENTS,
                    (scenario, random) -> scenario.payments.deadLetterAll(random)),
            new Operation(
                    "leave a consumer group absent",
                    2,
                    HAS_ROOM_FOR_PAYMENTS,
                    (scenario, random) -> scenario.payments.leaveAuditorsAbsent(random)),
            new Operation(
                    "finish the payments",
                    8,
                    scenario -> scenario.payments.hasUnfinishedMessages(),
                    (scenario, random) -> scenario.payments.finishAll()),
            new Operation(
                    "fill the storage",
                    6,
                    MAY_FILL_STORAGE.and(scenario -> scenario.payments.exists()),
                    (scenario, random) -> scenario.payments.fillStorage(random)),
            new Operation(
                    "recall a retried send",
                    4,
                    scenario -> true,
                    (scenario, random) -> scenario.reminders.recallARetriedSend(random)),
            new Operation(
                    "skip a pending retry",
                    3,
                    scenario -> true,
                    (scenario, random) -> scenario.reminders.skipAPendingRetry()),
            new Operation(
                    "deliver the reminders",
                    8,
                    scenario -> scenario.reminders.hasPendingMessages(),
                    (scenario, random) -> scenario.reminders.deliverAll()),
            new Operation(
                    "import from RocketMQ",
                    4,
                    scenario -> !scenario.migrated.isOpen(),
                    (scenario, random) -> scenario.migrated.importMessages(random)),
            new Operation(
                    "open the imported topic",
                    6,
                    scenario -> scenario.migrated.isImporting(),
                    (scenario, random) -> scenario.migrated.open()),
            new Operation(
                    "import a due message",
                    6,
                    scenario -> scenario.migrated.isOpen(),
                    (scenario, random) -> scenario.migrated.importADueMessage()),
            new Operation(
                    "send to the spread topic with Argosy",
                    3,
                    Scenario::isMapped,
                    (scenario, random) -> scenario.spread.sendWithArgosy(random)),
            new Operation(
                    "use the spread topic with Kafka",
                    4,
                    Scenario::isMapped,
                    (scenario, random) -> scenario.spread.useWithKafka(random)),
            new Operation(
                    "dead-letter in one broker group",
                    4,
                    Scenario::isMapped,
                    (scenario, random) -> scenario.spread.deadLetterOneBrokerGroup(random)),
            new Operation(
                    "start at the latest message in one broker group",
                    4,
                    scenario -> scenario.isMapped() && !scenario.spread.hasLateConsumerGroup(),
                    (scenario, random) -> scenario.spread.startLateConsumerGroup(random)),
            new Operation(
                    "read all broker groups from that start",
                    12,
                    scenario -> scenario.spread.hasLateConsumerGroup(),
                    (scenario, random) -> scenario.spread.finishLateConsumerGroup()),
            new Operation(
                    "delete the topic",
                    4,
                    HAS_MESSAGES.and(scenario -> !scenario.payments.exists()),
                    AdminOperations::deleteTopic),
            new Operation("undelete the topic", 40, TOPIC_EXISTS.negate(), AdminOperations::undeleteTopic),
            new Operation(
                    "log in with a new key", 3, scenario -> true, (scenario, random) -> scenario.logInWithNewKey()),
            new Operation(
                    "set a SCRAM password",
                    3,
                    scenario -> true,
                    (scenario, random) -> scenario.scramUser.setNewPassword(random)),
            new Operation("change the leader", 5, scenario -> true, AdminOperations::changeLeader),
            new Operation("restart a replica and make it lead", 1, scenario -> true, AdminOperations::restartReplica),
            new Operation(
                    "kill the coordinator's leader",
                    1,
                    scenario -> scenario.layout.replicatedGroups().contains(scenario.layout.coordinator()),
                    (scenario, random) -> Outages.killLeader(scenario, scenario.layout.coordinator())),
            new Operation(
                    "kill a participant's leader",
                    1,
                    scenario -> !scenario.layout.replicatedParticipants().isEmpty(),
                    (scenario, random) ->
                            Outages.killLeader(scenario, pick(random, scenario.layout.replicatedParticipants()))),
            new Operation(
                    "stop the coordinator",
                    1,
                    TOPIC_EXISTS,
                    (scenario, random) -> Outages.stopBrokerGroup(scenario, random, scenario.layout.coordinator())),
            new Operation(
                    "stop a participant",
                    1,
                    TOPIC_EXISTS.and(Scenario::isMapped),
                    (scenario, random) ->
                            Outages.stopBrokerGroup(scenario, random, pick(random, scenario.layout.participants()))),
            new Operation(
                    "restart a consumer while a participant is down",
                    2,
                    TOPIC_EXISTS.and(Scenario::isMapped),
                    Outages::restartConsumer),
            new Operation(
                    "run a share consumer while a participant is down",
                    2,
                    TOPIC_EXISTS.and(Scenario::isMapped),
                    Outages::runShareConsumer),
            new Operation(
                    "run a share consumer through a failover",
                    2,
                    HAS_MESSAGES,
                    (scenario, random) -> scenario.shareGroup.consumeThroughFailover(random)),
            new Operation("enable the backup", 1, scenario -> true, AdminOperations::enableBackup),
            new Operation("restore", 1, scenario -> true, AdminOperations::restore),
            new Operation("hand over", 1, scenario -> true, AdminOperations::handOver));

    static Operation named(String name) {
        return ALL.stream()
                .filter(operation -> operation.name.equals(name))
                .findFirst()
                .orElseThrow();
    }
}
