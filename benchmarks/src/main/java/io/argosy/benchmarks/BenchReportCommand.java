package io.argosy.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.benchmarks.BenchmarkResultFiles.Entry;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code argosy bench report} command, which summarizes a directory of results. */
@Command(
        name = "report",
        description = "Summarizes the benchmark results in a directory. Shows the minimum, median and maximum"
                + " over all runs.",
        mixinStandardHelpOptions = true,
        footer = "argosy bench report results")
final class BenchReportCommand implements Callable<Integer> {

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec spec;

    @Parameters(paramLabel = "DIR", description = "Directory that contains the results")
    private Path directory = Path.of(".");

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: table (Markdown) or json (default: table)")
    private BenchmarkOptions.Format format = BenchmarkOptions.Format.TABLE;

    @Override
    public Integer call() throws IOException {
        List<Entry> entries = BenchmarkResultFiles.read(directory);
        PrintWriter out = spec.commandLine().getOut();
        boolean json = format == BenchmarkOptions.Format.JSON;
        out.print(json ? new ObjectMapper().writeValueAsString(entries) + "\n" : BenchmarkReport.toMarkdown(entries));
        out.flush();
        return 0;
    }
}
