package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.backup.StoreProbe;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.backup.BackupState.Mode;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupResponse;
import io.argosy.proto.v1.ProbeBackupStoreRequest;
import io.argosy.proto.v1.ProbeBackupStoreResponse;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.grpc.Status;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Handles the admin requests that change the continuous backup. */
final class BackupHandler {

    private static final Duration WINDOW_MIN = Duration.ofMinutes(1);
    private static final Duration WINDOW_MAX = Duration.ofDays(3650);

    /**
     * The timeout for testing the object store. It is shorter than the timeout of a forwarded admin request, so that
     * the operator gets a specific error instead of a generic timeout.
     */
    private static final Duration PROBE_TIMEOUT = PeerAdminClient.TIMEOUT.minusSeconds(1);

    private final AdminDependencies dependencies;
    private final PeerAdminClient peers;
    private final InstantSource clock;
    private final Archiver archiver;

    BackupHandler(AdminDependencies dependencies, PeerAdminClient peers, InstantSource clock) {
        this.dependencies = dependencies;
        this.peers = peers;
        this.clock = clock;
        this.archiver = dependencies.leading().archiver();
    }

    /** Validates and proposes an operator's change to the backup, such as enabling it. Runs on the leader. */
    void change(ChangeBackupRequest request, AdminCall<ChangeBackupResponse> call) {
        Optional<Action> known = actionOf(request);
        Duration window = Duration.ofMillis(request.getWindowMillis());
        if (known.isEmpty()) {
            call.end(AdminResponses.invalid("this broker does not know the requested change of the backup"));
            return;
        }
        if (!window.isZero() && (window.compareTo(WINDOW_MIN) < 0 || window.compareTo(WINDOW_MAX) > 0)) {
            call.end(AdminResponses.invalid("the backup window must be from 1m to 3650d"));
            return;
        }
        Action action = known.get();
        if (call.failsPrecondition(
                        obstacle(action, dependencies.state().backup().current().mode()))
                || (action == Action.HAND_OVER && call.failsPrecondition(handOverObstacle()))) {
            return;
        }
        if (action != Action.ENABLE && action != Action.RESET) {
            propose(action, window, call);
            return;
        }
        var unused = checkStore().thenAccept(problem -> {
            if (!call.failsPrecondition(problem.map(text -> "the backup store cannot be used: " + text))) {
                propose(action, window, call);
            }
        });
    }

    private static Optional<Action> actionOf(ChangeBackupRequest request) {
        return switch (request.getAction()) {
            case ENABLE -> Optional.of(Action.ENABLE);
            case DISABLE -> Optional.of(Action.DISABLE);
            case ALTER -> Optional.of(Action.ALTER);
            case RESET -> Optional.of(Action.RESET);
            case HAND_OVER -> Optional.of(Action.HAND_OVER);
            case CANCEL_HAND_OVER -> Optional.of(Action.CANCEL_HAND_OVER);
            case UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
        };
    }

    /** Returns why the action is impossible in this mode. An action that has already taken effect can be repeated. */
    private Optional<String> obstacle(Action action, Mode mode) {
        Optional<String> why = switch (mode) {
            case OFF ->
                action == Action.ENABLE || action == Action.DISABLE || action == Action.CANCEL_HAND_OVER
                        ? Optional.empty()
                        : Optional.of("has no backup: run 'argosy backup enable' first");
            case ON -> Optional.empty();
            case HANDING_OVER ->
                action == Action.ENABLE || action == Action.DISABLE
                        ? Optional.of("is being handed over: run 'argosy backup hand-over --cancel' first")
                        : Optional.empty();
            case TAKEN_OVER ->
                action == Action.RESET
                        ? Optional.empty()
                        : Optional.of("was taken over by another cluster. Stop its brokers; or, if the other cluster"
                                + " must not be used, stop that cluster, give this one a new backup.url, and run 'argosy"
                                + " backup reset'");
        };
        return why.map(text -> "broker group " + dependencies.groupName() + " " + text);
    }

    /**
     * Returns why a hand-over to a standby cluster could not complete now. A hand-over locks out all clients, so it
     * must not start in that case.
     */
    private Optional<String> handOverObstacle() {
        BackupInfo status = archiver.status();
        return switch (status.getState()) {
            case STARTING ->
                Optional.of("the backup is not restorable yet: wait until 'argosy backup status' shows archiving");
            case FAILING, DIVERGED -> Optional.of("the backup makes no progress: " + status.getProblem());
            case OFF, ARCHIVING, HANDING_OVER, HANDED_OVER, TAKEN_OVER, UNRECOGNIZED -> Optional.empty();
        };
    }

    private void propose(Action action, Duration window, AdminCall<ChangeBackupResponse> call) {
        call.change(new ConfigureBackup(clock.millis(), action, window), BackupState.class, state -> {
            // Check again, because another command may have changed the backup's mode before this one was applied.
            return ChangeBackupResponse.newBuilder()
                    .setStatus(obstacle(action, state.mode())
                            .map(AdminResponses::failedPrecondition)
                            .orElse(AdminResponses.OK))
                    .setBackup(archiver.status())
                    .build();
        });
    }

    /**
     * Checks that every replica can write to the store, and can read an object that this replica has written.
     *
     * @return a future of the problem, which never fails
     */
    private CompletableFuture<Optional<String>> checkStore() {
        RaftStatus status = dependencies.node().status();
        List<ReplicaId> others = status.membership().stream()
                .flatMap(membership -> membership.members().stream())
                .map(RaftMember::id)
                .filter(id -> !id.equals(status.self()))
                .toList();
        return archiver.probe()
                .lead(status.groupUuid().orElseThrow(), probe -> askAll(others, probe))
                .completeOnTimeout(
                        Optional.of("the store or a replica did not respond within " + PROBE_TIMEOUT.toSeconds()
                                + " s; check backup.url and the network, and try again"),
                        PROBE_TIMEOUT.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    private CompletableFuture<Optional<String>> askAll(List<ReplicaId> replicas, UUID probe) {
        List<CompletableFuture<Optional<String>>> answers =
                replicas.stream().map(id -> ask(id, probe)).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(all -> Optional.of(answers.stream()
                                .flatMap(answer -> answer.join().stream())
                                .collect(Collectors.joining("; ")))
                        .filter(text -> !text.isEmpty()));
    }

    private CompletableFuture<Optional<String>> ask(ReplicaId replica, UUID probe) {
        var request = ProbeBackupStoreRequest.newBuilder().setProbe(probe.toString());
        return peers.send(replica, AdminGrpc.getProbeBackupStoreMethod(), request.build())
                .handle((answer, failure) -> {
                    if (failure != null) {
                        return Optional.of(
                                "replica " + replica + " did not respond, and every replica must check the store ("
                                        + Status.fromThrowable(AdminResponses.cause(failure))
                                                .getCode() + ")");
                    }
                    return answer.getStatus().getCode() == AdminCode.ADMIN_CODE_OK
                            ? Optional.empty()
                            : Optional.of("replica " + replica + ": "
                                    + answer.getStatus().getMessage());
                });
    }

    /** Tests this follower's access to the backup's object store, at the leader's request. */
    void probe(ProbeBackupStoreRequest request, AdminCall<ProbeBackupStoreResponse> call) {
        UUID id;
        try {
            id = UUID.fromString(request.getProbe());
        } catch (IllegalArgumentException e) {
            call.end(AdminResponses.invalid("the probe must be a UUID"));
            return;
        }
        StoreProbe probe = archiver.probe();
        var unused = probe.follow(id)
                .thenAccept(problem ->
                        call.end(problem.map(AdminResponses::failedPrecondition).orElse(AdminResponses.OK)));
    }
}
