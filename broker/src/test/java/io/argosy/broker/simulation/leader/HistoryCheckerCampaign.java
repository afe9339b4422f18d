package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.Rule;
import io.argosy.raft.sim.CampaignWorkers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * The main class of {@code scripts/simulate.sh --judge}. Runs seeds, and prints the shortest trace of the first seed
 * that violates each rule. Exits with code 1 if there is a violation.
 */
public final class HistoryCheckerCampaign {

    private static final long SEEDS = 300;
    private static final int SHOWN_FAILURES_MAX = 20;

    private final AtomicLong nextSeed;
    private final long endSeed;
    private final long endNanos;
    private final LongPredicate isSelected;
    private final AtomicLong completedSeeds = new AtomicLong();
    private final AtomicLong eventCount = new AtomicLong();
    private final Map<Rule, Integer> violationCountsByRule = new ConcurrentSkipListMap<>();
    private final Map<String, Long> countsByEvent = new ConcurrentSkipListMap<>();
    private final Map<Long, Long> checksumsBySeed = new ConcurrentSkipListMap<>();

    private HistoryCheckerCampaign(long from, long count, long endNanos, LongPredicate isSelected) {
        this.isSelected = isSelected;
        this.nextSeed = new AtomicLong(from);
        this.endSeed = from + count;
        this.endNanos = endNanos;
    }

    public static void main(String[] args) throws InterruptedException, IOException {
        try {
            System.exit(run(args));
        } catch (IllegalArgumentException wrong) {
            System.err.println(wrong.getMessage() + "; see scripts/simulate.sh --help");
            System.exit(2);
        }
    }

    private static int run(String[] args) throws InterruptedException, IOException {
        long from = 1;
        long defaultCount = SEEDS;
        Optional<Long> count = Optional.empty();
        int jobs = 1;
        long endNanos = Long.MAX_VALUE;
        Optional<Long> seed = Optional.empty();
        Optional<Set<Integer>> steps = Optional.empty();
        Optional<Path> checksums = Optional.empty();
        LongPredicate theme = any -> true;
        for (int i = 0; i < args.length; i += 2) {
            if (i + 1 == args.length) {
                throw new IllegalArgumentException(args[i] + " needs a value");
            }
            String value = args[i + 1];
            switch (args[i]) {
                case "--seed" -> seed = Optional.of(Long.parseLong(value));
                case "--steps" ->
                    steps = Optional.of(Arrays.stream(value.split(",", -1))
                            .map(HistoryCheckerCampaign::parseStep)
                            .collect(Collectors.toCollection(TreeSet::new)));
                case "--sums" -> checksums = Optional.of(Path.of(value));
                case "--from" -> from = Long.parseLong(value);
                case "--seeds" -> count = Optional.of(Long.parseLong(value));
                case "--minutes" -> {
                    defaultCount = Long.MAX_VALUE / 2;
                    endNanos = System.nanoTime()
                            + Duration.ofMinutes(Long.parseLong(value)).toNanos();
                }
                case "--theme" -> theme = seedsOfTheme(value);
                case "--jobs" -> jobs = Integer.parseInt(value);
                default -> throw new IllegalArgumentException("unknown option " + args[i]);
            }
        }
        if (seed.isPresent()) {
            return runSeed(seed.get(), steps);
        }
        HistoryCheckerCampaign campaign = new HistoryCheckerCampaign(from, count.orElse(defaultCount), endNanos, theme);
        int result = campaign.run(jobs);
        return checksums.isPresent() ? Math.max(result, campaign.compareChecksums(checksums.get())) : result;
    }

    private static LongPredicate seedsOfTheme(String name) {
        if (name.equalsIgnoreCase("OFFLOADING")) {
            return Script::offloads;
        }
        Script.Scenario scenario = theme(name);
        return seed -> Script.Scenario.of(seed) == scenario;
    }

    private static Script.Scenario theme(String name) {
        return Arrays.stream(Script.Scenario.values())
                .filter(theme -> theme.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("--theme takes OFFLOADING or one of "
                        + Arrays.toString(Script.Scenario.values()) + ", not '" + name + "'"));
    }

    private static Integer parseStep(String number) {
        try {
            return Integer.valueOf(number);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "--steps takes numbers with commas between them, not '" + number + "'", e);
        }
    }

    private static int runSeed(long seed, Optional<Set<Integer>> steps) {
        Script script = Script.of(seed);
        ScriptResult trial = ScriptResult.of(steps.isPresent() ? script.withSteps(steps.get()) : script);
        if (trial.violatedRule().isEmpty()) {
            System.out.println("seed " + seed + " violates no guarantee");
            printCounts(trial.counts());
            return 0;
        }
        System.out.println((steps.isPresent() ? trial : ScriptShrinker.shrinkFailure(trial)).describe());
        return 1;
    }

    private int run(int jobs) throws InterruptedException {
        long began = System.nanoTime();
        CampaignWorkers.run(jobs, this::runSeeds);
        long seconds = Math.max(1, (System.nanoTime() - began) / 1_000_000_000);
        System.out.println(completedSeeds.get() + " seeds in " + seconds + " s, " + 60 * completedSeeds.get() / seconds
                + " a minute, " + eventCount.get() + " events; violations: " + violationCountsByRule);
        printCounts(countsByEvent);
        return violationCountsByRule.isEmpty() ? 0 : 1;
    }

    private static void printCounts(Map<String, Long> counts) {
        if (!counts.isEmpty()) {
            System.out.println("Exercised: " + counts);
        }
    }

    /** With what the file has of the same seeds; it is written if there is none. */
    private int compareChecksums(Path file) throws IOException {
        if (!Files.exists(file)) {
            Files.write(
                    file,
                    checksumsBySeed.entrySet().stream()
                            .map(seed -> seed.getKey() + " " + Long.toHexString(seed.getValue()))
                            .toList());
            System.out.println("their logs are noted in " + file);
            return 0;
        }
        List<Long> others = new ArrayList<>();
        int compared = 0;
        for (String line : Files.readAllLines(file)) {
            String[] noted = line.split(" ", -1);
            Long sum = checksumsBySeed.get(Long.parseLong(noted[0]));
            if (sum != null) {
                compared++;
                if (!Long.toHexString(sum).equals(noted[1])) {
                    others.add(Long.parseLong(noted[0]));
                }
            }
        }
        System.out.println(others.size() + " of " + compared + " seeds have another log than in " + file
                + (others.isEmpty()
                        ? ""
                        : ": "
                                + others.stream()
                                        .limit(SHOWN_FAILURES_MAX)
                                        .map(String::valueOf)
                                        .collect(Collectors.joining(" "))));
        return others.isEmpty() && compared > 0 ? 0 : 1;
    }

    private void runSeeds() {
        for (long seed = nextSeed.getAndIncrement();
                seed < endSeed && System.nanoTime() - endNanos < 0;
                seed = nextSeed.getAndIncrement()) {
            if (!isSelected.test(seed)) {
                continue;
            }
            ScriptResult trial = ScriptResult.of(Script.of(seed));
            completedSeeds.incrementAndGet();
            eventCount.addAndGet(trial.eventCount());
            trial.counts().forEach((event, count) -> countsByEvent.merge(event, count, Long::sum));
            checksumsBySeed.put(seed, trial.checksum());
            if (trial.violatedRule().isPresent()) {
                // Shrinking is slow, so only the first violation of a rule gets a history.
                boolean first = violationCountsByRule.merge(trial.violatedRule().get(), 1, Integer::sum) == 1;
                System.out.println(
                        first
                                ? ScriptShrinker.shrinkFailure(trial).describe()
                                : "seed " + seed + " violates "
                                        + trial.violatedRule().get() + " too");
            }
        }
    }
}
