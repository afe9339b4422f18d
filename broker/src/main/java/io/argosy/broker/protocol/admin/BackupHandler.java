package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.backup.BackupControl;
import io.argosy.broker.leader.backup.StoreProbe;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.history.Offloading;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupResponse;
import io.argosy.proto.v1.ProbeBackupStoreRequest;
import io.argosy.proto.v1.ProbeBackupStoreResponse;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Handles the admin requests that change the continuous backup. */
final class BackupHandler {

    private static final Duration RESTORE_WINDOW_MIN = Duration.ofMinutes(1);
    private static final Duration RESTORE_WINDOW_MAX = Duration.ofDays(3650);

    private final AdminDependencies dependencies;
    private final PeerAdminClient peers;
    private final Archiver archiver;

    BackupHandler(AdminDependencies dependencies, PeerAdminClient peers) {
        this.dependencies = dependencies;
        this.peers = peers;
        this.archiver = dependencies.leader().archiver();
    }

    /** Validates and proposes an operator's change to the backup, such as enabling it. Runs on the leader. */
    void changeBackup(ChangeBackupRequest request, AdminCall<ChangeBackupResponse> call) {
        if (request.getAction() == ChangeBackupRequest.Action.OFFLOAD_ON
                || request.getAction() == ChangeBackupRequest.Action.OFFLOAD_OFF) {
            changeOffloading(request, call);
            return;
        }
        if (request.getDryRun() || request.hasOffloadLimitBytes() || request.hasLocalLogBytes()) {
            call.end(AdminResponses.invalid("a dry run, a limit and a local log apply only to a change of offloading"));
            return;
        }
        Optional<Action> known = actionOf(request);
        Duration window = Duration.ofMillis(request.getWindowMillis());
        if (known.isEmpty()) {
            call.end(AdminResponses.invalid("this broker does not know the requested change of the backup"));
            return;
        }
        if (!window.isZero()
                && (window.compareTo(RESTORE_WINDOW_MIN) < 0 || window.compareTo(RESTORE_WINDOW_MAX) > 0)) {
            call.end(AdminResponses.invalid("the backup window must be from 1m to 3650d"));
            return;
        }
        respondWith(
                archiver.control()
                        .applyChangeRequest(
                                new BackupControl.Request(known.get(), window, request.getAcceptTwoPrimaries()),
                                this::probeOtherReplicas),
                call);
    }

    private void changeOffloading(ChangeBackupRequest request, AdminCall<ChangeBackupResponse> call) {
        Offloading current = dependencies.state().history().manifest().offloading();
        Offloading wanted = Offloading.OFF;
        if (request.getAction() == ChangeBackupRequest.Action.OFFLOAD_ON) {
            wanted = new Offloading(
                    true,
                    request.hasOffloadLimitBytes() ? request.getOffloadLimitBytes() : current.limitBytes(),
                    request.hasLocalLogBytes() ? request.getLocalLogBytes() : current.localLogBytes());
        }
        if (wanted.limitBytes() < 0
                || (wanted.localLogBytes() != 0 && wanted.localLogBytes() < Offloading.LOCAL_LOG_BYTES_MIN)) {
            call.end(AdminResponses.invalid("the limit must be below 8EiB, and the local log at least 64KiB"));
            return;
        }
        Optional<String> harm = wanted.equals(current)
                ? Optional.empty()
                : dependencies.leader().spaceMonitor().harmOf(wanted);
        if (harm.isPresent()) {
            call.end(AdminResponses.failedPrecondition(
                    "cannot change the offloading of this broker group: " + harm.get()));
            return;
        }
        respondWith(archiver.control().changeOffloading(wanted, request.getDryRun(), this::probeOtherReplicas), call);
    }

    private void respondWith(
            CompletableFuture<Outcome<Optional<String>>> change, AdminCall<ChangeBackupResponse> call) {
        var _ = change.whenComplete((outcome, failure) -> {
            if (failure != null) {
                call.end(failureStatus(failure));
            } else if (outcome instanceof Outcome.Done<Optional<String>> done) {
                call.respond(ChangeBackupResponse.newBuilder()
                        .setStatus(statusOf(done.result()))
                        .setBackup(archiver.status())
                        .build());
            } else {
                call.failOrForward(outcome);
            }
        });
    }

    private static AdminStatus statusOf(Optional<String> problem) {
        return problem.map(AdminResponses::failedPrecondition).orElse(AdminResponses.OK);
    }

    private static AdminStatus failureStatus(Throwable failure) {
        return AdminResponses.failedPrecondition("cannot check the backup store: " + AdminResponses.cause(failure));
    }

    private static Optional<Action> actionOf(ChangeBackupRequest request) {
        return switch (request.getAction()) {
            case ENABLE -> Optional.of(Action.ENABLE);
            case DISABLE -> Optional.of(Action.DISABLE);
            case ALTER -> Optional.of(Action.ALTER);
            case RESET -> Optional.of(Action.RESET);
            case HAND_OVER -> Optional.of(Action.HAND_OVER);
            case CANCEL_HAND_OVER -> Optional.of(Action.CANCEL_HAND_OVER);
            case OFFLOAD_ON, OFFLOAD_OFF, UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
        };
    }

    /** Checks that every other replica can write to the store, and can read the object that this replica wrote. */
    private CompletableFuture<Optional<String>> probeOtherReplicas(UUID probe) {
        RaftStatus status = dependencies.node().status();
        List<CompletableFuture<Optional<String>>> responses = status.membership().stream()
                .flatMap(membership -> membership.members().stream())
                .map(RaftMember::id)
                .filter(id -> !id.equals(status.self()))
                .map(id -> probeReplica(id, probe))
                .toList();
        return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
                .thenApply(all -> Optional.of(responses.stream()
                                .flatMap(response -> response.join().stream())
                                .collect(Collectors.joining("; ")))
                        .filter(text -> !text.isEmpty()));
    }

    private CompletableFuture<Optional<String>> probeReplica(ReplicaId replica, UUID probe) {
        var request = ProbeBackupStoreRequest.newBuilder().setProbe(probe.toString());
        return peers.send(replica, AdminGrpc.getProbeBackupStoreMethod(), request.build())
                .handle((response, failure) -> {
                    if (failure != null) {
                        return Optional.of(
                                "replica " + replica + " did not respond, and every replica must check the store ("
                                        + Status.fromThrowable(AdminResponses.cause(failure))
                                                .getCode() + ")");
                    }
                    return response.getStatus().getCode() == AdminCode.ADMIN_CODE_OK
                            ? Optional.empty()
                            : Optional.of("replica " + replica + ": "
                                    + response.getStatus().getMessage());
                });
    }

    /** Tests this follower's access to the backup's object store, at the leader's request. */
    void probeStore(ProbeBackupStoreRequest request, AdminCall<ProbeBackupStoreResponse> call) {
        UUID id;
        try {
            id = UUID.fromString(request.getProbe());
        } catch (IllegalArgumentException e) {
            call.end(AdminResponses.invalid("the probe must be a UUID"));
            return;
        }
        StoreProbe probe = archiver.storeProbe();
        var _ = probe.probeAsFollower(id)
                .whenComplete(
                        (problem, failure) -> call.end(failure == null ? statusOf(problem) : failureStatus(failure)));
    }
}
