package io.argosy.broker.leader.upgrade;

import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Keeps a replica of a new broker group from being ready until the broker group has left feature level 1. {@link
 * FeatureLevelUpgrader} raises it in one step, to the level that all members advertise. Nothing waits if that step is not due: if
 * the broker group has data from before this process started, or if a member is held at level 1 or supports no other level.
 *
 * <p>This class has no thread; it asks the members whenever it is queried. Thread-safe.
 */
public final class InitialLevelCheck {

    private final FeatureLevel level;
    private final FeatureLevelHold hold;
    private final BooleanSupplier brokerGroupHasData;
    private final Map<ReplicaId, CompletableFuture<Integer>> requests = new HashMap<>();
    private final Set<ReplicaId> unresponsive = new TreeSet<>();
    private boolean passed;

    public InitialLevelCheck(FeatureLevel level, FeatureLevelHold hold, BooleanSupplier brokerGroupHasData) {
        this.level = level;
        this.hold = hold;
        this.brokerGroupHasData = brokerGroupHasData;
    }

    /**
     * Returns what the replica waits for. Once the result is empty, it stays empty. Call it only after the replica has caught up,
     * because every broker group looks new before that.
     *
     * @param ask requests the feature level that another member advertises
     */
    public synchronized Optional<String> notReadyReason(
            RaftStatus status, Function<ReplicaId, CompletableFuture<Integer>> ask) {
        passed = passed
                || level.current() > Feature.LEVEL_FIRST
                || hold.level() <= Feature.LEVEL_FIRST
                || brokerGroupHasData.getAsBoolean()
                || anyPeerAdvertisesFirstLevel(status, ask);
        if (passed) {
            return Optional.empty();
        }
        StringBuilder reason = new StringBuilder("the new broker group has not reached its feature level yet");
        unresponsive.forEach(peer -> reason.append("; ").append(FeatureLevelUpgrader.describeUnresponsive(peer)));
        return Optional.of(reason.toString());
    }

    private boolean anyPeerAdvertisesFirstLevel(
            RaftStatus status, Function<ReplicaId, CompletableFuture<Integer>> ask) {
        List<ReplicaId> peers = status.membership().stream()
                .flatMap(membership -> membership.members().stream())
                .map(RaftMember::id)
                .filter(id -> !id.equals(status.self()))
                .toList();
        unresponsive.retainAll(peers);
        for (ReplicaId peer : peers) {
            CompletableFuture<Integer> response = requests.computeIfAbsent(peer, ask);
            if (!response.isDone()) {
                continue;
            }
            requests.remove(peer, response);
            if (response.isCompletedExceptionally()) {
                unresponsive.add(peer);
            } else if (response.join() > Feature.LEVEL_FIRST) {
                unresponsive.remove(peer);
            } else {
                return true;
            }
        }
        return false;
    }
}
