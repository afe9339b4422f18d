package io.argosy.broker.leader.cluster;

import static io.argosy.broker.state.directory.BrokerGroupDirectory.EMPTY;

import io.argosy.broker.leader.cluster.BrokerGroupCluster.Dependencies;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.feature.Feature;
import io.argosy.wire.route.HistoryTerms;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this broker group's stored directory up to date, and removes lost broker groups from it. Thread-safe. */
final class DirectoryKeeper {

    private static final Logger log = LoggerFactory.getLogger(DirectoryKeeper.class);

    /** Short, because a part that is deleted later need not be a deletion that this broker group has missed. */
    private static final Duration RETURN_PERIOD = Duration.ofMinutes(10);

    private final Dependencies dependencies;
    private final ReplicatedState state;
    private final Members members;
    private final CoordinatorClaims claims;
    private final SurveySchedule schedule = new SurveySchedule();

    /** When this replica, as the leader, last found its own broker group forgotten. */
    private volatile OptionalLong returnedNanos = OptionalLong.empty();

    DirectoryKeeper(Dependencies dependencies, Members members, CoordinatorClaims claims) {
        this.dependencies = dependencies;
        this.state = dependencies.state();
        this.members = members;
        this.claims = claims;
    }

    /** Call it about twice a second, from one thread. */
    void poll() {
        BrokerGroupDirectory stored = members.stored();
        boolean isFollower = !dependencies.leadership().view().isLeader();
        if (schedule.poll(isFollower && members.view().isConfirmedBy(members.nameServers()))
                || stored.coordinator().isEmpty()
                || !members.withLocalKnowledge(stored).equals(stored)) {
            maintain();
        }
    }

    /** Like {@link Members#survey}, but the leader first stores its own listing, so that the peers store it too. */
    CompletableFuture<ClusterView> announce() {
        return store(EMPTY).thenCompose(done -> members.survey());
    }

    boolean isActive() {
        return state.features().isOn(Feature.KAFKA_BROKER_GROUPS)
                && dependencies.proposer().fence().closedReason().isEmpty()
                && members.ownUuid().isPresent();
    }

    void maintain() {
        if (isActive() && !members.isAlone()) {
            maintainAfter(announce());
        }
    }

    /** Like {@link Members#survey}, for a periodic task. The directory is maintained with the same survey. */
    CompletableFuture<ClusterView> shareSurvey() {
        if (!isActive() || members.isAlone()) {
            return members.survey();
        }
        schedule.recordOtherSurvey();
        CompletableFuture<ClusterView> survey = announce();
        maintainAfter(survey);
        return survey;
    }

    private void maintainAfter(CompletableFuture<ClusterView> survey) {
        var _ = survey.thenCompose(view -> publish(claims.withOwnClaim(withoutReplaced(view), view)))
                .exceptionally(failure -> {
                    log.error("cannot update the directory of broker groups", failure);
                    return false;
                });
    }

    /** Stores the directory, and sends any change to the peers. Returns a future of whether it is stored. */
    private CompletableFuture<Boolean> publish(BrokerGroupDirectory directory) {
        BrokerGroupDirectory before = members.stored();
        return store(directory)
                .thenCompose(done -> members.stored().equals(before)
                        ? CompletableFuture.completedFuture(done)
                        : members.survey().thenApply(view -> done));
    }

    /** Removes each unresponsive peer whose name the name servers have given to a responsive one, as after a restore. */
    private BrokerGroupDirectory withoutReplaced(ClusterView view) {
        if (hasResponsiveSuccessor(view)) {
            return view.directory();
        }
        Set<String> names = view.peers().stream()
                .filter(peer ->
                        peer.responsive() && members.routeOf(peer.listing()).isPresent())
                .map(peer -> peer.listing().name())
                .collect(Collectors.toSet());
        return view.directory()
                .merge(removalOf(view.peers().stream()
                        .filter(peer -> !peer.responsive()
                                && names.contains(peer.listing().name()))));
    }

    /**
     * After a take-over, the original and the restored cluster can each remove the other's broker group of one name, and
     * the merged directory would have neither. So an original leaves removals to its successor.
     */
    private boolean hasResponsiveSuccessor(ClusterView view) {
        String name = dependencies.ownGroup().get().name();
        long history = HistoryTerms.historyOf(state.restores().points().epochOfLastRestore());
        return view.peers().stream()
                .filter(peer -> peer.responsive() && peer.listing().name().equals(name))
                .anyMatch(peer -> HistoryTerms.historyOf(peer.listing().version()) > history);
    }

    private static BrokerGroupDirectory removalOf(Stream<Peer> peers) {
        return new BrokerGroupDirectory(
                peers.map(peer -> peer.listing().asRemoved()).toList());
    }

    /** Returns a future of whether the log now has the directory and this broker group's own listing. Never fails. */
    CompletableFuture<Boolean> store(BrokerGroupDirectory directory) {
        if (!isActive() || !dependencies.leadership().view().isLeader()) {
            return CompletableFuture.completedFuture(false);
        }
        UUID uuid = members.ownUuid().orElseThrow();
        BrokerGroupDirectory known =
                members.withLocalKnowledge(members.view().directory().merge(directory));
        if (isForgottenIn(known)) {
            returnedNanos = OptionalLong.of(dependencies.timers().nanoTime());
        }
        BrokerGroupDirectory wanted = withOwnListing(uuid, claims.withEpochAfterRestores(uuid, known));
        if (wanted.equals(members.stored())) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        dependencies
                .proposer()
                .propose(
                        new MergeDirectory(dependencies.clock().millis(), uuid, wanted),
                        outcome -> done.complete(outcome.isDone()));
        return done;
    }

    /** Returns whether this broker group has just returned after the others forgot it. A later leader does not know that. */
    boolean hasJustReturned() {
        if (isForgottenIn(members.view().directory())) {
            return true;
        }
        OptionalLong since = returnedNanos;
        return since.isPresent() && dependencies.timers().nanoTime() - since.getAsLong() < RETURN_PERIOD.toNanos();
    }

    private boolean isForgottenIn(BrokerGroupDirectory directory) {
        return state.topics().brokerGroupStage() != BrokerGroupStage.GONE
                && members.ownUuid()
                        .flatMap(directory::find)
                        .filter(Listing::removed)
                        .isPresent();
    }

    /** A broker group corrects its own listing, so one that was forgotten by mistake joins again. */
    private BrokerGroupDirectory withOwnListing(UUID uuid, BrokerGroupDirectory directory) {
        BrokerGroup group = dependencies.ownGroup().get();
        boolean removed = state.topics().brokerGroupStage() == BrokerGroupStage.GONE;
        List<String> addresses = Members.adminAddresses(group);
        long version = directory
                .find(uuid)
                .map(listed -> listed.version()
                        + (listed.removed() == removed
                                        && listed.adminAddresses().equals(addresses)
                                ? 0
                                : 1))
                .orElse(0L);
        version = Math.max(version, state.restores().points().epochOfLastRestore());
        return directory.with(
                new Listing(uuid, group.name(), Math.max(1, version), removed, claims.initialEpoch(), addresses));
    }

    CompletableFuture<Optional<String>> forget(String name) {
        return members.survey().thenCompose(view -> {
            List<Listing> named = view.directory().listings().stream()
                    .filter(listing -> listing.name().equals(name))
                    .toList();
            if (named.isEmpty()) {
                return CompletableFuture.completedFuture(Optional.of("there is no other broker group named " + name));
            }
            BrokerGroupDirectory removal = removalOf(view.peers().stream()
                    .filter(peer -> named.contains(peer.listing())
                            && !peer.responsive()
                            && members.routeOf(peer.listing())
                                    .filter(BrokerGroup::available)
                                    .isEmpty()));
            if (removal.equals(EMPTY) && !named.stream().allMatch(Listing::removed)) {
                return CompletableFuture.completedFuture(Optional.of("broker group " + name
                        + " is running; to remove it, first run: argosy broker-group drain " + name));
            }
            return publish(removal)
                    .thenApply(
                            done -> done ? Optional.empty() : Optional.of("the log accepts no entries now; try again"));
        });
    }
}
