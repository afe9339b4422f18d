package io.argosy.admin.oidc;

import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.TokenResponse;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationGrantError;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationRequest;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationResponse;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationSuccessResponse;
import com.nimbusds.oauth2.sdk.device.DeviceCodeGrant;
import com.nimbusds.oauth2.sdk.pkce.CodeChallenge;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import io.argosy.admin.CommandFailure;
import java.net.URI;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** A login that the person approves in a browser on any machine (RFC 8628). */
public final class DeviceLogin {

    /** RFC 8628, section 3.5. */
    private static final int SLOW_DOWN_SECONDS = 5;

    private final OidcClient client;
    private final DeviceAuthorizationSuccessResponse started;

    /** Keycloak requires PKCE in this flow too if the client is configured for it. Other providers ignore it. */
    private final CodeVerifier verifier = new CodeVerifier();

    /** Asks the provider for a code. */
    public DeviceLogin(OidcClient client) {
        this.client = client;
        URI endpoint = client.metadata().getDeviceAuthorizationEndpointURI();
        CommandFailure.rejectIfPresent(
                endpoint == null,
                client.settings.issuer() + " does not offer the device authorization grant; get a token in another"
                        + " way, and pass --token-file");
        var request = new DeviceAuthorizationRequest.Builder(client.clientId())
                .endpointURI(endpoint)
                .scope(client.scope())
                .customParameter("code_challenge_method", CodeChallengeMethod.S256.getValue())
                .customParameter(
                        "code_challenge",
                        CodeChallenge.compute(CodeChallengeMethod.S256, verifier)
                                .getValue())
                .build();
        try {
            DeviceAuthorizationResponse response =
                    DeviceAuthorizationResponse.parse(client.send(request.toHTTPRequest()));
            if (!response.indicatesSuccess()) {
                throw CommandFailure.rejected(
                        client.rejection(response.toErrorResponse().getErrorObject())
                                        .getMessage()
                                + "; the client must be public, and allow the device authorization grant");
            }
            started = response.toSuccessResponse();
        } catch (ParseException e) {
            throw CommandFailure.failed(endpoint + " has sent a response that cannot be read");
        }
    }

    /** Returns the page that the person opens. */
    public URI verificationUri() {
        return Objects.requireNonNullElse(started.getVerificationURIComplete(), started.getVerificationURI());
    }

    public String userCode() {
        return started.getUserCode().getValue();
    }

    /** Polls the provider until the person has approved the login. Fails if it is denied, or the code expires. */
    public LoginTokens awaitApproval() throws InterruptedException {
        Instant deadline = client.clock.instant().plusSeconds(started.getLifetime());
        long intervalSeconds = Math.max(1, started.getInterval());
        while (client.clock.instant().isBefore(deadline)) {
            TimeUnit.SECONDS.sleep(intervalSeconds);
            TokenResponse response =
                    client.requestTokens(client.tokenRequest(new DeviceCodeGrant(started.getDeviceCode()))
                            .customParameter("code_verifier", verifier.getValue()));
            ErrorObject error = response.indicatesSuccess()
                    ? null
                    : response.toErrorResponse().getErrorObject();
            if (DeviceAuthorizationGrantError.SLOW_DOWN.equals(error)) {
                intervalSeconds += SLOW_DOWN_SECONDS;
            } else if (!DeviceAuthorizationGrantError.AUTHORIZATION_PENDING.equals(error)) {
                return client.toLoginTokens(client.requireSuccess(response), Optional.empty());
            }
        }
        throw CommandFailure.rejected("the code has expired before the login was approved; run 'argosy login' again");
    }
}
