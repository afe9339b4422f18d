package io.argosy.cli.connection;

import io.argosy.benchmarks.ConnectionOptionDefaults;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options of the root command, which precede the subcommand, as in {@code argosy -e HOST:PORT topic list}. */
public abstract class RootCommandOptions implements ConnectionOptionDefaults.Source {

    private final CliEnvironment environment;

    @Option(
            names = {"-e", "--endpoints"},
            paramLabel = "HOST:PORT[,...]",
            description = "Addresses of name servers or brokers")
    private @Nullable String endpoints;

    @Option(names = "--user", paramLabel = "NAME", description = "User to authenticate as")
    private @Nullable String user;

    @Option(names = "--user-secret-file", paramLabel = "FILE", description = "File that contains the user's secret")
    private @Nullable Path userSecretFile;

    @Option(names = "--token-file", paramLabel = "FILE", description = "File that contains an access token")
    @SuppressWarnings("UnusedVariable") // ClusterConnectionOptions reads this option through picocli.
    private @Nullable Path tokenFile;

    @Option(names = "--profile", paramLabel = "NAME", description = "Profile to read connection options from")
    @SuppressWarnings("UnusedVariable") // ConnectionDefaults reads this option through picocli.
    private @Nullable String profile;

    protected RootCommandOptions(CliEnvironment environment) {
        this.environment = environment;
    }

    /** Returns the environment variables and connection profiles that are available to the given subcommand. */
    public static CliEnvironment environmentOf(CommandSpec command) {
        return of(command).map(main -> main.environment).orElseGet(CliEnvironment::embedded);
    }

    @Override
    public final ConnectionOptionDefaults defaultsOf(CommandSpec command) {
        return ConnectionDefaults.of(command, environment);
    }

    /**
     * Returns the options that were given before the subcommand, directly after {@code argosy}. Returns empty if the
     * subcommand runs on its own, as in some tests.
     */
    public static Optional<RootCommandOptions> of(CommandSpec command) {
        return command.root().userObject() instanceof RootCommandOptions main ? Optional.of(main) : Optional.empty();
    }

    final Optional<String> endpoints() {
        return Optional.ofNullable(endpoints);
    }

    final Optional<String> user() {
        return Optional.ofNullable(user);
    }

    final Optional<Path> userSecretFile() {
        return Optional.ofNullable(userSecretFile);
    }
}
