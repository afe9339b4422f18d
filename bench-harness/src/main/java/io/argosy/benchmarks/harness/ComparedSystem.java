package io.argosy.benchmarks.harness;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A cluster and its load-generating client processes, as compared by {@link BrokerComparisonRunner}. */
interface ComparedSystem {

    /**
     * Has a client process execute one benchmark step, such as producing for some seconds. Starts the cluster and the
     * client process first if they are not running.
     *
     * @return the measured values, keyed by the names in {@link ComparisonMetricNames}
     */
    Map<String, Double> run(LoadWorkerRequest request) throws IOException, InterruptedException;

    /** Runs {@code argosy bench} in a new client process. Starts the cluster first if it is not running. */
    void runCommand(List<String> arguments, Duration timeout) throws IOException, InterruptedException;

    /**
     * Waits until the machine is idle and the page cache has no dirty pages, so that work left over from one
     * measurement does not slow down the next.
     *
     * @return the CPU seconds that this system's servers used during the wait
     */
    double awaitIdle() throws IOException, InterruptedException;

    /** Returns whether the processes that are running now have been warmed up with this workload. */
    boolean isWarmedUpFor(Workload workload);

    void markWarmedUpFor(Workload workload);

    /** Stops all processes and deletes the data. Does nothing if the system is not running. */
    void stop() throws IOException, InterruptedException;
}
