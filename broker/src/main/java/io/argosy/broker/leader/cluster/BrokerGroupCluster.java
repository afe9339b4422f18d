package io.argosy.broker.leader.cluster;

import static io.argosy.broker.state.directory.BrokerGroupDirectory.EMPTY;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Survey;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Connects the components of this package, and responds to the surveys of other broker groups. Thread-safe. */
public final class BrokerGroupCluster {

    /** @param ownUuid returns the UUID of {@code ownGroup} cheaply */
    public record Dependencies(
            Supplier<BrokerGroup> ownGroup,
            Supplier<Optional<UUID>> ownUuid,
            NameServerView routes,
            BrokerGroupNetwork network,
            ReplicatedState state,
            CommandProposer proposer,
            LeadershipView leadership,
            MetadataLeader localLeader,
            Executor workers,
            MonotonicScheduler timers,
            InstantSource clock) {}

    private final Dependencies dependencies;
    private final ReplicatedState state;
    private final Members members;
    private final CoordinatorClaims claims;
    private final DirectoryKeeper keeper;
    private final ClusterDefaults defaults;
    private final ImmovableTopicHosts immovableTopics;
    private final TopicReporter topicReporter;
    private final TopicSurveyor topicSurveyor;
    private final PartHost partHost;
    private final PartReconciler reconciler;
    private final PartitionMapOwner maps;
    private volatile Function<TopicPreparation, CompletableFuture<Void>> topicPreparer =
            request -> CompletableFuture.failedFuture(BrokerError.retryLater("this replica is starting"));
    private long pollCount;
    private volatile Set<String> leaderCandidates = Set.of();

    public BrokerGroupCluster(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.state = dependencies.state;
        this.members = new Members(dependencies);
        this.claims = new CoordinatorClaims(members, state);
        this.keeper = new DirectoryKeeper(dependencies, members, claims);
        this.defaults = new ClusterDefaults(dependencies);
        this.immovableTopics = new ImmovableTopicHosts(dependencies, members);
        this.topicReporter = new TopicReporter(state.topics());
        this.partHost = new PartHost(dependencies, new Predecessors(this, dependencies));
        this.topicSurveyor = new TopicSurveyor(members, dependencies);
        this.reconciler = new PartReconciler(this, dependencies, partHost);
        this.maps = new PartitionMapOwner(this, dependencies, reconciler);
        // The operator may stop a removed broker group at once.
        state.topics().lifecycle().onChange(() -> dependencies.timers.schedule(0, keeper::maintain));
    }

    public Dependencies dependencies() {
        return dependencies;
    }

    public Members members() {
        return members;
    }

    public TopicSurveyor topicSurveyor() {
        return topicSurveyor;
    }

    public ImmovableTopicHosts immovableTopics() {
        return immovableTopics;
    }

    public PartHost partHost() {
        return partHost;
    }

    public PartitionMapOwner maps() {
        return maps;
    }

    public void serveTopicPreparations(Function<TopicPreparation, CompletableFuture<Void>> handler) {
        topicPreparer = handler;
    }

    /** Responds to another broker group. The future fails unless this replica leads the addressed broker group. */
    public CompletableFuture<Void> prepareTopics(TopicPreparation request) {
        return topicPreparer.apply(request);
    }

    TopicLocation locate(String topic, ClusterView view) {
        String own = dependencies.ownGroup.get().name();
        return new TopicLocator(own, ownUuid(), state.topics(), state.features().current(), view).locate(topic);
    }

    public Predecessors predecessors() {
        return new Predecessors(this, dependencies);
    }

    public BrokerGroupNetwork network() {
        return dependencies.network;
    }

    /** Returns whether this broker group has the feature, and no peer has last reported a level without it. */
    public boolean isOnEverywhere(Feature feature) {
        return isOnWith(feature, name -> true);
    }

    /** Returns the lowest of this broker group's feature level and those that its peers have last reported. */
    public int lowestFeatureLevel() {
        return view().peers().stream()
                .flatMap(peer -> peer.report().stream())
                .mapToInt(report -> report.featureLevel())
                .reduce(state.features().current(), Math::min);
    }

    /** Like {@link #isOnEverywhere}, for the peers with these names. */
    public boolean isOnWith(Feature feature, Predicate<String> names) {
        return state.features().isOn(feature)
                && view().peers().stream()
                        .flatMap(peer -> peer.report().stream())
                        .filter(report -> names.test(report.group().name()))
                        .allMatch(report -> report.featureLevel() >= feature.level());
    }

    public Optional<UUID> ownUuid() {
        return members.ownUuid();
    }

    public BrokerGroupDirectory stored() {
        return members.stored();
    }

    /** Returns whether the state was restored, and still has the directory of the broker group that wrote the backup. */
    public boolean hasRestoredDirectory() {
        return !state.directory().isEmpty() && stored().equals(EMPTY);
    }

    /** Returns whether the directory shows a restore or a forced recovery of a peer that the stored directory lacks. */
    public boolean hasNewlyRestoredPeer(BrokerGroupDirectory directory) {
        return claims.hasNewlyRestoredPeer(directory);
    }

    public boolean isAlone() {
        return members.isAlone();
    }

    public ClusterView view() {
        return members.view();
    }

    public CompletableFuture<ClusterView> survey() {
        return members.survey();
    }

    /** Like {@link #survey}, for a task that repeats it as often as {@link #poll} would. That method then omits its own. */
    public CompletableFuture<ClusterView> sharePeriodicSurvey() {
        return keeper.shareSurvey();
    }

    public CompletableFuture<ClusterView> announce() {
        return keeper.announce();
    }

    boolean hasJustReturned() {
        return keeper.hasJustReturned();
    }

    /** Returns the ID on which the broker groups of the view agree, even before all of them have stored it. */
    public UUID clusterId(ClusterView view) {
        return defaults.clusterId(view);
    }

    /** Call it about twice a second, from one thread. */
    public void poll() {
        immovableTopics.poll();
        if (!keeper.isActive()) {
            return;
        }
        if (++pollCount % SurveySchedule.POLLS_PER_SURVEY == 0) {
            reconciler.poll();
        }
        if (!isAlone()) {
            defaults.adoptFrom(view());
            keeper.poll();
        }
    }

    /** Returns the machines that may lead this broker group, according to the {@link LeaderBalancer}. */
    public Set<String> leaderCandidates() {
        return leaderCandidates;
    }

    void setLeaderCandidates(Set<String> machines) {
        leaderCandidates = machines;
    }

    /** Returns the reports of the peers that respond; none while this broker group does not survey them. */
    Stream<Report> currentReports() {
        if (!keeper.isActive()) {
            return Stream.empty();
        }
        return view().peers().stream().filter(Peer::responsive).flatMap(peer -> peer.report().stream());
    }

    /** Responds to another broker group. The future fails unless this replica leads the addressed broker group. */
    public CompletableFuture<Report> report(Survey survey) {
        if (!keeper.isActive()
                || !dependencies.leadership.view().isLeader()
                || !ownUuid().equals(Optional.of(survey.target()))) {
            return CompletableFuture.failedFuture(
                    BrokerError.retryLater("this replica does not serve the addressed broker group"));
        }
        return keeper.store(survey.directory()).thenCompose(done -> {
            // The topics must include all that were created before the caller was stored.
            BrokerGroupDirectory directory = stored();
            return dependencies
                    .localLeader
                    .confirm()
                    .thenApplyAsync(
                            confirmation -> new Report(
                                    dependencies.ownGroup.get(),
                                    confirmation,
                                    directory,
                                    topicReporter.report(survey, confirmation),
                                    !state.features().isNewCluster(),
                                    state.features().clusterId(),
                                    leaderCandidates,
                                    state.features().current(),
                                    state.transactions().branches().ofEarlierEpochs()),
                            dependencies.workers);
        });
    }

    /** Removes a lost broker group from the directory. Returns a future of the reason if that is rejected. */
    public CompletableFuture<Optional<String>> forget(String name) {
        return keeper.forget(name);
    }
}
