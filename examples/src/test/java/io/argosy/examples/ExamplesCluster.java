package io.argosy.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.cli.ArgosyMain;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.cli.connection.ResolvedSubcommand;
import io.argosy.cli.servers.RunServerCommand;
import io.argosy.client.ArgosyClient;
import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import io.argosy.raft.node.FatalErrorHandler;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;

/** What {@code argosy dev} starts, though with one replica, which starts faster, and the command line. */
public final class ExamplesCluster implements AutoCloseable {

    /** The timeout of requests, and of commands without {@code --timeout}. It is long enough for a busy machine. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** To look at only. */
    private static final CommandLine COMMANDS = ArgosyMain.commandLine();

    private final DevCluster cluster;

    private ExamplesCluster(DevCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns once the cluster has a leader and can do all that this version can. */
    public static ExamplesCluster start(Path directory) {
        return new ExamplesCluster(DevCluster.startOnFreePorts(directory, DevPorts::alone, FatalErrorHandler.HALT)
                .awaitReady());
    }

    public String endpoints() {
        return cluster.endpoints();
    }

    public static ArgosyClient client(String endpoints) {
        return ArgosyClient.builder()
                .endpoints(endpoints)
                .requestTimeout(TIMEOUT)
                .build();
    }

    /** How a command ended, and what it printed. */
    public record Outcome(int exitCode, String out, String err) {}

    /** Runs a command, which must succeed, and returns what it printed. */
    public String runCli(String... words) {
        Outcome outcome = run(List.of(words));
        assertThat(outcome.exitCode())
                .as("argosy %s: %s%s", String.join(" ", words), outcome.out(), outcome.err())
                .isZero();
        return outcome.out();
    }

    /** Runs a command as if the user had exported what {@code argosy dev} prints. */
    public Outcome run(List<String> words) {
        return run(words, List.of("--endpoints=" + endpoints(), "--secret-file=" + cluster.secretFile()));
    }

    /** Runs a command in this process, and adds the options {@code where} if the command connects to a cluster. */
    public static Outcome run(List<String> words, List<String> where) {
        ResolvedSubcommand called = ResolvedSubcommand.of(COMMANDS, words);
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        String[] line = called.withOptions(called.connectsToCluster() ? where : List.of());
        int code = ArgosyMain.commandLineFor(line)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .setExecutionStrategy(parsed -> {
                    parsed.asCommandLineList()
                            .forEach(command -> ClusterConnectionOptions.of(command.getCommandSpec())
                                    .ifPresent(options -> options.setDefaultTimeout(TIMEOUT)));
                    return new CommandLine.RunLast().execute(parsed);
                })
                .execute(line);
        return new Outcome(code, out.toString(), err.toString());
    }

    /** The first command or option among these words that does not exist, if there is one. */
    public static Optional<String> findUnknownArgument(List<String> words) {
        CommandLine command = COMMANDS;
        for (String word : words) {
            boolean isServer = command.getCommandSpec().userObject() instanceof RunServerCommand;
            if (isServer || !command.getCommandSpec().unmatchedArgsBindings().isEmpty()) {
                return Optional.empty(); // A program of its own reads the rest.
            }
            if (command.getSubcommands().containsKey(word)) {
                command = command.getSubcommands().get(word);
            } else if (word.startsWith("--")
                    ? command.getCommandSpec().findOption(word) == null
                    : !command.getSubcommands().isEmpty()) {
                return Optional.of(word);
            }
        }
        return Optional.empty();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
