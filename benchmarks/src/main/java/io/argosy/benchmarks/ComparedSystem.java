package io.argosy.benchmarks;

import java.io.IOException;
import java.util.Map;

/** A cluster and its client processes, as a {@link BrokerComparisonRunner} uses them. */
interface ComparedSystem {

    /**
     * Runs a request. Starts the cluster and the client first if they are not running.
     *
     * @return the measured values, keyed by the names in {@link ComparisonMetricNames}
     */
    Map<String, Double> run(LoadWorkerRequest request) throws IOException, InterruptedException;

    /**
     * Waits until the machine is idle and has no dirty pages, so that the next run does not pay for the last one.
     *
     * @return CPU seconds that this system's servers used in the meantime
     */
    double settle() throws IOException, InterruptedException;

    /** Returns whether the processes that are running now have been warmed up with this workload. */
    boolean isWarm(Workload workload);

    void markWarm(Workload workload);

    /** Stops all processes and deletes the data. Does nothing if the system is not running. */
    void stop() throws IOException, InterruptedException;
}
