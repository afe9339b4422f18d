package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.UserCredential;
import io.argosy.admin.oidc.OidcClient;
import io.argosy.wire.access.TokenIssuers;
import java.net.URI;
import java.util.function.Function;

/**
 * The settings of the console's login through an identity provider.
 *
 * @param publicUrl the address at which browsers open the console
 * @param backends creates a backend that uses nothing but the given credential
 */
public record CompanyLoginConfig(
        OidcClient provider, String publicUrl, Function<UserCredential, ConsoleBackend> backends) {

    public CompanyLoginConfig {
        CommandFailure.throwUsageErrorIf(
                TokenIssuers.urlProblem(publicUrl).isPresent(),
                "invalid --public-url '" + publicUrl + "': it must be an https:// URL without a query or fragment;"
                        + " http:// is allowed only for localhost and loopback addresses");
    }

    /** Returns the console's start page. It never depends on a request, whose headers anyone can set. */
    public URI redirectUri() {
        return URI.create(publicUrl.endsWith("/") ? publicUrl : publicUrl + "/");
    }
}
