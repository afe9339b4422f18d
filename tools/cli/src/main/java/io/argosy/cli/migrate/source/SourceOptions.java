package io.argosy.cli.migrate.source;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.cli.connection.RootCommandOptions;
import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options that say how to reach a RocketMQ cluster. */
public final class SourceOptions {

    private static final String SECRET_VARIABLE = "ARGOSY_FROM_SECRET_KEY";

    @Option(names = "--from", paramLabel = "HOST:PORT[;...]", description = "Addresses of RocketMQ's name servers")
    private @Nullable String nameServers;

    @Option(
            names = "--from-cluster",
            paramLabel = "NAME",
            description = "RocketMQ cluster to read, if the name servers know more than one")
    private @Nullable String cluster;

    @Option(
            names = "--from-access-key",
            paramLabel = "NAME",
            description = "Access key or user name, if RocketMQ has access control")
    private @Nullable String accessKey;

    @Option(
            names = "--from-secret-key-file",
            paramLabel = "FILE",
            description = "File that contains the secret key of --from-access-key (default: the key in $"
                    + SECRET_VARIABLE + ")")
    private @Nullable Path secretKeyFile;

    @Option(names = "--from-tls", description = "Use TLS for connections to RocketMQ")
    private boolean tls;

    @Option(
            names = "--from-tls-ca",
            paramLabel = "FILE",
            description = "PEM file with the CA certificate of RocketMQ's servers. Implies --from-tls")
    private @Nullable Path caFile;

    @Option(
            names = "--from-tls-insecure",
            description = "Skip verification of RocketMQ's certificates, which are self-signed by default. Implies"
                    + " --from-tls")
    private boolean insecure;

    /** Returns the value of {@code --from}. */
    public Optional<String> nameServers() {
        return Optional.ofNullable(nameServers);
    }

    public Optional<String> cluster() {
        return Optional.ofNullable(cluster);
    }

    /** Returns the settings of the command line, or fails with a usage error. */
    public SourceAccess access(CommandSpec command) {
        return access(
                command,
                nameServers()
                        .orElseThrow(() ->
                                CommandFailure.usage("--from is required: pass the address of a RocketMQ name server")),
                cluster());
    }

    /** Returns the settings of the command line, with name servers and a cluster name that were stored earlier. */
    public SourceAccess access(CommandSpec command, String addresses, Optional<String> clusterName) {
        List<String> servers = Arrays.stream(addresses.split("[;,]", -1))
                .map(String::strip)
                .filter(address -> !address.isEmpty())
                .toList();
        CommandFailure.throwUsageErrorIf(
                servers.isEmpty() || !servers.stream().allMatch(SourceOptions::isAddress),
                "invalid --from '" + addresses + "': write HOST:PORT, and separate several addresses with ';'");
        CommandFailure.throwUsageErrorIf(
                insecure && caFile != null, "pass either --from-tls-ca or --from-tls-insecure, not both");
        return new SourceAccess(
                servers,
                clusterName,
                credentials(command),
                tls || insecure || caFile != null
                        ? Optional.of(new SourceAccess.Tls(Optional.ofNullable(caFile), insecure))
                        : Optional.empty(),
                SourceAccess.DEFAULT_PATIENCE);
    }

    private static boolean isAddress(String text) {
        return text.matches("\\S+:\\d{1,5}") && Integer.parseInt(text.substring(text.lastIndexOf(':') + 1)) <= 0xFFFF;
    }

    private Optional<SourceAccess.Credentials> credentials(CommandSpec command) {
        if (accessKey == null) {
            CommandFailure.throwUsageErrorIf(
                    secretKeyFile != null, "--from-secret-key-file requires --from-access-key");
            return Optional.empty();
        }
        String secret = secretKeyFile != null
                ? read(secretKeyFile)
                : RootCommandOptions.environmentOf(command).environment().getOrDefault(SECRET_VARIABLE, "");
        CommandFailure.throwUsageErrorIf(
                secret.isEmpty(),
                "--from-access-key requires a secret key: pass --from-secret-key-file, or set " + SECRET_VARIABLE);
        return Optional.of(new SourceAccess.Credentials(accessKey, secret));
    }

    private static String read(Path file) {
        try {
            return TextFileDecoder.read(file).strip();
        } catch (IOException e) {
            // The path is omitted, because the user may have passed the secret instead.
            throw CommandFailure.usage("cannot read the file of --from-secret-key-file: " + FileErrorText.describe(e));
        }
    }
}
