package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.ComparisonResultLine.ARGOSY;
import static io.argosy.benchmarks.harness.ComparisonResultLine.KAFKA;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ROCKETMQ;
import static io.argosy.benchmarks.harness.ComparisonResultLine.SYSTEM_ARGOSY_BASELINE;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.benchmarks.BenchCommand;
import io.argosy.benchmarks.CommandWorkload;
import io.argosy.benchmarks.harness.BrokerComparisonRunner.Part;
import io.argosy.benchmarks.harness.ComparisonResultLine.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BrokerComparisonRunnerTest {

    private static final CommandLine BENCH =
            new CommandLine(new BenchCommand()).setCaseInsensitiveEnumValuesAllowed(true);

    @TempDir
    Path directory;

    private final List<String> recordedSteps = new ArrayList<>();
    private final FakeSystem kafka = new FakeSystem();
    private final FakeSystem rocketmq = new FakeSystem();
    private final FakeSystem kafkaFsync = new FakeSystem();
    private final FakeSystem argosyAsync = new FakeSystem();
    private final List<ComparisonResultLine> lines = new ArrayList<>();
    private int topicCountMax;

    @Test
    void everyWorkloadRunsFiveRoundsOnBothSystems() throws Exception {
        ComparisonResults results = run(Part.values());

        for (ComparisonWorkload row : ComparisonWorkload.values()) {
            assertThat(results.linesMatching(Kind.ROUND, row, row.referenceSystem()))
                    .as("%s", row)
                    .hasSize(5);
            assertThat(results.linesMatching(Kind.ROUND, row, ARGOSY))
                    .as("%s", row)
                    .hasSize(row == ComparisonWorkload.DISK || row == ComparisonWorkload.ROCKETMQ_TUNING ? 0 : 5);
        }
        assertThat(lines)
                .filteredOn(line -> line.kind() == Kind.ROUND && line.system().equals(SYSTEM_ARGOSY_BASELINE))
                .extracting(ComparisonResultLine::row)
                .containsOnly(
                        ComparisonWorkload.THROUGHPUT_1K,
                        ComparisonWorkload.THROUGHPUT_100,
                        ComparisonWorkload.THROUGHPUT_10,
                        ComparisonWorkload.MANY_QUEUES,
                        ComparisonWorkload.MANY_QUEUES_ANY,
                        ComparisonWorkload.LATENCY_EQUAL_LINGERS,
                        ComparisonWorkload.CONSUME,
                        ComparisonWorkload.CONSUME_GRPC,
                        ComparisonWorkload.CONSUME_REMOTING,
                        ComparisonWorkload.END_TO_END,
                        ComparisonWorkload.LATENCY,
                        ComparisonWorkload.DRAIN,
                        ComparisonWorkload.LATENCY_DURING_DRAIN);
    }

    @Test
    void readmeShowsNineRowsOfAFullRunWithBothRocketMqClients() throws Exception {
        ComparisonResults results = run(Part.values());
        var tables = new PublishedTables(results, DocumentationLanguage.ENGLISH);

        assertThat(tables.formatReadmeTable().lines().skip(2).filter(line -> line.startsWith("|")))
                .hasSize(9);
        assertThat(tables.formatReadmeTable())
                .contains(
                        "| RocketMQ, Controller mode | Remoting client, sends |",
                        "| RocketMQ, Controller mode, proxy | gRPC client,");
        assertThat(tables.formatBenchmarkTable())
                .contains("`SYNC_FLUSH`", "three consumer groups", "default batches", "both without fsync and TLS")
                .doesNotContain("tuning");
        assertThat(new ComparisonTables(results, DocumentationLanguage.ENGLISH).allTables())
                .contains("| RabbitMQ | 5 |");
    }

    @Test
    void argosysOwnClientDoesNotShortenItsWarmUpForKafkasProducer() throws Exception {
        ComparisonResults results = run(Part.THROUGHPUT_1K, Part.KAFKA_TOOLS);

        assertThat(warmUpSeconds(results, ComparisonWorkload.PRODUCER_TOOL, ARGOSY))
                .containsExactly(180.0);
        assertThat(warmUpSeconds(results, ComparisonWorkload.PRODUCER_TOOL, KAFKA))
                .containsExactly(45.0);
        assertThat(warmUpSeconds(results, ComparisonWorkload.PRODUCER_TOOL_DEFAULTS, ARGOSY))
                .containsExactly(45.0);
    }

    @Test
    void consumerWarmsUpForTwoMinutesAfterBatchedSends() throws Exception {
        ComparisonResults results = run(Part.THROUGHPUT_1K, Part.CONSUME, Part.DELAY);

        assertThat(warmUpSeconds(results, ComparisonWorkload.CONSUME, KAFKA)).containsExactly(120.0);
        assertThat(warmUpSeconds(results, ComparisonWorkload.DELAYED_CONSUME, ARGOSY))
                .containsExactly(120.0);
    }

    @Test
    void rowsOfTheTunedProducerShareTheirRounds() throws Exception {
        argosyAsync.rate = 300;
        kafka.rate = 250;
        kafkaFsync.rate = 100;

        ComparisonResults results = run(Part.KAFKA_PRODUCER);

        assertThat(lines)
                .filteredOn(line -> line.round() == 1)
                .extracting(line -> line.row() + " " + line.system() + " "
                        + line.figures().get(ComparisonMetricNames.MESSAGES_PER_SECOND))
                .containsExactly(
                        "PRODUCER_TOOL argosy 200.0",
                        "PRODUCER_TOOL_FSYNC argosy 200.0",
                        "PRODUCER_TOOL kafka 250.0",
                        "PRODUCER_TOOL_ASYNC kafka 250.0",
                        "PRODUCER_TOOL_ASYNC argosy 300.0",
                        "PRODUCER_TOOL_FSYNC kafka-fsync 100.0");
        assertThat(lines).extracting(ComparisonResultLine::round).isSorted();
        assertThat(results.rows()).hasSize(3);
    }

    @Test
    void backlogAloneWarmsUpTheSendsThatItMeasures() throws Exception {
        ComparisonResults results = run(Part.BACKLOG);

        assertThat(warmUpSeconds(results, ComparisonWorkload.DRAIN, ARGOSY)).containsExactly(180.0);
        assertThat(warmUpSeconds(results, ComparisonWorkload.LATENCY_DURING_DRAIN, ARGOSY))
                .containsExactly(20.0);
    }

    @Test
    void transactionsAlternateWithIdempotentSendsAndShowTheirShareOfTheRate() throws Exception {
        kafka.transactionShare = 0.6;

        ComparisonResults results = run(Part.KAFKA_TRANSACTIONS);

        assertThat(lines)
                .filteredOn(line -> line.round() == 1)
                .extracting(line -> line.system() + " " + line.row())
                .containsExactly(
                        "argosy PRODUCER_TOOL_TRANSACTIONS",
                        "argosy PRODUCER_TOOL_IDEMPOTENT",
                        "kafka PRODUCER_TOOL_TRANSACTIONS",
                        "kafka PRODUCER_TOOL_IDEMPOTENT");
        assertThat(new ComparisonTables(results, DocumentationLanguage.ENGLISH).formatSummaryTable())
                .contains("| Share of the idempotent rate | 0.90 | Kafka | 0.60 | 1.50 |");
    }

    @Test
    void shareConsumersWarmUpByReadingAndThenAlternate() throws Exception {
        ComparisonResults results = run(Part.KAFKA_SHARE_CONSUMER);

        assertThat(recordedSteps).doesNotContain("PRODUCE");
        assertThat(warmUpSeconds(results, ComparisonWorkload.SHARE_CONSUMER_TOOL, KAFKA))
                .containsExactly(180.0, 60.0);
        assertThat(lines)
                .filteredOn(line -> line.round() == 1)
                .extracting(line -> line.system() + " " + line.row())
                .containsExactly(
                        "argosy SHARE_CONSUMER_TOOL",
                        "argosy SHARE_CONSUMER_TOOL_FOUR",
                        "kafka SHARE_CONSUMER_TOOL",
                        "kafka SHARE_CONSUMER_TOOL_FOUR");
    }

    @Test
    void noBacklogIsWrittenBetweenLatencyRounds() throws Exception {
        run(Part.LATENCY);

        assertThat(recordedSteps.lastIndexOf("PRODUCE")).isLessThan(recordedSteps.indexOf("FILL"));
    }

    @Test
    void noTopicIsDeletedUntilEverySystemHasRunItsLastRound() throws Exception {
        run(Part.CONSUME_REMOTING);

        assertThat(recordedSteps.lastIndexOf("PRODUCE")).isLessThan(recordedSteps.indexOf("DELETE_TOPIC"));
        assertThat(recordedSteps).filteredOn("DELETE_TOPIC"::equals).hasSize(3);
    }

    @Test
    void warmUpKeepsAtMostOneSecondOfWorkInFlightAndRoundsUseTheFullLimit() throws Exception {
        run(Part.CONSUME_REMOTING);

        // Two unrecorded rounds precede the five others.
        assertThat(rocketmq.inFlightLimits)
                .startsWith(16, 200, 200)
                .endsWith(200, 1024, 1024, 1024, 1024, 1024, 1024, 1024);
    }

    @Test
    void everySystemRunsUnrecordedRoundsWhateverItsWarmUp() throws Exception {
        run(Part.THROUGHPUT_1K, Part.KAFKA_PRODUCER);

        assertThat(kafka.roundsOfLastTopic).isEqualTo(7);
        assertThat(kafkaFsync.roundsOfLastTopic).isEqualTo(7);
    }

    @Test
    void runsWithManyAndFewQueuesFindNoOtherTopic() throws Exception {
        run(Part.REMOTING, Part.QUEUES);

        assertThat(topicCountMax).isOne();
    }

    @Test
    void warmUpEndsAfterTenMinutesAndItsRowIsOmitted() throws Exception {
        kafka.cpuFactorPerRequest = 0.99;

        ComparisonResults results = run(Part.CONSUME);

        assertThat(results.linesMatching(Kind.WARM_UP, ComparisonWorkload.CONSUME, KAFKA))
                .map(line -> line.figures().get(ComparisonMetricNames.SECONDS))
                .containsExactly(600.0);
        var tables = new PublishedTables(results, DocumentationLanguage.ENGLISH);
        for (String table : List.of(tables.formatBenchmarkTable(), tables.formatReadmeTable())) {
            assertThat(table.lines())
                    .noneMatch(line -> line.contains("Send, consume and acknowledge") && line.contains("| Kafka |"));
        }
        assertThat(tables.formatBenchmarkTable())
                .contains("incomplete warm-up", "- Send, consume and acknowledge, 1 KiB (Kafka)");
    }

    @Test
    void rocketMqWarmsUpForFiveMinutesEvenIfItsCpuTimeIsLevel() throws Exception {
        ComparisonResults results = run(Part.REMOTING, Part.CONSUME_REMOTING);

        assertThat(warmUpSeconds(results, ComparisonWorkload.SINGLE_SENDS, ROCKETMQ))
                .containsExactly(300.0);
        assertThat(warmUpSeconds(results, ComparisonWorkload.CONSUME_REMOTING, ROCKETMQ))
                .containsExactly(120.0);
    }

    @Test
    void runningClustersStopBeforeTheDelayStartsAndEnds() throws Exception {
        run(Part.DELAY, Part.CONSUME);

        assertThat(recordedSteps)
                .containsSequence("stop", "delay")
                .containsSequence("stop", "no delay")
                .containsSubsequence("delay", "PRODUCE", "no delay");
    }

    @Test
    void systemsWarmUpOnceAndThenAlternate() throws Exception {
        run(Part.REMOTING);

        assertThat(lines)
                .filteredOn(line -> line.row() == ComparisonWorkload.SINGLE_SENDS)
                .extracting(line -> line.system().replace("rocketmq-", "") + " " + line.round())
                .startsWith("argosy 0", "controller 0", "controller-sync-flush 0")
                .containsSequence("argosy 1", "controller 1", "controller-sync-flush 1", "argosy 2")
                .hasSize(18);
        assertThat(kafka.requests).isZero();
    }

    @Test
    void failingSystemDoesNotLoseTheOtherResults() throws Exception {
        kafka.failing = true;

        ComparisonResults results = run(Part.values());

        assertThat(results.linesMatching(Kind.FAILURE, ComparisonWorkload.THROUGHPUT_1K, KAFKA))
                .hasSize(2);
        assertThat(results.linesMatching(Kind.ROUND, ComparisonWorkload.THROUGHPUT_1K, ARGOSY))
                .hasSize(5);
        assertThat(results.linesMatching(Kind.ROUND, ComparisonWorkload.DRAIN, ARGOSY))
                .hasSize(5);
        assertThat(results.linesMatching(Kind.ROUND, ComparisonWorkload.SINGLE_SENDS, ROCKETMQ))
                .hasSize(5);
    }

    @Test
    void warmUpEndsWhenCpuPerMessageStabilizesOrAtTheMaximumLength() {
        WarmUpPolicy warmUp = new WarmUpPolicy(4, 6);

        assertThat(warmUp.isFinished(List.of(10.0, 10.0, 10.0))).isFalse();
        assertThat(warmUp.isFinished(List.of(40.0, 30.0, 20.0, 10.0))).isFalse();
        assertThat(warmUp.isFinished(List.of(40.0, 10.1, 10.0, 10.0, 9.9))).isTrue();
        assertThat(warmUp.isFinished(List.of(60.0, 50.0, 40.0, 30.0, 20.0, 10.0)))
                .isTrue();
    }

    /** These are the steps of a measured warm-up. The same system later needed 23 microseconds per message. */
    @Test
    void twoSlowStepsDoNotEndAWarmUpWhoseCpuTimeStillFalls() {
        List<Double> steps = new ArrayList<>(List.of(116.4, 57.41, 52.45, 48.97, 43.76, 35.98, 30.38, 40.05, 36.89));

        assertThat(WarmUpPolicy.atLeast(40).isFinished(steps)).isFalse();

        steps.addAll(List.of(27.35, 25.43, 24.26, 23.51, 21.19, 22.9, 21.33, 24.65, 23.39, 27.7, 24.72));
        assertThat(WarmUpPolicy.atLeast(40).isFinished(steps)).isTrue();
    }

    @Test
    void unpublishedWorkloadsShareOneWarmUpPerClusterAndRound() throws Exception {
        runCommandWorkloads(2, "--workloads produce-1k-4,sync-1k --configurations argosy,kafka");

        assertThat(String.join(", ", recordedSteps))
                .isEqualTo("warm-up, 1 argosy produce-1k-4, 1 argosy sync-1k, stop, "
                        + "warm-up, 1 kafka produce-1k-4, 1 kafka sync-1k, stop, "
                        + "warm-up, 2 argosy produce-1k-4, 2 argosy sync-1k, stop, "
                        + "warm-up, 2 kafka produce-1k-4, 2 kafka sync-1k, stop");
    }

    @Test
    void completedMeasurementsAreNotRepeated() throws Exception {
        Files.writeString(Files.createDirectory(directory.resolve("results")).resolve("results.jsonl"), """
                {"row":"produce-1k-4","contestant":"argosy","run":"1"}
                {"row":"produce-1k-4","contestant":"kafka","run":"1"}
                {"row":"sync-1k","contestant":"kafka","run":"1"}
                """);

        runCommandWorkloads(1, "--workloads produce-1k-4,sync-1k --configurations argosy,kafka");

        assertThat(recordedSteps).containsExactly("warm-up", "1 argosy sync-1k", "stop");
    }

    @Test
    void workloadThatChangesAClusterPermanentlyGetsItsOwnCluster() throws Exception {
        runCommandWorkloads(1, "--workloads failover,mixed,sync-1k --configurations argosy");

        assertThat(String.join(", ", recordedSteps))
                .isEqualTo("warm-up, 1 argosy sync-1k, stop, warm-up, 1 argosy failover, stop, 1 argosy mixed, stop");
    }

    @Test
    void timeLimitShortensWarmUpAndMeasurementAlike() throws Exception {
        runCommandWorkloads(1, "--workloads produce-1k-4 --configurations argosy,kafka --minutes 3");

        // Two cluster starts of 55 s, and 10 s around each measurement, leave 50 of 180 s.
        assertThat(kafka.lastCommand).containsSequence("--warm-up", "8", "--seconds", "16");
    }

    @Test
    void failedCommandIsCountedAndLaterOnesStillRun() throws Exception {
        kafka.failing = true;

        assertThat(runCommandWorkloads(2, "--workloads idle --configurations argosy,kafka"))
                .isEqualTo(2);
        assertThat(recordedSteps).contains("2 argosy idle");
    }

    @Test
    void everyUnpublishedWorkloadIsAValidCommand() throws Exception {
        List<CommandWorkload> all = CommandWorkload.all();
        String parts =
                String.join(",", all.stream().map(CommandWorkload::suitePart).toList());
        String configurations =
                String.join(",", CommandWorkload.configurations().keySet());

        runCommandWorkloads(1, "--workloads " + parts + " --configurations " + configurations);

        assertThat(recordedSteps)
                .filteredOn(step -> step.startsWith("1 "))
                .doesNotHaveDuplicates()
                .hasSameSizeAs(all);
    }

    private static List<Double> warmUpSeconds(ComparisonResults results, ComparisonWorkload row, String system) {
        return results.linesMatching(Kind.WARM_UP, row, system).stream()
                .map(line -> line.figures().getOrDefault(ComparisonMetricNames.SECONDS, 0.0))
                .toList();
    }

    private int runCommandWorkloads(int rounds, String options) throws Exception {
        return CommandLine.populateCommand(new CommandWorkloadRunner(), options.split(" ", -1))
                .run(
                        workload -> workload.configuration().systemName().equals(KAFKA) ? kafka : new FakeSystem(),
                        new BrokerComparisonRunner.Settings(rounds, 1, 1),
                        directory,
                        "a");
    }

    private ComparisonResults run(Part... parts) throws Exception {
        new BrokerComparisonRunner(
                        Map.of(
                                ARGOSY,
                                new FakeSystem(),
                                SYSTEM_ARGOSY_BASELINE,
                                new FakeSystem(),
                                KAFKA,
                                kafka,
                                ROCKETMQ,
                                rocketmq,
                                ComparisonResultLine.KAFKA_FSYNC,
                                kafkaFsync,
                                ComparisonResultLine.ARGOSY_ASYNC,
                                argosyAsync,
                                ComparisonResultLine.ROCKETMQ_SYNC_FLUSH,
                                new FakeSystem(),
                                ComparisonWorkload.ROCKETMQ_TUNING.referenceSystem(),
                                new FakeSystem(),
                                ComparisonResultLine.ROCKETMQ_PROXY,
                                new FakeSystem(),
                                ComparisonResultLine.RABBITMQ,
                                new FakeSystem()),
                        () -> 500.0,
                        () -> {
                            recordedSteps.add("delay");
                            return () -> recordedSteps.add("no delay");
                        },
                        new BrokerComparisonRunner.Settings(5, 1, 1),
                        (kind, row, system, round, figures, details) -> lines.add(
                                new ComparisonResultLine(kind, "a", "1", row, system, round, figures, details)))
                .run(List.of(parts));
        return new ComparisonResults(lines);
    }

    private final class FakeSystem implements ComparedSystem {
        private final Set<Workload> warmedWorkloads = new HashSet<>();
        private final Set<String> topics = new HashSet<>();
        private final List<Integer> inFlightLimits = new ArrayList<>();
        private boolean failing;
        private int requests;
        private int roundsOfLastTopic;
        private double cpuFactorPerRequest = 1;
        private double rate = 200;
        private double transactionShare = 0.9;
        private List<String> lastCommand = List.of();

        @Override
        public void runCommand(List<String> arguments, Duration timeout) throws IOException {
            if (failing) {
                throw new IOException("the cluster did not start");
            }
            lastCommand = arguments;
            Map<String, String> labels = BENCH.parseArgs(arguments.toArray(String[]::new))
                    .subcommand()
                    .matchedOptionValue("--label", Map.of());
            recordedSteps.add(
                    labels.isEmpty()
                            ? "warm-up"
                            : labels.get("run") + " " + labels.get("contestant") + " " + labels.get("row"));
        }

        @Override
        public Map<String, Double> run(LoadWorkerRequest request) throws IOException {
            requests++;
            recordedSteps.add(request.action().name());
            if (request.action() == LoadWorkerRequest.Action.PRODUCE) {
                inFlightLimits.add(request.workload().inFlight());
                roundsOfLastTopic = isWarmedUpFor(request.workload()) ? roundsOfLastTopic + 1 : 0;
            }
            if (request.action() == LoadWorkerRequest.Action.DELETE_TOPIC) {
                topics.remove(request.workload().topic());
            } else {
                topics.add(request.workload().topic());
                if (List.of("many", "few").contains(request.workload().topic())) {
                    topicCountMax = Math.max(topicCountMax, topics.size());
                }
            }
            if (failing) {
                throw new IOException("the cluster did not start");
            }
            return Map.of(
                    ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE,
                    10 * Math.pow(cpuFactorPerRequest, requests),
                    ComparisonMetricNames.MESSAGES,
                    1000.0,
                    ComparisonMetricNames.MESSAGES_PER_SECOND,
                    rate * (request.workload().options().containsKey("transactionMillis") ? transactionShare : 1),
                    ComparisonMetricNames.P99,
                    5.0);
        }

        @Override
        public double awaitIdle() {
            return 0;
        }

        @Override
        public boolean isWarmedUpFor(Workload workload) {
            return warmedWorkloads.contains(workload);
        }

        @Override
        public void markWarmedUpFor(Workload workload) {
            warmedWorkloads.add(workload);
        }

        @Override
        public void stop() {
            warmedWorkloads.clear();
            topics.clear();
            recordedSteps.add("stop");
        }
    }
}
