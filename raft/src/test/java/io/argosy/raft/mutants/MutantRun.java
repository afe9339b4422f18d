package io.argosy.raft.mutants;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs mutants and prints what killed each; see docs/internals/testing.md. What kills a mutant must not strike the classes as
 * they are: a script has to pass on them, and a seed that fails on them as well does not count.
 */
public final class MutantRun {

    private static final Path SOURCES = Path.of("raft/src/main/java/io/argosy/raft");
    private static final Path MUTANTS_FILE = Path.of("raft/src/test/mutants/mutants.txt");
    private static final Path VERDICT_FILE = Path.of("raft/target/mutants.txt");
    private static final long SEEDS_MAX = 1_000_000;

    /** A script hangs if it needs this much longer than ten times its duration without the mutant. */
    private static final long HANG_TIMEOUT_SECONDS = 20;

    private final Options options;
    private final Verdicts verdicts;
    private final long endNanos;

    private MutantRun(Options options, Verdicts verdicts, long endNanos) {
        this.options = options;
        this.verdicts = verdicts;
        this.endNanos = endNanos;
    }

    /**
     * @param cpuSecondsPerMutant of a core, for each mutant
     * @param timeLimitMinutes the time limit; the next run resumes the unfinished mutants
     * @param filters a mutant is chosen if it contains any of them; all are if there is none
     */
    private record Options(
            long cpuSecondsPerMutant,
            long timeLimitMinutes,
            boolean resume,
            boolean printSavedVerdictsOnly,
            List<String> filters) {

        static Options of(String[] args) {
            List<String> filters = new ArrayList<>();
            long seconds = 600;
            long minutes = 1_000_000;
            boolean resume = false;
            boolean table = false;
            for (String arg : args) {
                if (arg.startsWith("seconds=")) {
                    seconds = Long.parseLong(arg.substring(8));
                } else if (arg.startsWith("minutes=")) {
                    minutes = Long.parseLong(arg.substring(8));
                } else if (arg.equals("resume")) {
                    resume = true;
                } else if (arg.equals("table")) {
                    table = true;
                } else {
                    filters.add(arg);
                }
            }
            return new Options(seconds, minutes, resume || table, table, List.copyOf(filters));
        }

        boolean isSelected(Mutant mutant) {
            return filters.isEmpty() || filters.stream().anyMatch(mutant.toString()::contains);
        }
    }

    /**
     * Arguments: those of scripts/mutants.sh. Exit code 1 if a mutant survives, 2 if none is chosen, 3 if there was no
     * time for all.
     */
    public static void main(String[] args) throws Exception {
        Options options = Options.of(args);
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(options.timeLimitMinutes);
        System.exit(new MutantRun(options, Verdicts.load(VERDICT_FILE), endNanos).run());
    }

    private int run() throws Exception {
        int killed = 0;
        int survived = 0;
        int open = 0;
        List<Mutant> chosen = Mutant.loadAll(MUTANTS_FILE).stream()
                .filter(options::isSelected)
                .toList();
        if (chosen.isEmpty()) {
            System.err.println("no mutant's rule or description contains " + String.join(" or ", options.filters)
                    + "; all of them: " + MUTANTS_FILE + ", see scripts/mutants.sh --help");
            return 2;
        }
        System.out.println("| Rule | Mutant | Killed by | Seeds |\n|---|---|---|---|");
        ExecutorService workers =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors(), task -> {
                    Thread worker = new Thread(task, "mutants");
                    worker.setDaemon(true);
                    return worker;
                });
        List<Future<Verdict>> results = chosen.stream()
                .map(mutant -> workers.submit(() -> verdictOf(mutant)))
                .toList();
        for (int i = 0; i < chosen.size(); i++) {
            Mutant mutant = chosen.get(i);
            Verdict verdict = results.get(i).get();
            boolean survives = verdict.killedBy().isEmpty() && verdict.cpuSeconds() >= options.cpuSecondsPerMutant;
            killed += verdict.killedBy().isEmpty() ? 0 : 1;
            survived += survives ? 1 : 0;
            open += verdict.killedBy().isEmpty() && !survives ? 1 : 0;
            printVerdict(mutant, verdict, survives);
        }
        System.out.printf(Locale.ROOT, "killed %d of %d, %d not finished%n", killed, killed + survived + open, open);
        if (survived > 0) {
            return 1;
        }
        return open > 0 ? 3 : 0;
    }

    private Verdict verdictOf(Mutant mutant) throws Exception {
        Verdict verdict = options.resume ? verdicts.verdictOf(mutant) : Verdict.NONE;
        if (verdict.killedBy().isEmpty() && !options.printSavedVerdictsOnly) {
            verdict = tryToKill(mutant, verdict);
            verdicts.save(mutant, verdict);
        }
        return verdict;
    }

    private static void printVerdict(Mutant mutant, Verdict verdict, boolean survives) {
        String killedBy;
        if (verdict.killedBy().isPresent()) {
            killedBy = verdict.killedBy().get();
        } else if (survives) {
            killedBy = "SURVIVES";
        } else {
            killedBy = "OPEN";
        }
        System.out.printf(
                Locale.ROOT,
                "| %s | %s | %s | %s |%n",
                mutant.raftRuleId(),
                mutant.description(),
                killedBy,
                mutant.killingTest().isPresent() ? "-" : verdict.seedCount());
    }

    private Verdict tryToKill(Mutant mutant, Verdict before) throws Exception {
        if (mutant.killingTest().isEmpty() && System.nanoTime() >= endNanos) {
            return before;
        }
        String source = Files.readString(SOURCES.resolve(mutant.file()));
        MutatedClasses classes = mutant.load(source);
        Class<?> killing = classes.loadClass(MutantDetector.class.getName());
        if (mutant.killingTest().isPresent()) {
            return runTestAgainstMutant(killing, mutant.killingTest().get());
        }
        if (mutant.knownKillingSeed().isPresent()) {
            long seed = mutant.knownKillingSeed().getAsLong();
            String failure = runSeeds(killing, seed, 1, Long.MAX_VALUE)[2];
            if (!failure.isEmpty() && passesWithoutMutant(seed)) {
                return killedVerdict(failureSummary(failure), seed, 0);
            }
            System.err.println("seed " + seed + " no longer kills '" + mutant + "': update it in " + MUTANTS_FILE);
        }
        return runSeedsUntilMutantIsKilled(killing, before);
    }

    private Verdict runTestAgainstMutant(Class<?> killing, String script) throws Exception {
        int dot = script.lastIndexOf('.');
        String inClass = script.substring(0, dot);
        String method = script.substring(dot + 1);
        long startNanos = System.nanoTime();
        String sound = MutantDetector.byScript(inClass, method);
        long soundNanos = System.nanoTime() - startNanos;
        if (!sound.isEmpty()) {
            throw new IllegalStateException(script + " fails without any mutant: " + sound);
        }
        FutureTask<String> attempt = new FutureTask<>(() -> (String)
                killing.getMethod("byScript", String.class, String.class).invoke(null, inClass, method));
        String said = runWithTimeout(attempt, HANG_TIMEOUT_SECONDS + TimeUnit.NANOSECONDS.toSeconds(10 * soundNanos));
        return said.isEmpty()
                ? new Verdict(Optional.empty(), 0, options.cpuSecondsPerMutant)
                : killedVerdict("`" + method + "`", 0, 0);
    }

    private Verdict runSeedsUntilMutantIsKilled(Class<?> killing, Verdict before) throws Exception {
        long done = before.seedCount();
        double seconds = before.cpuSeconds();
        while (seconds < options.cpuSecondsPerMutant && System.nanoTime() < endNanos) {
            long cpuNanosMax = (long) ((options.cpuSecondsPerMutant - seconds) * 1e9);
            String[] parts = runSeeds(killing, done + 1, SEEDS_MAX, cpuNanosMax);
            done += Long.parseLong(parts[0]);
            seconds += Double.parseDouble(parts[1]);
            if (parts[2].isEmpty()) {
                continue;
            }
            if (passesWithoutMutant(done)) {
                return killedVerdict(failureSummary(parts[2]), done, seconds);
            }
            System.err.println("seed " + done + " fails without any mutant as well: it does not count");
        }
        return new Verdict(Optional.empty(), done, seconds);
    }

    /** Returns the three parts of the result of {@link MutantDetector#bySeeds}. */
    private String[] runSeeds(Class<?> killing, long first, long seeds, long cpuNanosMax) throws Exception {
        FutureTask<String> attempt = new FutureTask<>(
                () -> (String) killing.getMethod("bySeeds", long.class, long.class, long.class, long.class)
                        .invoke(null, first, seeds, cpuNanosMax, seeds == 1 ? Long.MAX_VALUE : endNanos));
        // A machine that does other work as well gives it less than a core.
        return runWithTimeout(attempt, 4 * options.cpuSecondsPerMutant + 60).split("\\|", 3);
    }

    private static boolean passesWithoutMutant(long seed) {
        return MutantDetector.bySeeds(seed, 1, Long.MAX_VALUE, Long.MAX_VALUE)
                .split("\\|", 3)[2]
                .isEmpty();
    }

    private static Verdict killedVerdict(String killedBy, long seeds, double seconds) {
        return new Verdict(Optional.of(killedBy), seeds, seconds);
    }

    /** Summarizes the failure that detected the mutant. */
    private static String failureSummary(String failure) {
        String text = failure.substring(failure.indexOf(": ") + 2);
        if (text.startsWith("not in time")) {
            return "liveness";
        }
        if (text.startsWith("replica ") && text.contains("InvariantViolation")) {
            return "always-on assertion";
        }
        String first = text.split(" ", 2)[0];
        return first.matches("[DER][0-9]+") ? first : text.substring(0, Math.min(60, text.length()));
    }

    private static String runWithTimeout(FutureTask<String> attempt, long seconds) throws Exception {
        Thread runner = new Thread(attempt, "mutant");
        runner.setDaemon(true);
        runner.start();
        try {
            return attempt.get(seconds, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            return "1|0|hang: it never comes back";
        }
    }

    /**
     * @param killedBy what killed it, if anything did
     * @param seedCount the seed that killed it, or the number of seeds that it survived so far
     * @param cpuSeconds of a core that they took
     */
    private record Verdict(Optional<String> killedBy, long seedCount, double cpuSeconds) {
        static final Verdict NONE = new Verdict(Optional.empty(), 0, 0);
    }

    /** Kept from run to run, until the mutant's text changes. */
    private static final class Verdicts {
        private final Path file;
        private final List<String> lines;

        private Verdicts(Path file, List<String> lines) {
            this.file = file;
            this.lines = lines;
        }

        static Verdicts load(Path file) throws IOException {
            return new Verdicts(
                    file, Files.exists(file) ? new ArrayList<>(Files.readAllLines(file)) : new ArrayList<>());
        }

        private static String key(Mutant mutant) {
            String text = mutant.file() + mutant.originalText() + mutant.mutatedText() + mutant.killingTest();
            return mutant + "\t" + Integer.toHexString(text.hashCode()) + "\t";
        }

        synchronized Verdict verdictOf(Mutant mutant) {
            for (String line : lines) {
                if (line.startsWith(key(mutant))) {
                    String[] fields = line.substring(key(mutant).length()).split("\t", -1);
                    return new Verdict(
                            Optional.of(fields[0]).filter(killedBy -> !killedBy.isEmpty()),
                            Long.parseLong(fields[1]),
                            Double.parseDouble(fields[2]));
                }
            }
            return Verdict.NONE;
        }

        synchronized void save(Mutant mutant, Verdict verdict) throws IOException {
            lines.removeIf(line -> line.startsWith(key(mutant)));
            lines.add(key(mutant) + verdict.killedBy().orElse("") + "\t" + verdict.seedCount() + "\t"
                    + verdict.cpuSeconds());
            Files.write(file, lines);
        }
    }
}
