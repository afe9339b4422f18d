package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.BenchmarkOptions;
import io.argosy.benchmarks.BenchmarkResultFiles;
import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.IntervalMeasurements;
import io.argosy.benchmarks.LoadGenerator;
import io.argosy.benchmarks.LoadStatistics;
import io.argosy.benchmarks.ProcStatReader;
import io.argosy.benchmarks.ResourceUsageMeter;
import io.argosy.benchmarks.harness.CostsTable.Measure;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures one setup of the part {@code costs} of {@code scripts/bench-hosts.sh}. Every setup gets the same warm-up. */
@Command(name = "costs", description = "Measures the memory and the idle CPU time of a cluster, and its highest rate.")
final class CostsBenchmarkCommand implements Callable<Integer> {
    private static final Workload LIGHT_LOAD =
            Workload.of("", Map.of(), "kafka", 12).withRate(2_000);

    /** The light load lasts as long as this many rounds. */
    private static final int LIGHT_LOAD_ROUNDS = 2;

    /** The rounds of the full load before the measured ones, in which the servers compile and first use their whole heaps. */
    private static final int WARM_UP_ROUNDS = 4;

    @Mixin
    private final BenchmarkOptions options = new BenchmarkOptions();

    @Option(names = "--setup", required = true)
    private String setup = "";

    @Option(names = "--rounds", required = true)
    private int rounds;

    @Option(names = "--round-seconds", required = true)
    private int seconds;

    @Option(names = "--idle-only")
    private boolean idleOnly;

    @Option(names = "--file", required = true)
    private Path file = Path.of("");

    @Override
    public Integer call() throws Exception {
        ResourceUsageMeter meter = options.resourceUsageMeter();
        sendAndConsumeLightLoad();
        // The servers still compile, and handle the departure of the clients.
        DeadlineSleeper.sleepSeconds(seconds);
        for (int round = 1; round <= rounds; round++) {
            measureIdle(meter, round);
        }
        if (!idleOnly) {
            measureFullLoad(meter);
        }
        record(Measure.HOST_PEAK_MIB, 1, highestPeakOfAHost(meter));
        return 0;
    }

    @SuppressWarnings("try") // The consumer works in the background.
    private void sendAndConsumeLightLoad() throws Exception {
        var received = new AtomicLong();
        var sent = new LoadStatistics();
        try (Driver driver = options.openDriver(Map.of("batchBytes", "16384"))) {
            driver.createTopic(LIGHT_LOAD.topic(), LIGHT_LOAD.queues());
            try (Driver.Sender sender = driver.sender();
                    Closeable consumer =
                            driver.consumer(LIGHT_LOAD.topic(), true, body -> received.incrementAndGet())) {
                // A new cluster first creates its internal topics, which must not shorten the warm-up.
                sender.sendAndWait(LIGHT_LOAD.topic(), new byte[LIGHT_LOAD.bodyBytes()]);
                awaitFirstMessage(received);
                LoadGenerator load = LoadGenerator.start(LIGHT_LOAD.profile(), List.of(sender), sent);
                DeadlineSleeper.sleepSeconds(LIGHT_LOAD_ROUNDS * seconds);
                load.finish();
            }
        }
        if (sent.failedCount() > 0) {
            throw new IllegalStateException(sent.failedCount() + " sends failed: " + sent.firstFailure());
        }
    }

    private static void awaitFirstMessage(AtomicLong received) {
        for (int poll = 0; received.get() == 0; poll++) {
            if (poll == 600) {
                throw new IllegalStateException("the consumer has received nothing for a minute");
            }
            DeadlineSleeper.sleepSeconds(0.1);
        }
    }

    private void measureIdle(ResourceUsageMeter meter, int round) throws IOException {
        var interval = meter.startInterval();
        DeadlineSleeper.sleepSeconds(seconds);
        IntervalMeasurements usage = interval.end(0, 0);
        record(Measure.IDLE_CPU_PERCENT, round, 100 * usage.totalServerCpu() / usage.seconds());
        record(Measure.IDLE_MIB, round, residentMebibytes(meter));
    }

    /** The load of the row {@code idempotent}. The tool takes a number of messages, so each round sizes the next. */
    private void measureFullLoad(ResourceUsageMeter meter) throws Exception {
        double rate = 5_000;
        try (Driver driver = options.openDriver(Map.of("bufferBytes", "1048576"))) {
            for (int round = 1 - WARM_UP_ROUNDS; round <= rounds; round++) {
                long messages = (long) (rate * seconds);
                var interval = meter.startInterval();
                rate = driver.tools()
                        .orElseThrow()
                        .produce(LIGHT_LOAD.topic(), LIGHT_LOAD.bodyBytes(), messages, messages / 5);
                IntervalMeasurements usage = interval.end(messages, 0);
                if (round > 0) {
                    record(Measure.RATE, round, rate);
                    record(Measure.LOADED_MIB, round, residentMebibytes(meter));
                    record(Measure.OTHER_CPU_PERCENT, round, 100 * usage.externalCpuShare());
                }
            }
        }
    }

    private static double residentMebibytes(ResourceUsageMeter meter) {
        return meter.serverPids().values().stream()
                .mapToDouble(pid ->
                        ProcStatReader.ofThisMachine().residentMebibytes(pid).orElseThrow())
                .sum();
    }

    /** The name of each server ends with the number of its host. */
    private static double highestPeakOfAHost(ResourceUsageMeter meter) {
        Map<Character, Double> byHost = meter.serverPids().entrySet().stream()
                .collect(Collectors.toMap(
                        server -> server.getKey().charAt(server.getKey().length() - 1),
                        server -> ProcStatReader.ofThisMachine()
                                .peakResidentMebibytes(server.getValue())
                                .orElseThrow(),
                        Double::sum));
        return byHost.values().stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    }

    private void record(Measure measure, int round, double value) throws IOException {
        BenchmarkResultFiles.append(file, CostsTable.line(setup, measure, round, value));
    }
}
