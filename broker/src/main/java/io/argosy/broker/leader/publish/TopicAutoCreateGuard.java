package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ImmovableTopicHosts;
import io.argosy.broker.leader.cluster.NameServerView;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.cluster.TopicSurveyor.Claim;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.topic.HostLimits;
import io.argosy.broker.leader.topic.TopicChange;
import io.argosy.broker.leader.topic.TopicChange.Source;
import io.argosy.broker.leader.topic.TopicPlan;
import io.argosy.broker.leader.topic.TopicRules;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Lets a first send create its topic only in the broker group to which routes lead, and only if no member has it (ADR 131). */
public record TopicAutoCreateGuard(Supplier<Optional<BrokerGroupCluster>> brokerGroups) {

    /** A guard that allows every topic. */
    public static final TopicAutoCreateGuard NONE = new TopicAutoCreateGuard(Optional::empty);

    /** Runs the creation unless another broker group prevents it. Their own changes see a claim on the name until it has ended. */
    CompletableFuture<Outcome<TopicView>> createIfUnused(
            CreateTopic topic, Supplier<CompletableFuture<Outcome<TopicView>>> creation) {
        BrokerGroupCluster cluster = brokerGroups.get().orElse(null);
        if (cluster == null) {
            return creation.get();
        }
        if (routeObjection(topic.name(), cluster).isEmpty()) {
            return claimAndCreate(topic, cluster, creation);
        }
        // The routes may be outdated. If they are not, a claim would only disturb the creation in the right broker
        // group.
        return cluster.members()
                .refresh()
                .thenCompose(members -> routeObjection(topic.name(), cluster)
                        .map(CompletableFuture::completedFuture)
                        .orElseGet(() -> claimAndCreate(topic, cluster, creation)));
    }

    private static CompletableFuture<Outcome<TopicView>> claimAndCreate(
            CreateTopic topic, BrokerGroupCluster cluster, Supplier<CompletableFuture<Outcome<TopicView>>> creation) {
        String name = topic.name();
        Optional<String> host = cluster.immovableTopics().hostOf(name);
        var change = new TopicChange.Create(name, topic.settings(), Source.AUTOMATIC, List.of());
        // The applier checks the capacity.
        HostLimits limits = () -> cluster.dependencies().state().features();
        Claim claim = cluster.topicSurveyor().claim(name, TopicCopy.of(change.settings()));
        return cluster.topicSurveyor()
                .surveyForSend(name, host)
                .thenCompose(others -> {
                    // The survey has refreshed the routes.
                    Optional<Outcome<TopicView>> objection = routeObjection(name, cluster);
                    if (objection.isPresent()) {
                        return CompletableFuture.completedFuture(objection.get());
                    }
                    if (TopicRules.plan(change, Optional.empty(), others, limits)
                            instanceof TopicPlan.Rejected rejection) {
                        return CompletableFuture.completedFuture(outcomeOf(name, rejection, host));
                    }
                    return creation.get();
                })
                .whenComplete((outcome, failure) -> claim.release());
    }

    private static Outcome<TopicView> outcomeOf(String topic, TopicPlan.Rejected rejection, Optional<String> lastHost) {
        if (rejection.host().isPresent()) {
            return notHostedHere(
                    topic, "it is hosted on broker group " + rejection.host().get() + ": refresh its route");
        }
        if (lastHost.isPresent()) {
            return new Outcome.Rejected<>(ImmovableTopicHosts.hostDownError(topic, lastHost.get()));
        }
        return new Outcome.Busy<>(rejection.text());
    }

    private static Optional<Outcome<TopicView>> routeObjection(String topic, BrokerGroupCluster cluster) {
        Optional<BrokerError> missingQueues = cluster.immovableTopics().missingQueuesError(topic);
        if (missingQueues.isPresent()) {
            return Optional.of(new Outcome.Rejected<>(missingQueues.get()));
        }
        return reasonToSendElsewhere(
                        topic,
                        cluster.members().nameServers(),
                        cluster.dependencies().ownGroup().get())
                .map(reason -> notHostedHere(topic, reason));
    }

    /** Returns why the routes lead the topic's first send to another broker group than this one. */
    public static Optional<String> reasonToSendElsewhere(String topic, NameServerView routes, BrokerGroup own) {
        List<TopicQueues> placements = routes.placements(topic);
        if (!placements.isEmpty()) {
            String hosts =
                    placements.stream().map(place -> describe(place.group())).collect(Collectors.joining(", "));
            return Optional.of("it is hosted on broker group " + hosts + ": refresh its route");
        }
        // Clients are routed by the same rule (design decision D18).
        List<BrokerGroup> all = new ArrayList<>(routes.groups());
        all.add(routes.ownRoute().orElse(own));
        return RouteEncoder.brokerGroupForNewTopic(topic, all)
                .filter(group -> !group.name().equals(own.name()))
                .map(group -> "it is being created in broker group " + describe(group) + ": refresh its route");
    }

    private static String describe(BrokerGroup group) {
        return group.replicas().stream()
                .map(Replica::clientAddress)
                .collect(Collectors.joining(", ", group.name() + " (", ")"));
    }

    private static Outcome<TopicView> notHostedHere(String topic, String reason) {
        return new Outcome.Rejected<>(
                new BrokerError(ErrorCode.TOPIC_NOT_FOUND, "topic " + topic + " is not hosted here: " + reason));
    }

    List<String> formerConsumerGroups(String topic) {
        return brokerGroups
                .get()
                .map(cluster -> cluster.members().nameServers().formerConsumerGroups(topic))
                .orElse(List.of());
    }
}
