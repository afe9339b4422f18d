package io.argosy.benchmarks;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.HdrHistogram.Histogram;

/** The metrics of one benchmark run, keyed by names that include the unit. */
final class BenchmarkResult {

    final Map<String, Double> metrics = new LinkedHashMap<>();
    private Optional<Histogram> histogram = Optional.empty();
    private Optional<MeasurementSeries> intervals = Optional.empty();

    BenchmarkResult withMetric(String metric, double value) {
        metrics.put(metric, value);
        return this;
    }

    /** Adds the throughput, CPU use and failure count of the given measurements to this result. */
    BenchmarkResult withMetric(MeasurementSeries measured, int bodyBytes) {
        intervals = Optional.of(measured);
        IntervalMeasurements total = measured.total();
        withMetric("messagesPerSecond", total.rate());
        withMetric("megabytesPerSecond", total.rate() * bodyBytes / 1e6);
        double[] rates = measured.undisturbedIntervalsOrAll().stream()
                .mapToDouble(IntervalMeasurements::rate)
                .sorted()
                .toArray();
        withMetric("slowestSlicePerSecond", rates[0]);
        withMetric("fastestSlicePerSecond", rates[rates.length - 1]);
        boolean serversKnown = !total.cpuByServer().isEmpty();
        if (total.messages() > 0) {
            if (serversKnown) {
                withMetric(
                        "cpuSecondsPerMillion", (total.clientCpu() + total.totalServerCpu()) * 1e6 / total.messages());
            }
            withMetric("clientCpuSecondsPerMillion", total.clientCpu() * 1e6 / total.messages());
        }
        withMetric("clientCores", total.clientCpu() / total.seconds());
        if (serversKnown) {
            withMetric("serverCores", total.totalServerCpu() / total.seconds());
        }
        total.cpuByServer().forEach((name, used) -> withMetric("cores." + name, used / total.seconds()));
        withMetric("othersCores", (total.otherProcessesCpu() + total.stolenCpu()) / total.seconds());
        withMetric("countedSeconds", total.seconds());
        return withMetric("failures", (double) measured.failures());
    }

    /** Adds latency percentiles from a histogram in nanoseconds. */
    BenchmarkResult withMetric(Histogram nanos) {
        histogram = Optional.of(nanos);
        withMetric("p50Micros", nanos.getValueAtPercentile(50) / 1e3);
        withMetric("p90Micros", nanos.getValueAtPercentile(90) / 1e3);
        withMetric("p99Micros", nanos.getValueAtPercentile(99) / 1e3);
        withMetric("p999Micros", nanos.getValueAtPercentile(99.9) / 1e3);
        return withMetric("maxMicros", nanos.getMaxValue() / 1e3);
    }

    BenchmarkResult withMemory(Map<String, Double> residentMebibytes) {
        residentMebibytes.forEach((name, mebibytes) -> withMetric("residentMiB." + name, mebibytes));
        residentMebibytes.values().stream().reduce(Double::sum).ifPresent(sum -> withMetric("residentMiB", sum));
        return this;
    }

    /** Adds the largest resident memory of any server, or 0 if the servers are unknown. */
    BenchmarkResult withLargestMemory(String metric, Map<String, Double> residentMebibytes) {
        return withMetric(metric, residentMebibytes.values().stream().reduce(0.0, Math::max));
    }

    Optional<MeasurementSeries> intervals() {
        return intervals;
    }

    /** Returns the latency histogram in HdrHistogram's compressed form, encoded as Base64. */
    Optional<String> encodedHistogram() {
        return histogram.map(nanos -> {
            ByteBuffer buffer = ByteBuffer.allocate(nanos.getNeededByteBufferCapacity());
            int length = nanos.encodeIntoCompressedByteBuffer(buffer);
            return Base64.getEncoder().encodeToString(java.util.Arrays.copyOf(buffer.array(), length));
        });
    }
}
