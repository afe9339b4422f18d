package io.argosy.broker.simulation.leading;

/** The entry point that {@code PlantedBugDetectionTest} calls by reflection, after it has reloaded all classes with a planted fault. */
public final class Exam {

    private Exam() {}

    /** Returns the name of the first rule that the history of the seed violates; empty if it violates none. */
    public static String violatedRule(long seed) {
        return Trial.of(Script.of(seed)).broken().map(Enum::name).orElse("");
    }
}
