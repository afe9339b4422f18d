package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/** Cuts a script that breaks a promise down to the steps without which it does not break that one any more. */
final class ScriptShrinker {

    private static final int RUNS_MAX = 400;

    private final Rule rule;
    private ScriptResult smallestFailure;
    private int runCount;

    private ScriptShrinker(ScriptResult broken) {
        this.rule = broken.violatedRule().orElseThrow();
        this.smallestFailure = broken;
    }

    /** @param broken a trial in which a promise was broken */
    static ScriptResult shrinkFailure(ScriptResult broken) {
        ScriptShrinker shortest = new ScriptShrinker(broken);
        shortest.shrink();
        return shortest.smallestFailure;
    }

    private void shrink() {
        List<Integer> left = new ArrayList<>(smallestFailure.script().selectedSteps().stream()
                .map(Script.Step::number)
                .toList());
        int size = Math.max(1, left.size() / 2);
        while (runCount < RUNS_MAX) {
            boolean smaller = false;
            for (int to = left.size(); to > 0 && runCount < RUNS_MAX; to -= size) {
                List<Integer> fewer = new ArrayList<>(left.subList(0, Math.max(0, to - size)));
                fewer.addAll(left.subList(Math.min(to, left.size()), left.size()));
                if (fewer.size() < left.size() && violatesSameRule(fewer)) {
                    left = fewer;
                    smaller = true;
                }
            }
            if (size > 1) {
                size /= 2;
            } else if (!smaller) {
                return;
            }
        }
    }

    private boolean violatesSameRule(List<Integer> steps) {
        runCount++;
        ScriptResult trial = ScriptResult.of(smallestFailure.script().withSteps(new TreeSet<>(steps)));
        if (trial.violatedRule().filter(rule::equals).isEmpty()) {
            return false;
        }
        smallestFailure = trial;
        return true;
    }
}
