package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.ComparisonResultLine.ARGOSY;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ARGOSY_ASYNC;
import static io.argosy.benchmarks.harness.ComparisonResultLine.KAFKA;
import static io.argosy.benchmarks.harness.ComparisonResultLine.KAFKA_FSYNC;
import static io.argosy.benchmarks.harness.ComparisonResultLine.MACHINE;
import static io.argosy.benchmarks.harness.ComparisonResultLine.RABBITMQ;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ROCKETMQ;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ROCKETMQ_PROXY;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ROCKETMQ_SYNC_FLUSH;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ROCKETMQ_TUNING_PREFIX;
import static io.argosy.benchmarks.harness.ComparisonResultLine.SYSTEM_ARGOSY_BASELINE;
import static io.argosy.benchmarks.harness.ComparisonResultLine.SYSTEM_ARGOSY_FEW_QUEUES;

import io.argosy.benchmarks.harness.ComparisonResultLine.Kind;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Runs the published comparison of brokers: warms each system up, then measures the systems in turn in short runs.
 *
 * <p>Every result is recorded as soon as it is measured. A failure is recorded too, and affects only one workload on
 * one system. The benchmark documentation describes the workloads and settings in prose, so update it together with
 * this class.
 */
final class BrokerComparisonRunner {

    /** Groups of workloads that can be run separately, in the order in which they run. */
    enum Part {
        THROUGHPUT_1K,
        THROUGHPUT,
        THROUGHPUT_10,
        LATENCY,
        BACKLOG,
        CONSUME,
        END_TO_END,
        KAFKA_PRODUCER,
        KAFKA_TOOLS,
        KAFKA_CONSUMER,
        KAFKA_SHARE_CONSUMER,
        KAFKA_TRANSACTIONS,
        FSYNC,
        REMOTING,
        CONSUME_REMOTING,
        CONSUME_GRPC,
        ROCKETMQ_TUNING,
        QUEUES,
        DELAY;

        /** Returns this part, and the parts that it includes but that can also be run alone. */
        private Stream<Part> withIncludedParts() {
            return switch (this) {
                case THROUGHPUT -> Stream.of(THROUGHPUT_1K, this, THROUGHPUT_10);
                case LATENCY -> Stream.of(this, BACKLOG);
                case KAFKA_TOOLS -> Stream.of(KAFKA_PRODUCER, this, KAFKA_CONSUMER);
                default -> Stream.of(this);
            };
        }
    }

    /** Stores a line of the result file. */
    interface Recorder {
        void record(
                Kind kind,
                ComparisonWorkload row,
                String system,
                int round,
                Map<String, Double> metrics,
                Map<String, String> details)
                throws IOException;
    }

    /**
     * The size of a broker comparison.
     *
     * @param rounds how often each workload is measured on each system
     * @param scaleFactor the multiplier for all durations and for the number of backlog messages; less than 1 only for a
     *     quick test of the setup
     * @param warmUpFactor a further multiplier for the warm-ups
     */
    record Settings(int rounds, double scaleFactor, double warmUpFactor) {}

    /** Adds network delay between the replicas of clusters that start before the result is closed. */
    interface ReplicaDelay {
        Closeable start() throws IOException, InterruptedException;
    }

    /** One workload on one broker system, with the name that identifies this pair in the result file. */
    private record Candidate(String name, ComparedSystem system, Workload workload, WarmUpPolicy warmUp) {

        Candidate with(Workload otherWorkload, WarmUpPolicy otherWarmUp) {
            return new Candidate(name, system, otherWorkload, otherWarmUp);
        }
    }

    private interface Task {
        void run(Candidate candidate, int round) throws Exception;
    }

    private static final int FAILURES_MAX = 2;
    private static final long BACKLOG_MESSAGES = 1_000_000;
    private static final long TOOL_BACKLOG_MESSAGES = 2_000_000;
    private static final long SMALL_FETCH_BACKLOG_MESSAGES = 200_000;
    private static final int WARM_UP_READS = 8;
    private static final int WARM_UP_IN_FLIGHT_MIN = 16;

    /** The short warm-up before a new workload on a system that an earlier workload has already warmed up. */
    private static final WarmUpPolicy SHORT_WARM_UP = WarmUpPolicy.atLeast(20);

    /** The same, if the new workload runs other code, such as that for much smaller messages. */
    private static final WarmUpPolicy MEDIUM_WARM_UP = WarmUpPolicy.atLeast(45);

    /** The same, if the new workload adds a consumer. */
    private static final WarmUpPolicy CONSUMER_WARM_UP = WarmUpPolicy.atLeast(120);

    private static final int WARM_UP_ROUND = 0;

    /** The number of a round that runs like a measured one, but has no result. */
    private static final int UNRECORDED_ROUND = -1;

    /**
     * How many such rounds directly precede a system's first round. While the other systems warm up for minutes, an idle
     * JVM returns its heap to the operating system, and its files leave the page cache.
     */
    private static final int UNRECORDED_ROUNDS = 2;

    /** Four clusters share the disk, so Kafka deletes its segments earlier. It deletes as many, of the same size. */
    private static final Workload TUNED_PRODUCER_TOOL =
            ComparisonClients.kafkaTools("producer-tool").withOption("retention", "segment");

    private final Map<String, ComparedSystem> systems;
    private final Callable<Double> diskMegabytesPerSecond;
    private final ReplicaDelay replicaDelay;
    private final Settings settings;
    private final Recorder recorder;

    /**
     * @param systems the broker systems to compare, keyed by the names in {@link ComparisonResultLine}; all but Argosy
     *     may be absent
     */
    BrokerComparisonRunner(
            Map<String, ComparedSystem> systems,
            Callable<Double> diskMegabytesPerSecond,
            ReplicaDelay replicaDelay,
            Settings settings,
            Recorder recorder) {
        this.systems = Map.copyOf(systems);
        this.diskMegabytesPerSecond = diskMegabytesPerSecond;
        this.replicaDelay = replicaDelay;
        this.settings = settings;
        this.recorder = recorder;
    }

    /** Runs the given groups of workloads, and then stops all systems. */
    void run(List<Part> parts) throws IOException, InterruptedException {
        List<Part> selected = parts.stream()
                .flatMap(Part::withIncludedParts)
                .distinct()
                .sorted()
                .toList();
        for (Part part : selected) {
            switch (part) {
                case THROUGHPUT_1K -> measureLargeBatchedSends();
                case THROUGHPUT -> measureSmallBatchedSends(ComparisonWorkload.THROUGHPUT_100, 100);
                case THROUGHPUT_10 -> measureSmallBatchedSends(ComparisonWorkload.THROUGHPUT_10, 10);
                case LATENCY -> measureLatency();
                case BACKLOG -> measureBacklog();
                case CONSUME ->
                    measureConsuming(ComparisonWorkload.CONSUME, KAFKA, ARGOSY, RABBITMQ, SYSTEM_ARGOSY_BASELINE);
                case END_TO_END ->
                    measureEndToEnd(ComparisonWorkload.END_TO_END, ARGOSY, RABBITMQ, KAFKA, SYSTEM_ARGOSY_BASELINE);
                case KAFKA_PRODUCER ->
                    measureProducerTool(
                            ComparisonWorkload.PRODUCER_TOOL,
                            candidates(name -> TUNED_PRODUCER_TOOL, ARGOSY, KAFKA, ARGOSY_ASYNC, KAFKA_FSYNC));
                case KAFKA_TOOLS -> measureProducerToolWithDefaults();
                case KAFKA_CONSUMER -> {
                    measureConsumerTool(ComparisonWorkload.CONSUMER_TOOL, ComparisonClients.kafkaTools("tool-backlog"));
                    measureConsumerTool(
                            ComparisonWorkload.CONSUMER_TOOL_GROUPS,
                            ComparisonClients.kafkaToolsWithThreeGroups("tool-backlog-groups"));
                    measureConsumerTool(
                            ComparisonWorkload.CONSUMER_TOOL_DEFAULTS,
                            ComparisonClients.kafkaToolsWithDefaults("tool-backlog-defaults"));
                }
                case KAFKA_SHARE_CONSUMER -> measureShareConsumerTool();
                case KAFKA_TRANSACTIONS -> measureTransactions();
                case FSYNC ->
                    measureOnNewTopic(
                            ComparisonWorkload.THROUGHPUT_FSYNC,
                            candidates(name -> ComparisonClients.batched(name, "fsync", 3), ARGOSY, KAFKA_FSYNC));
                case REMOTING -> measureSingleSends();
                case CONSUME_REMOTING -> measureRemotingConsumer();
                case CONSUME_GRPC ->
                    measureOnNewTopic(
                            ComparisonWorkload.CONSUME_GRPC,
                            candidates(
                                    name -> ComparisonClients.consumed(ComparisonClients.GRPC),
                                    ARGOSY,
                                    ROCKETMQ_PROXY,
                                    SYSTEM_ARGOSY_BASELINE));
                case ROCKETMQ_TUNING -> measureRocketMqTunings();
                case QUEUES -> {
                    // A new cluster, because the topics of earlier parts would share the log.
                    stopAllExcept(ComparisonWorkload.MANY_QUEUES_ANY, List.of());
                    measureManyQueues(ComparisonWorkload.MANY_QUEUES_ANY, UnaryOperator.identity());
                    measureManyQueues(ComparisonWorkload.MANY_QUEUES, Workload::toEveryQueue);
                }
                case DELAY -> measureWithReplicaDelay();
            }
        }
        stopAllExcept(ComparisonWorkload.DISK, List.of());
    }

    /** Returns a candidate for each of the named systems that takes part in this comparison. */
    private List<Candidate> candidates(Function<String, Workload> workload, String... names) {
        return candidates(workload, MEDIUM_WARM_UP, names);
    }

    /** @param laterWarmUp applies to a system whose client and servers have already sent batches */
    private List<Candidate> candidates(Function<String, Workload> workload, WarmUpPolicy laterWarmUp, String... names) {
        return Stream.of(names)
                .filter(systems::containsKey)
                .map(name -> {
                    Workload load = workload.apply(name);
                    boolean hasWarmClientAndServers =
                            load.driver().equals(batched(name).driver())
                                    && system(name).isWarmedUpFor(batched(name));
                    return new Candidate(
                            name, system(name), load, hasWarmClientAndServers ? laterWarmUp : fullWarmUp(name));
                })
                .toList();
    }

    private static WarmUpPolicy fullWarmUp(String name) {
        return switch (name) {
            // Erlang compiles code when it loads it.
            case RABBITMQ -> SHORT_WARM_UP;
            // The CPU time per message can stay level for a minute or more before it falls again.
            case ROCKETMQ, ROCKETMQ_SYNC_FLUSH -> WarmUpPolicy.between(300, 900);
            case ROCKETMQ_PROXY -> WarmUpPolicy.between(400, 900);
            default -> WarmUpPolicy.atLeast(180);
        };
    }

    /** Replaces the warm-up of each candidate whose client and servers an earlier workload has already warmed up. */
    private static List<Candidate> shortenWarmUpAfter(
            Workload earlier, WarmUpPolicy warmUp, List<Candidate> candidates) {
        List<Candidate> shortened = new ArrayList<>();
        for (Candidate candidate : candidates) {
            shortened.add(
                    candidate.system.isWarmedUpFor(earlier) ? candidate.with(candidate.workload, warmUp) : candidate);
        }
        return shortened;
    }

    /** Deletes the topic of an earlier workload, if the system has run it. */
    private static void deleteEarlierTopic(Candidate candidate, Workload earlier)
            throws IOException, InterruptedException {
        if (candidate.system.isWarmedUpFor(earlier)) {
            candidate.system.run(LoadWorkerRequest.deleteTopic(earlier));
        }
    }

    /** Returns the workload of batched 1 KiB messages, which is also the first warm-up for other send workloads. */
    private static Workload batched(String name) {
        return ComparisonClients.batched(name, "batched", 64);
    }

    private Candidate candidateWithBatchedWorkload(String name) {
        return new Candidate(name, system(name), batched(name), fullWarmUp(name));
    }

    private void measureLargeBatchedSends() throws IOException, InterruptedException {
        ComparisonWorkload row = ComparisonWorkload.THROUGHPUT_1K;
        runInterleaved(
                row,
                candidates(BrokerComparisonRunner::batched, ARGOSY, KAFKA, SYSTEM_ARGOSY_BASELINE),
                (candidate, round) -> warmUpAndMeasureProducing(row, candidate, round, 10));
        // Between the rounds, these writes would always precede the same system.
        for (int round = 1; round <= settings.rounds; round++) {
            measureDisk(round);
        }
    }

    private void measureSmallBatchedSends(ComparisonWorkload row, int bodyBytes)
            throws IOException, InterruptedException {
        measureWithBodySize(
                row, candidates(BrokerComparisonRunner::batched, ARGOSY, KAFKA, SYSTEM_ARGOSY_BASELINE), bodyBytes);
    }

    private void measureWithBodySize(ComparisonWorkload row, List<Candidate> candidates, int bodyBytes)
            throws IOException, InterruptedException {
        runInterleaved(row, candidates, (candidate, round) -> {
            warmUp(row, candidate);
            warmUpAndMeasureProducing(
                    row, candidate.with(candidate.workload.withBodyBytes(bodyBytes), MEDIUM_WARM_UP), round, 8);
        });
    }

    /** Measures each candidate's workload. Deletes the topics before and after it, to limit the disk space. */
    private void measureOnNewTopic(ComparisonWorkload row, List<Candidate> candidates)
            throws IOException, InterruptedException {
        runAndDeleteTopics(row, candidates, Candidate::workload, (candidate, round) -> {
            if (round == WARM_UP_ROUND && candidate.name.equals(KAFKA)) {
                candidate.system.run(LoadWorkerRequest.deleteTopic(batched(KAFKA)));
            }
            warmUpAndMeasureProducing(row, candidate, round, 8);
        });
    }

    private void measureConsuming(ComparisonWorkload row, String... names) throws IOException, InterruptedException {
        measureOnNewTopic(row, candidates(ComparisonClients::consumed, CONSUMER_WARM_UP, names));
    }

    private void measureProducerToolWithDefaults() throws IOException, InterruptedException {
        Workload workload = ComparisonClients.kafkaToolsWithDefaults("producer-tool-defaults");
        measureProducerTool(
                ComparisonWorkload.PRODUCER_TOOL_DEFAULTS,
                shortenWarmUpAfter(TUNED_PRODUCER_TOOL, MEDIUM_WARM_UP, candidates(name -> workload, ARGOSY, KAFKA)));
    }

    /** The tool itself is the warm-up, because Argosy's own client leaves its Kafka protocol handler cold. */
    private void measureProducerTool(ComparisonWorkload row, List<Candidate> candidates)
            throws IOException, InterruptedException {
        runAndDeleteTopics(row, candidates, Candidate::workload, (candidate, round) -> {
            if (round == WARM_UP_ROUND) {
                deleteEarlierTopic(candidate, batched(candidate.name));
            }
            warmUpAndMeasureProducing(row, candidate, round, 8);
        });
    }

    /** Alternates between transactions and idempotent sends. The short warm-ups keep three rounds below ten minutes. */
    private void measureTransactions() throws IOException, InterruptedException {
        ComparisonWorkload row = ComparisonWorkload.PRODUCER_TOOL_TRANSACTIONS;
        Workload idempotent = ComparisonClients.kafkaTools("transactions");
        Workload transactional = idempotent.withOption("transactionMillis", "100");
        runAndDeleteTopics(
                row, candidates(name -> idempotent, ARGOSY, KAFKA), Candidate::workload, (candidate, round) -> {
                    warmUpAndMeasureProducing(
                            row, candidate.with(transactional, WarmUpPolicy.between(80, 100)), round, 8);
                    warmUpAndMeasureProducing(
                            ComparisonWorkload.PRODUCER_TOOL_IDEMPOTENT,
                            candidate.with(idempotent, WarmUpPolicy.between(20, 25)),
                            round,
                            8);
                });
    }

    private void measureConsumerTool(ComparisonWorkload row, Workload backlog)
            throws IOException, InterruptedException {
        runAndDeleteTopics(row, candidates(name -> backlog, ARGOSY, KAFKA), Candidate::workload, (candidate, round) -> {
            if (round == WARM_UP_ROUND) {
                candidate.system.run(
                        LoadWorkerRequest.fillBacklog(backlog, (long) (TOOL_BACKLOG_MESSAGES * settings.scaleFactor)));
            }
            measureReading(row, candidate, backlog, round);
        });
    }

    /** Alternates between one share consumer and four. */
    private void measureShareConsumerTool() throws IOException, InterruptedException {
        ComparisonWorkload row = ComparisonWorkload.SHARE_CONSUMER_TOOL;
        List<Candidate> candidates = candidates(name -> ComparisonClients.shareConsumers(name, 1), ARGOSY, KAFKA);
        runAndDeleteTopics(row, candidates, Candidate::workload, (candidate, round) -> {
            if (round == WARM_UP_ROUND) {
                // The measured fetches are so large that the JIT compiler would need many minutes for a request's code.
                Workload smallFetches = ComparisonClients.shareConsumersWithSmallFetches(candidate.name);
                fillShareBacklog(candidate, smallFetches, SMALL_FETCH_BACKLOG_MESSAGES);
                warmUp(row, candidate.with(smallFetches, WarmUpPolicy.atLeast(180)));
                candidate.system.run(LoadWorkerRequest.deleteTopic(smallFetches));
                fillShareBacklog(candidate, candidate.workload, TOOL_BACKLOG_MESSAGES);
            }
            warmUpAndMeasureShareConsumers(row, candidate, round, 1);
            warmUpAndMeasureShareConsumers(ComparisonWorkload.SHARE_CONSUMER_TOOL_FOUR, candidate, round, 4);
        });
    }

    private void fillShareBacklog(Candidate candidate, Workload backlog, long messages)
            throws IOException, InterruptedException {
        // A read of a smaller backlog could end before all consumers have joined.
        double scaleFactor = Math.max(0.25, settings.scaleFactor);
        candidate.system.run(LoadWorkerRequest.fillBacklog(backlog, (long) (messages * scaleFactor)));
    }

    private void warmUpAndMeasureShareConsumers(ComparisonWorkload row, Candidate candidate, int round, int consumers)
            throws IOException, InterruptedException {
        Workload workload = ComparisonClients.shareConsumers(candidate.name, consumers);
        warmUp(row, candidate.with(workload, WarmUpPolicy.atLeast(60)));
        if (round != WARM_UP_ROUND) {
            measure(row, candidate, round, LoadWorkerRequest.drainBacklog(workload));
        }
    }

    /** Reads the backlog once, or several times as a warm-up. */
    private void measureReading(ComparisonWorkload row, Candidate candidate, Workload backlog, int round)
            throws IOException, InterruptedException {
        double warmUpReads = WARM_UP_READS * settings.scaleFactor * settings.warmUpFactor / backlog.consumerGroups();
        double reads = round == WARM_UP_ROUND ? warmUpReads : 1;
        for (int i = 0; i < reads; i++) {
            measure(row, candidate, round, LoadWorkerRequest.drainBacklog(backlog));
        }
    }

    private void measureEndToEnd(ComparisonWorkload row, String... names) throws IOException, InterruptedException {
        runAndDeleteTopics(
                row, candidates(ComparisonClients::lowRate, names), Candidate::workload, (candidate, round) -> {
                    // At the measured rate, the JIT compiler would need many minutes.
                    warmUp(row, candidate.with(candidate.workload.withRate(2000), candidate.warmUp));
                    warmUpAndMeasureProducing(row, candidate.with(candidate.workload, SHORT_WARM_UP), round, 8);
                });
    }

    private void measureWithReplicaDelay() throws IOException, InterruptedException {
        stopAllExcept(ComparisonWorkload.DELAYED_THROUGHPUT, List.of());
        Closeable delay;
        try {
            delay = replicaDelay.start();
        } catch (IOException e) {
            recordFailure(ComparisonWorkload.DELAYED_THROUGHPUT, ARGOSY, 0, e);
            return;
        }
        try (delay) {
            measureOnNewTopic(
                    ComparisonWorkload.DELAYED_THROUGHPUT, candidates(BrokerComparisonRunner::batched, ARGOSY, KAFKA));
            measureConsuming(ComparisonWorkload.DELAYED_CONSUME, ARGOSY, KAFKA);
            measureEndToEnd(ComparisonWorkload.DELAYED_END_TO_END, ARGOSY, RABBITMQ);
            stopAllExcept(ComparisonWorkload.DELAYED_END_TO_END, List.of());
        }
    }

    private List<Candidate> pacedCandidates() {
        // Kafka runs first, so that the large topic from its throughput test is deleted early. That frees disk space
        // for BASELINE, the second Argosy version that this one is compared with.
        return candidates(ComparisonClients::paced, KAFKA, ARGOSY, SYSTEM_ARGOSY_BASELINE).stream()
                .map(candidate -> candidate.with(candidate.workload, SHORT_WARM_UP))
                .toList();
    }

    /** Warms up with batched sends, because the JIT compiler would need many minutes at a low rate. */
    private void warmUpForLowRate(ComparisonWorkload row, Candidate candidate, int round)
            throws IOException, InterruptedException {
        Candidate batched = candidateWithBatchedWorkload(candidate.name);
        warmUp(row, batched);
        if (round == WARM_UP_ROUND) {
            candidate.system.run(LoadWorkerRequest.deleteTopic(batched.workload));
            candidate.system.awaitIdle();
        }
    }

    /** Writing and deleting a backlog delays fsyncs on the shared disk, so these rounds all precede {@link Part#BACKLOG}. */
    private void measureLatency() throws IOException, InterruptedException {
        List<Candidate> candidates = pacedCandidates();
        runInterleaved(ComparisonWorkload.LATENCY, candidates, (candidate, round) -> {
            warmUpForLowRate(ComparisonWorkload.LATENCY, candidate, round);
            warmUpAndMeasureProducing(ComparisonWorkload.LATENCY, candidate, round, 6);
        });
        ComparisonWorkload equal = ComparisonWorkload.LATENCY_EQUAL_LINGERS;
        runInterleaved(equal, candidates, (candidate, round) -> {
            warmUp(equal, candidateWithBatchedWorkload(candidate.name));
            Workload workload = ComparisonClients.pacedWithKafkasLinger(candidate.name);
            warmUpAndMeasureProducing(equal, candidate.with(workload, SHORT_WARM_UP), round, 6);
        });
    }

    private void measureBacklog() throws IOException, InterruptedException {
        runInterleaved(ComparisonWorkload.DRAIN, pacedCandidates(), (candidate, round) -> {
            warmUpForLowRate(ComparisonWorkload.DRAIN, candidate, round);
            warmUp(ComparisonWorkload.LATENCY_DURING_DRAIN, candidate);
            Workload batched = batched(candidate.name);
            measureDrain(candidate, Workload.of(batched.driver(), batched.options(), "backlog" + round, 4), round);
        });
    }

    /**
     * Writes a backlog and measures how fast it is read, then measures send latency while it is read again. Each round
     * writes a new backlog, so that its first read cannot benefit from data that an earlier read cached.
     */
    private void measureDrain(Candidate paced, Workload backlog, int round) throws IOException, InterruptedException {
        ComparedSystem system = paced.system;
        system.run(LoadWorkerRequest.fillBacklog(backlog, (long) (BACKLOG_MESSAGES * settings.scaleFactor)));
        system.awaitIdle();
        measureReading(ComparisonWorkload.DRAIN, paced, backlog, round);
        var request = LoadWorkerRequest.produceDuringDrain(paced.workload, scaledSeconds(1), scaledSeconds(5));
        measure(ComparisonWorkload.LATENCY_DURING_DRAIN, paced, round, request);
        system.run(LoadWorkerRequest.deleteTopic(backlog));
        system.awaitIdle();
    }

    private void measureSingleSends() throws IOException, InterruptedException {
        List<Candidate> candidates =
                candidates(name -> ComparisonClients.singleRemotingSends(), ARGOSY, ROCKETMQ, ROCKETMQ_SYNC_FLUSH);
        runInterleaved(
                ComparisonWorkload.SINGLE_SENDS,
                candidates,
                (candidate, round) -> warmUpAndMeasureProducing(ComparisonWorkload.SINGLE_SENDS, candidate, round, 8));
        measureWithBodySize(ComparisonWorkload.SINGLE_SENDS_10, candidates, 10);
    }

    private void measureRemotingConsumer() throws IOException, InterruptedException {
        ComparisonWorkload row = ComparisonWorkload.CONSUME_REMOTING;
        Workload sends = ComparisonClients.singleRemotingSends();
        Workload consumed = ComparisonClients.consumed(ComparisonClients.REMOTING);
        List<Candidate> candidates = shortenWarmUpAfter(
                sends, CONSUMER_WARM_UP, candidates(name -> consumed, ARGOSY, ROCKETMQ, SYSTEM_ARGOSY_BASELINE));
        runAndDeleteTopics(row, candidates, Candidate::workload, (candidate, round) -> {
            if (round == WARM_UP_ROUND) {
                deleteEarlierTopic(candidate, sends);
            }
            warmUpAndMeasureProducing(row, candidate, round, 8);
        });
    }

    /** These clusters use only the C1 compiler, so a short warm-up suffices. */
    private void measureRocketMqTunings() throws IOException, InterruptedException {
        ComparisonWorkload row = ComparisonWorkload.ROCKETMQ_TUNING;
        Workload consumed = ComparisonClients.consumed(ComparisonClients.REMOTING);
        List<Candidate> candidates = systems.keySet().stream()
                .filter(name -> name.startsWith(ROCKETMQ_TUNING_PREFIX))
                .sorted()
                .map(name -> new Candidate(name, system(name), consumed, WarmUpPolicy.between(25, 40)))
                .toList();
        runInterleaved(row, candidates, (candidate, round) -> warmUpAndMeasureProducing(row, candidate, round, 5));
    }

    private void measureManyQueues(ComparisonWorkload row, UnaryOperator<Workload> queueChoice)
            throws IOException, InterruptedException {
        Workload many = queueChoice.apply(ComparisonClients.batched(ARGOSY, "many", 50_000));
        Workload few = queueChoice.apply(ComparisonClients.batched(ARGOSY, "few", 8));
        List<Candidate> candidates = new ArrayList<>(candidates(name -> many, ARGOSY, SYSTEM_ARGOSY_BASELINE));
        candidates.replaceAll(candidate -> candidate.with(many, WarmUpPolicy.atLeast(30)));
        candidates.add(new Candidate(SYSTEM_ARGOSY_FEW_QUEUES, system(ARGOSY), few, WarmUpPolicy.atLeast(10)));
        runInterleaved(row, candidates, (candidate, round) -> {
            warmUp(row, candidate.with(batched(ARGOSY), fullWarmUp(ARGOSY)));
            // These topics share a log. A run would wait while the messages of the others move to history files.
            if (round == WARM_UP_ROUND) {
                candidate.system.run(LoadWorkerRequest.deleteTopic(batched(ARGOSY)));
            }
            candidate.system.run(LoadWorkerRequest.connect(candidate.workload));
            warmUpAndMeasureProducing(row, candidate, round, 8);
            candidate.system.run(LoadWorkerRequest.deleteTopic(candidate.workload));
            candidate.system.awaitIdle();
        });
    }

    /** Deletes no topic until all systems have run their last round, because a deletion slows down the shared disk. */
    private void runAndDeleteTopics(
            ComparisonWorkload row, List<Candidate> candidates, Function<Candidate, Workload> topic, Task task)
            throws IOException, InterruptedException {
        runRounds(row, candidates, settings.rounds + 1, (candidate, round) -> {
            if (round <= settings.rounds) {
                task.run(candidate, round);
            } else {
                candidate.system.run(LoadWorkerRequest.deleteTopic(topic.apply(candidate)));
                candidate.system.awaitIdle();
            }
        });
    }

    private void runInterleaved(ComparisonWorkload row, List<Candidate> candidates, Task task)
            throws IOException, InterruptedException {
        runRounds(row, candidates, settings.rounds, task);
    }

    /** Runs the task for each candidate in turn, first as a warm-up and then in every round. */
    private void runRounds(ComparisonWorkload row, List<Candidate> candidates, int lastRound, Task task)
            throws IOException, InterruptedException {
        stopAllExcept(row, candidates);
        Map<String, Integer> failures = new HashMap<>();
        for (int round = WARM_UP_ROUND; round <= lastRound; round++) {
            for (Candidate candidate : candidates) {
                if (failures.getOrDefault(candidate.name, 0) >= FAILURES_MAX) {
                    continue;
                }
                try {
                    if (round == 1) {
                        for (int i = 0; i < UNRECORDED_ROUNDS; i++) {
                            task.run(candidate, UNRECORDED_ROUND);
                        }
                    }
                    task.run(candidate, round);
                } catch (InterruptedException e) {
                    throw e;
                } catch (Exception e) {
                    recordFailure(row, candidate.name, round, e);
                    failures.merge(candidate.name, 1, Integer::sum);
                }
            }
        }
        // A system that failed repeatedly may be broken, so the next workload starts a new cluster.
        for (Candidate candidate : candidates) {
            if (failures.getOrDefault(candidate.name, 0) >= FAILURES_MAX) {
                stop(row, candidate.name.equals(SYSTEM_ARGOSY_FEW_QUEUES) ? ARGOSY : candidate.name);
            }
        }
    }

    private void warmUpAndMeasureProducing(ComparisonWorkload row, Candidate candidate, int round, double seconds)
            throws IOException, InterruptedException {
        warmUp(row, candidate);
        if (round != WARM_UP_ROUND) {
            double leadIn = scaledSeconds(ComparisonClients.leadInSeconds(candidate.workload));
            var request = LoadWorkerRequest.produce(candidate.workload, leadIn, scaledSeconds(seconds));
            measure(row, candidate, round, request);
        }
    }

    private void measure(ComparisonWorkload row, Candidate candidate, int round, LoadWorkerRequest request)
            throws IOException, InterruptedException {
        Map<String, Double> metrics = new HashMap<>(candidate.system.run(request));
        double deferredSeconds = candidate.system.awaitIdle();
        metrics.put(
                ComparisonMetricNames.SERVER_CPU_AFTER_RUN,
                deferredSeconds * 1e6 / Objects.requireNonNull(metrics.get(ComparisonMetricNames.MESSAGES)));
        if (round > WARM_UP_ROUND) {
            recordInEachRow(Kind.ROUND, row, candidate.name, round, metrics, Map.of());
        }
    }

    /**
     * Warms up a broker system with a workload, until the CPU time per message stops falling or a time limit is
     * reached. Does nothing if the running processes were already warmed up with that workload.
     */
    private void warmUp(ComparisonWorkload row, Candidate candidate) throws IOException, InterruptedException {
        if (candidate.system.isWarmedUpFor(candidate.workload)) {
            return;
        }
        candidate.system.run(LoadWorkerRequest.connect(candidate.workload));
        WarmUpPolicy warmUp = candidate.warmUp.scaled(settings.scaleFactor * settings.warmUpFactor);
        double stepSeconds = Math.max(1, scaledSeconds(WarmUpPolicy.STEP_SECONDS));
        List<Double> cpu = new ArrayList<>();
        double rate = 0;
        while (!warmUp.isFinished(cpu)) {
            // Sends to a cold system time out if they queue for seconds, so at most one second of work is in flight.
            Workload limited = candidate.workload.withInFlightAtMost(Math.max(WARM_UP_IN_FLIGHT_MIN, (int) rate));
            Map<String, Double> step = candidate.system.run(
                    limited.hasShareConsumers()
                            ? LoadWorkerRequest.drainBacklogFor(limited, stepSeconds)
                            : LoadWorkerRequest.produce(limited, 0, stepSeconds));
            cpu.add(Objects.requireNonNull(step.get(ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE)));
            rate = Objects.requireNonNull(step.get(ComparisonMetricNames.MESSAGES_PER_SECOND));
        }
        candidate.system.awaitIdle();
        candidate.system.markWarmedUpFor(candidate.workload);
        double seconds = cpu.size() * stepSeconds;
        double stable = WarmUpPolicy.isStable(cpu) ? 1 : 0;
        var metrics = Map.of(ComparisonMetricNames.SECONDS, seconds, ComparisonMetricNames.WARM_UP_STABLE, stable);
        cpu.replaceAll(each -> Math.round(each * 100) / 100.0);
        var details = Map.of(ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE, cpu.toString());
        recordInEachRow(Kind.WARM_UP, row, candidate.name, 0, metrics, details);
    }

    private void measureDisk(int round) throws IOException {
        try {
            Map<String, Double> metrics = Map.of(ComparisonMetricNames.DISK_RATE, diskMegabytesPerSecond.call());
            recorder.record(Kind.ROUND, ComparisonWorkload.DISK, MACHINE, round, metrics, Map.of());
        } catch (Exception e) {
            recordFailure(ComparisonWorkload.DISK, MACHINE, round, e);
        }
    }

    /** Frees memory and disk space, and the ports that the variants of one system share. */
    private void stopAllExcept(ComparisonWorkload row, List<Candidate> needed)
            throws IOException, InterruptedException {
        for (String name : systems.keySet()) {
            if (needed.stream().noneMatch(candidate -> candidate.name.equals(name))) {
                stop(row, name);
            }
        }
    }

    private void stop(ComparisonWorkload row, String name) throws IOException, InterruptedException {
        try {
            system(name).stop();
        } catch (IOException e) {
            recordFailure(row, name, 0, e);
        }
    }

    private void recordFailure(ComparisonWorkload row, String name, int round, Exception failure) throws IOException {
        recordInEachRow(Kind.FAILURE, row, name, round, Map.of(), Map.of("reason", failure.toString()));
    }

    private void recordInEachRow(
            Kind kind,
            ComparisonWorkload row,
            String name,
            int round,
            Map<String, Double> metrics,
            Map<String, String> details)
            throws IOException {
        for (ComparisonWorkload.RowEntry entry : row.entriesOf(name)) {
            recorder.record(kind, entry.row(), entry.system(), round, metrics, details);
        }
    }

    private ComparedSystem system(String name) {
        return Objects.requireNonNull(systems.get(name), name);
    }

    private double scaledSeconds(double seconds) {
        return seconds * settings.scaleFactor;
    }
}
