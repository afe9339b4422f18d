package io.argosy.cli.connection;

import io.argosy.admin.Credential;
import io.argosy.benchmarks.OptionDefaults;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options that may stand before the command: {@code argosy -e HOST:PORT topic list}. */
public abstract class MainOptions implements OptionDefaults.Source {

    private final Surroundings surroundings;

    private Optional<Credential> credential = Optional.empty();

    @Option(
            names = {"-e", "--endpoints"},
            paramLabel = "HOST:PORT[,...]",
            description = "Addresses of name servers or brokers")
    private @Nullable String endpoints;

    @Option(names = "--user", paramLabel = "NAME", description = "User to authenticate as")
    private @Nullable String user;

    @Option(names = "--user-secret-file", paramLabel = "FILE", description = "File that contains the user's secret")
    private @Nullable Path userSecretFile;

    @Option(names = "--profile", paramLabel = "NAME", description = "Profile to read connection options from")
    @SuppressWarnings("UnusedVariable") // The defaults read it.
    private @Nullable String profile;

    protected MainOptions(Surroundings surroundings) {
        this.surroundings = surroundings;
    }

    /** Those of the command line that the command is a part of. */
    public static Surroundings surroundingsOf(CommandSpec command) {
        return of(command).map(main -> main.surroundings).orElseGet(Surroundings::embedded);
    }

    @Override
    public final OptionDefaults defaultsOf(CommandSpec command) {
        return Defaults.of(command, surroundings);
    }

    /** Those of the command line that the command is a part of; empty if another program has it, as tests do. */
    public static Optional<MainOptions> of(CommandSpec command) {
        return command.root().userObject() instanceof MainOptions main ? Optional.of(main) : Optional.empty();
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

    /** The command speaks as this user, whatever its options and the environment say. */
    final void speakAs(Credential user) {
        credential = Optional.of(user);
    }

    /** Of a command that the console runs for somebody; no option, as every process of a machine can read those. */
    final Optional<Credential> credential() {
        return credential;
    }

    /** Another command line of this program, with the command that the words call; it knows its words alone. */
    protected abstract CommandLine another(List<String> words);
}
