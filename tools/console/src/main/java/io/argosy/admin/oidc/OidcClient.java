package io.argosy.admin.oidc;

import com.nimbusds.oauth2.sdk.AccessTokenResponse;
import com.nimbusds.oauth2.sdk.AuthorizationGrant;
import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.RefreshTokenGrant;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.TokenResponse;
import com.nimbusds.oauth2.sdk.TokenRevocationRequest;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.token.RefreshToken;
import com.nimbusds.oauth2.sdk.token.Tokens;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import io.argosy.admin.CommandFailure;
import io.argosy.wire.access.BearerTokens;
import io.argosy.wire.access.IssuerEndpoints;
import io.argosy.wire.access.TokenIssuers;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A tool as a registered client of an identity provider. Thread-safe. Methods block, and throw a {@link CommandFailure}
 * that is "unreachable" if a later attempt can succeed.
 */
public final class OidcClient {

    public static final String SCOPE_DEFAULT = "openid profile email";

    /** Applies if the provider does not say how long its token is valid. */
    private static final Duration LIFETIME_DEFAULT = Duration.ofMinutes(1);

    /**
     * @param clientSecret empty for a public client
     * @param caCertificates the PEM certificates with which the provider's server is verified; empty for the JVM's
     * @param scope the scopes to request, separated by spaces
     */
    public record Settings(
            String issuer, String clientId, Optional<String> clientSecret, String caCertificates, String scope) {

        public Settings {
            CommandFailure.throwUsageErrorIf(TokenIssuers.urlProblem(issuer));
            CommandFailure.throwUsageErrorIf(clientId.isBlank(), "the ID of the OIDC client must not be empty");
        }

        @Override
        public String toString() {
            return clientId + " at " + issuer;
        }
    }

    final Settings settings;
    final IssuerEndpoints endpoints;
    final InstantSource clock;
    private volatile @Nullable OIDCProviderMetadata metadata;

    /** Does not contact the provider. */
    public OidcClient(Settings settings, InstantSource clock) {
        this.settings = settings;
        this.clock = clock;
        try {
            this.endpoints = new IssuerEndpoints(settings.issuer, settings.caCertificates);
        } catch (IOException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns tokens whose access token is valid, and renews them when that is due. While the provider is down, the old
     * ones serve until they expire.
     */
    public LoginTokens renewIfDue(LoginTokens tokens) {
        if (clock.instant().isBefore(tokens.renewAt())) {
            return tokens;
        }
        boolean isValid = clock.instant().isBefore(tokens.expiresAt());
        if (tokens.refreshToken().isEmpty()) {
            CommandFailure.rejectIfPresent(
                    !isValid, "the login has expired, and the provider has issued no refresh token");
            return tokens;
        }
        try {
            var grant =
                    new RefreshTokenGrant(new RefreshToken(tokens.refreshToken().get()));
            return toLoginTokens(requireSuccess(requestTokens(tokenRequest(grant))), tokens.refreshToken());
        } catch (CommandFailure e) {
            if (e.isUnreachable() && isValid) {
                return tokens;
            }
            throw e;
        }
    }

    /** Ends the session at the provider, if it offers that (RFC 7009). */
    public void revoke(LoginTokens tokens) {
        URI endpoint = metadata().getRevocationEndpointURI();
        if (endpoint == null || tokens.refreshToken().isEmpty()) {
            return;
        }
        var token = new RefreshToken(tokens.refreshToken().get());
        HTTPResponse response = send(authentication()
                .map(secret -> new TokenRevocationRequest(endpoint, secret, token))
                .orElseGet(() -> new TokenRevocationRequest(endpoint, clientId(), token))
                .toHTTPRequest());
        if (!response.indicatesSuccess()) {
            throw rejection(ErrorObject.parse(response));
        }
    }

    OIDCProviderMetadata metadata() {
        OIDCProviderMetadata known = metadata;
        if (known != null) {
            return known;
        }
        try {
            OIDCProviderMetadata fetched = OIDCProviderMetadata.parse(endpoints.get(endpoints.discoveryUri()));
            endpoints.requireIssuer(fetched.getIssuer().getValue());
            metadata = fetched;
            return fetched;
        } catch (IOException e) {
            throw CommandFailure.unreachable(String.valueOf(e.getMessage()));
        } catch (ParseException e) {
            throw CommandFailure.failed(endpoints.discoveryUri() + " is not a discovery document: " + e.getMessage());
        }
    }

    ClientID clientId() {
        return new ClientID(settings.clientId);
    }

    Scope scope() {
        return Scope.parse(settings.scope);
    }

    private Optional<ClientSecretBasic> authentication() {
        return settings.clientSecret.map(secret -> new ClientSecretBasic(clientId(), new Secret(secret)));
    }

    TokenRequest.Builder tokenRequest(AuthorizationGrant grant) {
        URI endpoint = metadata().getTokenEndpointURI();
        CommandFailure.rejectIfPresent(endpoint == null, settings.issuer + " has no token endpoint");
        return authentication()
                .map(secret -> new TokenRequest.Builder(endpoint, secret, grant))
                .orElseGet(() -> new TokenRequest.Builder(endpoint, clientId(), grant));
    }

    TokenResponse requestTokens(TokenRequest.Builder request) {
        try {
            return TokenResponse.parse(send(request.build().toHTTPRequest()));
        } catch (ParseException e) {
            // The parser's message is dropped, because it can quote a token.
            throw CommandFailure.failed(settings.issuer + " has sent a token response that cannot be read");
        }
    }

    AccessTokenResponse requireSuccess(TokenResponse response) {
        if (!response.indicatesSuccess()) {
            throw rejection(response.toErrorResponse().getErrorObject());
        }
        return response.toSuccessResponse();
    }

    /** @param previousRefreshToken stays in use if the provider issues no new one */
    LoginTokens toLoginTokens(AccessTokenResponse response, Optional<String> previousRefreshToken) {
        Tokens tokens = response.getTokens();
        long seconds = tokens.getAccessToken().getLifetime();
        Duration lifetime = seconds > 0 ? Duration.ofSeconds(seconds) : LIFETIME_DEFAULT;
        Instant now = clock.instant();
        try {
            return new LoginTokens(
                    BearerTokens.normalize(tokens.getAccessToken().getValue()),
                    Optional.ofNullable(tokens.getRefreshToken())
                            .map(RefreshToken::getValue)
                            .or(() -> previousRefreshToken),
                    now.plus(lifetime.multipliedBy(3).dividedBy(4)),
                    now.plus(lifetime));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.rejected(String.valueOf(e.getMessage()));
        }
    }

    HTTPResponse send(HTTPRequest request) {
        request.setSSLSocketFactory(endpoints.socketFactory());
        request.setFollowRedirects(false);
        request.setConnectTimeout(IssuerEndpoints.TIMEOUT_MILLIS);
        // A response that is lost can cost the session, if the provider has replaced the refresh token.
        request.setReadTimeout(5 * IssuerEndpoints.TIMEOUT_MILLIS);
        try {
            endpoints.requireSafe(request.getURI());
            HTTPResponse response = request.send();
            if (response.getStatusCode() >= HTTPResponse.SC_SERVER_ERROR || response.getStatusCode() == 429) {
                throw new IOException("it responded with HTTP status " + response.getStatusCode());
            }
            return response;
        } catch (IOException e) {
            throw CommandFailure.unreachable(
                    String.valueOf(IssuerEndpoints.explain(request.getURI(), e).getMessage()));
        }
    }

    CommandFailure rejection(ErrorObject error) {
        return CommandFailure.rejected(settings.issuer + " rejected the request of client '" + settings.clientId + "': "
                + Optional.ofNullable(error.getCode()).orElse("HTTP status " + error.getHTTPStatusCode())
                + Optional.ofNullable(error.getDescription())
                        .map(text -> " (" + text + ")")
                        .orElse(""));
    }
}
