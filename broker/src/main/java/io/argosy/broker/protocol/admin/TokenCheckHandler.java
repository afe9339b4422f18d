package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.access.token.TokenVerifier;
import io.argosy.proto.v1.CheckTokenRequest;
import io.argosy.proto.v1.CheckTokenResponse;
import io.argosy.proto.v1.TokenHolder;
import io.argosy.wire.access.BearerTokens;
import io.argosy.wire.access.TokenLogin;

/** Explains to a superuser whether this replica can reach the token issuers, and whether it accepts a token. */
record TokenCheckHandler(TokenVerifier tokens) {

    void check(CheckTokenRequest request, AdminCall<CheckTokenResponse> call) {
        String authorization = BearerTokens.toAuthorization(request.getToken().toStringUtf8());
        boolean hasToken = !request.getToken().isEmpty();
        if (hasToken) {
            // This makes the next fetch count for the token, so that a foreign signature is reported as such.
            var _ = tokens.identify(authorization, request.getUser());
        }
        call.after(tokens.refreshKeys(), refreshed -> {
            var response =
                    CheckTokenResponse.newBuilder().setStatus(AdminResponses.OK).addAllIssuers(tokens.issuerStatuses());
            if (hasToken) {
                var identity = tokens.identify(authorization, request.getUser());
                identity.token().map(TokenCheckHandler::toProto).ifPresent(response::setToken);
                response.setUser(identity.user())
                        .setProblem(identity.failureReason())
                        .addAllClaims(tokens.claimsOf(authorization));
            }
            call.respond(response.build());
        });
    }

    static TokenHolder toProto(TokenLogin login) {
        return TokenHolder.newBuilder()
                .setPerson(login.person())
                .setSubject(login.subject())
                .setExpiresMillis(login.expiresMillis())
                .addAllUsers(login.users())
                .build();
    }
}
