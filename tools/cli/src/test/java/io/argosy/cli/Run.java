package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.ParallelRequests;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.embedded.DevCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine;

/** One command, run in this process, and what it printed. */
public record Run(int code, String out, String err) {

    public static Run of(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = execute(new PrintWriter(out, true), new PrintWriter(err, true), args);
        return new Run(code, out.toString(), err.toString());
    }

    /** Returns the exit code. A command without {@code --timeout} gets {@link TestClusters#TIMEOUT}. */
    public static int execute(PrintWriter out, PrintWriter err, String... args) {
        return ArgosyMain.commandLineFor(args)
                .setOut(out)
                .setErr(err)
                .setExecutionStrategy(parsed -> {
                    parsed.asCommandLineList()
                            .forEach(command -> ClusterConnectionOptions.of(command.getCommandSpec())
                                    .ifPresent(options -> options.timeoutUnlessGiven(TestClusters.TIMEOUT)));
                    return new CommandLine.RunLast().execute(parsed);
                })
                .execute(args);
    }

    /** By the operator of the cluster, who knows its secret. */
    public static Run at(DevCluster cluster, String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(List.of(
                "--endpoints",
                cluster.endpoints(),
                "--secret-file",
                cluster.secretFile().toString()));
        return of(all.toArray(String[]::new));
    }

    /** For commands that each wait out a time; what they printed is in their order. */
    public static List<Run> sideBySide(List<Supplier<Run>> commands) {
        return ParallelRequests.ask(commands, Supplier::get).stream()
                .map(Supplier::get)
                .toList();
    }

    public JsonNode json() throws IOException {
        assertThat(out).as(err).isNotEmpty();
        return new ObjectMapper().readTree(out);
    }
}
