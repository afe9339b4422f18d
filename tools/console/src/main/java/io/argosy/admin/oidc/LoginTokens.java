package io.argosy.admin.oidc;

import java.time.Instant;
import java.util.Optional;

/**
 * The tokens of a person's session with the identity provider.
 *
 * @param renewAt the time from which the access token should be replaced, some time before it expires
 */
public record LoginTokens(String accessToken, Optional<String> refreshToken, Instant renewAt, Instant expiresAt) {

    /** Omits the tokens, so that they cannot appear in logs. */
    @Override
    public String toString() {
        return "LoginTokens[expiresAt=" + expiresAt + "]";
    }
}
