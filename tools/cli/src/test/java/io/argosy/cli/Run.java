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
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine;

/** One command, run in this process, and what it printed. */
public record Run(int code, String out, String err) {

    public static Run of(String... args) {
        return writingTo(new StringWriter(), new StringWriter(), args);
    }

    public static Run withOptions(String[] command, String... options) {
        return of(Stream.concat(Stream.of(command), Stream.of(options)).toArray(String[]::new));
    }

    private static Run writingTo(StringWriter out, StringWriter err, String... args) {
        int code = execute(new PrintWriter(out, true), new PrintWriter(err, true), args);
        return new Run(code, out.toString(), err.toString());
    }

    /** Runs a command, and runs {@code action} on the command's thread when it first prints the text. */
    public static Run interleaved(String text, Runnable action, String... args) {
        AtomicBoolean done = new AtomicBoolean();
        Supplier<StringWriter> watched = () -> new StringWriter() {
            @Override
            public void flush() {
                if (getBuffer().indexOf(text) >= 0 && !done.getAndSet(true)) {
                    action.run();
                }
            }
        };
        Run run = writingTo(watched.get(), watched.get(), args);
        assertThat(done).as("%s", run).isTrue();
        return run;
    }

    /** Returns the exit code. A command without {@code --timeout} gets {@link TestClusters#TIMEOUT}. */
    public static int execute(PrintWriter out, PrintWriter err, String... args) {
        return ArgosyMain.commandLineFor(args)
                .setOut(out)
                .setErr(err)
                .setExecutionStrategy(parsed -> {
                    parsed.asCommandLineList()
                            .forEach(command -> ClusterConnectionOptions.of(command.getCommandSpec())
                                    .ifPresent(options -> options.setDefaultTimeout(TestClusters.TIMEOUT)));
                    return new CommandLine.RunLast().execute(parsed);
                })
                .execute(args);
    }

    /** By the operator of the cluster, who knows its secret. */
    public static Run asOperator(DevCluster cluster, String... args) {
        String secretFile = cluster.secretFile().toString();
        return withOptions(args, "--endpoints", cluster.endpoints(), "--secret-file", secretFile);
    }

    /** For commands that each wait out a time; what they printed is in their order. */
    public static List<Run> inParallel(List<Supplier<Run>> commands) {
        return ParallelRequests.start(commands, Supplier::get).stream()
                .map(Supplier::get)
                .toList();
    }

    public JsonNode json() throws IOException {
        assertThat(out).as(err).isNotEmpty();
        return new ObjectMapper().readTree(out);
    }

    public String text(String jsonField) throws IOException {
        return json().get(jsonField).asText();
    }

    public long number(String jsonField) throws IOException {
        return json().get(jsonField).asLong();
    }

    public Run assertSucceeded() {
        assertThat(code).as("%s", this).isZero();
        return this;
    }

    public void assertFailed(int exitCode, String... errorParts) {
        assertThat(code).as("%s", this).isEqualTo(exitCode);
        assertThat(err).contains(errorParts);
    }
}
