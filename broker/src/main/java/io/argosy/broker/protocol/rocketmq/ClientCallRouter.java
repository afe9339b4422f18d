package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.UnsupportedFeatures;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.proto.v2.Code;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.server.rocketmq.RouteAndHeartbeatHandler;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.Quota;
import io.argosy.wire.protocol.ClientRpcMethod;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Routes every client call. It answers the calls that any replica can serve, dispatches the others to the leader, and
 * immediately rejects unsupported methods.
 */
final class ClientCallRouter implements Consumer<IncomingCall> {

    private final BrokerServices services;
    private final BrokerClientServer.Dependencies dependencies;
    private final RouteAndHeartbeatHandler localCallHandler;
    private final ClientIdCountLimiter clientIdLimiter;
    private final Function<ReplicaId, RelayConnection> relayConnections;
    private final ByteBudget waitingCallBudget;
    private final ConcurrentHashMap<ClientConnection, LeaderCallDispatcher> dispatchers = new ConcurrentHashMap<>();

    /** By authenticated user, so that one user's backlog or quota does not cause rejections for another. */
    private final ConcurrentHashMap<String, SendBacklogLimiter> sendLimiters = new ConcurrentHashMap<>();

    private volatile boolean hasServedUsers;

    ClientCallRouter(
            BrokerServices services,
            BrokerClientServer.Dependencies dependencies,
            RouteAndHeartbeatHandler localCallHandler,
            ClientIdCountLimiter clientIdLimiter,
            Function<ReplicaId, RelayConnection> relayConnections) {
        this.services = services;
        this.dependencies = dependencies;
        this.localCallHandler = localCallHandler;
        this.clientIdLimiter = clientIdLimiter;
        this.relayConnections = relayConnections;
        this.waitingCallBudget = new ByteBudget(dependencies.limits().waitingCallBytesMax(), 0);
        leadership()
                .onChange(() -> timers().schedule(
                                0, () -> dispatchers.values().forEach(LeaderCallDispatcher::dispatchQueuedCalls)));
    }

    @Override
    public void accept(IncomingCall call) {
        AuthenticationResult identity = call.identity();
        String client = ClientKey.of(identity, call.headers().clientId());
        if (localCallHandler.tryHandle(call)) {
            trackConsumer(call, identity, client);
            return;
        }
        LeaderOnlyRpcMethod method =
                dependencies.leaderMethodsByName().get(call.method().bareName());
        if (method == null) {
            String reason = call.method().bareName().equals("SyncLiteSubscription")
                    ? UnsupportedFeatures.LITE_TOPICS
                    : call.method().bareName() + " is not supported by this version";
            call.reject(Code.UNSUPPORTED, reason);
            return;
        }
        ClientConnection connection = call.connection();
        if (connection.isLiteConsumer(call.headers().clientId())) {
            call.reject(Code.UNSUPPORTED, UnsupportedFeatures.LITE_TOPICS);
            return;
        }
        // Normally a client is validated only on its first call on a connection. An anonymous client that is denied
        // access is validated on every call. It may share its connection with clients that have passed validation,
        // because a name server forwards the calls of all its clients over one connection.
        if (identity.isBlocked() || !services.clients().touchIfConnected(client, connection)) {
            Optional<BrokerError> problem = services.authorizer()
                    .identityError(identity)
                    .or(() -> clientIdLimiter.checkLimits(
                            client, connection, call.headers().forwarded()));
            if (problem.isPresent()) {
                call.reject(
                        ErrorStatusMapper.toRocketMqCode(problem.get().code()),
                        problem.get().text());
                return;
            }
            clientIdLimiter.register(client, connection);
        }
        Optional<UserQuota> quota = services.quotas().quotaOf(() -> identity);
        if (quota.isPresent() && !quota.get().admitsConnection(connection, call.headers(), services.routes())) {
            BrokerError rejection = quota.get().reject(Quota.CONNECTIONS, call.requestCount());
            // Delay the rejection, because some clients retry immediately.
            timers().schedule(
                            UserQuotaRegistry.REJECT_DELAY_NANOS, () -> call.respond(ErrorStatusMapper.of(rejection)));
            return;
        }
        if (!hasServedUsers && identity.isAuthenticated()) {
            hasServedUsers = true;
        }
        dispatcher(connection).accept(call, identity, method);
    }

    /** Ends the long polls whose secret, certificate or token no longer identifies their user. The leader knows only that user. */
    void endRevokedReceiveCalls() {
        if (!hasServedUsers) {
            return;
        }
        dispatchers
                .values()
                .forEach(
                        dispatcher -> dispatcher.endReceiveCalls(this::isRevoked, "the credential is no longer valid"));
    }

    private boolean isRevoked(IncomingCall call) {
        return call.identity().isAuthenticated()
                && !services.authorizer()
                        .identify(call.headers())
                        .user()
                        .equals(call.identity().user());
    }

    /** Watches for a consumer's shutdown to end its long polls early, as a closing consumer may wait for them. */
    private void trackConsumer(IncomingCall call, AuthenticationResult identity, String client) {
        if (call.method() != ClientRpcMethod.QUERY_ASSIGNMENT
                && call.method() != ClientRpcMethod.NOTIFY_CLIENT_TERMINATION) {
            return;
        }
        if (services.authorizer().identityError(identity).isPresent()) {
            return;
        }
        if (call.method() == ClientRpcMethod.QUERY_ASSIGNMENT) {
            dispatcher(call.connection()).shutdownDetector().onAssignmentQuery(client);
        } else {
            // A terminating client ignores further messages, but may wait for its calls.
            dispatcher(call.connection())
                    .endReceiveCalls(
                            open -> ClientKey.of(open.identity(), open.headers().clientId())
                                    .equals(client),
                            "the client has terminated");
        }
    }

    private LeaderCallDispatcher dispatcher(ClientConnection connection) {
        LeaderCallDispatcher known = dispatchers.get(connection);
        if (known != null) {
            return known;
        }
        LeaderCallDispatcher dispatcher = dispatchers.computeIfAbsent(connection, c -> new LeaderCallDispatcher(this));
        // If two threads race on a connection's first calls, this close callback is registered twice, which is
        // harmless.
        connection.onClosed(() -> {
            dispatchers.remove(connection, dispatcher);
            dispatcher.close();
        });
        return dispatcher;
    }

    /** From now on, rejects calls at once if there is no leader, so that clients retry at another replica. */
    void onPortClosed() {
        dispatchers.values().forEach(LeaderCallDispatcher::startRedirecting);
    }

    RelayStream newRelayStream(ReplicaId leader, LeaderCallDispatcher dispatcher) {
        return new RelayStream(leader, dispatcher, relayConnections.apply(leader), timers());
    }

    LeadershipView leadership() {
        return services.leadership();
    }

    MonotonicScheduler timers() {
        return services.timers();
    }

    long nanoTime() {
        return timers().nanoTime();
    }

    RelayLimits limits() {
        return dependencies.limits();
    }

    SendBacklogLimiter sendLimiter(String user) {
        return sendLimiters.computeIfAbsent(user, first -> new SendBacklogLimiter());
    }

    ByteBudget waitingCallBudget() {
        return waitingCallBudget;
    }
}
