package io.argosy.cli.combination;

import static io.argosy.cli.combination.Scenario.pick;
import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.PlacementConfig;
import io.argosy.cli.backup.Site;
import io.argosy.embedded.topology.Topology;
import io.argosy.raft.RaftConfig;
import io.argosy.wire.testing.LongRun;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applies random sequences of {@link Operation}s to a topic in each {@link Layout}. After each operation, every {@link Reader} must
 * agree with the {@link TopicModel}. {@code -Dargosy.firstSeed}, {@code -Dargosy.seeds} and {@code -Dargosy.layout} select
 * the sequences, and {@code -Dargosy.replays} limits the attempts to shorten one that fails.
 */
class FeatureCombinationTest {

    private static final int STEPS = 16;
    private static final int REPLAYS_MAX = Integer.getInteger("argosy.replays", 60);

    /** Bounds the consumer groups, backups and skipped time that earlier sequences leave behind. */
    private static final int SEQUENCES_PER_CLUSTER = 50;

    @TempDir
    private static Path root;

    private static @Nullable Site site;
    private static Layout layout = Layout.ONE_BROKER_GROUP;
    private static int sequenceCount;

    /** @param seed decides the parameters of the operation and of the reads after it */
    private record Step(Operation operation, long seed) {}

    /** @param source the name of the reader or operation that failed in the last step */
    private record Failure(String source, List<Step> steps, List<String> descriptions, Throwable cause) {
        @Override
        public String toString() {
            return "'" + source + "' fails after:\n  " + String.join("\n  ", descriptions) + "\n" + cause;
        }
    }

    private static int seedsOfOneBrokerGroup() {
        if (LongRun.RELEASE) {
            return 70;
        }
        return LongRun.ENABLED ? 32 : 1;
    }

    static Stream<Arguments> seeds() {
        int first = Integer.getInteger("argosy.firstSeed", 1);
        String only = System.getProperty("argosy.layout");
        Stream<Layout> layouts = only == null ? Stream.of(Layout.values()) : Stream.of(Layout.valueOf(only));
        return layouts.flatMap(each -> {
            int count = seedsOfOneBrokerGroup() / (each.isMapped() ? 4 : 1);
            return IntStream.range(first, first + Integer.getInteger("argosy.seeds", count))
                    .mapToObj(seed -> Arguments.of(each, seed));
        });
    }

    @Test
    void transactionsSpanBrokerGroupsThroughAFailoverAndCompaction() throws Exception {
        verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send with Kafka, open a transaction, stage an offset, change the leader, send in a transaction, commit, open a transaction, abort, compact");
    }

    @Test
    void combinedSendsAndZeroCopyFetchesWorkThroughAFailoverAndCompaction() throws Exception {
        verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send a large Kafka batch, send singly with remoting, change the leader, compact, send a large Kafka batch, send with Kafka");

        Path replicas = requireNonNull(
                requireNonNull(site).config(Site.firstGroupReplica(1)).dataDir().getParent());
        // The replicas delete files during the search.
        await().ignoreException(UncheckedIOException.class).until(() -> {
            try (Stream<Path> files = Files.walk(replicas)) {
                return files.anyMatch(file -> file.toString().endsWith(".sent"));
            }
        });
    }

    @Test
    void transactionsStayWholeThroughFailoversOfCoordinatorAndParticipantAndAnOutage() throws Exception {
        verifyScript(
                Layout.BOTH_REPLICATED,
                "open a transaction, kill the coordinator's leader, send in a transaction, kill a participant's leader,"
                        + " stop a participant, commit, dead-letter in one broker group, use the spread topic with Kafka");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource
    void stagedOffsetsAndPaymentsSurviveAnOutageOfEachBrokerGroup(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "send with Kafka, retry a payment, open a transaction, stage an offset, stop the coordinator,"
                        + " send in a transaction, stop a participant, commit, compact, finish the payments");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_PARTICIPANT", "BOTH_REPLICATED"})
    void kafkaConsumersContinueThroughOutagesAndSeeSpreadTopicsAndAllDeadLetters(Layout mapped) throws Exception {
        verifyScript(
                mapped,
                "send with Kafka, send to the spread topic with Argosy, dead-letter in one broker group,"
                        + " restart a consumer while a participant is down, use the spread topic with Kafka, dead-letter in one broker group,"
                        + " restore, dead-letter in one broker group, restart a consumer while a participant is down,"
                        + " use the spread topic with Kafka");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_COORDINATOR", "BOTH_REPLICATED"})
    void latestConsumerGroupKeepsItsStartThroughFailoversOffloadingAndARestore(Layout mapped) throws Exception {
        verifyScript(
                mapped,
                "send with Kafka, start at the latest message in one broker group, send to the spread topic with Argosy,"
                        + " kill the coordinator's leader, read all broker groups from that start,"
                        + " start at the latest message in one broker group, send to the spread topic with Argosy,"
                        + " offload the log, evict offloaded files, restore, read all broker groups from that start");
    }

    @Test
    void retriesAndDeadLettersSurviveAFullStorage() throws Exception {
        verifyScript(
                Layout.ONE_BROKER_GROUP,
                "open a transaction, retry a payment, dead-letter payments, retry a payment, dead-letter payments,"
                        + " fill the storage, change the leader, commit, finish the payments");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void absentConsumerGroupGetsItsBacklogAfterAFullStorageAndARestore(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "send with Kafka, retry a payment, leave a consumer group absent, dead-letter payments, fill the storage,"
                        + " restart a replica and make it lead, restore, finish the payments");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_COORDINATOR", "REPLICATED_PARTICIPANT"})
    void transactionsStayWholeThroughAHandOverAndARestore(Layout mapped) throws Exception {
        verifyScript(
                mapped,
                "open a transaction, send in a transaction, stage an offset, hand over, send in a transaction, commit, compact,"
                        + " open a transaction, stage an offset, restore, open a transaction, delete the topic, commit, undelete the topic");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void tokensLogInThroughAFailoverAHandOverAndARestore(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "log in with a new key, send with Argosy, change the leader, hand over, send with Argosy, restore,"
                        + " send with Argosy, log in with a new key, restart a replica and make it lead, compact");
    }

    @Test
    void importedMessagesKeepTheirOffsetsAndTimesThroughAMoveToHistory() throws Exception {
        verifyScript(
                Layout.ONE_BROKER_GROUP,
                "send with Kafka, import from RocketMQ, import from RocketMQ, import from RocketMQ, move to history, change the leader,"
                        + " import from RocketMQ, import from RocketMQ, open the imported topic, import a due message");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void importContinuesThroughAFullStorageARestartAndARestore(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "send with Kafka, retry a payment, import from RocketMQ, fill the storage, restart a replica and make it lead,"
                        + " import from RocketMQ, restore, import from RocketMQ, open the imported topic, import a due message,"
                        + " hand over, import a due message, move to history");
    }

    @Test
    void recalledMessagesAndSkippedRetriesStayCanceledThroughAFailoverAndAMoveToHistory() throws Exception {
        verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send with Kafka, recall a retried send, skip a pending retry, change the leader, deliver the reminders,"
                        + " recall a retried send, move to history, deliver the reminders");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void recalledMessagesAndSkippedRetriesStayCanceledThroughAFullStorageAndARestore(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "retry a payment, recall a retried send, skip a pending retry, fill the storage, restore, recall a retried send,"
                        + " hand over, stop the coordinator, recall a retried send, deliver the reminders");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void scramPasswordsLogInThroughAFailoverAHandOverAndARestore(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "set a SCRAM password, change the leader, set a SCRAM password, hand over, set a SCRAM password, restore,"
                        + " set a SCRAM password, restart a replica and make it lead");
    }

    @Test
    void shareConsumersKeepTheirDecisionsThroughTransactionsCompactionAndAnOutage() throws Exception {
        verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send with Kafka, open a transaction, send with Argosy, run a share consumer, abort, open a transaction, commit,"
                        + " run a share consumer while a participant is down, send with Kafka, compact, change the leader,"
                        + " run a share consumer");
    }

    @Test
    void shareConsumerThatStaysOpenThroughAFailoverFinishesItsRecords() throws Exception {
        verifyScript(
                Layout.ONE_BROKER_GROUP,
                "send with Kafka, run a share consumer, send with Kafka, send with Argosy,"
                        + " run a share consumer through a failover, run a share consumer");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_COORDINATOR", "REPLICATED_PARTICIPANT"})
    void shareConsumersStayOpenThroughFailoversOfCoordinatorAndParticipant(Layout mapped) throws Exception {
        verifyScript(
                mapped,
                "send with Kafka, open a transaction, send with Kafka, run a share consumer through a failover, commit,"
                        + " send with Kafka, run a share consumer through a failover, run a share consumer");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void shareConsumersKeepTheirDecisionsThroughAFullStorageAndARestore(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "send with Kafka, send with Kafka, run a share consumer, retry a payment, fill the storage, cut for space,"
                        + " send with Kafka, run a share consumer, open a transaction, restore, send with remoting, run a share consumer,"
                        + " truncate, move to history, run a share consumer");
    }

    @Test
    void everyReaderMeetsOffloadedFilesWithEmptyCaches() throws Exception {
        verifyScript(
                Layout.ONE_BROKER_GROUP,
                "send with Kafka, open a transaction, send with remoting, abort, retry a payment, dead-letter payments,"
                        + " open a transaction, offload the log, evict offloaded files, commit, run a share consumer, truncate,"
                        + " finish the payments, switch offloading off");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void offloadedFilesSurviveFailoversARestoreAHandOverAndCompaction(Layout wanted) throws Exception {
        verifyScript(
                wanted,
                "send with Kafka, send with gRPC, run a share consumer, import from RocketMQ, move to history, skip a pending retry,"
                        + " offload the log, evict offloaded files, change the leader, cut for space, restore, send a large Kafka batch,"
                        + " offload the log, hand over, compact, run a share consumer");
    }

    private static void verifyScript(Layout wanted, String operations) throws Exception {
        var random = new SplittableRandom(1);
        verify(
                wanted,
                "script",
                Stream.of(operations.split(", ")).map(name -> new Step(Operation.named(name), random.nextLong())));
    }

    @ParameterizedTest(name = "{0}, seed {1}")
    @MethodSource("seeds")
    void everyReaderAgreesWithAPlainListAfterEveryOperation(Layout wanted, int seed) throws Exception {
        var random = new SplittableRandom(seed);
        List<Operation> weighted = Operation.ALL.stream()
                .flatMap(operation -> Collections.nCopies(operation.weight(), operation).stream())
                .toList();
        verify(wanted, "seed " + seed, Stream.generate(() -> new Step(pick(random, weighted), random.nextLong())));
    }

    private static void verify(Layout wanted, String name, Stream<Step> steps) throws Exception {
        if (layout != wanted) {
            stopSite();
            layout = wanted;
        }

        List<Failure> failures = new ArrayList<>();
        for (Failure failure : run(steps.iterator(), Reader.ALL)) {
            failures.add(shrink(failure));
        }

        if (!failures.isEmpty()) {
            throw new AssertionError(
                    layout + ", " + name + ": "
                            + failures.stream().map(Failure::toString).collect(Collectors.joining("\n\n")),
                    failures.get(0).cause);
        }
    }

    /** Skips the steps that are not possible. Returns the first failure of each reader, and that of an operation, which ends the run. */
    private static List<Failure> run(Iterator<Step> steps, List<Reader> readers) throws Exception {
        List<Failure> failures = new ArrayList<>();
        List<Step> applied = new ArrayList<>();
        List<String> descriptions = new ArrayList<>();
        String activity = "create the topic";
        try (var scenario = new Scenario(nextSite(), layout, "topic" + sequenceCount)) {
            while (applied.size() < STEPS && steps.hasNext()) {
                Step step = steps.next();
                if (!step.operation.isPossible().test(scenario)) {
                    continue;
                }
                activity = step.operation.name();
                applied.add(step);
                scenario.beginStep();
                scenario.offloads.evictIfStarted();
                descriptions.add(
                        activity + " " + step.operation.action().apply(scenario, new SplittableRandom(step.seed)));
                for (Reader reader : readers) {
                    try {
                        if (failures.stream().noneMatch(failure -> failure.source.equals(reader.name()))) {
                            scenario.offloads.evictIfStarted();
                            reader.check()
                                    .verify(
                                            scenario,
                                            new SplittableRandom(
                                                    step.seed + reader.name().hashCode()));
                        }
                    } catch (Exception | AssertionError e) {
                        failures.add(new Failure(reader.name(), List.copyOf(applied), List.copyOf(descriptions), e));
                    }
                }
            }
            activity = "clean up";
        } catch (Exception | AssertionError e) {
            failures.add(new Failure(activity, applied, descriptions, e));
            stopSite();
        }
        return failures;
    }

    /** Removes ever smaller parts of the sequence for as long as the same reader or operation fails. */
    private static Failure shrink(Failure failure) throws Exception {
        List<Reader> readers = Reader.ALL.stream()
                .filter(reader -> reader.name().equals(failure.source))
                .toList();
        // A replay that ends in a timeout takes a minute.
        int replaysLeft = failure.cause instanceof ConditionTimeoutException ? REPLAYS_MAX / 10 : REPLAYS_MAX;
        Failure shortest = failure;
        for (int length = failure.steps.size() / 2; length > 0; length /= 2) {
            for (int from = 0; from + length < shortest.steps.size() && replaysLeft-- > 0; ) {
                List<Step> steps = new ArrayList<>(shortest.steps);
                steps.subList(from, from + length).clear();
                var repeated = run(steps.iterator(), readers).stream()
                        .filter(other -> other.source.equals(failure.source))
                        .findFirst();
                shortest = repeated.orElse(shortest);
                from += repeated.isPresent() ? 0 : length;
            }
        }
        return shortest;
    }

    private static Site nextSite() throws Exception {
        if (++sequenceCount % SEQUENCES_PER_CLUSTER == 0) {
            stopSite();
        }
        if (site == null) {
            site = new Site(root.resolve("from-" + sequenceCount), "site", withCommonSettings(layout.topology));
            createBrokerGroups(site.configure(FeatureCombinationTest::withZoneAndRaft));
        }
        return site;
    }

    /** The first broker group with a transactional ID stays the coordinator. */
    private static void createBrokerGroups(Site empty) throws Exception {
        for (String group : layout.brokerGroups) {
            empty.runner().createGroup(group);
            empty.awaitReady();
            try (var kafka =
                    new KafkaClients(empty.runner().clientAddress(group, 1).toString(), "", List.of())) {
                kafka.admin.fenceProducers(List.of("first")).all().get();
            }
        }
    }

    /** With automatic creation, a Kafka producer's refresh of its metadata would create a deleted topic again. */
    private static Topology withCommonSettings(Topology topology) {
        return topology.withSetting("topic.autoCreate", "false").withSetting("client.kafkaLocalAdmin", "true");
    }

    /** Each replica of a broker group gets its own zone. */
    private static BrokerConfig withZoneAndRaft(BrokerConfig config) {
        return new BrokerConfig(
                config.group(),
                config.replica(),
                config.replicas(),
                config.hosts(),
                config.peerAddressOverrides(),
                config.listen(),
                config.dataDir(),
                config.secretFile(),
                config.nameServers(),
                config.tls(),
                config.connectionsPerAddress(),
                config.disconnectTimeout(),
                config.acceptsRemotingClients(),
                config.acceptsKafkaClients(),
                config.kafkaLocalAdmin(),
                config.openTo(),
                raftOf(config),
                config.topics(),
                config.memory(),
                config.registrationHeartbeat(),
                config.consumerGroupExpiry(),
                config.backup(),
                new PlacementConfig(
                        Optional.empty(),
                        Optional.of("z" + config.replica()),
                        Map.of(),
                        Optional.empty(),
                        PlacementConfig.KafkaReads.LEADER));
    }

    /** With several broker groups, a large batch leaves the tail cache with the next entry, and is then fetched from its file. */
    private static BrokerConfig.Raft raftOf(BrokerConfig config) {
        BrokerConfig.Raft raft = config.raft();
        RaftConfig.ReplicationLimits limits = raft.limits();
        return new BrokerConfig.Raft(
                raft.timing(),
                new RaftConfig.ReplicationLimits(
                        limits.batchBytesMax(),
                        limits.inflightBytesMax(),
                        limits.uncommittedBytesMax(),
                        layout.isMapped() ? ClientOperations.LARGE_VALUE_BYTES : limits.tailCacheBytes(),
                        limits.readerThreads(),
                        limits.catchupBytesPerSecond()),
                raft.storage(),
                raft.replicasPerDisk(),
                layout.plaintextReplicas.contains(config.replica()));
    }

    @AfterAll
    static void stopSite() {
        Site stopped = site;
        site = null;
        if (stopped != null) {
            stopped.close();
        }
    }
}
