package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.RefusedClient;
import io.argosy.proto.v2.Status;
import io.argosy.raft.ReplicaId;
import io.argosy.server.session.ClientKey;
import io.argosy.server.session.ClientRejectionCache;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the other replicas why a client was rejected, before the client gets its error. The client may then ask any
 * replica for the reason.
 */
record RejectedClientBroadcaster(
        Supplier<List<ReplicaId>> otherReplicas,
        Function<ReplicaId, RelayConnection> relayConnections,
        MonotonicScheduler timers)
        implements ClientRejectionCache.PeerNotifier {

    private static final Logger log = LoggerFactory.getLogger(RejectedClientBroadcaster.class);

    /** The wait for the other replicas' confirmations. Well below client timeouts, which are 3 s or more. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    @Override
    public void broadcast(String client, Status status, Runnable told) {
        ClientReport report = ClientReport.newBuilder()
                .setTellsAsked(true)
                .setTellsUsers(true)
                .addRefused(RefusedClient.newBuilder()
                        .setClientId(ClientKey.clientId(client))
                        .setUser(ClientKey.user(client))
                        .setCode(status.getCodeValue())
                        .setReason(status.getMessage()))
                .build();
        CompletableFuture<?>[] responses = otherReplicas.get().stream()
                .map(replica -> relayConnections
                        .apply(replica)
                        .sendClientReport(report)
                        .exceptionally(failure -> {
                            log.debug(
                                    "could not notify a replica that a client was rejected replica={}",
                                    replica,
                                    failure);
                            return null;
                        }))
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture<Void> all = CompletableFuture.allOf(responses);
        var _ = all.thenRun(told);
        timers.schedule(TIMEOUT_NANOS, () -> all.complete(null));
    }
}
