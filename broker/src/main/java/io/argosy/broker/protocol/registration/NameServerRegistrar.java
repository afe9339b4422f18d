package io.argosy.broker.protocol.registration;

import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicCatalog.Change;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.FullState;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.RegistrationUpdate;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.AlignedTasks;
import io.argosy.wire.grpc.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this replica registered with all name servers. */
public final class NameServerRegistrar implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(NameServerRegistrar.class);

    private static final int QUEUED_CHANGES_MAX = 4096;
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** The number of checks in {@link #whenRegistered} and their interval, which give a timeout of two seconds. */
    private static final int REGISTRATION_CHECKS_MAX = 400;

    private static final long REGISTRATION_CHECK_MILLIS = 5;

    private final RegistrarConfig config;
    private final TopicCatalog topics;
    private final Supplier<SeparateNamespaces> namespaces;
    private final Supplier<List<GroupRetries>> groupRetryPolicies;
    private final Supplier<Optional<ReportedRaftState>> raftState;
    private final Supplier<List<ReplicaAddress>> replicas;
    private final GroupNameTenureTracker groupNameTenureTracker;
    private List<ReplicaAddress> sentReplicas = List.of();
    private List<GroupRetries> sentRetryPolicies = List.of();
    private BrokerGroupDirectory sentDirectory = BrokerGroupDirectory.EMPTY;
    private boolean registering;
    private volatile boolean registrationEverAccepted;
    private final ScheduledThreadPoolExecutor thread;
    private final PeerProver prover;

    /** Replaced only on the registrar thread. */
    private volatile List<NameServerLink> links;

    private final TopicChangeHistory history = new TopicChangeHistory();

    // Topic changes passed from other threads to the registrar thread.
    private final BlockingQueue<Change> topicChanges = new ArrayBlockingQueue<>(QUEUED_CHANGES_MAX);
    private final AtomicBoolean changesDropped = new AtomicBoolean();
    private final AtomicBoolean sendScheduled = new AtomicBoolean();

    /**
     * Creates a registrar. All suppliers must be callable from any thread.
     *
     * @param replicas the client and admin addresses of all replicas of the broker group, including this one
     * @param namespaces the client namespaces that the cluster isolates
     * @param groupRetryPolicies the consumer groups that have their own retry policies
     * @param raftState this replica's current Raft state; empty until the Raft group is bootstrapped, and nothing is
     *     registered until then
     * @param groupNameTenureTracker how long the broker group has been registered with each name server; owned by this registrar from now
     *     on
     */
    public NameServerRegistrar(
            RegistrarConfig config,
            Supplier<List<ReplicaAddress>> replicas,
            TopicCatalog topics,
            Supplier<SeparateNamespaces> namespaces,
            Supplier<List<GroupRetries>> groupRetryPolicies,
            Supplier<Optional<ReportedRaftState>> raftState,
            GroupNameTenureTracker groupNameTenureTracker,
            PeerProver prover) {
        this.groupNameTenureTracker = groupNameTenureTracker;
        this.replicas = replicas;
        this.config = config;
        this.topics = topics;
        this.namespaces = namespaces;
        this.groupRetryPolicies = groupRetryPolicies;
        this.raftState = raftState;
        this.thread = new ScheduledThreadPoolExecutor(
                1, DaemonThreads.named("registrar-" + config.selfId()), new ThreadPoolExecutor.DiscardPolicy());
        this.prover = prover;
        this.links = config.nameServers().stream().map(this::newLink).toList();
    }

    private NameServerLink newLink(HostPort address) {
        return new NameServerLink(
                address, prover, thread, () -> buildFullRegistration(address), () -> onAccepted(address));
    }

    /** Replaces the list of name servers, and keeps the streams to those that remain. Callable from any thread. */
    public void setNameServers(List<HostPort> addresses) {
        thread.execute(() -> {
            List<NameServerLink> removed = new ArrayList<>(links);
            List<NameServerLink> next = new ArrayList<>();
            for (HostPort address : addresses) {
                NameServerLink link = removed.stream()
                        .filter(existing -> existing.state().address().equals(address))
                        .findFirst()
                        .orElseGet(() -> newLink(address));
                removed.remove(link);
                next.add(link);
            }
            links = List.copyOf(next);
            removed.forEach(NameServerLink::disconnect);
            heartbeat();
        });
    }

    /** Connects to all name servers and stays connected until closed. */
    public void start() {
        topics.onChange(this::onTopicChanged);
        thread.execute(this::heartbeat);
        AlignedTasks.ofProcess().schedule(thread, config.heartbeatInterval(), this::heartbeat);
        AlignedTasks.ofProcess().schedule(thread, CHECK_INTERVAL, this::sendHeartbeatIfChanged);
    }

    /** Sends an early heartbeat if the membership, addresses or retry policies changed; they have no listeners. */
    private void sendHeartbeatIfChanged() {
        if (raftState.get().isPresent() != registering || (registering && replicasOrRetryPoliciesChanged())) {
            heartbeat();
        }
    }

    private boolean replicasOrRetryPoliciesChanged() {
        return !replicas.get().equals(sentReplicas) || !groupRetryPolicies.get().equals(sentRetryPolicies);
    }

    /** Notifies the name servers immediately that this replica's role or term has changed. Callable from any thread. */
    public void onRaftStateChanged() {
        thread.execute(this::heartbeat);
    }

    /**
     * Sends a complete registration to all name servers immediately. It is used for changes that an incremental update
     * cannot carry, such as those to namespaces or to the broker group's drain state. Callable from any thread.
     */
    public void sendFullRegistration() {
        thread.execute(() -> {
            links.forEach(NameServerLink::requestFullUpdate);
            heartbeat();
        });
    }

    /**
     * Runs the task once the topic is registered with the name servers, or after about two seconds at the latest. The
     * topic counts as registered when two conditions hold. This replica has the topic with at least {@code queueCount}
     * queues, and every name server that accepts this replica has acknowledged the topic. Callable from any thread; the
     * task runs on the registrar thread.
     */
    public void whenRegistered(String topic, int queueCount, Runnable task) {
        BooleanSupplier registered = () -> topics.topic(topic)
                        .filter(known -> known.queueCount() >= queueCount)
                        .isPresent()
                && isAcknowledged(topics.version());
        thread.execute(() -> checkRegistration(registered, task, REGISTRATION_CHECKS_MAX));
    }

    /** Like {@link #whenRegistered}, for all topic changes that this replica has applied so far. */
    public void whenTopicsRegistered(Runnable task) {
        long version = topics.version();
        thread.execute(() -> checkRegistration(() -> isAcknowledged(version), task, REGISTRATION_CHECKS_MAX));
    }

    private boolean isAcknowledged(long topicsVersion) {
        return links.stream().noneMatch(link -> link.isLagging(topicsVersion));
    }

    private void checkRegistration(BooleanSupplier registered, Runnable task, int checksLeft) {
        if (registered.getAsBoolean() || thread.isShutdown()) {
            task.run();
        } else if (checksLeft == 0) {
            // An unresponsive name server must not delay every later change too.
            links.forEach(NameServerLink::markUnresponsive);
            task.run();
        } else {
            var _ = thread.schedule(
                    () -> checkRegistration(registered, task, checksLeft - 1),
                    REGISTRATION_CHECK_MILLIS,
                    TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void close() {
        thread.execute(() -> links.forEach(NameServerLink::close));
        thread.shutdown();
        try {
            // Wait for the registrar thread, because it may still be writing to the data directory.
            if (!thread.awaitTermination(1, TimeUnit.SECONDS)) {
                log.warn("the registrar is still running replica={}", config.selfId());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the registration state for each name server. Callable from any thread. */
    public List<NameServerState> nameServers() {
        return links.stream().map(NameServerLink::state).toList();
    }

    /** Returns whether the name server routes clients to this replica. */
    public boolean isAcceptedBy(String nameServer) {
        return nameServers().stream()
                .filter(server -> server.address().toString().equals(nameServer))
                .anyMatch(server -> server.status() == NameServerState.RegistrationStatus.REGISTERED);
    }

    /** Returns whether the name server rejects this replica because their cluster secrets differ. */
    public boolean isSecretRejectedBy(String nameServer) {
        return nameServers().stream()
                .filter(server -> server.address().toString().equals(nameServer))
                .anyMatch(NameServerState::isSecretMismatch);
    }

    /** Returns why the registration is rejected, if at least one name server rejects it and none accepts it. */
    public Optional<String> rejectionReason() {
        List<NameServerState> all = nameServers();
        return all.stream().anyMatch(server -> server.status() == NameServerState.RegistrationStatus.REGISTERED)
                ? Optional.empty()
                : all.stream()
                        .filter(server -> server.status() == NameServerState.RegistrationStatus.REFUSED)
                        .findFirst()
                        .map(server -> "clients are not routed here: " + server.address() + " " + server.detail());
    }

    /**
     * Returns why the name servers reject this replica at startup. Always returns empty once any name server has
     * accepted it, so that a later rejection does not stop a serving replica.
     */
    public Optional<String> startupRejectionReason() {
        return registrationEverAccepted ? Optional.empty() : rejectionReason();
    }

    private void onAccepted(HostPort nameServer) {
        registrationEverAccepted = true;
        raftState.get().ifPresent(now -> groupNameTenureTracker.onRegistrationAccepted(nameServer, now.groupUuid()));
        // Send the topic changes that were held back while the update was in flight.
        sendChanges();
    }

    /** Queues a topic change for the registrar thread. Runs on the applier thread and never blocks. */
    private void onTopicChanged(Change change) {
        if (!topicChanges.offer(change)) {
            changesDropped.set(true);
        }
        if (sendScheduled.compareAndSet(false, true)) {
            thread.execute(this::sendChanges);
        }
    }

    private void sendChanges() {
        sendScheduled.set(false);
        drainChanges();
        raftState
                .get()
                .ifPresent(now -> links.forEach(link -> link.sendChanges(history, now.toGroupFence(config.selfId()))));
    }

    /** Sends a heartbeat and catches all exceptions, which would otherwise cancel the periodic task. */
    private void heartbeat() {
        try {
            sendHeartbeat();
        } catch (RuntimeException e) {
            log.error("heartbeat to name servers failed, retrying at the next interval", e);
        }
    }

    private void sendHeartbeat() {
        drainChanges();
        Optional<ReportedRaftState> now = raftState.get();
        registering = now.isPresent();
        if (now.isPresent()) {
            if (replicasOrRetryPoliciesChanged() || !now.get().directory().equals(sentDirectory)) {
                sentDirectory = now.get().directory();
                sentReplicas = replicas.get();
                sentRetryPolicies = groupRetryPolicies.get();
                links.forEach(NameServerLink::requestFullUpdate);
            }
            links.forEach(link -> link.heartbeat(history, now.get().toGroupFence(config.selfId())));
        } else {
            // This replica was removed from its Raft group or has not joined one yet, so clients must not be routed
            // here.
            links.forEach(NameServerLink::disconnect);
        }
    }

    private void drainChanges() {
        boolean lost = changesDropped.getAndSet(false);
        for (Change change = topicChanges.poll(); change != null; change = topicChanges.poll()) {
            history.add(change);
        }
        if (lost) {
            history.clear();
            links.forEach(NameServerLink::requestFullUpdate);
        }
    }

    /** Reads the version before the topic list, so a concurrent change is never missed, only harmlessly resent. */
    private Optional<RegistrationUpdate> buildFullRegistration(HostPort nameServer) {
        long version = topics.version();
        return raftState
                .get()
                .map(now -> RegistrationUpdate.newBuilder()
                        .setFull(FullState.newBuilder()
                                .setReplicaId(config.selfId())
                                .setIncarnation(config.incarnation())
                                .setHeldSeconds(
                                        groupNameTenureTracker.registrationAgeSeconds(nameServer, now.groupUuid()))
                                .setFence(now.toGroupFence(config.selfId()))
                                .addAllReplicas(replicas.get())
                                .setTopicsVersion(version)
                                .addAllTopics(topics.all().stream()
                                        .map(TopicChangeHistory::toTopicRoute)
                                        .toList())
                                .setLeaving(topics.brokerGroupStage() == BrokerGroupStage.LEAVING)
                                .setGone(topics.brokerGroupStage() == BrokerGroupStage.GONE)
                                .setReplacedGroupUuid(now.replacedGroupUuid())
                                .addAllForgottenGroupUuids(now.forgottenGroupUuids())
                                .addAllMembers(now.members())
                                .setNamespaces(namespaces.get())
                                .addAllRetries(groupRetryPolicies.get())
                                .setAutoCreate(AutoCreate.newBuilder()
                                        .setEnabled(config.autoCreate().enabled())
                                        .setQueueCount(config.autoCreate().queueCount())))
                        .build());
    }
}
