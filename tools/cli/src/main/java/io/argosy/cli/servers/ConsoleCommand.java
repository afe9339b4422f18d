package io.argosy.cli.servers;

import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.UserCredential;
import io.argosy.admin.oidc.OidcClient;
import io.argosy.cli.basics.RemovableShutdownHook;
import io.argosy.cli.connection.CaCertificates;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.console.CompanyLoginConfig;
import io.argosy.console.ConsoleBackend;
import io.argosy.console.WebConsoleServer;
import io.argosy.server.ops.HttpServerFactory;
import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy console}: runs the web console until it is stopped. */
@Command(
        name = "console",
        description = {
            "Starts the web console, which shows topics, consumer lag, dead-letter queues and replicas.",
            "Prints a URL with an access token that changes at each start. Press Ctrl-C to stop the console.",
            "If access control is on, the console ignores the token. Each user logs in and gets only"
                    + " their own permissions.",
            "With --oidc-issuer, --oidc-client and --public-url, people can also log in with their company's account."
        },
        footer = "argosy console --port 8090")
public final class ConsoleCommand extends ClusterClientCommand implements Runnable {

    static final int PORT_DEFAULT = 8084;
    private static final String LOOPBACK = "127.0.0.1";

    @Option(names = "--port", paramLabel = "PORT", description = "Port to listen on (default: " + PORT_DEFAULT + ")")
    private int port = PORT_DEFAULT;

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            description = "Address to listen on, or 0.0.0.0 for all interfaces (default: 127.0.0.1). The access"
                    + " token allows changes to the cluster and is sent unencrypted. For remote access, put a"
                    + " TLS proxy in front of the console")
    private String host = LOOPBACK;

    @Option(names = "--oidc-issuer", paramLabel = "URL", description = "Identity provider for the Company login button")
    private @Nullable String issuer;

    @Option(names = "--oidc-client", paramLabel = "ID", description = "ID of the console's client at the provider")
    private @Nullable String clientId;

    @Option(
            names = "--public-url",
            paramLabel = "URL",
            description = "Address at which browsers open the console. Register it at the provider as the redirect"
                    + " URI, with a trailing slash")
    private @Nullable String publicUrl;

    @Option(
            names = "--oidc-client-secret-file",
            paramLabel = "FILE",
            description = "File with the client's secret, unless it is a public client")
    private @Nullable Path clientSecretFile;

    @Option(
            names = "--oidc-ca",
            paramLabel = "FILE",
            description = "PEM file with the CA of the provider's certificate (default: the CAs of the JVM)")
    private @Nullable Path caFile;

    @Option(
            names = "--oidc-scope",
            paramLabel = "SCOPES",
            description = "Scopes to request, separated by spaces (default: " + OidcClient.SCOPE_DEFAULT + ")")
    private @Nullable String scope;

    @Override
    public void run() {
        Optional<CompanyLoginConfig> company = companyLogin();
        CommandFailure.throwUsageErrorIf(
                connection.secretFile().isEmpty(),
                "the console needs the cluster secret: pass --secret-file or set ARGOSY_SECRET_FILE");
        CountDownLatch stopped = new CountDownLatch(1);
        WebConsoleServer console = start(host, port, connection.config(), company);
        RemovableShutdownHook hook = new RemovableShutdownHook(() -> {
            console.close();
            stopped.countDown();
        });
        connection.printNote("The console is at " + console.address(host.equals("0.0.0.0") ? LOOPBACK : host));
        company.ifPresent(login -> connection.printNote("Company login is at " + login.redirectUri()
                + ", which must be a redirect URI of the client at the provider"));
        try {
            stopped.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            hook.remove();
            console.close();
        }
    }

    private Optional<CompanyLoginConfig> companyLogin() {
        if (issuer == null || clientId == null || publicUrl == null) {
            CommandFailure.throwUsageErrorIf(
                    Stream.of(issuer, clientId, publicUrl, clientSecretFile, caFile, scope)
                            .anyMatch(Objects::nonNull),
                    "company login needs all of --oidc-issuer, --oidc-client and --public-url");
            return Optional.empty();
        }
        String scopes = Objects.requireNonNullElse(scope, OidcClient.SCOPE_DEFAULT);
        CommandFailure.throwUsageErrorIf(
                !List.of(scopes.split(" ", -1)).contains("openid"),
                "--oidc-scope must include openid, such as '" + OidcClient.SCOPE_DEFAULT + " groups'");
        var settings = new OidcClient.Settings(
                issuer,
                clientId,
                Optional.ofNullable(clientSecretFile).map(ConsoleCommand::readClientSecret),
                caFile == null ? "" : CaCertificates.read(caFile),
                scopes);
        return Optional.of(new CompanyLoginConfig(
                new OidcClient(settings, InstantSource.system()),
                publicUrl,
                credential ->
                        ConsoleBackend.of(connection.config().nonInteractive().asUser(credential))));
    }

    private static String readClientSecret(Path file) {
        String option = "--oidc-client-secret-file";
        try {
            String text = TextFileDecoder.read(file).strip();
            CommandFailure.throwUsageErrorIf(text.isEmpty(), option + " " + file + " is empty");
            return text;
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read " + option + " " + file + ": " + FileErrorText.describe(e));
        }
    }

    static WebConsoleServer start(String host, int port, ClusterConnectionConfig config) {
        return start(host, port, config, Optional.empty());
    }

    private static WebConsoleServer start(
            String host, int port, ClusterConnectionConfig config, Optional<CompanyLoginConfig> company) {
        try {
            return WebConsoleServer.start(
                    HttpServerFactory.bind(new InetSocketAddress(host, port), "console"),
                    ConsoleBackend.of(config.nonInteractive()),
                    (name, secret) ->
                            ConsoleBackend.of(config.nonInteractive().asUser(new UserCredential(name, secret))),
                    company,
                    InstantSource.system(),
                    new SecureRandom());
        } catch (IOException | IllegalArgumentException e) {
            throw CommandFailure.failed("the console cannot listen on " + host + ":" + port + " (" + e.getMessage()
                    + "); choose another --port");
        }
    }
}
