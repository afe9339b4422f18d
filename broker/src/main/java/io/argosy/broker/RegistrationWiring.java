package io.argosy.broker;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.LeadershipView.View;
import io.argosy.broker.protocol.registration.GroupNameTenureTracker;
import io.argosy.broker.protocol.registration.NameServerRegistrar;
import io.argosy.broker.protocol.registration.RegistrarConfig;
import io.argosy.broker.protocol.registration.ReportedRaftState;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.session.ClientSettingsPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Connects the broker's state to the {@link NameServerRegistrar}, which reports it to the name servers. */
final class RegistrationWiring {

    final NameServerRegistrar registrar;
    private final ReplicaWiring replica;
    private final LeaderWiring leader;
    private final BrokerListenerWiring listenerWiring;
    private volatile List<HostPort> nameServers;

    RegistrationWiring(
            ReplicaWiring replica,
            LeaderWiring leader,
            BrokerListenerWiring listenerWiring,
            ComponentLifecycle lifecycle) {
        this.replica = replica;
        this.leader = leader;
        this.listenerWiring = listenerWiring;
        BrokerContext context = replica.context;
        BrokerConfig config = context.config;
        registrar = lifecycle.add(
                "registrar",
                new NameServerRegistrar(
                        new RegistrarConfig(
                                config.replica(),
                                replica.transport.incarnation(),
                                config.topics().autoCreate(),
                                config.nameServers(),
                                config.registrationHeartbeat()),
                        () -> listenerWiring.addressBook.advertisedAddresses(replica.node.status()),
                        replica.state.topics(),
                        replica.namespaces::namespacesProto,
                        () -> groupRetryPolicies(replica.state),
                        this::raftState,
                        new GroupNameTenureTracker(config.dataDir(), context.nanoClock, context.clock),
                        context.prover));
        nameServers = config.nameServers();
        registerMetrics();
    }

    /** Returns the name servers that are in effect. */
    List<HostPort> nameServers() {
        return nameServers;
    }

    /** Applies a reloaded list of name servers. Neither the old nor the new list may be empty. */
    void setNameServers(List<HostPort> addresses) {
        nameServers = addresses;
        registrar.setNameServers(addresses);
        replica.otherGroupRoutes.setNameServers(addresses);
        registerMetrics();
    }

    private void registerMetrics() {
        replica.metrics.registerNameServers(
                nameServers.stream().map(HostPort::toString).toList(),
                registrar::isAcceptedBy,
                registrar::isSecretRejectedBy);
    }

    private static List<GroupRetries> groupRetryPolicies(ReplicatedState state) {
        List<GroupRetries> all = new ArrayList<>();
        for (String name : state.consumerGroups().groups()) {
            ConsumerGroupSettings settings = state.consumerGroups().settings(name);
            ClientSettingsPolicy own = BrokerListenerWiring.pushConsumerSettingsOf(settings);
            List<String> begun = settings.startsAtTheEnd()
                    ? state.consumerGroups().topicIdsWithPerMessageAcks(name).stream()
                            .flatMap(topicId -> state.topics().topic(topicId).stream())
                            .map(TopicView::name)
                            .toList()
                    : List.of();
            if (!own.equals(ClientSettingsPolicy.DEFAULT) || !begun.isEmpty()) {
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

    /** Starts registering with the name servers and reporting changes to them, such as a new leader. */
    void start() {
        leader.leadership().onChange(registrar::onRaftStateChanged);
        listenerWiring.catchUpTracker.whenCaughtUp(registrar::onRaftStateChanged);
        listenerWiring.clientServer.firstOpening().thenRun(registrar::onRaftStateChanged);
        replica.namespaces.onChange(registrar::sendFullRegistration);
        replica.state.topics().lifecycle().onChange(registrar::sendFullRegistration);
        registrar.start();
        replica.otherGroupRoutes.start();
    }

    /**
     * Returns the Raft state that this replica reports to the name servers. Returns empty if the replica should not
     * register, for example because it is not a member of the Raft group or is still catching up. The replica reports
     * itself as leader only once it is ready to serve requests.
     */
    private Optional<ReportedRaftState> raftState() {
        View view = leader.leadership().view();
        if (!listenerWiring.startupGate.isOpen()
                || replica.transport.duplicateProcessRejectionReason().isPresent()
                || (view.leader().isPresent() && listenerWiring.clientServer.awaitsFirstOpening())
                || !(view.isLeader() || listenerWiring.catchUpTracker.shouldRegister())) {
            return Optional.empty();
        }
        RaftStatus status = replica.node.status();
        if (status.membership().flatMap(group -> group.member(status.self())).isEmpty()) {
            return Optional.empty();
        }
        return status.groupUuid()
                .map(uuid -> new ReportedRaftState(
                        replica.context.config.group(),
                        uuid,
                        replica.directory.store.recoveryEpoch(),
                        status.term(),
                        view.term() == status.term()
                                ? view.leader().map(ReplicaId::value).orElse(0)
                                : 0,
                        replica.directory
                                .restoreInfo
                                .map(restore -> restore.getPromotion().getReplacedGroupUuid())
                                .orElse(ByteString.EMPTY),
                        replica.state.directory().directoryOf(uuid)));
    }
}
