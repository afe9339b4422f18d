package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;

/** A workload that stresses a cluster in one specific way. */
interface StressWorkload {

    /**
     * Runs the workload. The thread is interrupted if a replica exits or the time limit expires.
     *
     * @param cluster a freshly started cluster
     * @return a short summary of the result
     */
    String run(ProcessCluster cluster) throws Exception;
}
