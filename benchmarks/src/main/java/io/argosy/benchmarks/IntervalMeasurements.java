package io.argosy.benchmarks;

import java.util.Map;
import java.util.TreeMap;

/**
 * The message counts and CPU seconds of one measurement interval.
 *
 * @param messages the number of acknowledged or received messages
 * @param clientCpu the CPU time of this process
 * @param cpuByServer the CPU time of each server, by name
 * @param otherProcessesCpu the CPU time of all other processes
 * @param stolenCpu the CPU time that the host gave to other virtual machines
 */
public record IntervalMeasurements(
        double seconds,
        long messages,
        long failures,
        double clientCpu,
        Map<String, Double> cpuByServer,
        double otherProcessesCpu,
        double stolenCpu,
        int processors) {

    /** An interval counts as disturbed if other processes and virtual machines use more of the CPU time. */
    public static final double EXTERNAL_CPU_SHARE_MAX = 0.08;

    public IntervalMeasurements {
        cpuByServer = Map.copyOf(cpuByServer);
    }

    public double rate() {
        return messages / seconds;
    }

    public double totalServerCpu() {
        return cpuByServer.values().stream().mapToDouble(Double::doubleValue).sum();
    }

    /** Returns the share of the machine's CPU that other processes and virtual machines used. */
    public double externalCpuShare() {
        return (otherProcessesCpu + stolenCpu) / (seconds * processors);
    }

    boolean hasLowExternalCpuLoad() {
        return externalCpuShare() <= EXTERNAL_CPU_SHARE_MAX;
    }

    IntervalMeasurements plus(IntervalMeasurements other) {
        Map<String, Double> sum = new TreeMap<>(cpuByServer);
        other.cpuByServer.forEach((name, used) -> sum.merge(name, used, Double::sum));
        return new IntervalMeasurements(
                seconds + other.seconds,
                messages + other.messages,
                failures + other.failures,
                clientCpu + other.clientCpu,
                sum,
                otherProcessesCpu + other.otherProcessesCpu,
                stolenCpu + other.stolenCpu,
                processors);
    }
}
