package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.proto.v2.Status;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.session.ClientKey;
import io.argosy.server.session.ClientSessionAuthorizer;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.Quota;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.route.RouteSource;
import java.util.Optional;

/** Checks a client session against the user's permissions, client ID limits and connection quota. */
record BrokerSessionAuthorizer(
        ClientAuthorizer authorizer, UserQuotaRegistry quotas, ClientIdCountLimiter clientIdLimiter, RouteSource routes)
        implements ClientSessionAuthorizer {

    @Override
    public AuthenticationResult identify(ClientHeaders headers) {
        return authorizer.identify(headers);
    }

    @Override
    public boolean isUnauthenticated(ClientHeaders headers) {
        return authorizer.identityError(identify(headers)).isPresent();
    }

    @Override
    public Optional<Status> authorizationError(ClientHeaders headers, ClientConnection connection, AccessClaim claim) {
        return authorizer
                .authorizationError(headers, connection.address(), claim)
                .or(() -> clientIdLimiter.checkLimits(
                        ClientKey.of(identify(headers), headers.clientId()), connection, headers.forwarded()))
                .map(ErrorStatusMapper::of);
    }

    @Override
    public Optional<Status> routeAuthorizationError(ClientHeaders headers, ClientConnection connection, String topic) {
        return authorizer.routeLookupError(headers, connection.address(), topic).map(ErrorStatusMapper::of);
    }

    @Override
    public Optional<Status> connectionAuthorizationError(ClientHeaders headers, ClientConnection connection) {
        return quotas.quotaOf(() -> identify(headers))
                .filter(quota -> !quota.admitsConnection(connection, headers, routes))
                .map(quota -> ErrorStatusMapper.of(quota.reject(Quota.CONNECTIONS)));
    }

    @Override
    public boolean isAccessControlOff() {
        return authorizer.ignoresAccessKeys();
    }
}
