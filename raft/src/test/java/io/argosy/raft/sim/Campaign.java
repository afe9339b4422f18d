package io.argosy.raft.sim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Runs many seeds, or one of them in words: what {@code scripts/simulate.sh} starts. Seeds that failed are kept in a
 * file and run first the next time.
 */
public final class Campaign {

    private static final int SHRINK_RUNS_MAX = 1_000;
    private static final long SHRINK_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(3);
    private static final int NAME_LENGTH_MAX = 150;
    private static final Set<String> CAMPAIGN_OPTIONS =
            Set.of("--seeds", "--from", "--minutes", "--jobs", "--resume", "--twice", "--dir");
    private static final long PROGRESS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long SAVE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Options options;
    private final Path directory;
    private final Supplier<Workload> workloads;
    private final RunStatistics totals = new RunStatistics();
    private final AtomicLong nextSeed;
    /** An interrupted campaign resumes at the lowest of these seeds. */
    private final TreeSet<Long> runningSeeds = new TreeSet<>();
    /** With their lines in the file; one that failed in an earlier campaign stays until it passes. */
    private final Map<Long, String> failuresBySeed = new TreeMap<>();

    private final List<Long> retrySeeds = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private long lastProgressNanos = startNanos;
    private long lastSaveNanos = startNanos;

    private record Options(
            long seedCount,
            long firstSeed,
            long timeLimitMinutes,
            int jobs,
            boolean resume,
            boolean runEachSeedTwice,
            boolean replay,
            Plan plan,
            Path directory) {

        static Options parse(String[] args) {
            long seeds = Long.MAX_VALUE;
            long from = 1;
            long minutes = 0;
            int jobs = 1;
            boolean resume = false;
            boolean twice = false;
            boolean replay = false;
            Plan plan = Plan.of(1);
            Path directory = Path.of("data/simulate");
            List<String> ofCampaigns = new ArrayList<>();
            for (int i = 0; i < args.length; i++) {
                if (CAMPAIGN_OPTIONS.contains(args[i])) {
                    ofCampaigns.add(args[i]);
                }
                switch (args[i]) {
                    case "--seeds" -> seeds = Long.parseLong(args[++i]);
                    case "--from" -> from = Long.parseLong(args[++i]);
                    case "--minutes" -> minutes = Long.parseLong(args[++i]);
                    case "--jobs" -> jobs = Integer.parseInt(args[++i]);
                    case "--resume" -> resume = true;
                    case "--twice" -> twice = true;
                    case "--dir" -> directory = Path.of(args[++i]);
                    default -> {
                        String option = args[i];
                        replay |= option.equals("--seed");
                        String value = i + 1 < args.length ? args[++i] : "";
                        plan = plan.withOption(option, value)
                                .orElseThrow(() -> new IllegalArgumentException("unknown option " + option));
                    }
                }
            }
            if (replay && !ofCampaigns.isEmpty()) {
                throw new IllegalArgumentException(
                        "--seed replays one seed and does not go with " + String.join(", ", ofCampaigns));
            }
            if (seeds == Long.MAX_VALUE && minutes == 0) {
                seeds = 1000;
            }
            return new Options(seeds, from, minutes, jobs, resume, twice, replay, plan, directory);
        }

        /** One directory for each first seed and plan, so that campaigns share neither progress nor failed seeds. */
        Path campaignDirectory() {
            String name =
                    System.getProperty("sim.state", "ledger") + " --from " + firstSeed + plan.formatOverrideOptions();
            String plain = name.replace(" --", "-").replace(' ', '-');
            return directory.resolve(
                    plain.length() <= NAME_LENGTH_MAX
                            ? plain
                            : plain.substring(0, NAME_LENGTH_MAX) + "-" + Integer.toHexString(plain.hashCode()));
        }
    }

    private Campaign(Options options, Supplier<Workload> workloads) throws IOException {
        this.options = options;
        this.workloads = workloads;
        this.directory = options.campaignDirectory();
        Files.createDirectories(directory);
        long from = options.firstSeed;
        if (options.resume && Files.exists(nextSeedFile())) {
            from = Long.parseLong(Files.readString(nextSeedFile()).strip());
            System.out.println("going on with seed " + from + ", from " + nextSeedFile());
        }
        if (Files.exists(failuresFile())) {
            for (String line : Files.readAllLines(failuresFile())) {
                failuresBySeed.put(Long.parseLong(line.strip().split(" ", 2)[0]), line);
            }
            retrySeeds.addAll(failuresBySeed.keySet());
        }
        this.nextSeed = new AtomicLong(from);
    }

    private Path nextSeedFile() {
        return directory.resolve("next-seed");
    }

    private Path failuresFile() {
        return directory.resolve("failed-seeds");
    }

    /** Exit code 1 if a seed failed. */
    public static void main(String[] args) throws Exception {
        System.exit(run(args, Ledger::new));
    }

    /** The same for another workload. Returns the exit code, 2 for a wrong option. */
    public static int run(String[] args, Supplier<Workload> workloads) throws IOException, InterruptedException {
        Options options;
        try {
            options = Options.parse(args);
        } catch (IllegalArgumentException e) {
            System.err.println(
                    e.getMessage() + "; see " + System.getProperty("sim.command", "scripts/simulate.sh") + " --help");
            return 2;
        }
        if (options.replay) {
            return replay(options.plan, workloads);
        }
        return new Campaign(options, workloads).runAllSeeds();
    }

    // ------------------------------------------------------------------------------------------------- one seed

    private static int replay(Plan plan, Supplier<Workload> workloads) {
        PlanRun attempt = PlanRun.execute(plan, workloads);
        System.out.print(attempt.simulation().trace().format());
        System.out.println(attempt.simulation().describe());
        System.out.printf(
                Locale.ROOT, "trace hash %016x%n", attempt.simulation().trace().hash());
        if (attempt.failure().isEmpty()) {
            System.out.println("seed " + plan.seed() + " passes");
            return 0;
        }
        System.out.println(
                "seed " + plan.seed() + " FAILS: " + attempt.failure().get());
        Shrinker.ShrinkResult smallest = new Shrinker(workloads, SHRINK_RUNS_MAX, SHRINK_TIMEOUT_NANOS).shrink(plan);
        System.out.println("smallest of " + smallest.runs() + " runs that fail likewise: " + smallest.failure());
        System.out.println("again: " + System.getProperty("sim.command", "scripts/simulate.sh") + " "
                + smallest.plan().toCommandLineOptions());
        return 1;
    }

    // ------------------------------------------------------------------------------------------------- many seeds

    private int runAllSeeds() throws InterruptedException {
        saveProgress();
        CampaignWorkers.run(options.jobs, this::runWorker);
        printProgress();
        saveProgress();
        if (!failuresBySeed.isEmpty()) {
            System.out.println("FAILED seeds: " + failuresBySeed.keySet() + ", kept in " + failuresFile());
            return 1;
        }
        System.out.println("all passed");
        return 0;
    }

    private void runWorker() {
        for (Optional<Long> seed = takeSeed(); seed.isPresent(); seed = takeSeed()) {
            Plan plan = options.plan.withSeed(seed.get());
            PlanRun attempt = PlanRun.execute(plan, workloads);
            Optional<String> failure = attempt.failure();
            if (failure.isEmpty() && options.runEachSeedTwice) {
                PlanRun again = PlanRun.execute(plan, workloads);
                failure = again.failure();
                if (failure.isEmpty()
                        && again.simulation().trace().hash()
                                != attempt.simulation().trace().hash()) {
                    failure = Optional.of("DETERMINISM two runs of the seed differ");
                }
            }
            onSeedFinished(seed.get(), attempt.simulation(), failure);
        }
    }

    private synchronized Optional<Long> takeSeed() {
        if (!retrySeeds.isEmpty()) {
            return Optional.of(retrySeeds.remove(0));
        }
        boolean late = options.timeLimitMinutes > 0
                && System.nanoTime() - startNanos > TimeUnit.MINUTES.toNanos(options.timeLimitMinutes);
        if (late || totals.seeds + failuresBySeed.size() >= options.seedCount) {
            return Optional.empty();
        }
        long seed = nextSeed.getAndIncrement();
        runningSeeds.add(seed);
        return Optional.of(seed);
    }

    private synchronized void onSeedFinished(long seed, RaftSimulation simulation, Optional<String> failure) {
        runningSeeds.remove(seed);
        if (failure.isPresent()) {
            failuresBySeed.put(
                    seed, seed + " " + failure.get().lines().findFirst().orElse(""));
            System.out.println("seed " + seed + " FAILS: " + failure.get());
        } else {
            failuresBySeed.remove(seed);
            totals.add(simulation.statistics());
        }
        if (failure.isPresent() || System.nanoTime() - lastSaveNanos > SAVE_INTERVAL_NANOS) {
            saveProgress();
        }
        if (System.nanoTime() - lastProgressNanos > PROGRESS_INTERVAL_NANOS) {
            printProgress();
        }
    }

    /** The failed seeds first: a kill in between makes one run twice, and none is lost. */
    private void saveProgress() {
        lastSaveNanos = System.nanoTime();
        try {
            replaceFile(failuresFile(), failuresBySeed.values());
            replaceFile(
                    nextSeedFile(),
                    List.of(Long.toString(runningSeeds.isEmpty() ? nextSeed.get() : runningSeeds.first())));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot keep the place and the failed seeds", e);
        }
    }

    private static void replaceFile(Path file, Collection<String> lines) throws IOException {
        Path aside = file.resolveSibling(file.getFileName() + ".tmp");
        Files.write(aside, lines);
        Files.move(aside, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private void printProgress() {
        lastProgressNanos = System.nanoTime();
        double seconds = (lastProgressNanos - startNanos) / 1e9;
        // CPU time of all threads, including JIT and GC, because other processes may share the cores.
        double cpuSeconds = ProcessHandle.current()
                        .info()
                        .totalCpuDuration()
                        .orElse(Duration.ZERO)
                        .toNanos()
                / 1e9;
        System.out.printf(
                Locale.ROOT,
                "%.0f s, %.0f s of CPU, %.2f seeds per s of CPU, %.0f events per s of CPU, next seed %d, failed %d: %s%n",
                seconds,
                cpuSeconds,
                totals.seeds / cpuSeconds,
                totals.events / cpuSeconds,
                nextSeed.get(),
                failuresBySeed.size(),
                totals);
    }
}
