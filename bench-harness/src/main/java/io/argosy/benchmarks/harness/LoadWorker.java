package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.Driver.Sender;
import io.argosy.benchmarks.IntervalMeasurements;
import io.argosy.benchmarks.LoadGenerator;
import io.argosy.benchmarks.LoadStatistics;
import io.argosy.benchmarks.ProcStatReader;
import io.argosy.benchmarks.ResourceUsageMeter;
import java.io.Closeable;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;

/**
 * Executes benchmark steps ({@link LoadWorkerRequest}) one after another in the same JVM, so that the client library
 * stays JIT-compiled between short measurements. Each result is a map keyed by {@link ComparisonMetricNames}. Not
 * thread-safe.
 */
final class LoadWorker {

    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(20);
    private static final int CONNECT_ATTEMPTS = 10;
    private static final double POLL_SECONDS = 0.005;
    /** Kafka deletes a topic's files a second after the topic, which must not disturb the next run. */
    private static final double FILE_DELETION_SECONDS = 1.5;

    /** Opens a client of the system under test with the given driver options. */
    interface DriverFactory {
        Driver open(Map<String, String> options) throws Exception;
    }

    private record Backlog(Driver driver, String topic, long messages) {}

    /** Sleeps or consumes until a deadline while other threads send, and returns the number of messages consumed. */
    private interface Activity {
        long runUntil(long deadlineNanos) throws Exception;
    }

    private final DriverFactory factory;
    private final ResourceUsageMeter meter;
    private final Map<Map<String, String>, Driver> drivers = new HashMap<>();
    private final Map<String, Sender> senders = new HashMap<>();
    private final Set<String> topics = new HashSet<>();
    /**
     * A suffix that makes topic names unique to this process. Without it, a process that replaces a failed one would
     * collide with the topics that the failed process left behind.
     */
    private final String topicSuffix = "-" + ProcessHandle.current().pid();

    private Optional<Backlog> backlog = Optional.empty();

    /** A tool takes a number of messages instead of a duration, so the rate of its last run with the same options sizes the next one. */
    private final Map<Map<String, String>, Double> toolRates = new HashMap<>();

    LoadWorker(DriverFactory factory, ResourceUsageMeter meter) {
        this.factory = factory;
        this.meter = meter;
    }

    Map<String, Double> run(LoadWorkerRequest request) throws Exception {
        Workload workload = request.workload().withTopic(request.workload().topic() + topicSuffix);
        return switch (request.action()) {
            case CONNECT -> connect(workload);
            case PRODUCE ->
                workload.usesTools()
                        ? produceWithTool(workload, request)
                        : produce(workload, request, deadlineNanos -> {
                            DeadlineSleeper.sleepUntil(deadlineNanos);
                            return 0;
                        });
            case PRODUCE_DURING_DRAIN -> produce(workload, request, this::drainRepeatedly);
            case FILL -> fillBacklog(workload, request.messages());
            case DRAIN -> workload.usesTools() ? drainWithTool(workload, request.seconds()) : drainBacklog();
            case DELETE_TOPIC -> deleteTopic(workload);
        };
    }

    private Map<String, Double> connect(Workload workload) throws Exception {
        Sender sender = sender(workload);
        for (int attempt = 1; ; attempt++) {
            try {
                sender.sendAndWait(workload.topic(), new byte[workload.bodyBytes()]);
                return Map.of();
            } catch (Exception e) {
                if (attempt == CONNECT_ATTEMPTS || !driver(workload).retryable(e)) {
                    throw e;
                }
                DeadlineSleeper.sleepSeconds(1);
            }
        }
    }

    private Map<String, Double> produce(Workload workload, LoadWorkerRequest request, Activity activity)
            throws Exception {
        LoadStatistics counters = new LoadStatistics();
        Sender sender = sender(workload);
        LoadStatistics measured = sender instanceof ConsumingSender consuming ? consuming.deliveries() : counters;
        LoadGenerator load = LoadGenerator.start(workload.profile(), List.of(sender), counters);
        try {
            activity.runUntil(deadlineAfter(request.leadInSeconds()));
            // Opening a window takes a while, and the messages of that time must not count.
            MeasurementWindow window = new MeasurementWindow();
            measured.takeLatencies();
            long before = measured.completedCount();
            long drained = activity.runUntil(deadlineAfter(request.seconds()));
            // A cold system can need longer than a warm-up step for its first message.
            await(() -> measured.completedCount() - before, 1, Long.MAX_VALUE);
            long acknowledged = measured.completedCount() - before;
            Histogram latencies = measured.takeLatencies();
            Map<String, Double> figures = window.end(acknowledged);
            // Wait for the sends that are still in flight, so that their timeouts are counted here and they do not slow
            // down the next measurement.
            load.finish();
            if (latencies.getTotalCount() > 0) {
                figures.put(ComparisonMetricNames.P50, latencies.getValueAtPercentile(50) / 1e6);
                figures.put(ComparisonMetricNames.P99, latencies.getValueAtPercentile(99) / 1e6);
            }
            if (sender instanceof ConsumingSender consuming) {
                figures.put(ComparisonMetricNames.DUPLICATES, consuming.takeDuplicateCount());
            }
            if (drained > 0) {
                figures.put(ComparisonMetricNames.DRAIN_RATE, drained / window.seconds);
            }
            figures.put(ComparisonMetricNames.MESSAGES, (double) counters.completedCount());
            figures.put(ComparisonMetricNames.FAILURES, (double) counters.failedCount());
            return figures;
        } finally {
            load.stop();
            counters.firstFailure().ifPresent(failure -> System.err.println("first failed send: " + failure));
        }
    }

    private Map<String, Double> produceWithTool(Workload workload, LoadWorkerRequest request) throws Exception {
        double toolMessagesPerSecond = toolRates.getOrDefault(workload.options(), 10_000.0);
        long leadIn = (long) (toolMessagesPerSecond * request.leadInSeconds());
        long messages = leadIn + (long) Math.ceil(toolMessagesPerSecond * request.seconds());
        Driver.Tools tools = driver(workload).tools().orElseThrow();
        MeasurementWindow window = new MeasurementWindow();
        double rate = tools.produce(workload.topic(), workload.bodyBytes(), messages, leadIn);
        toolRates.put(workload.options(), rate);
        return window.endWithRate(messages, rate);
    }

    private Map<String, Double> drainWithTool(Workload workload, double seconds) throws Exception {
        Backlog stored = backlog.orElseThrow(() -> new IllegalStateException("no backlog was filled"));
        Driver.Tools tools = driver(workload).tools().orElseThrow();
        // Kafka divides the partitions among share consumers. One that has finished its partitions would be idle.
        long messages = workload.hasShareConsumers() ? stored.messages / 2 : stored.messages;
        Double previousRate = toolRates.get(workload.options());
        if (seconds > 0 && previousRate != null) {
            messages = Math.min(messages, (long) Math.ceil(previousRate * seconds));
        }
        MeasurementWindow window = new MeasurementWindow();
        double rate = tools.consume(stored.topic, messages);
        if (seconds > 0) {
            toolRates.put(workload.options(), rate);
        }
        return window.endWithRate(messages * workload.consumerGroups(), rate);
    }

    private Map<String, Double> fillBacklog(Workload workload, long messages) throws Exception {
        backlog = Optional.empty();
        LoadStatistics counters = new LoadStatistics();
        LoadGenerator.start(workload.profile().withLimit(messages), List.of(sender(workload)), counters)
                .awaitMessageLimit();
        backlog = Optional.of(new Backlog(driver(workload), workload.topic(), counters.completedCount()));
        counters.firstFailure().ifPresent(failure -> System.err.println("first failed send: " + failure));
        return Map.of(
                ComparisonMetricNames.MESSAGES,
                (double) counters.completedCount(),
                ComparisonMetricNames.FAILURES,
                (double) counters.failedCount());
    }

    /**
     * Reads the previously written backlog once, and measures the consumer's throughput. The measurement starts at the
     * first received message, so that it excludes the time to connect.
     */
    private Map<String, Double> drainBacklog() throws Exception {
        Backlog stored = backlog.orElseThrow(() -> new IllegalStateException("no backlog was filled"));
        LongAdder received = new LongAdder();
        Closeable consumer = stored.driver.consumer(stored.topic, true, body -> received.increment());
        try (consumer) {
            await(received::sum, 1, Long.MAX_VALUE);
            MeasurementWindow window = new MeasurementWindow();
            long before = received.sum();
            await(received::sum, stored.messages, Long.MAX_VALUE);
            Map<String, Double> figures = window.end(received.sum() - before);
            figures.put(ComparisonMetricNames.MESSAGES, (double) received.sum());
            return figures;
        }
    }

    private long drainRepeatedly(long deadlineNanos) throws Exception {
        Backlog stored = backlog.orElseThrow(() -> new IllegalStateException("no backlog was filled"));
        long total = 0;
        while (deadlineNanos - System.nanoTime() > 0) {
            LongAdder received = new LongAdder();
            Closeable consumer = stored.driver.consumer(stored.topic, true, body -> received.increment());
            try (consumer) {
                await(received::sum, stored.messages, deadlineNanos - System.nanoTime());
            }
            total += received.sum();
        }
        return total;
    }

    private static void await(LongSupplier completed, long count, long timeoutNanos) {
        long startNanos = System.nanoTime();
        long progressNanos = startNanos;
        long seen = completed.getAsLong();
        while (seen < count && System.nanoTime() - startNanos < timeoutNanos) {
            DeadlineSleeper.sleepSeconds(POLL_SECONDS);
            long now = completed.getAsLong();
            if (now > seen) {
                seen = now;
                progressNanos = System.nanoTime();
            } else if (System.nanoTime() - progressNanos > STALL_TIMEOUT.toNanos()) {
                throw new IllegalStateException("the client stalled after " + seen + " of " + count + " messages");
            }
        }
    }

    /** Closes the topic's clients first, because they would keep requesting metadata for the deleted topic. */
    private Map<String, Double> deleteTopic(Workload workload) throws Exception {
        Sender sender = senders.remove(workload.topic());
        if (sender != null) {
            sender.close();
        }
        if (topics.remove(workload.topic())) {
            driver(workload).deleteTopic(workload.topic());
            DeadlineSleeper.sleepSeconds(FILE_DELETION_SECONDS);
        }
        return Map.of();
    }

    private Driver driver(Workload workload) throws Exception {
        Driver driver = drivers.get(workload.options());
        if (driver == null) {
            driver = factory.open(workload.options());
            drivers.put(workload.options(), driver);
        }
        return driver;
    }

    private Sender sender(Workload workload) throws Exception {
        if (!topics.contains(workload.topic())) {
            driver(workload).createTopic(workload.topic(), workload.queues());
            topics.add(workload.topic());
        }
        Sender sender = senders.get(workload.topic());
        if (sender == null) {
            sender = workload.hasConsumer()
                    ? new ConsumingSender(driver(workload), workload)
                    : driver(workload).sender();
            senders.put(workload.topic(), sender);
        }
        return sender;
    }

    private static long deadlineAfter(double seconds) {
        return System.nanoTime() + (long) (seconds * 1e9);
    }

    /** Measures message rate and CPU use from its creation until {@code end} is called. */
    private final class MeasurementWindow {
        private final ProcStatReader proc = ProcStatReader.ofThisMachine();
        private final double ioWaitBefore = proc.ioWaitSeconds();
        private final ResourceUsageMeter.OpenInterval interval = meter.startInterval();
        private double seconds;

        Map<String, Double> endWithRate(long messages, double messagesPerSecond) {
            Map<String, Double> figures = end(messages);
            figures.put(ComparisonMetricNames.MESSAGES, (double) messages);
            figures.put(ComparisonMetricNames.MESSAGES_PER_SECOND, messagesPerSecond);
            return figures;
        }

        Map<String, Double> end(long messages) {
            if (messages == 0) {
                throw new IllegalStateException("no message completed in the measured time");
            }
            IntervalMeasurements slice = interval.end(messages, 0);
            seconds = slice.seconds();
            Map<String, Double> figures = new TreeMap<>();
            figures.put(ComparisonMetricNames.SECONDS, seconds);
            figures.put(ComparisonMetricNames.MESSAGES_PER_SECOND, slice.rate());
            figures.put(
                    ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE,
                    (slice.clientCpu() + slice.totalServerCpu()) * 1e6 / messages);
            figures.put(ComparisonMetricNames.CLIENT_CPU, slice.clientCpu() * 1e6 / messages);
            figures.put(ComparisonMetricNames.EXTERNAL_CPU, slice.externalCpuShare() * 100);
            figures.put(
                    ComparisonMetricNames.IO_WAIT,
                    (proc.ioWaitSeconds() - ioWaitBefore) * 100 / (seconds * slice.processors()));
            return figures;
        }
    }
}
