package io.argosy.raft.sim;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Looks for a smaller plan that breaks the same rule: fewer kinds of faults, voters, virtual seconds and requests, and
 * fewer strikes. Leaving one out changes everything after it, so the smaller plan may not fail. A strike draws the same
 * as before if nothing before it has changed.
 */
final class Shrinker {

    private static final int[] VOTER_COUNTS = {1, 2, 3, 4, 5, 6};
    private static final int[] CANDIDATE_DURATIONS_SECONDS = {1, 2, 3, 5, 8, 12};
    private static final int[] CANDIDATE_REQUEST_RATES = {5, 20, 50};

    private final Supplier<Workload> workloads;
    private final int runsMax;
    private final long endNanos;
    private int runs;
    private String violatedRule = "";
    private Plan plan = Plan.of(0);
    private String failure = "";
    private int faultCount;

    /** @param runs how many it took to find it */
    record ShrinkResult(Plan plan, String failure, int runs) {}

    /** Stops at whichever bound it meets first. */
    Shrinker(Supplier<Workload> workloads, int runsMax, long nanosMax) {
        this.workloads = workloads;
        this.runsMax = runsMax;
        this.endNanos = System.nanoTime() + nanosMax;
    }

    /** @throws IllegalArgumentException if the plan does not fail */
    ShrinkResult shrink(Plan failing) {
        if (!violatesSameRule(failing)) {
            throw new IllegalArgumentException(failing.toCommandLineOptions() + " does not fail");
        }
        int before;
        do {
            before = runs;
            boolean smaller = dropFaultKinds();
            smaller |= dropVoters();
            smaller |= reduceDuration();
            smaller |= dropFaults();
            smaller |= reduceLoad();
            if (!smaller) {
                break;
            }
        } while (runs > before && !isBudgetExhausted());
        return new ShrinkResult(plan, failure, runs);
    }

    /** A rule's number, or the sentence up to where it names the replica and the time. */
    static String violatedRuleOf(String failure) {
        String first = failure.split("[ :]", 2)[0];
        if (first.matches("[A-Z]+[0-9]+")) {
            return first;
        }
        String sentence = failure.split("[;\n]", 2)[0].replaceAll("[0-9]+", "#");
        return sentence.substring(0, Math.min(80, sentence.length()));
    }

    private boolean isBudgetExhausted() {
        return runs >= runsMax || System.nanoTime() - endNanos > 0;
    }

    /** If so, it is the smallest one from now on. */
    private boolean violatesSameRule(Plan candidate) {
        if (isBudgetExhausted()) {
            return false;
        }
        runs++;
        PlanRun attempt = PlanRun.execute(candidate, workloads);
        Optional<String> again = attempt.failure();
        if (again.isEmpty()
                || (!violatedRule.isEmpty() && !violatedRuleOf(again.get()).equals(violatedRule))) {
            return false;
        }
        plan = candidate;
        failure = again.get();
        violatedRule = violatedRuleOf(failure);
        faultCount = attempt.simulation().faultCount();
        return true;
    }

    private boolean dropFaultKinds() {
        boolean smaller = false;
        for (FaultClass kind : FaultClass.values()) {
            Set<FaultClass> without = EnumSet.of(kind);
            without.addAll(plan.excludedFaults());
            smaller |= !plan.excludedFaults().contains(kind) && violatesSameRule(plan.withoutFaults(without));
        }
        return smaller;
    }

    private boolean dropVoters() {
        int now = PlanRun.parametersOf(plan, workloads).voters;
        for (int fewer : VOTER_COUNTS) {
            if (fewer < now && violatesSameRule(plan.withVoters(fewer))) {
                return true;
            }
        }
        return false;
    }

    private boolean reduceDuration() {
        long now = PlanRun.parametersOf(plan, workloads).virtualNanos / 1_000_000_000;
        for (int fewer : CANDIDATE_DURATIONS_SECONDS) {
            if (fewer < now && violatesSameRule(plan.withSeconds(fewer))) {
                return true;
            }
        }
        return false;
    }

    private boolean reduceLoad() {
        int now = PlanRun.parametersOf(plan, workloads).requestsPerSecond;
        for (int fewer : CANDIDATE_REQUEST_RATES) {
            if (fewer < now && violatesSameRule(plan.withRate(fewer))) {
                return true;
            }
        }
        return false;
    }

    /** Delta debugging, the last ones first: what follows the failure does nothing. */
    private boolean dropFaults() {
        List<Integer> left = new ArrayList<>();
        for (int i = 0; i < faultCount; i++) {
            if (plan.enabledFaultNumbers().isEmpty()
                    || plan.enabledFaultNumbers().get().contains(i)) {
                left.add(i);
            }
        }
        boolean smaller = false;
        for (int chunk = left.size(); chunk >= 1; chunk /= 2) {
            for (int to = left.size(); to > 0 && !isBudgetExhausted(); to -= chunk) {
                int from = Math.max(0, to - chunk);
                List<Integer> fewer = new ArrayList<>(left.subList(0, from));
                fewer.addAll(left.subList(Math.min(to, left.size()), left.size()));
                if (fewer.size() < left.size() && violatesSameRule(plan.withFaultNumbers(new TreeSet<>(fewer)))) {
                    left = fewer;
                    smaller = true;
                }
            }
        }
        return smaller;
    }
}
