package io.argosy.benchmarks;

import static io.argosy.benchmarks.ComparisonResultLine.ARGOSY;
import static io.argosy.benchmarks.ComparisonResultLine.KAFKA;
import static io.argosy.benchmarks.ComparisonResultLine.MACHINE;
import static io.argosy.benchmarks.ComparisonResultLine.ROCKETMQ;
import static io.argosy.benchmarks.ComparisonResultLine.SYSTEM_ARGOSY_BASELINE;
import static io.argosy.benchmarks.ComparisonResultLine.SYSTEM_ARGOSY_FEW_QUEUES;

import io.argosy.benchmarks.ComparisonResultLine.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;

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
        THROUGHPUT,
        LATENCY,
        REMOTING,
        QUEUES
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
     */
    record Settings(int rounds, double scaleFactor) {}

    /** One workload on one broker system, with the name that identifies this pair in the result file. */
    private record Candidate(String name, ComparedSystem system, Workload workload, WarmUpPolicy warmUp) {}

    private interface Task {
        void run(Candidate candidate, int round) throws Exception;
    }

    private static final int FAILURES_MAX = 2;
    private static final long BACKLOG_MESSAGES = 1_000_000;

    private static final WarmUpPolicy ARGOSY_WARM_UP = WarmUpPolicy.ofSeconds(80, 120);
    private static final WarmUpPolicy KAFKA_WARM_UP = WarmUpPolicy.ofSeconds(180, 220);
    /** The short warm-up before a new workload on a system that an earlier workload has already warmed up. */
    private static final WarmUpPolicy SHORT_WARM_UP = WarmUpPolicy.ofSeconds(20, 30);

    private static final Map<String, String> ARGOSY_BATCHING_OPTIONS = Map.of("lingerMillis", "5");
    private static final Map<String, String> KAFKA_BATCHING_OPTIONS =
            Map.of("lingerMillis", "20", "batchBytes", "262144", "assign", "true", "receiveBufferBytes", "-1");

    private final Map<String, ComparedSystem> systems;
    private final Callable<Double> diskMegabytesPerSecond;
    private final Settings settings;
    private final Recorder recorder;

    /**
     * @param systems the broker systems to compare, keyed by the names in {@link ComparisonResultLine}; the baseline (a
     *     second Argosy checkout) may be absent
     */
    BrokerComparisonRunner(
            Map<String, ComparedSystem> systems,
            Callable<Double> diskMegabytesPerSecond,
            Settings settings,
            Recorder recorder) {
        this.systems = Map.copyOf(systems);
        this.diskMegabytesPerSecond = diskMegabytesPerSecond;
        this.settings = settings;
        this.recorder = recorder;
    }

    /** Runs the given groups of workloads. Stops each broker system as soon as no remaining workload needs it. */
    void run(List<Part> parts) throws IOException, InterruptedException {
        if (parts.contains(Part.THROUGHPUT)) {
            measureThroughput();
        }
        if (parts.contains(Part.LATENCY)) {
            measureLatency();
        }
        stop(ComparisonWorkload.LATENCY, KAFKA);
        stop(ComparisonWorkload.LATENCY, SYSTEM_ARGOSY_BASELINE);
        if (parts.contains(Part.REMOTING)) {
            measureSingleSends();
        }
        stop(ComparisonWorkload.SINGLE_SENDS, ROCKETMQ);
        if (parts.contains(Part.QUEUES)) {
            measureManyQueues();
        }
        stop(ComparisonWorkload.MANY_QUEUES, ARGOSY);
    }

    private void measureThroughput() throws IOException, InterruptedException {
        ComparisonWorkload row = ComparisonWorkload.THROUGHPUT_1K;
        runInterleaved(
                row,
                List.of(candidateWithBatchedWorkload(ARGOSY), candidateWithBatchedWorkload(KAFKA)),
                (candidate, round) -> {
                    warmUp(row, candidate);
                    if (round > 0 && candidate.name.equals(ARGOSY)) {
                        measureDisk(round);
                    }
                    warmUpAndMeasureProducing(row, candidate, round, 10);
                });
        List<Candidate> small = new ArrayList<>();
        for (String name : List.of(ARGOSY, KAFKA)) {
            small.add(new Candidate(
                    name,
                    system(name),
                    candidateWithBatchedWorkload(name).workload.withBodyBytes(100),
                    SHORT_WARM_UP));
        }
        runInterleaved(ComparisonWorkload.THROUGHPUT_100, small, (candidate, round) -> {
            warmUp(ComparisonWorkload.THROUGHPUT_100, candidateWithBatchedWorkload(candidate.name));
            warmUpAndMeasureProducing(ComparisonWorkload.THROUGHPUT_100, candidate, round, 8);
        });
    }

    /** Returns the workload of batched 1 KiB messages, which is also the first warm-up after a system starts. */
    private Candidate candidateWithBatchedWorkload(String name) {
        return name.equals(KAFKA)
                ? new Candidate(
                        name, system(name), Workload.of(KAFKA, KAFKA_BATCHING_OPTIONS, "batched", 64), KAFKA_WARM_UP)
                : new Candidate(
                        name,
                        system(name),
                        Workload.of(ARGOSY, ARGOSY_BATCHING_OPTIONS, "batched", 64),
                        ARGOSY_WARM_UP);
    }

    private void measureLatency() throws IOException, InterruptedException {
        List<Candidate> candidates = new ArrayList<>();
        // Kafka runs first, so that the large topic from its throughput test is deleted early. That frees disk space
        // for BASELINE, the second Argosy version that this one is compared with.
        for (String name : List.of(KAFKA, ARGOSY, SYSTEM_ARGOSY_BASELINE)) {
            if (systems.containsKey(name)) {
                // Use each client's default linger time. At 2,000 messages per second, Kafka's p99 latency is higher
                // without lingering.
                Map<String, String> options = Map.of("lingerMillis", name.equals(KAFKA) ? "5" : "1");
                Workload paced = Workload.of(
                                candidateWithBatchedWorkload(name).workload.driver(), options, "paced", 4)
                        .withRate(2000);
                candidates.add(new Candidate(name, system(name), paced, SHORT_WARM_UP));
            }
        }
        runInterleaved(ComparisonWorkload.LATENCY, candidates, (candidate, round) -> {
            Candidate batched = candidateWithBatchedWorkload(candidate.name);
            warmUp(ComparisonWorkload.LATENCY, batched);
            if (round == 0) {
                candidate.system.run(LoadWorkerRequest.deleteTopic(batched.workload));
                candidate.system.awaitIdle();
            }
            warmUpAndMeasureProducing(ComparisonWorkload.LATENCY, candidate, round, 6);
            Workload backlog = Workload.of(batched.workload.driver(), batched.workload.options(), "backlog" + round, 4);
            measureDrain(candidate, backlog, round);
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
        measure(ComparisonWorkload.DRAIN, paced, round, LoadWorkerRequest.drainBacklog(backlog));
        var request = LoadWorkerRequest.produceDuringDrain(paced.workload, scaledSeconds(1), scaledSeconds(5));
        measure(ComparisonWorkload.LATENCY_DURING_DRAIN, paced, round, request);
        system.run(LoadWorkerRequest.deleteTopic(backlog));
        system.awaitIdle();
    }

    private void measureSingleSends() throws IOException, InterruptedException {
        Workload single =
                Workload.of(ROCKETMQ, Map.of("mode", "async"), "single", 8).withConcurrency(2, 1024);
        runInterleaved(
                ComparisonWorkload.SINGLE_SENDS,
                List.of(
                        new Candidate(ARGOSY, system(ARGOSY), single, WarmUpPolicy.ofSeconds(60, 90)),
                        new Candidate(ROCKETMQ, system(ROCKETMQ), single, WarmUpPolicy.ofSeconds(130, 160))),
                (candidate, round) -> warmUpAndMeasureProducing(ComparisonWorkload.SINGLE_SENDS, candidate, round, 8));
    }

    private void measureManyQueues() throws IOException, InterruptedException {
        Workload many =
                Workload.of(ARGOSY, ARGOSY_BATCHING_OPTIONS, "many", 50_000).toEveryQueue();
        Workload few = Workload.of(ARGOSY, ARGOSY_BATCHING_OPTIONS, "few", 8).toEveryQueue();
        runInterleaved(
                ComparisonWorkload.MANY_QUEUES,
                List.of(
                        new Candidate(ARGOSY, system(ARGOSY), many, WarmUpPolicy.ofSeconds(30, 45)),
                        new Candidate(SYSTEM_ARGOSY_FEW_QUEUES, system(ARGOSY), few, WarmUpPolicy.ofSeconds(10, 15))),
                (candidate, round) -> {
                    warmUp(ComparisonWorkload.MANY_QUEUES, candidateWithBatchedWorkload(ARGOSY));
                    warmUpAndMeasureProducing(ComparisonWorkload.MANY_QUEUES, candidate, round, 8);
                });
    }

    /** Runs the task for each candidate in turn, in every round. Round 0 is the warm-up and has no results. */
    private void runInterleaved(ComparisonWorkload row, List<Candidate> candidates, Task task)
            throws IOException, InterruptedException {
        Map<String, Integer> failures = new HashMap<>();
        for (int round = 0; round <= settings.rounds; round++) {
            for (Candidate candidate : candidates) {
                if (failures.getOrDefault(candidate.name, 0) >= FAILURES_MAX) {
                    continue;
                }
                try {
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
        if (round > 0) {
            double leadIn = candidate.workload.ratePerSecond() > 0 ? 1 : 2;
            var request = LoadWorkerRequest.produce(candidate.workload, scaledSeconds(leadIn), scaledSeconds(seconds));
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
        if (round > 0) {
            recorder.record(Kind.ROUND, row, candidate.name, round, metrics, Map.of());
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
        WarmUpPolicy warmUp = candidate.warmUp.scaled(settings.scaleFactor);
        LoadWorkerRequest step =
                LoadWorkerRequest.produce(candidate.workload, 0, Math.max(1, scaledSeconds(WarmUpPolicy.STEP_SECONDS)));
        List<Double> cpu = new ArrayList<>();
        while (!warmUp.isFinished(cpu)) {
            cpu.add(Objects.requireNonNull(
                    candidate.system.run(step).get(ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE)));
        }
        candidate.system.awaitIdle();
        candidate.system.markWarmedUpFor(candidate.workload);
        double seconds = cpu.size() * step.seconds();
        double stable = WarmUpPolicy.isStable(cpu) ? 1 : 0;
        var metrics = Map.of(ComparisonMetricNames.SECONDS, seconds, ComparisonMetricNames.WARM_UP_STABLE, stable);
        cpu.replaceAll(each -> Math.round(each * 100) / 100.0);
        var details = Map.of(ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE, cpu.toString());
        recorder.record(Kind.WARM_UP, row, candidate.name, 0, metrics, details);
    }

    private void measureDisk(int round) throws IOException {
        try {
            Map<String, Double> metrics = Map.of(ComparisonMetricNames.DISK_RATE, diskMegabytesPerSecond.call());
            recorder.record(Kind.ROUND, ComparisonWorkload.DISK, MACHINE, round, metrics, Map.of());
        } catch (Exception e) {
            recordFailure(ComparisonWorkload.DISK, MACHINE, round, e);
        }
    }

    private void stop(ComparisonWorkload row, String name) throws IOException, InterruptedException {
        try {
            if (systems.containsKey(name)) {
                system(name).stop();
            }
        } catch (IOException e) {
            recordFailure(row, name, 0, e);
        }
    }

    private void recordFailure(ComparisonWorkload row, String name, int round, Exception failure) throws IOException {
        recorder.record(Kind.FAILURE, row, name, round, Map.of(), Map.of("reason", failure.toString()));
    }

    private ComparedSystem system(String name) {
        return Objects.requireNonNull(systems.get(name), name);
    }

    private double scaledSeconds(double seconds) {
        return seconds * settings.scaleFactor;
    }
}
