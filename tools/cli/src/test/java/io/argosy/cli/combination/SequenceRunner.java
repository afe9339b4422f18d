package io.argosy.cli.combination;

import static io.argosy.cli.combination.Scenario.pick;
import static java.util.Objects.requireNonNull;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.PlacementConfig;
import io.argosy.cli.backup.Site;
import io.argosy.embedded.topology.Topology;
import io.argosy.raft.RaftConfig;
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

/**
 * Applies sequences of {@link Operation}s to a topic. After each operation, every {@link Reader} must agree with the
 * {@link TopicModel}. {@code -Dargosy.replays} limits the attempts to shorten a sequence that fails.
 */
final class SequenceRunner {

    private static final int STEPS = 16;
    private static final int REPLAYS_MAX = Integer.getInteger("argosy.replays", 60);

    /** Bounds the consumer groups, backups and skipped time that earlier sequences leave behind. */
    private static final int SEQUENCES_PER_CLUSTER = 50;

    private final Path root;
    private @Nullable Site site;
    private Layout layout = Layout.ONE_BROKER_GROUP;
    private int sequenceCount;

    /** @param seed decides the parameters of the operation and of the reads after it */
    private record Step(Operation operation, long seed) {}

    /** @param source the name of the reader or operation that failed in the last step */
    private record Failure(String source, List<Step> steps, List<String> descriptions, Throwable cause) {
        @Override
        public String toString() {
            return "'" + source + "' fails after:\n  " + String.join("\n  ", descriptions) + "\n" + cause;
        }
    }

    /** @param root the directory for the clusters */
    SequenceRunner(Path root) {
        this.root = root;
    }

    /** Returns the seeds that {@code -Dargosy.firstSeed} and {@code -Dargosy.seeds} select. */
    static IntStream seeds(int defaultCount) {
        int first = Integer.getInteger("argosy.firstSeed", 1);
        return IntStream.range(first, first + Integer.getInteger("argosy.seeds", defaultCount));
    }

    /** Returns the cluster of the latest sequence. */
    Site site() {
        return requireNonNull(site);
    }

    /** @param operations the names of the operations, separated by commas */
    void verifyScript(Layout wanted, String operations) throws Exception {
        var random = new SplittableRandom(1);
        verify(
                wanted,
                "script",
                Stream.of(operations.split(", ")).map(name -> new Step(Operation.named(name), random.nextLong())));
    }

    void verifyRandomSequence(Layout wanted, int seed) throws Exception {
        var random = new SplittableRandom(seed);
        List<Operation> weighted = Operation.ALL.stream()
                .flatMap(operation -> Collections.nCopies(operation.weight(), operation).stream())
                .toList();
        verify(wanted, "seed " + seed, Stream.generate(() -> new Step(pick(random, weighted), random.nextLong())));
    }

    private void verify(Layout wanted, String name, Stream<Step> steps) throws Exception {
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
    private List<Failure> run(Iterator<Step> steps, List<Reader> readers) throws Exception {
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
    private Failure shrink(Failure failure) throws Exception {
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

    private Site nextSite() throws Exception {
        if (++sequenceCount % SEQUENCES_PER_CLUSTER == 0) {
            stopSite();
        }
        if (site == null) {
            site = new Site(root.resolve("from-" + sequenceCount), "site", withCommonSettings(layout.topology));
            createBrokerGroups(site.configure(this::withZoneAndRaft));
        }
        return site;
    }

    /** The first broker group with a transactional ID stays the coordinator. */
    private void createBrokerGroups(Site empty) throws Exception {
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
    private BrokerConfig withZoneAndRaft(BrokerConfig config) {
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
    private BrokerConfig.Raft raftOf(BrokerConfig config) {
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

    void stopSite() {
        Site stopped = site;
        site = null;
        if (stopped != null) {
            stopped.close();
        }
    }
}
