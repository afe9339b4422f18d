package io.argosy.benchmarks.harness;

import java.io.IOException;
import java.util.Map;

/** The cluster and the client of one build in a {@link QuickComparison}. */
interface ComparedBuild {

    /**
     * CPU time. The JIT compilers' threads count only as {@code compilers}.
     *
     * @param leaderApplier the part of {@code servers} that the leader's thread {@code raft-applier} used
     */
    record CpuSeconds(double servers, double leaderApplier, double client, double compilers) {

        CpuSeconds minus(CpuSeconds earlier) {
            return new CpuSeconds(
                    servers - earlier.servers,
                    leaderApplier - earlier.leaderApplier,
                    client - earlier.client,
                    compilers - earlier.compilers);
        }

        double withoutCompilers() {
            return servers + client;
        }

        double total() {
            return withoutCompilers() + compilers;
        }
    }

    /** Has the client execute a request, as {@link ComparedSystem#run} does. */
    Map<String, Double> run(LoadWorkerRequest request) throws IOException, InterruptedException;

    /** Returns the CPU time since the processes started. Throws if one of them has exited. */
    CpuSeconds cpuSeconds() throws IOException;

    long raftTerm() throws IOException, InterruptedException;
}
