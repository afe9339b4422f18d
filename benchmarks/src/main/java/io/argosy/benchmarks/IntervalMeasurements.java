package io.argosy.benchmarks;

import java.util.Map;
import java.util.TreeMap;

/**
 * The message counts and CPU seconds of one measurement interval.
 *
 * @param messages the number of acknowledged or received messages
 * @param client the CPU time of this process
 * @param servers the CPU time of each server, by name
 * @param others the CPU time of all other processes
 * @param stolen the CPU time that the host gave to other virtual machines
 */
record IntervalMeasurements(
        double seconds,
        long messages,
        long failures,
        double client,
        Map<String, Double> servers,
        double others,
        double stolen,
        int processors) {

    /** An interval counts as disturbed if other processes and virtual machines use more of the CPU time. */
    static final double OTHERS_SHARE_MAX = 0.08;

    IntervalMeasurements {
        servers = Map.copyOf(servers);
    }

    double rate() {
        return messages / seconds;
    }

    double totalServerCpu() {
        return servers.values().stream().mapToDouble(Double::doubleValue).sum();
    }

    /** Returns the share of the machine's CPU that other processes and virtual machines used. */
    double externalCpuShare() {
        return (others + stolen) / (seconds * processors);
    }

    boolean isUndisturbed() {
        return externalCpuShare() <= OTHERS_SHARE_MAX;
    }

    IntervalMeasurements plus(IntervalMeasurements other) {
        Map<String, Double> sum = new TreeMap<>(servers);
        other.servers.forEach((name, used) -> sum.merge(name, used, Double::sum));
        return new IntervalMeasurements(
                seconds + other.seconds,
                messages + other.messages,
                failures + other.failures,
                client + other.client,
                sum,
                others + other.others,
                stolen + other.stolen,
                processors);
    }
}
