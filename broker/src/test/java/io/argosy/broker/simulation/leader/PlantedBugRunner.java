package io.argosy.broker.simulation.leader;

/** The entry point that {@code PlantedBugDetectionTest} calls by reflection, after it has reloaded all classes with a planted fault. */
public final class PlantedBugRunner {

    private PlantedBugRunner() {}

    /** Returns the name of the first rule that the history of the seed violates; empty if it violates none. */
    public static String violatedRule(long seed) {
        try {
            return ScriptResult.of(Script.of(seed))
                    .violatedRule()
                    .map(Enum::name)
                    .orElse("");
        } catch (IllegalStateException crash) {
            // A planted fault can also crash a replica. That is no detection, so the search continues.
            System.out.println(crash.getMessage() + ": " + crash.getCause());
            return "";
        }
    }
}
