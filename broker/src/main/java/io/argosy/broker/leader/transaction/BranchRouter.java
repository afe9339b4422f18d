package io.argosy.broker.leader.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchOutcome;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the steps of branches to this broker group's log, or to another broker group by its name. Thread-safe. */
public final class BranchRouter {

    private static final Logger log = LoggerFactory.getLogger(BranchRouter.class);

    /** Limits the calls that no client waits for. */
    private static final int CALLS_MAX = 128;

    private final String ownName;
    private final Supplier<Optional<BrokerGroupCluster>> cluster;
    private final BooleanSupplier isCoordinator;
    private final CommandProposer proposer;
    private final AtomicInteger calls = new AtomicInteger();

    public BranchRouter(
            String ownName,
            Supplier<Optional<BrokerGroupCluster>> cluster,
            BooleanSupplier isCoordinator,
            CommandProposer proposer) {
        this.ownName = ownName;
        this.cluster = cluster;
        this.isCoordinator = isCoordinator;
        this.proposer = proposer;
    }

    public String ownName() {
        return ownName;
    }

    /** Only this broker group and the coordinator matter, so that an older one can join without stopping any transaction. */
    public boolean isEnabled() {
        return cluster.get()
                .filter(all ->
                        all.isOnWith(Feature.TRANSACTION_BRANCHES, coordinator().orElse("")::equals))
                .isPresent();
    }

    /** Returns whether this broker group and the named one have the feature. */
    boolean isOnWith(Feature feature, String name) {
        return cluster.get().filter(all -> all.isOnWith(feature, name::equals)).isPresent();
    }

    public boolean isCoordinator() {
        return isCoordinator.getAsBoolean();
    }

    /** Returns a future of whether no responsive broker group knows a later coordinator. Ask it before a fatal error. */
    public CompletableFuture<Boolean> confirmCoordinator() {
        return survey().thenApply(view -> isLatestCoordinator());
    }

    /** Like {@link #isCoordinator}, but also false if a survey has shown a later claim, which is not stored yet. */
    boolean isLatestCoordinator() {
        return isCoordinator()
                && view().directory().merge(stored()).latestClaim().stream().allMatch(claim -> isSelf(claim.uuid()));
    }

    /** Returns whether the stored directory has a later claim than that of the named broker group. */
    boolean isFormerCoordinator(String name) {
        return stored().latestClaim().stream().anyMatch(claim -> !claim.name().equals(name));
    }

    ClusterView view() {
        return cluster.get().map(BrokerGroupCluster::view).orElse(ClusterView.ALONE);
    }

    BrokerGroupDirectory stored() {
        return cluster.get().map(BrokerGroupCluster::stored).orElse(BrokerGroupDirectory.EMPTY);
    }

    boolean isSelf(UUID uuid) {
        return cluster.get().flatMap(BrokerGroupCluster::ownUuid).equals(Optional.of(uuid));
    }

    /** Uses only the stored directory, so that each later leader knows the coordinator of each branch. */
    Optional<String> coordinator() {
        return stored().coordinator().map(Listing::name);
    }

    boolean isStoredPeer(String name) {
        return stored().listings().stream()
                .anyMatch(listing -> !listing.removed() && listing.name().equals(name));
    }

    /** Returns whether the cluster has never had the broker group, as in a copy that was restored without it. */
    public boolean isUnknown(String name) {
        return isUnknown(listingsOf(name));
    }

    private boolean isUnknown(List<Listing> named) {
        return named.stream().allMatch(listing -> isSelf(listing.uuid()));
    }

    boolean isRemoved(String name) {
        List<Listing> named = listingsOf(name);
        return !isUnknown(named) && named.stream().allMatch(Listing::removed);
    }

    private List<Listing> listingsOf(String name) {
        return view().directory().merge(stored()).listings().stream()
                .filter(listing -> listing.name().equals(name))
                .toList();
    }

    boolean isSaturated() {
        return calls.get() >= CALLS_MAX;
    }

    /** The future never fails. Its outcome is PENDING if it is unknown. */
    CompletableFuture<BranchOutcome> propose(BranchCommand step) {
        CompletableFuture<BranchOutcome> result = new CompletableFuture<>();
        proposer.propose(
                step,
                BranchOutcome.class,
                outcome -> result.complete(
                        outcome instanceof Outcome.Done<BranchOutcome> done ? done.result() : BranchOutcome.PENDING));
        return result;
    }

    /** Like {@link #propose}, for another broker group. After a failure, it looks for a new leader and tries once more. */
    CompletableFuture<BranchOutcome> call(String name, BranchCommand step) {
        calls.incrementAndGet();
        return send(name, step)
                .exceptionallyCompose(failure -> survey().thenCompose(view -> send(name, step)))
                .handle((outcome, failure) -> {
                    calls.decrementAndGet();
                    if (failure != null) {
                        log.debug("a step of a branch has failed brokerGroup={} step={}", name, step.step(), failure);
                    }
                    return failure == null ? outcome : BranchOutcome.PENDING;
                });
    }

    /** While a broker group and its replacement are both listed, neither is known to have the transaction. */
    private CompletableFuture<BranchOutcome> send(String name, BranchCommand step) {
        List<UUID> named = listingsOf(name).stream()
                .filter(listing -> !listing.removed())
                .map(Listing::uuid)
                .toList();
        return cluster.get()
                .flatMap(all -> all.view().peers().stream()
                        .filter(peer -> peer.responsive()
                                && named.equals(List.of(peer.listing().uuid())))
                        .findFirst()
                        .map(peer -> all.network().executeBranchStep(peer.address(), named.get(0), step)))
                .orElseGet(() -> completedFuture(BranchOutcome.PENDING));
    }

    CompletableFuture<ClusterView> survey() {
        return cluster.get().map(BrokerGroupCluster::survey).orElseGet(() -> completedFuture(ClusterView.ALONE));
    }
}
