package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.publish.PublishTopicResolver;
import io.argosy.broker.leader.publish.TopicAutoCreateGuard;
import io.argosy.broker.leader.sync.QueueListRecorder;
import io.argosy.broker.leader.sync.SettingsPoller;
import io.argosy.broker.leader.topic.TopicChange;
import io.argosy.broker.leader.topic.TopicPlan;
import io.argosy.broker.leader.topic.TopicRules;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Adds topic rules, automatic creation, and the copies of settings, users and queue lists to a leader. */
final class SimulatedMember {
    private final SimulatedLeader leader;
    private final PublishTopicResolver resolver;
    private final SettingsPoller settings;
    private final QueueListRecorder queueLists;

    SimulatedMember(SimulatedLeader leader) {
        this.leader = leader;
        resolver = LeaderFixture.topicResolver(
                leader.cluster.dependencies().proposer(),
                leader.replica.state,
                leader.replica.autoCreate,
                leader.replica.gate,
                leader.loop,
                new TopicAutoCreateGuard(() -> Optional.of(leader.cluster)));
        settings = new SettingsPoller(leader.cluster);
        queueLists = new QueueListRecorder(leader.cluster, leader.nameServers, () -> true, id -> id);
        leader.loop.execute(this::poll);
    }

    static CreateTopic fifoTopic(String name) {
        return new CreateTopic(1, name, 1, Duration.ofDays(1), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO);
    }

    private void poll() {
        settings.poll();
        queueLists.poll();
        leader.schedule(Duration.ofMillis(500).toNanos(), this::poll);
    }

    /** Resolves the topic of a FIFO message. */
    CompletableFuture<Outcome<TopicView>> send(String topic) {
        CompletableFuture<Outcome<TopicView>> outcome = new CompletableFuture<>();
        resolver.resolve(CALLER, topic, TopicType.FIFO, outcome::complete);
        return outcome;
    }

    /** Creates a FIFO topic as the admin service does. The listener gets the plan before its execution. */
    void create(String name, TopicChange.Source source, Consumer<TopicPlan> listener) {
        CreateTopic command = fifoTopic(name);
        var change = new TopicChange.Create(name, command.settings(), source, List.of());
        var surveyor = leader.cluster.topicSurveyor();
        change.claim(leader.replica.topics.topic(name)).ifPresent(copy -> {
            var claim = surveyor.claim(name, copy);
            var _ = surveyor.survey(name, leader.cluster.immovableTopics().hostOf(name))
                    .thenAccept(others -> leader.loop.execute(() -> {
                        TopicPlan plan = TopicRules.plan(
                                change, leader.replica.topics.topic(name), others, () -> leader.replica.features);
                        listener.accept(plan);
                        if (plan instanceof TopicPlan.Accepted) {
                            leader.replica.proposer.propose(command, outcome -> claim.release());
                        } else {
                            claim.release();
                        }
                    }));
        });
    }
}
