package io.argosy.cli.connection;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which a profile names the identity provider of {@code argosy login}. */
@SuppressWarnings("UnusedVariable") // ClusterConnectionOptions reads these options through picocli.
public final class OidcOptions {

    @Option(
            names = "--oidc-issuer",
            paramLabel = "URL",
            description = "OpenID Connect provider at which 'argosy login' logs in (default: $ARGOSY_OIDC_ISSUER)")
    private @Nullable String issuer;

    @Option(
            names = "--oidc-client",
            paramLabel = "ID",
            description = "The provider's public client for the CLI, with the device authorization grant (default:"
                    + " $ARGOSY_OIDC_CLIENT)")
    private @Nullable String client;

    @Option(
            names = "--oidc-ca",
            paramLabel = "FILE",
            description =
                    "PEM file with the CA of the provider's server (default: $ARGOSY_OIDC_CA, then the JVM's CAs)")
    private @Nullable Path ca;

    @Option(
            names = "--oidc-scope",
            paramLabel = "SCOPES",
            description =
                    "Scopes to request, separated by spaces (default: $ARGOSY_OIDC_SCOPE, then 'openid profile email')")
    private @Nullable String scope;
}
