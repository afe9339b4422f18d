package io.argosy.broker.hosts;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.ReplicaAddresses;
import io.argosy.broker.hosts.MembershipPlanner.History;
import io.argosy.proto.v1.AddLearner;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeMembershipRequest;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.DescribeRoutesRequest;
import io.argosy.proto.v1.DescribeRoutesResponse;
import io.argosy.proto.v1.DrainRequest;
import io.argosy.proto.v1.RoutesGrpc;
import io.argosy.proto.v1.TransferLeadershipRequest;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.node.RaftServer;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.DaemonThreads;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this replica a voter of its broker group (Raft group), without help from an operator. The agent bootstraps the
 * group, joins it, or replaces the member that this host ran with an earlier data directory.
 *
 * <p>One thread repeatedly queries the other hosts, and carries out the step that {@link MembershipPlanner} chooses. No
 * requests are sent while the replica is a voter and knows its leader, except to the source of a move until that stops.
 */
public final class MembershipAgent implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MembershipAgent.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** The delay after an attempt to join that failed or needs an operator's help. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);

    /** After a move, the source counts as stopped once it has missed this many requests in a row. */
    private static final int SOURCE_MISSES_MAX = 60;

    private final BrokerConfig config;
    private final Supplier<List<HostPort>> nameServers;
    private final HostList hosts;
    private final RaftServer raft;
    private final ReplicaIdFile idFile;
    private final HostConnections connections;
    private final InstantSource clock;
    private final Thread thread;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final CompletableFuture<Void> replicaIdChanged = new CompletableFuture<>();

    private volatile Optional<String> notVoterReason;

    private volatile boolean wasReady;

    private volatile String move = "";
    private int sourceMisses;
    private long previousLastIndex = Long.MAX_VALUE;

    /** Whether the file that stores this replica's ID is known to exist. Used only on the agent's thread. */
    private boolean replicaIdStored;

    /** Creates an agent that does nothing before {@link #start}. The configuration must have a host list. */
    public MembershipAgent(
            BrokerConfig config,
            Supplier<List<HostPort>> nameServers,
            RaftServer raft,
            ReplicaIdFile idFile,
            PeerProver prover,
            InstantSource clock) {
        this.config = config;
        this.nameServers = nameServers;
        this.hosts = config.hosts().orElseThrow();
        this.raft = raft;
        this.idFile = idFile;
        this.connections = new HostConnections(prover);
        this.clock = clock;
        this.thread = DaemonThreads.named("membership-" + config.replica()).newThread(this::run);
        this.notVoterReason = raft.status().groupUuid().isEmpty()
                ? Optional.of("the data directory is empty; contacting the other hosts")
                : Optional.empty();
    }

    /** Starts the agent. The admin port must be open, because the leader queries a joining replica there. */
    public void start() {
        thread.start();
    }

    /** Completes when this replica has stored a new replica ID, which takes effect only after a restart. */
    public CompletableFuture<Void> replicaIdChanged() {
        return replicaIdChanged;
    }

    /**
     * Returns why the replica is not ready, or empty if it is ready. A newly started replica is not ready until it has
     * the whole log. Otherwise a rolling restart could move on and stop the last replica with a complete log.
     *
     * @param general the readiness check that applies to every replica
     */
    public Optional<String> notReadyReason(Supplier<Optional<String>> general) {
        RaftStatus status = raft.status();
        Optional<String> problem =
                status.failure().isPresent() || isActiveVoter(status) ? general.get() : notVoterReason.or(general);
        if (problem.isPresent() || wasReady) {
            return problem;
        }
        // Read the Raft status again, because the replica may have just caught up by installing a snapshot. It then
        // still has to copy (backfill) the log entries from before that snapshot.
        if (raft.status().backfilling()) {
            return Optional.of("this replica is still backfilling older messages");
        }
        wasReady = true;
        return Optional.empty();
    }

    /** Describes the move to this host until its source has stopped, and is otherwise empty. */
    public String describeMove() {
        return move;
    }

    private static boolean isActiveVoter(RaftStatus status) {
        return !status.nonMember() && status.leader().isPresent();
    }

    private void run() {
        try {
            Duration pause = Duration.ZERO;
            while (!replicaIdChanged.isDone() && !closed.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
                try {
                    pause = perform(planNextStep());
                } catch (ExecutionException e) {
                    pause = onStepFailed(HostConnections.describeFailure(e), e);
                } catch (IOException | TimeoutException | RuntimeException e) {
                    pause = onStepFailed(e.toString(), e);
                }
            }
        } catch (InterruptedException e) {
            log.debug("the membership agent was stopped");
        } finally {
            connections.disconnect();
        }
    }

    private Duration onStepFailed(String cause, Exception failure) {
        log.debug("a membership step failed", failure);
        reportStatus("cannot join or create the broker group yet, retrying: " + cause, true);
        return RETRY_INTERVAL;
    }

    private MembershipStep planNextStep() throws IOException, InterruptedException {
        RaftStatus status = raft.status();
        boolean settled = isActiveVoter(status) && isOnlyMemberForThisHost(status);
        if (settled && (!hosts.isTarget() || sourceMisses >= SOURCE_MISSES_MAX)) {
            move = "";
            persistReplicaId();
            connections.disconnect();
            return new MembershipStep.None();
        }
        Map<Integer, CompletableFuture<DescribeReplicaResponse>> requests = new TreeMap<>();
        for (int slot : hosts.processes().keySet()) {
            // A target also needs its own sizes, which only the admin service reports.
            if (settled ? slot == hosts.ownHostSlot() : hosts.isTarget() || slot != hosts.ownKey()) {
                requests.put(
                        slot,
                        connections.call(
                                hosts.process(slot).admin(),
                                AdminGrpc.getDescribeReplicaMethod(),
                                DescribeReplicaRequest.getDefaultInstance(),
                                STATUS_TIMEOUT));
            }
        }
        SortedMap<Integer, ReplicaReport> reports = new TreeMap<>();
        Map<Integer, DescribeReplicaResponse> responses = new TreeMap<>();
        SortedMap<Integer, String> failures = new TreeMap<>();
        for (var request : requests.entrySet()) {
            try {
                DescribeReplicaResponse response = request.getValue().get();
                ReplicaReport.problemOf(response)
                        .ifPresentOrElse(
                                problem -> failures.put(request.getKey(), problem),
                                () -> responses.put(request.getKey(), response));
            } catch (ExecutionException e) {
                failures.put(request.getKey(), HostConnections.describeFailure(e));
            }
        }
        IncomingMove incoming = new IncomingMove(hosts, responses);
        if (settled) {
            move = incoming.finished(ReplicaReport.of(config.group(), status));
            sourceMisses = move.isEmpty() ? sourceMisses + 1 : 0;
            return new MembershipStep.None();
        }
        responses.forEach((key, response) -> reports.put(key, ReplicaReport.of(response)));
        failures.remove(hosts.ownKey());
        // Read the local status last, so that it is at least as recent as the other hosts' reports about it.
        reports.put(hosts.ownKey(), ReplicaReport.of(config.group(), raft.status()));
        History history = determineWhetherGroupEverExisted(reports);
        MembershipStep step = new MembershipPlanner(
                        hosts, config.secretFile().toAbsolutePath(), reports, failures, history, clock.instant())
                .nextStep();
        boolean applied = status.appliedIndex() >= previousLastIndex;
        previousLastIndex = status.lastIndex();
        boolean moving = hosts.isTarget() && !(step instanceof MembershipStep.None);
        move = moving ? incoming.progress() + notVoterReason.orElse("resuming") : "";
        return moving ? incoming.refine(step, applied) : step;
    }

    private boolean isOnlyMemberForThisHost(RaftStatus status) {
        return status.membership().stream()
                .flatMap(membership -> membership.members().stream())
                .map(member -> member.id().value())
                .noneMatch(id -> HostList.hostSlotOf(id) == hosts.ownHostSlot() && id < config.replica());
    }

    /**
     * Determines whether this replica's Raft group has ever existed, according to the other hosts and the name servers.
     * If so, records that on disk, because name servers forget a Raft group that stays offline.
     */
    private History determineWhetherGroupEverExisted(Map<Integer, ReplicaReport> reports)
            throws IOException, InterruptedException {
        if (idFile.exists()) {
            return History.EXISTED;
        }
        boolean reported = reports.values().stream()
                .anyMatch(report ->
                        report.group().isPresent() && report.groupName().equals(config.group()));
        History history = reported ? History.EXISTED : queryNameServers(clock.instant());
        if (history == History.EXISTED) {
            persistReplicaId();
        }
        return history;
    }

    private History queryNameServers(Instant now) throws InterruptedException {
        if (nameServers.get().isEmpty()) {
            return History.NEW;
        }
        if (!hosts.isBootstrapPeriod(now)) {
            return History.UNKNOWN;
        }
        DescribeRoutesRequest request =
                DescribeRoutesRequest.newBuilder().setOwnGroup(config.group()).build();
        List<CompletableFuture<DescribeRoutesResponse>> responses = nameServers.get().stream()
                .map(server -> connections.call(server, RoutesGrpc.getDescribeRoutesMethod(), request, STATUS_TIMEOUT))
                .toList();
        History history = History.UNKNOWN;
        for (CompletableFuture<DescribeRoutesResponse> response : responses) {
            try {
                if (response.get().getGroupsList().stream()
                        .anyMatch(group -> group.getName().equals(config.group()))) {
                    return History.EXISTED;
                }
                history = History.NEW;
            } catch (ExecutionException e) {
                log.debug("a name server did not respond", e);
            }
        }
        return history;
    }

    private void persistReplicaId() throws IOException {
        if (!replicaIdStored && !idFile.exists()) {
            idFile.write(config.replica());
        }
        replicaIdStored = true;
    }

    /** Carries out one step toward becoming a voter, and returns how long to wait before the next. */
    private Duration perform(MembershipStep step)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        int self = config.replica();
        return switch (step) {
            case MembershipStep.None _ -> {
                notVoterReason = Optional.empty();
                yield POLL_INTERVAL;
            }
            case MembershipStep.Wait wait -> {
                reportStatus(wait.reason(), false);
                yield POLL_INTERVAL;
            }
            case MembershipStep.Blocked blocked -> {
                reportStatus(blocked.reason(), true);
                yield RETRY_INTERVAL;
            }
            case MembershipStep.Bootstrap _ -> {
                reportStatus("all hosts are empty: creating the broker group", false);
                raft.bootstrap().get(CHANGE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                yield Duration.ZERO;
            }
            case MembershipStep.FinishBootstrap finish -> {
                reportStatus("finishing the creation of the broker group", false);
                raft.finishBootstrap(new ReplicaId(finish.sourceHostSlot()))
                        .get(CHANGE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                yield Duration.ZERO;
            }
            case MembershipStep.ChangeId change -> {
                idFile.write(change.id());
                reportStatus(
                        "this data directory cannot be replica " + self + ": restarting as replica " + change.id(),
                        true);
                replicaIdChanged.complete(null);
                yield Duration.ZERO;
            }
            case MembershipStep.Join join ->
                requestChange(join.leaderHostSlot(), "add replica " + self + " as a learner", addLearnerRequest());
            case MembershipStep.Remove remove ->
                requestChange(
                        remove.leaderHostSlot(),
                        "remove replica " + remove.id() + ", which replica " + self + " replaces",
                        ChangeMembershipRequest.newBuilder().setRemoveId(remove.id()));
            case MembershipStep.Promote promote ->
                requestChange(
                        promote.leaderHostSlot(),
                        "make replica " + self + " a voter",
                        ChangeMembershipRequest.newBuilder().setPromoteId(self));
            case MembershipStep.DrainSource drain -> {
                int source = hosts.ownHostSlot();
                var transfer =
                        TransferLeadershipRequest.newBuilder().setToId(self).setKeepBalancing(true);
                AdminStatus status = drain.leading()
                        ? call(source, AdminGrpc.getTransferLeadershipMethod(), transfer.build())
                                .getStatus()
                        : call(source, AdminGrpc.getDrainMethod(), DrainRequest.getDefaultInstance())
                                .getStatus();
                reportStatus(("draining the old replica. " + status.getMessage()).strip(), false);
                yield POLL_INTERVAL;
            }
        };
    }

    private ChangeMembershipRequest.Builder addLearnerRequest() {
        ReplicaAddresses own = hosts.ownAddresses();
        return ChangeMembershipRequest.newBuilder()
                .setAddLearner(AddLearner.newBuilder()
                        .setReplicaId(config.replica())
                        .setPeerAddress(own.peer().toString())
                        .setClientAddress(own.client().toString())
                        .setAdminAddress(own.admin().toString()));
    }

    private Duration requestChange(int leaderSlot, String change, ChangeMembershipRequest.Builder request)
            throws InterruptedException, ExecutionException {
        AdminStatus status = call(leaderSlot, AdminGrpc.getChangeMembershipMethod(), request.build())
                .getStatus();
        if (status.getCode() != AdminCode.ADMIN_CODE_OK) {
            reportStatus("the leader cannot " + change + " yet: " + status.getMessage(), false);
            return RETRY_INTERVAL;
        }
        reportStatus("the leader agreed to " + change, false);
        return POLL_INTERVAL;
    }

    private <Q, R> R call(int key, MethodDescriptor<Q, R> method, Q request)
            throws InterruptedException, ExecutionException {
        return connections
                .call(hosts.process(key).admin(), method, request, CHANGE_TIMEOUT)
                .get();
    }

    /** Sets the status text that the readiness endpoint shows, and logs the text if it has changed. */
    private void reportStatus(String text, boolean warning) {
        if (notVoterReason.equals(Optional.of(text))) {
            return;
        }
        notVoterReason = Optional.of(text);
        if (warning) {
            log.warn("{}", text);
        } else {
            log.info("{}", text);
        }
    }

    @Override
    public void close() {
        closed.countDown();
        thread.interrupt();
        try {
            thread.join(CHANGE_TIMEOUT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
