package io.argosy.broker.protocol.registration;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.access.ClusterSettingsConverter;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.protocol.registration.BrokerGroupConnections.Target;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.DescribeSettingsResponse;
import io.grpc.Status;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies newer cluster settings (users and permissions) from other broker groups. The leader polls those groups, and
 * proposes any newer settings to its own log. Every poll goes to the broker group that owns the settings. In a new broker
 * group, every replica polls until it knows whether any settings exist.
 */
public final class ClusterSettingsSync {

    private static final Logger log = LoggerFactory.getLogger(ClusterSettingsSync.class);

    /** One poll in this many also goes to a non-owner of the settings, in rotation, to discover a change of owner. */
    private static final int POLL_NON_OWNER_GROUP_EVERY_N = 5;

    private final LeaderWiring leader;
    private final ClusterSettingsApplier settings;
    private final BrokerGroupConnections connections;
    private final SettingsSyncStartupGate startupGate;
    private final InstantSource clock;
    private final Set<String> groupsInFlight = ConcurrentHashMap.newKeySet();
    private int roundRobinIndex;
    private volatile String lastIssue = "";

    public ClusterSettingsSync(
            LeaderWiring leader,
            BrokerGroupConnections connections,
            SettingsSyncStartupGate startupGate,
            InstantSource clock) {
        this.leader = leader;
        this.settings = leader.state().settings();
        this.connections = connections;
        this.startupGate = startupGate;
        this.clock = clock;
    }

    /** Asks other broker groups for newer cluster settings. Call it about twice a second, from one thread. */
    public void poll() {
        startupGate.poll();
        List<Target> others = connections.reachableOtherGroups();
        if (others.isEmpty() || !(shouldSync() || !startupGate.isOpen())) {
            return;
        }
        roundRobinIndex++;
        Optional<Target> owner = settings.current()
                .flatMap(own -> others.stream()
                        .filter(other -> other.group().equals(own.version().ownerGroup()))
                        .findFirst());
        owner.ifPresent(this::fetchSettings);
        if (owner.isEmpty() || roundRobinIndex % POLL_NON_OWNER_GROUP_EVERY_N == 0) {
            int turn = startupGate.isOpen() ? roundRobinIndex / POLL_NON_OWNER_GROUP_EVERY_N : roundRobinIndex;
            fetchSettings(others.get(Math.floorMod(turn, others.size())));
        }
    }

    private boolean shouldSync() {
        return leader.leadership().view().isLeader()
                && leader.state().features().isOn(Feature.CLUSTER_SETTINGS);
    }

    /** An unresponsive broker group does not delay the polls of the others. */
    private void fetchSettings(Target target) {
        if (!groupsInFlight.add(target.group())) {
            return;
        }
        var unused = copyFrom(target.address()).whenComplete((copied, failure) -> {
            if (failure != null) {
                if (Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED) {
                    startupGate.onResponse(false); // That broker group is too old to have cluster settings.
                }
                logFailure(target.address() + ": " + failure.getMessage());
            }
            groupsInFlight.remove(target.group());
        });
    }

    /** Implements {@link PeerSettingsCopier.Source}. The cluster settings include the storage limits of namespaces. */
    public CompletableFuture<Boolean> copyFromAll(List<Peer> peers) {
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        for (Peer peer : peers) {
            all = all.thenCombine(copyFrom(peer.address()), Boolean::logicalAnd);
        }
        return all;
    }

    /** Returns a future of whether nothing is left to copy from that broker. */
    private CompletableFuture<Boolean> copyFrom(String address) {
        DescribeSettingsRequest.Builder request = DescribeSettingsRequest.newBuilder();
        settings.current().ifPresent(own -> request.setKnown(ClusterSettingsConverter.toProto(own.version())));
        return connections
                .send(address, AdminGrpc.getDescribeSettingsMethod(), request.build())
                .thenCompose(response -> proposeNewerSettings(address, response));
    }

    private CompletableFuture<Boolean> proposeNewerSettings(String address, DescribeSettingsResponse response) {
        startupGate.onResponse(response.hasTable());
        if (!response.hasTable()
                || !ClusterSettingsConverter.isValid(response.getTable().getStamp())) {
            return CompletableFuture.completedFuture(true);
        }
        if (!shouldSync()) {
            return CompletableFuture.completedFuture(false);
        }
        ReplaceClusterSettings theirs = ClusterSettingsConverter.toCommand(
                clock.millis(), ReplaceClusterSettings.NO_BASE_VERSION, response.getTable());
        Optional<ReplaceClusterSettings> own = settings.current();
        if (own.isPresent()
                && !own.get().version().cluster().equals(theirs.version().cluster())) {
            logFailure(address + " has the users and permissions of another cluster: both keep their own");
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> applied = new CompletableFuture<>();
        leader.proposer().propose(theirs, ClusterSettingsApplier.Outcome.class, outcome -> {
            log.info(
                    "users and permissions copied from={} version={} done={}",
                    address,
                    theirs.version().version(),
                    outcome.isDone());
            applied.complete(outcome.isDone());
        });
        return applied;
    }

    /** Logs a failure only if it differs from the previous one. */
    private void logFailure(String what) {
        if (!what.equals(lastIssue)) {
            lastIssue = what;
            log.warn(
                    "cannot copy the users and permissions of the cluster; the local ones still apply reason={}", what);
        }
    }
}
