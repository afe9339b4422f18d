package io.argosy.broker.simulation.cluster;

import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * Checks that a replaced coordinator commits nothing after a successor of its producer is initialized. It may still commit in a
 * broker group that has missed the change: one that did not respond to the new coordinator, or could not store the change for ten
 * seconds, or has lost it in a forced recovery.
 */
final class FencingChecker {

    private static final int TEN_SECONDS = 10_000;

    /** Shorter than the time for which a coordinator waits for a response. */
    private static final int AFTER_PAUSE_MILLIS = 2000;

    /** @param fencedGroups where no earlier producer may commit afterwards */
    private record Initialization(String transactionalId, long producerId, long epoch, Set<UUID> fencedGroups) {}

    /** The end of a long pause, during which all other broker groups have stored a later epoch. */
    private record Resumption(long millis, long epoch) {}

    private final SimulatedCluster world;
    private final TransactionChecker checker;
    private final Map<Long, Initialization> proposedByProducerId = new HashMap<>();

    /** In the order in which they were applied. */
    private final List<Initialization> initializations = new ArrayList<>();

    private final Map<Long, Long> decisionEpochsByProducerId = new HashMap<>();
    private final Map<Long, Long> claimMillisByEpoch = new HashMap<>();
    private final Map<SimulatedLeader, Resumption> resumptions = new HashMap<>();
    private final Set<UUID> recoveredGroups = new HashSet<>();

    FencingChecker(SimulatedCluster world, TransactionChecker checker) {
        this.world = world;
        this.checker = checker;
    }

    /** Follows the leader's proposals and its log. */
    void observe(SimulatedLeader leader) {
        UnaryOperator<ByteBuffer> planted = leader.alterCommand;
        leader.alterCommand = command -> {
            if (Command.kindOf(command) == Command.Kind.PRODUCER_TRANSACTION) {
                onProposal(leader, TransactionCommand.decode(command.duplicate()));
            }
            return planted.apply(command);
        };
        Set<Claim> open = openClaimsOf(leader);
        leader.replica.machine.onApplied(entries -> {
            entries.forEach(entry -> onEntry(leader, entry, open));
            open.clear();
            open.addAll(openClaimsOf(leader));
        });
    }

    private static Set<Claim> openClaimsOf(SimulatedLeader leader) {
        Set<Claim> claims = new HashSet<>();
        leader.table().open().values().forEach(producer -> claims.add(producer.claim()));
        return claims;
    }

    void onResume(SimulatedLeader leader, int pauseMillis) {
        long epoch = leader.cluster.stored().highestEpoch();
        boolean isKnownToAll = world.running.stream()
                .filter(other -> !other.equals(leader) && !other.deposed)
                .allMatch(other -> other.cluster.stored().highestEpoch() > epoch);
        if (pauseMillis > TEN_SECONDS + 100
                && isKnownToAll
                && !leader.cluster.view().peers().isEmpty()) {
            resumptions.put(leader, new Resumption(world.millis(), epoch));
        }
    }

    /** A restored broker group may not know the latest epoch. */
    void onRestore(SimulatedLeader previous, SimulatedLeader restored) {
        resumptions.clear();
        if (previous.uuid.equals(restored.uuid)) {
            recoveredGroups.add(restored.uuid);
        }
    }

    private void onProposal(SimulatedLeader leader, TransactionCommand command) {
        long epoch = leader.cluster.stored().highestEpoch();
        if (command.step() == TransactionCommand.Step.INIT) {
            proposedByProducerId.put(
                    command.newProducerId(),
                    new Initialization(
                            command.transactionalId(), command.newProducerId(), epoch, fencedGroupsOf(leader)));
        } else if (command.step() == TransactionCommand.Step.COMMIT) {
            Resumption resumed = resumptions.get(leader);
            checker.check(
                    resumed == null || resumed.epoch != epoch || world.millis() > resumed.millis + AFTER_PAUSE_MILLIS,
                    "a replaced coordinator commits after a pause",
                    command);
        }
    }

    private Set<UUID> fencedGroupsOf(SimulatedLeader coordinator) {
        BrokerGroupDirectory stored = coordinator.cluster.stored();
        boolean isNewClaim = world.millis() - claimMillisByEpoch.getOrDefault(stored.highestEpoch(), 0L) < TEN_SECONDS;
        Set<UUID> fenced = new HashSet<>(Set.of(coordinator.uuid));
        for (Peer peer : coordinator.cluster.view().peers()) {
            boolean hasStored = peer.report().stream()
                    .anyMatch(report -> report.directory().highestEpoch() >= stored.highestEpoch());
            if (hasStored || (peer.responsive() && isNewClaim)) {
                fenced.add(peer.listing().uuid());
            }
        }
        return fenced;
    }

    private void onEntry(SimulatedLeader leader, LogEntry entry, Set<Claim> openBefore) {
        switch (Command.kindOf(entry.payload())) {
            case MERGE_DIRECTORY ->
                claimMillisByEpoch.putIfAbsent(leader.cluster.stored().highestEpoch(), world.millis());
            case PRODUCER_TRANSACTION -> onStep(leader, TransactionCommand.decode(entry.payload()), openBefore);
            case BRANCH -> onStep(leader, BranchCommand.decode(entry.payload()), entry.index(), openBefore);
            default -> {}
        }
    }

    private void onStep(SimulatedLeader leader, TransactionCommand command, Set<Claim> openBefore) {
        TransactionalProducer known =
                leader.table().find(command.transactionalId()).orElse(null);
        if (known == null) {
            return;
        }
        Initialization proposed = proposedByProducerId.remove(command.newProducerId());
        if (proposed != null && known.producerId() == proposed.producerId) {
            initializations.add(proposed);
        }
        var claim = new Claim(command.transactionalId(), command.producerId(), command.epoch());
        if (command.step() == TransactionCommand.Step.COMMIT
                && openBefore.contains(claim)
                && known.state() == TransactionalProducer.State.COMMITTED) {
            decisionEpochsByProducerId.put(
                    claim.producerId(),
                    leader.cluster
                            .stored()
                            .find(leader.uuid)
                            .map(Listing::epoch)
                            .orElse(0L));
            checkCommit(leader, claim);
        }
    }

    private void onStep(SimulatedLeader leader, BranchCommand step, long logIndex, Set<Claim> openBefore) {
        if (step.step() == BranchCommand.Step.COMMIT
                && openBefore.contains(step.claim())
                && !leader.table().isOpen(step.claim())) {
            checkCommit(leader, step.claim());
        } else if (step.step() == BranchCommand.Step.OPEN
                && leader.table().open().containsKey(logIndex)
                && leader.table().branches().fenceIndex() < logIndex) {
            checker.check(
                    leader.cluster.stored().latestClaim().stream()
                            .allMatch(claim -> claim.name().equals(step.brokerGroup())),
                    "a branch of a former coordinator is opened",
                    step);
        }
    }

    private void checkCommit(SimulatedLeader leader, Claim claim) {
        long decisionEpoch = decisionEpochsByProducerId.getOrDefault(claim.producerId(), Long.MAX_VALUE);
        boolean isLater = false;
        for (Initialization each : initializations) {
            if (isLater && each.transactionalId.equals(claim.transactionalId()) && each.epoch > decisionEpoch) {
                checker.check(
                        !each.fencedGroups.contains(leader.uuid) || recoveredGroups.contains(leader.uuid),
                        "a producer commits after the initialization of its successor",
                        List.of(leader.name, claim, each));
            }
            isLater |= each.producerId == claim.producerId();
        }
    }
}
