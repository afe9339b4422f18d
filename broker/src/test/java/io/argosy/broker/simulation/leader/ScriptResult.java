package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.Rule;
import io.argosy.broker.simulation.checker.RuleViolation;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The outcome of a script: the violated rule if any, the events that led to it, and a checksum of the log.
 *
 * @param counts by kind, the events that show what the history has exercised; empty in most themes
 */
record ScriptResult(
        Script script,
        Optional<Rule> violatedRule,
        String trace,
        long eventCount,
        long checksum,
        Map<String, Long> counts) {

    static ScriptResult of(Script script) {
        BrokerSimulation simulation = new BrokerSimulation(script);
        Optional<RuleViolation> violatedRule = Optional.empty();
        try {
            simulation.run();
        } catch (RuleViolation promise) {
            violatedRule = Optional.of(promise);
        } catch (RuntimeException e) {
            throw new IllegalStateException("seed " + script.seed() + " failed", e);
        }
        return new ScriptResult(
                script,
                violatedRule.map(RuleViolation::rule),
                violatedRule.map(simulation.checker()::formatHistory).orElse(""),
                simulation.time().executedCount(),
                simulation.group().checksum(),
                simulation.checker().counts());
    }

    /** Returns the trace, and the command that reproduces it. */
    String describe() {
        int all = script.steps().size();
        int left = script.selectedSteps().size();
        return trace + left + " of " + all + " steps: scripts/simulate.sh --judge --seed " + script.seed()
                + (left == all
                        ? ""
                        : " --steps "
                                + script.selectedSteps().stream()
                                        .map(step -> String.valueOf(step.number()))
                                        .collect(Collectors.joining(",")))
                + "\n";
    }
}
