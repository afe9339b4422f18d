package io.argosy.broker;

import com.sun.management.OperatingSystemMXBean;
import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.core.GroupLeadership;
import io.argosy.broker.leader.remoting.StoredTopicNumbers;
import io.argosy.broker.leader.timer.AskedTransactions;
import io.argosy.broker.leader.timer.OrphanChecks;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.broker.protocol.admin.AdminListener;
import io.argosy.broker.protocol.admin.AdminParts;
import io.argosy.broker.protocol.registration.AdminLinks;
import io.argosy.broker.protocol.registration.ClusterRoutes;
import io.argosy.broker.protocol.registration.Joining;
import io.argosy.broker.protocol.registration.NewerSettings;
import io.argosy.broker.protocol.registration.Registrar;
import io.argosy.broker.protocol.registration.SettingsCopies;
import io.argosy.broker.protocol.remoting.HalfTickets;
import io.argosy.broker.protocol.remoting.HostResolver;
import io.argosy.broker.protocol.remoting.QueueEnds;
import io.argosy.broker.protocol.remoting.RemotingHandlers;
import io.argosy.broker.protocol.remoting.RemotingProducerGate;
import io.argosy.broker.protocol.rocketmq.BrokerRoutes;
import io.argosy.broker.protocol.rocketmq.ClientCalls;
import io.argosy.broker.protocol.rocketmq.ClientPlaneServer;
import io.argosy.broker.protocol.rocketmq.LimitedCalls;
import io.argosy.broker.protocol.rocketmq.RelayLimits;
import io.argosy.broker.protocol.rocketmq.StreamService;
import io.argosy.broker.protocol.stream.BulkService;
import io.argosy.broker.protocol.stream.FetchConfig;
import io.argosy.broker.protocol.stream.Fetching;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.GroupSettings;
import io.argosy.broker.state.command.Stage;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.message.DeliveryEncoder;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.settings.ChangedSettings;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.NameServerInfo;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.node.RaftServer;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.Lifecycle;
import io.argosy.server.process.StartException;
import io.argosy.server.session.SettingsAnswer;
import io.argosy.server.session.SettingsPolicy;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.route.RouteSource;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Assembles a broker's client and admin listeners. They are created before the Raft node starts, because peers forward
 * requests to it immediately. They are opened afterwards, the client port last.
 */
final class Ports {

    /** How long a shutdown waits for in-flight sends and acknowledgements. Long polls are cut off. */
    private static final Duration DRAIN = Duration.ofMillis(500);

    final ClientPlaneServer plane;
    final CatchingUp catchingUp;
    final Joining joining;
    final AdminLinks otherGroups;
    final SettingsCopies settingsCopies;
    final NewerSettings newerSettings;
    final ReplicaDirectory directory;

    private final Replica replica;
    private final Leading leading;
    private final BrokerConfig config;
    private final LeaderChanges leaderChanges;
    private final BulkService bulk;
    /** These two futures complete before the first request arrives. */
    private final CompletableFuture<AdminListener> admin = new CompletableFuture<>();

    private final CompletableFuture<StoredMessages> messages = new CompletableFuture<>();

    Ports(Replica replica, Leading leading, Lifecycle lifecycle) {
        this.replica = replica;
        this.leading = leading;
        Ground ground = replica.ground;
        config = ground.config;
        ReplicatedState state = replica.state;
        BrokerMetrics metrics = replica.metrics;
        TopicTable topics = state.topics();
        GroupLeadership leadership = leading.leadership();
        leading.clients().onSimpleConsumer((group, read) -> {
            // Only needed with several broker groups: a single group receives all of the consumer's requests anyway.
            if (!replica.otherGroups.groups().isEmpty()) {
                leading.consuming().begin(group, read);
            }
        });
        otherGroups =
                lifecycle.add("links to other groups", new AdminLinks(replica.otherGroups::groups, ground.prover));
        newerSettings = new NewerSettings(
                new ChangedSettings(topics, state.progress()),
                () -> leadership.view().self() && state.features().isOn(Feature.SPREAD),
                leading.proposals(),
                otherGroups,
                ground.clock);
        joining =
                new Joining(state.settings(), topics, replica.otherGroups::maybeWithSettings, newerSettings::areTaken);
        replica.rights.closeUntil(joining::isOver);
        settingsCopies = new SettingsCopies(leading, otherGroups, joining, ground.clock);
        state.machine().onRoleChange(change -> metrics.countLeaderChanges(change, ground.self));
        leaderChanges = new LeaderChanges(ground.nanoClock);
        state.machine().onRoleChange(leaderChanges::roleChanged);
        directory = new ReplicaDirectory(config, ground.raftConfig.peers(), replica.node::status);
        Fetching fetching = lifecycle.add(
                "fetching",
                new Fetching(
                        leading,
                        replica.rights::identify,
                        replica.namespaces,
                        replica.quotas,
                        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)::getCpuLoad,
                        "fetch-" + ground.self,
                        FetchConfig.DEFAULT));
        state.queues().onAdvance(fetching.listener());
        metrics.total("argosy.fetch.bytes", "Bytes of entries sent on Fetch streams", fetching::sentBytes);
        metrics.total("argosy.fetch.disk.bytes", "Those of them that came from the disk", fetching::diskBytes);
        metrics.gauge("argosy.fetch.streams", "Open Fetch streams", fetching::openStreams);
        metrics.gauge(
                "argosy.fetch.waiting.bytes", "Bytes of answers whose clients read slowly", fetching::underWayBytes);
        bulk = new BulkService(fetching, this::replicas, replica.clientLimits.requests(), metrics.produce());
        metrics.gauge("argosy.produce.bytes", "Bytes of batches under way here", bulk::bytesUnderWay);
        catchingUp = new CatchingUp(
                replica.node::status, leader -> admin.thenCompose(open -> open.committedAt(leader)), ground.nanoClock);
        plane = lifecycle.add(
                "client plane",
                new ClientPlaneServer(new ClientPlaneServer.Parts(
                        config.listen().client().resolve(),
                        ground.clientTls,
                        leadership,
                        new ClusterRoutes(
                                new BrokerRoutes(
                                        config.group(),
                                        () -> replica.node.status().groupUuid(),
                                        leadership,
                                        this::replicas,
                                        topics,
                                        config.topics().autoCreate(),
                                        state.features()),
                                replica.otherGroups),
                        metrics.metered(LimitedCalls.of(
                                ClientCalls.of(leading), replica.quotas, replica.timers, bulk.slowedBytesMax())),
                        leading.clients(),
                        replica.rights,
                        replica.namespaces,
                        replica.quotas,
                        new SettingsAnswer(
                                SettingsPolicy.DEFAULT,
                                group -> settingsOf(state.progress().settings(group))),
                        directory::peer,
                        ground.prover,
                        relayLimits(config),
                        replica.clientLimits,
                        replica.timers,
                        ground.clock,
                        catchingUp,
                        () -> othersMayLead(replica.node.status()),
                        config.classicClients() ? Optional.of(classic(lifecycle)) : Optional.empty(),
                        List.of(bulk, operators()))));
        replica.namespaces.onChange(
                () -> replica.timers.schedule(0, () -> plane.telemetry().endRenamed()));
    }

    private RemotingHandlers.Parts classic(Lifecycle lifecycle) {
        ReplicatedState state = replica.state;
        FoundMessages finder = lifecycle.add(
                "searches of classic clients",
                new FoundMessages(
                        messages,
                        state.topics(),
                        state.queues(),
                        new QueueReader(replica.messageLog, state.topics()),
                        new DeliveryEncoder(config.group()),
                        replica.clientLimits.answers(),
                        replica.quotas,
                        replica.ground.nanoClock));
        QueueEnds ends = (name, queueId) -> state.topics()
                .topic(name)
                .map(topic -> new QueueEnds.Ends(
                        state.queues().minOffset(topic.topicId(), queueId),
                        state.queues().maxOffset(topic.topicId(), queueId)))
                .orElse(new QueueEnds.Ends(0, 0));
        return new RemotingHandlers.Parts(
                replica.ground.self.value(),
                config.group(),
                ends,
                new HalfTickets(
                        state.waiting(),
                        leading.bodies(),
                        state.topics(),
                        replica.namespaces,
                        finder.thread(),
                        replica.ground.clock,
                        replica.ground.nanoClock,
                        OrphanChecks.FIRST_MILLIS,
                        HalfTickets.ROWS_MAX)::open,
                new StoredTopicNumbers(config.group(), state.topics(), state.features()),
                finder,
                group -> state.progress().settings(group).attemptsInForce(),
                () -> admin.join().forUsers(),
                // Replicas of older versions would misinterpret some remoting requests.
                () -> state.features().lacks(Feature.USERS_OF_CLIENTS),
                new RemotingProducerGate(
                        replica.rights, replica.quotas, replica.ground.secret, state.features(), replica.timers),
                HostResolver.SYSTEM);
    }

    /** Returns the admin service for the client port. Its calls are unary, so it has no streams to end. */
    private StreamService operators() {
        return new StreamService() {
            @Override
            public ServerServiceDefinition definition() {
                return admin.join().forUsers();
            }

            @Override
            public void endStreams() {}
        };
    }

    /**
     * Opens the admin port for operators and the other replicas.
     *
     * @param askedTransactions the number of status checks sent for each open transaction
     */
    AdminListener openForTools(
            AskedTransactions askedTransactions,
            Registration registration,
            RaftServer raft,
            Reloading reloading,
            Lifecycle lifecycle) {
        Ground ground = replica.ground;
        StoredMessages stored = new StoredMessages(replica, leading, lifecycle);
        messages.complete(stored);
        AdminParts parts = new AdminParts(
                config.group(),
                replica.node,
                replica.state,
                leading,
                response -> describe(
                        registration.registrar,
                        response.setDrainedMillis(raft.drained().toMillis())),
                replica.stops,
                askedTransactions,
                stored,
                replica.rights,
                ground.secret,
                new AdminParts.Controls(
                        raft::drain, request -> reloading.reload(request.getMayDelete()), replica.timers));
        try {
            AdminListener listener = new AdminListener(
                    config.listen().admin().resolve(),
                    parts,
                    directory::admin,
                    new PeerAuthenticator(ground.credentials, ground.random, ground.nanoClock),
                    ground.prover,
                    ground.clock);
            admin.complete(lifecycle.add("admin", listener));
            return listener;
        } catch (IOException e) {
            throw StartException.cannotListen("admin", config.listen().admin(), e);
        }
    }

    /** Adds the state of registration, clients, peers and the disk to a {@code DescribeReplica} response. */
    private void describe(Registrar registrar, DescribeReplicaResponse.Builder response) {
        Ground ground = replica.ground;
        registrar
                .nameServers()
                .forEach(server -> response.addNameServers(NameServerInfo.newBuilder()
                        .setAddress(server.address().toString())
                        .setState(server.standing().name())
                        .setDetail(server.detail())
                        .setEncryption(server.encryption())));
        replica.transport.keptOut().ifPresent(response::setKeptOut);
        boolean openToAll = replica.rights.ignoresKeys()
                && !config.listen().client().resolve().getAddress().isLoopbackAddress();
        response.setRecentLeaderChanges(leaderChanges.lately())
                .addAllCopies(replica.transport.copiesLately())
                .setClockAheadMillis(ground.clock.standing().aheadMillis())
                .setClocksCompared(ground.clock.standing().replicas())
                .setOpenToAll(openToAll)
                .setEncryption(ground.clientTls.describe(ground.clock.instant()))
                .setChecksUsers(!replica.rights.table().isOff())
                .addAllManagedByAll(replica.rights.managedByAll())
                .addAllOlderSecrets(replica.rights.olderSecrets())
                .addAllPassedProducers(plane.passedProducers()
                        .since(replica.state.topics().stages().knownMillis()))
                .addAllGauges(replica.metrics.told())
                .setLogMaxBytes(replica.folder.logLimit.maxBytes())
                .setDiskFreeBytes(config.dataFolder().toFile().getUsableSpace())
                .setDiskBytes(config.dataFolder().toFile().getTotalSpace());
    }

    /** Opens the client port. */
    void openForClients(Lifecycle lifecycle) {
        try {
            plane.start();
        } catch (IOException e) {
            throw StartException.cannotListen("client", config.listen().client(), e);
        }
        lifecycle.onStop("client listener", () -> {
            closeForClients();
            plane.awaitDrained(DRAIN);
        });
        replica.state.topics().stages().onChange(() -> replica.timers.schedule(0, this::closeIfGone));
        closeIfGone();
    }

    private void closeIfGone() {
        if (gone().isPresent()) {
            closeForClients();
        }
    }

    /** Returns a message for operators if the broker group was removed from the cluster. */
    Optional<String> gone() {
        return replica.state.topics().stage() == Stage.GONE
                ? Optional.of("broker group " + config.group() + " was removed from the cluster: stop this process")
                : Optional.empty();
    }

    private void closeForClients() {
        plane.closeListener();
        bulk.end();
    }

    /**
     * Returns the replicas for routes. The leader marks reachable peers as connected; a follower marks only itself and
     * its leader.
     */
    private List<RouteSource.Replica> replicas() {
        RaftStatus status = replica.node.status();
        Optional<Set<Integer>> classic = replica.otherGroups.takeClassicClients();
        return directory.advertised(status).stream()
                .map(address -> {
                    ReplicaId id = new ReplicaId(address.getReplicaId());
                    boolean connected = id.equals(status.self())
                            || status.leader().filter(id::equals).isPresent()
                            || status.peers().stream()
                                    .anyMatch(peer ->
                                            peer.id().equals(id) && peer.reachable() && !lacksMuch(peer, status));
                    return new RouteSource.Replica(
                            id.value(),
                            address.getClientHost(),
                            address.getClientPort(),
                            new HostPort(address.getAdminHost(), address.getAdminPort()).toString(),
                            connected,
                            replica.otherGroups.process(id.value()),
                            classic.map(known -> known.contains(id.value())).orElse(config.classicClients()),
                            replica.otherGroups.createsByName(id.value()));
                })
                .toList();
    }

    /**
     * Returns whether the peer is still catching up and so keeps its client port closed. A peer that reports no applied
     * index counts as caught up.
     */
    private static boolean lacksMuch(RaftStatus.PeerStatus peer, RaftStatus status) {
        return peer.appliedIndex() > 0 && status.commitIndex() - peer.appliedIndex() > CatchingUp.MUCH_TO_A_LEADER;
    }

    private static boolean othersMayLead(RaftStatus status) {
        int voters = status.membership().map(members -> members.voters().size()).orElse(1);
        return voters - 1 > voters / 2;
    }

    /** Returns the client settings for a group's push consumers, including the group's retry policy. */
    static SettingsPolicy settingsOf(GroupSettings group) {
        SettingsPolicy all = SettingsPolicy.DEFAULT;
        return group.attempts().isEmpty() && group.delays().isEmpty()
                ? all
                : all.withRedelivery(group.attemptsInForce(), group.delaysInForce());
    }

    private static RelayLimits relayLimits(BrokerConfig config) {
        RelayLimits limits = RelayLimits.DEFAULT;
        return new RelayLimits(
                limits.holdMax(),
                limits.answerMargin(),
                config.memory().heldCallsBytes(),
                limits.pauseMin(),
                limits.pauseMax());
    }
}
