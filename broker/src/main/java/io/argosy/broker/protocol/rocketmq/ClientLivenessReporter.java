package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LeadershipView.View;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ClientReportAck;
import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this replica's live clients to the leader once a second. A new leader gets the full list, and after that only
 * the changes.
 *
 * <p>On the leader, no report is needed. This class instead keeps the connections to the other replicas authenticated.
 * The replica can then forward calls immediately after it has transferred its leadership.
 */
final class ClientLivenessReporter {

    private static final Logger log = LoggerFactory.getLogger(ClientLivenessReporter.class);

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LeadershipView leadership;
    private final ClientRegistry clients;
    private final Function<ReplicaId, RelayConnection> relayConnections;
    private final MonotonicScheduler timers;
    private final Supplier<List<ReplicaId>> replicas;

    /** The term and leader to which the last report was sent; empty if that report failed. */
    private volatile Optional<View> leadershipAtLastReport = Optional.empty();

    private volatile boolean reportInFlight;
    private volatile boolean stopped;
    private boolean wasLeader;

    ClientLivenessReporter(
            BrokerServices services,
            Function<ReplicaId, RelayConnection> relayConnections,
            Supplier<List<ReplicaId>> replicas) {
        this.leadership = services.leadership();
        this.clients = services.clients();
        this.timers = services.timers();
        this.relayConnections = relayConnections;
        this.replicas = replicas;
    }

    void start() {
        timers.schedule(PERIOD_NANOS, this::tick);
    }

    void stop() {
        stopped = true;
    }

    private void tick() {
        if (stopped) {
            return;
        }
        View view = leadership.view();
        clients.expire();
        if (view.isLeader() && !wasLeader) {
            clients.onBecameLeader();
        }
        wasLeader = view.isLeader();
        if (view.isLeader()) {
            for (ReplicaId peer : replicas.get()) {
                if (!view.leader().equals(Optional.of(peer))) {
                    relayConnections.apply(peer).keepAuthenticated();
                }
            }
        } else if (view.leader().isPresent() && !reportInFlight) {
            report(view, view.leader().get());
        }
        timers.schedule(PERIOD_NANOS, this::tick);
    }

    private void report(View view, ReplicaId leader) {
        boolean everything = !leadershipAtLastReport.equals(Optional.of(view));
        // Ask the leader not to include transaction status checks in its response, because finding them would delay the
        // response. A separate poll fetches the checks.
        ClientReport report =
                clients.buildReport(everything).toBuilder().setTellsAsked(true).build();
        if (report.getSeenCount() == 0 && report.getGoneCount() == 0) {
            return;
        }
        reportInFlight = true;
        CompletableFuture<ClientReportAck> _ = relayConnections
                .apply(leader)
                .sendClientReport(report)
                .whenComplete((ack, failure) -> {
                    boolean arrived = failure == null && !ack.getNotLeader();
                    if (!arrived) {
                        log.debug(
                                "client report did not arrive leader={} clients={}",
                                leader,
                                report.getSeenCount(),
                                failure);
                    }
                    leadershipAtLastReport = arrived ? Optional.of(view) : Optional.empty();
                    reportInFlight = false;
                });
    }
}
