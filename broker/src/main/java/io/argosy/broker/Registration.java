package io.argosy.broker;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.core.Leadership.View;
import io.argosy.broker.protocol.registration.HeldNames;
import io.argosy.broker.protocol.registration.Registrar;
import io.argosy.broker.protocol.registration.RegistrarConfig;
import io.argosy.broker.protocol.registration.Standing;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.GroupSettings;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.raft.RaftStatus;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.Lifecycle;
import io.argosy.server.session.SettingsPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Connects the broker's state to the {@link Registrar}, which reports it to the name servers. */
final class Registration {

    final Registrar registrar;
    private final Replica replica;
    private final Leading leading;
    private final Ports ports;

    Registration(Replica replica, Leading leading, Ports ports, Lifecycle lifecycle) {
        this.replica = replica;
        this.leading = leading;
        this.ports = ports;
        Ground ground = replica.ground;
        BrokerConfig config = ground.config;
        registrar = lifecycle.add(
                "registrar",
                new Registrar(
                        new RegistrarConfig(
                                config.replica(),
                                replica.transport.incarnation(),
                                config.topics().autoCreate(),
                                config.nameServers(),
                                config.registrationHeartbeat()),
                        () -> ports.directory.advertised(replica.node.status()),
                        replica.state.topics(),
                        replica.namespaces::told,
                        () -> retries(replica.state),
                        this::standing,
                        new HeldNames(config.dataFolder(), ground.nanoClock, ground.clock),
                        ground.prover));
        replica.metrics.registration(
                config.nameServers().stream().map(HostPort::toString).toList(),
                registrar::isTakenBy,
                registrar::isSecretRefusedBy);
    }

    private static List<GroupRetries> retries(ReplicatedState state) {
        List<GroupRetries> all = new ArrayList<>();
        for (String name : state.progress().groups()) {
            GroupSettings settings = state.progress().settings(name);
            SettingsPolicy own = Ports.settingsOf(settings);
            List<String> begun = settings.startsAtTheEnd()
                    ? state.progress().receivedTopics(name).stream()
                            .flatMap(topicId -> state.topics().topic(topicId).stream())
                            .map(TopicView::name)
                            .toList()
                    : List.of();
            if (!own.equals(SettingsPolicy.DEFAULT) || !begun.isEmpty()) {
                GroupRetries.Builder told = GroupRetries.newBuilder()
                        .setGroup(name)
                        .setAttempts(own.deliveryAttempts())
                        .addAllBegunTopics(begun);
                own.redeliveryDelays().forEach(delay -> told.addDelaysMillis(delay.toMillis()));
                all.add(told.build());
            }
        }
        return all;
    }

    /** Starts registering with the name servers and reporting each change. */
    void start() {
        leading.leadership().onChange(registrar::standingChanged);
        ports.catchingUp.whenOver(registrar::standingChanged);
        replica.namespaces.onChange(registrar::tellEverything);
        replica.state.topics().stages().onChange(registrar::tellEverything);
        registrar.start();
        replica.otherGroups.start();
    }

    /**
     * Returns the Raft state to register. Returns empty if this replica is not a member, or is still catching up with a
     * leader. Only a leader that is ready to serve claims the term.
     */
    private Optional<Standing> standing() {
        View view = leading.leadership().view();
        if (!ports.joining.isOver()
                || replica.transport.keptOut().isPresent()
                || !(view.self() || ports.catchingUp.isToBeFound())) {
            return Optional.empty();
        }
        RaftStatus status = replica.node.status();
        boolean member =
                status.membership().flatMap(m -> m.member(status.self())).isPresent();
        return status.groupUuid()
                .filter(uuid -> member)
                .map(uuid -> new Standing(
                        replica.ground.config.group(),
                        uuid,
                        replica.folder.store.recoveryEpoch(),
                        status.term(),
                        view.self() && view.term() == status.term()));
    }
}
