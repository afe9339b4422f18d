package io.argosy.benchmarks;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code plan} command, which prints the benchmark runs that {@code scripts/bench.sh} then executes. The
 * {@code argosy} command-line tool does not offer this command.
 */
@Command(
        name = "plan",
        description = "Prints the benchmark runs for scripts/bench.sh to execute.",
        mixinStandardHelpOptions = true)
final class BenchPlanCommand implements Callable<Integer> {

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec spec;

    @Option(names = "--rows", split = ",", description = "Benchmark rows to run, as listed by --list (default: all)")
    private List<String> rows = List.of();

    @Option(names = "--against", split = ",", description = "Other systems to compare with Argosy")
    private List<String> against = List.of();

    @Option(
            names = "--contestants",
            split = ",",
            description = "Run only these contestants (default: all contestants of the selected systems)")
    private List<String> contestants = List.of();

    @Option(names = "--runs", defaultValue = "3")
    private int runs;

    @Option(names = "--minutes", defaultValue = "0")
    private int minutes;

    @Option(names = "--warm-up", defaultValue = "" + BenchmarkPlanner.WARM_UP_SECONDS)
    private int warmUpSeconds;

    @Option(names = "--seconds", defaultValue = "" + BenchmarkPlanner.COUNTED_SECONDS)
    private int countedSeconds;

    @Option(names = "--results", required = true)
    private Path results = Path.of("results");

    @Option(names = "--list", description = "Only list the rows")
    private boolean list;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        if (list) {
            BenchmarkScenario.ALL.forEach(row -> out.printf(
                    Locale.ROOT, "%-22s %s (%s)%n", row.id(), row.title(), String.join(", ", row.contestants())));
            return 0;
        }
        Set<BenchmarkPlanner.CompletedRun> done = BenchmarkResultFiles.read(results).stream()
                .map(entry -> new BenchmarkPlanner.CompletedRun(entry.row(), entry.contestant(), entry.run()))
                .collect(Collectors.toSet());
        List<BenchmarkScenario> wanted = rows.isEmpty()
                ? BenchmarkScenario.ALL
                : BenchmarkScenario.ALL.stream()
                        .filter(row -> rows.stream().anyMatch(each -> matches(row, each)))
                        .toList();
        for (String each : rows) {
            if (wanted.stream().noneMatch(row -> matches(row, each))) {
                throw new IllegalArgumentException(
                        "no row " + each + "; see --list-rows. A wildcard is allowed only at the end, as in produce-*");
            }
        }
        BenchmarkPlanner.Selection wish = new BenchmarkPlanner.Selection(
                wanted,
                new HashSet<>(against),
                new HashSet<>(contestants),
                runs,
                minutes,
                warmUpSeconds,
                countedSeconds);
        List<BenchmarkPlanner.Step> steps = BenchmarkPlanner.steps(wish, done);
        steps.forEach(step -> out.println(step.line()));
        spec.commandLine().getErr().println(BenchmarkPlanner.summary(steps));
        return 0;
    }

    /** Returns whether the pattern, which is an ID or a prefix followed by {@code *}, matches the scenario. */
    private static boolean matches(BenchmarkScenario row, String wanted) {
        return wanted.endsWith("*")
                ? row.id().startsWith(wanted.substring(0, wanted.length() - 1))
                : row.id().equals(wanted);
    }
}
