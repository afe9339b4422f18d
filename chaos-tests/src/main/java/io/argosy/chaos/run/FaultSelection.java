package io.argosy.chaos.run;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** The hidden options with which tests change the faults of a scenario. Its cluster and its clients stay the same. */
final class FaultSelection {

    @Option(
            names = "--faults",
            hidden = true,
            defaultValue = "${env:CHAOS_FAULTS:-1000}",
            description = "For the smoke test: use only this many of the scenario's faults, counted from its first")
    private int faultsMax;

    @Option(names = "--with", split = ",", hidden = true, description = "Add the faults of these scenarios")
    private List<ChaosScenario> added = new ArrayList<>();

    @Option(names = "--without", split = ",", hidden = true, description = "Omit the faults of these scenarios")
    private List<ChaosScenario> omitted = new ArrayList<>();

    /** Returns the faults to inject. A fault that the scenario already has is not added again. */
    List<ChaosFault> select(ChaosScenario scenario, Function<ChaosScenario, List<ChaosFault>> faultsOf) {
        List<ChaosFault> faults = new ArrayList<>(faultsOf.apply(scenario));
        for (ChaosScenario other : added) {
            for (ChaosFault fault : faultsOf.apply(other)) {
                if (!contains(faults, fault)) {
                    faults.add(fault);
                }
            }
        }
        omitted.forEach(other -> faults.removeIf(fault -> contains(faultsOf.apply(other), fault)));
        return faults.stream().limit(faultsMax).toList();
    }

    private static boolean contains(List<ChaosFault> faults, ChaosFault fault) {
        return faults.stream().map(ChaosFault::name).anyMatch(fault.name()::equals);
    }
}
