package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.access.ClientRights;
import io.argosy.broker.leader.quota.UserQuotas;
import io.argosy.proto.v2.Status;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.session.ClientKey;
import io.argosy.server.session.SessionGate;
import io.argosy.wire.access.Identity;
import io.argosy.wire.access.Quota;
import io.argosy.wire.protocol.ClientHeaders;
import java.util.Optional;

/** Checks a client session against the user's permissions, client ID limits and connection quota. */
record ClientGate(ClientRights rights, UserQuotas quotas, NewClients newClients) implements SessionGate {

    @Override
    public Identity identify(ClientHeaders headers) {
        return rights.identify(headers);
    }

    @Override
    public boolean isStranger(ClientHeaders headers) {
        return rights.stranger(identify(headers)).isPresent();
    }

    @Override
    public Optional<Status> problem(ClientHeaders headers, ClientConnection connection, Claim claim) {
        return rights.problem(headers, connection.address(), claim)
                .or(() -> newClients.problem(
                        ClientKey.of(identify(headers), headers.clientId()), connection, headers.passedOn()))
                .map(ErrorStatuses::of);
    }

    @Override
    public Optional<Status> routeProblem(ClientHeaders headers, ClientConnection connection, String topic) {
        return rights.routeProblem(headers, connection.address(), topic).map(ErrorStatuses::of);
    }

    @Override
    public Optional<Status> connectionProblem(ClientHeaders headers, ClientConnection connection) {
        return quotas.of(() -> identify(headers))
                .filter(quota -> !quota.admits(connection))
                .map(quota -> ErrorStatuses.of(quota.refuse(Quota.CONNECTIONS)));
    }

    @Override
    public boolean ignoresKeys() {
        return rights.ignoresKeys();
    }
}
