package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.Leadership;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.leader.quota.UserQuotas;
import io.argosy.proto.v2.Code;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.server.rocketmq.LocalCalls;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.access.Identity;
import io.argosy.wire.access.Quota;
import io.argosy.wire.protocol.ClientMethod;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Routes every client call. It answers the calls that any replica can serve, dispatches the others to the leader, and
 * immediately rejects unsupported methods.
 */
final class Router implements Consumer<IncomingCall> {

    private final ClientPlaneServer.Parts parts;
    private final LocalCalls localCalls;
    private final NewClients newClients;
    private final Function<ReplicaId, RelayLink> links;
    private final ByteBudget heldBytes;
    private final ConcurrentHashMap<ClientConnection, ClientLane> lanes = new ConcurrentHashMap<>();

    Router(
            ClientPlaneServer.Parts parts,
            LocalCalls localCalls,
            NewClients newClients,
            Function<ReplicaId, RelayLink> links) {
        this.parts = parts;
        this.localCalls = localCalls;
        this.newClients = newClients;
        this.links = links;
        this.heldBytes = new ByteBudget(parts.limits().heldBytesMax(), 0);
        leadership().onChange(() -> timers().schedule(0, () -> lanes.values().forEach(ClientLane::drain)));
    }

    @Override
    public void accept(IncomingCall call) {
        Identity identity = call.identity();
        String client = ClientKey.of(identity, call.headers().clientId());
        if (localCalls.answer(call)) {
            noteConsumer(call, identity, client);
            return;
        }
        ClientCall method = parts.leaderCalls().get(call.method().bareName());
        if (method == null) {
            call.refuse(Code.UNSUPPORTED, call.method().bareName() + " is not supported by this version");
            return;
        }
        ClientConnection connection = call.connection();
        // The clients of a name server share its connection, whether or not they are authenticated.
        if (identity.isKeptOut() || !parts.clients().touchAgain(client, connection)) {
            Optional<BrokerError> problem = parts.rights()
                    .stranger(identity)
                    .or(() -> newClients.problem(
                            client, connection, call.headers().passedOn()));
            if (problem.isPresent()) {
                call.refuse(
                        ErrorStatuses.code(problem.get().code()), problem.get().text());
                return;
            }
            newClients.arrived(client, connection);
        }
        Optional<UserQuota> quota = parts.quotas().of(() -> identity);
        if (quota.isPresent() && !quota.get().admits(connection)) {
            BrokerError refusal = quota.get().refuse(Quota.CONNECTIONS);
            // Delay the rejection, because some clients retry immediately.
            timers().schedule(
                            UserQuotas.PATIENCE_NANOS,
                            () -> call.refuse(ErrorStatuses.code(refusal.code()), refusal.text()));
            return;
        }
        lane(connection).accept(call, identity, method);
    }

    /** Tracks the signs of a consumer's shutdown, because a closing consumer may wait for its pending receives. */
    private void noteConsumer(IncomingCall call, Identity identity, String client) {
        if (call.method() != ClientMethod.QUERY_ASSIGNMENT && call.method() != ClientMethod.NOTIFY_CLIENT_TERMINATION) {
            return;
        }
        if (parts.rights().stranger(identity).isPresent()) {
            return;
        }
        if (call.method() == ClientMethod.QUERY_ASSIGNMENT) {
            lane(call.connection()).closingConsumers().asked(client);
        } else {
            lane(call.connection()).endReceives(client);
        }
    }

    private ClientLane lane(ClientConnection connection) {
        ClientLane known = lanes.get(connection);
        if (known != null) {
            return known;
        }
        ClientLane lane = lanes.computeIfAbsent(connection, c -> new ClientLane(this));
        // If two first calls race, the callback is registered twice, which is harmless.
        connection.onClosed(() -> {
            lanes.remove(connection, lane);
            lane.close();
        });
        return lane;
    }

    /**
     * Called after clients were told to connect elsewhere. Calls without a leader are then rejected immediately, so
     * that clients retry at another replica.
     */
    void portClosed() {
        lanes.values().forEach(ClientLane::leave);
    }

    RelayStream relayTo(ReplicaId leader, ClientLane lane) {
        return new RelayStream(leader, lane, links.apply(leader), timers());
    }

    Leadership leadership() {
        return parts.leadership();
    }

    Timers timers() {
        return parts.timers();
    }

    long nanoTime() {
        return timers().nanoTime();
    }

    RelayLimits limits() {
        return parts.limits();
    }

    ByteBudget heldBytes() {
        return heldBytes;
    }
}
