package io.argosy.raft.sim;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * One run of a plan.
 *
 * @param failure what went wrong
 */
record PlanRun(RaftSimulation simulation, Optional<String> failure) {

    static PlanRun execute(Plan plan, Supplier<Workload> workloads) {
        try (Workload workload = workloads.get()) {
            RaftSimulation simulation = RaftSimulation.of(plan, workload);
            return new PlanRun(simulation, failureOf(simulation));
        }
    }

    /** Returns the parameters that the plan draws, without running it. */
    static SeedParameters parametersOf(Plan plan, Supplier<Workload> workloads) {
        try (Workload workload = workloads.get()) {
            return RaftSimulation.of(plan, workload).parameters();
        }
    }

    private static Optional<String> failureOf(RaftSimulation simulation) {
        try {
            simulation.run();
            return Optional.empty();
        } catch (Violation e) {
            return Optional.of(String.valueOf(e.getMessage()) + (e.getCause() == null ? "" : stackTrace(e.getCause())));
        } catch (RuntimeException | AssertionError e) {
            return Optional.of("simulator or replica threw " + e + stackTrace(e));
        }
    }

    private static String stackTrace(Throwable cause) {
        StringBuilder out = new StringBuilder();
        for (StackTraceElement element : cause.getStackTrace()) {
            out.append("\n    at ").append(element);
            if (out.length() > 1500) {
                break;
            }
        }
        return out.toString();
    }
}
