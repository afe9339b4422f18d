package io.argosy.raft.sim;

import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A seed that fails, and what the shrinker makes of it.
 *
 * @param replayOptions replay it
 * @param replayedFailure what they say then
 * @param remainingFaultCount of those that the shrunk plan allows
 */
public record ShrunkSeed(
        String violatedRule,
        String replayOptions,
        String originalFailure,
        String shrunkFailure,
        String replayedFailure,
        int remainingFaultCount) {

    private static final int FAULTS_MIN = 10;

    /**
     * The first seed from here on that fails after at least {@code FAULTS_MIN} strikes, some of which can be left out
     * and some not.
     */
    public static ShrunkSeed shrinkFirstFailingSeed(long firstSeed, int runsMax) {
        for (long seed = firstSeed; ; seed++) {
            PlanRun attempt = PlanRun.execute(Plan.of(seed), Ledger::new);
            Optional<String> found = attempt.failure();
            if (found.isEmpty() || attempt.simulation().faultCount() < FAULTS_MIN) {
                continue;
            }
            Shrinker.ShrinkResult smallest =
                    new Shrinker(Ledger::new, runsMax, Long.MAX_VALUE / 2).shrink(Plan.of(seed));
            Optional<Set<Integer>> strikes = smallest.plan().enabledFaultNumbers();
            if (strikes.isPresent()) {
                String options = smallest.plan().toCommandLineOptions();
                return new ShrunkSeed(
                        Shrinker.violatedRuleOf(found.get()),
                        options,
                        found.get(),
                        smallest.failure(),
                        PlanRun.execute(parse(options), Ledger::new).failure().orElse("passes"),
                        strikes.get().size());
            }
        }
    }

    private static Plan parse(String options) {
        Plan plan = Plan.of(0);
        Iterator<String> args = List.of(options.split(" ")).iterator();
        while (args.hasNext()) {
            plan = plan.withOption(args.next(), args.next()).orElseThrow();
        }
        return plan;
    }

    public List<String> fieldsAsStrings() {
        return List.of(
                violatedRule,
                replayOptions,
                originalFailure,
                shrunkFailure,
                replayedFailure,
                String.valueOf(remainingFaultCount));
    }
}
