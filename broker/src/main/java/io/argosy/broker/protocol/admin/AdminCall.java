package io.argosy.broker.protocol.admin;

import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_NO_LEADER;
import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.MissingObjectException;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AuthenticationResult;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * An admin request in progress. Either this replica responds, or it forwards the unchanged request to the leader and
 * relays the response.
 */
final class AdminCall<A> {

    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    private final AdminDependencies dependencies;
    private final MethodDescriptor<?, A> method;
    private final StreamObserver<A> responses;
    private final BiFunction<ReplicaId, Duration, CompletableFuture<A>> replicaForwarder;
    private final AdminCaller caller = AdminCaller.current();
    private final PeerAdminClient peerClient;
    private final Executor executor;
    private volatile Runnable beforeResponse = () -> {};

    <Q> AdminCall(
            AdminDependencies dependencies,
            PeerAdminClient peerClient,
            Executor executor,
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> responses) {
        this.dependencies = dependencies;
        this.peerClient = peerClient;
        this.executor = Context.current().fixedContextExecutor(executor);
        this.method = method;
        this.responses = responses;
        this.replicaForwarder = (replica, timeout) -> peerClient.forward(replica, caller, method, request, timeout);
    }

    StreamObserver<A> responses() {
        return responses;
    }

    /** Unlike {@link AdminCaller#current}, this is callable from any thread. */
    AdminCaller caller() {
        return caller;
    }

    void respond(A response) {
        beforeResponse.run();
        AdminResponses.respond(responses, response);
    }

    void beforeResponse(Runnable action) {
        beforeResponse = action;
    }

    /** Returns the executor of the admin threads, with this call's context. */
    Executor executor() {
        return executor;
    }

    /** Runs a step, and repeats it after the download of an offloaded file. A step must read all that it needs before it changes anything. */
    void runWithDownloads(Runnable step) {
        try {
            step.run();
        } catch (FileNotCachedException miss) {
            Runnable whileWanted = () -> {
                if (!Context.current().isCancelled()) {
                    step.run();
                }
            };
            var _ = DownloadRetry.run(whileWanted, executor).exceptionally(failure -> {
                endWithReadFailure(AdminResponses.cause(failure));
                return null;
            });
        } catch (MissingObjectException missing) {
            endWithReadFailure(missing);
        }
    }

    private void endWithReadFailure(Throwable failure) {
        String text = "cannot read old messages: " + failure.getMessage();
        end(
                failure instanceof MissingObjectException
                        ? AdminResponses.failedPrecondition(text)
                        : AdminResponses.temporaryFailure(text));
    }

    /** Continues on an admin thread. Ends the call if the step or the continuation fails. */
    <T> void after(CompletableFuture<T> step, Consumer<T> next) {
        var _ = step.thenAcceptAsync(result -> runWithDownloads(() -> next.accept(result)), executor)
                .exceptionally(failure -> {
                    end(AdminResponses.status(
                            ADMIN_CODE_UNKNOWN_OUTCOME, "repeat the request: " + failure.getMessage()));
                    return null;
                });
    }

    <Q, R> CompletableFuture<R> sendTo(String brokerGroup, MethodDescriptor<Q, R> rpc, Q request) {
        List<String> addresses = dependencies.leader().brokerGroups().orElseThrow().members().list().stream()
                .filter(member -> member.name().equals(brokerGroup))
                .flatMap(member -> member.address().stream())
                .toList();
        return peerClient.delegate(brokerGroup, addresses, caller.origin(), rpc, request);
    }

    /** Sends a response that contains only the given status. */
    void end(AdminStatus status) {
        respond(AdminResponses.of(method, status));
    }

    void rejectNoLeader() {
        end(AdminResponses.noLeader(dependencies.groupName()));
    }

    boolean rejectIfInvalid(Optional<String> problem) {
        problem.map(AdminResponses::invalid).ifPresent(this::end);
        return problem.isPresent();
    }

    /** Rejects the request and returns true if {@code problem} is present. */
    boolean rejectIfPreconditionFails(Optional<String> problem) {
        problem.map(AdminResponses::failedPrecondition).ifPresent(this::end);
        return problem.isPresent();
    }

    /** Rejects the request and returns true if the broker group's feature level does not include the feature. */
    boolean rejectIfDisabled(Feature feature) {
        return rejectIfPreconditionFails(dependencies.state().features().disabledReason(feature));
    }

    /** Rejects the request and returns true if the feature level does not allow this name of a topic or consumer group. */
    boolean rejectIfUnsupportedName(String name) {
        return rejectIfPreconditionFails(dependencies.state().features().unsupportedNameReason(name));
    }

    boolean rejectIfUnsupportedGroupName(String name) {
        return rejectIfPreconditionFails(dependencies.state().features().unsupportedGroupNameReason(name));
    }

    /** Rejects the request and returns true if creating the topic or consumer group would exceed the user's quota. */
    boolean rejectIfOverQuota(Resource resource, String name) {
        return rejectIfOverQuota(dependencies
                .leader()
                .topicAccess()
                .reserveQuota(() -> new AuthenticationResult(caller.user(), ""), resource, name));
    }

    /** Reserves the user's quota for this number of queues of the topic, or returns why they exceed it. Call it on the leader. */
    Optional<String> reserveQueues(String topic, int queueCount) {
        return dependencies
                .leader()
                .topicAccess()
                .reserveQueues(() -> new AuthenticationResult(caller.user(), ""), topic, queueCount)
                .map(BrokerError::text);
    }

    /** Only the leader rejects, because a follower may still count a resource that was just deleted. */
    private boolean rejectIfOverQuota(Optional<BrokerError> quota) {
        quota.ifPresent(error -> runOnLeader(() -> end(AdminResponses.failedPrecondition(error.text()))));
        return quota.isPresent();
    }

    /**
     * Returns the timestamp to store with a settings change, or 0 if the broker group's feature level cannot store one.
     * Of two conflicting changes, the newer timestamp wins.
     *
     * @param requestedMillis the timestamp that the caller sent. If it is more than a day in the future, the current time is used
     *     instead, so that it cannot override later changes
     */
    long settingsChangeMillis(long requestedMillis, long nowMillis) {
        if (!dependencies.state().features().isOn(Feature.SETTINGS_SYNC)) {
            return 0;
        }
        return requestedMillis <= 0
                        || requestedMillis > nowMillis + Duration.ofDays(1).toMillis()
                ? nowMillis
                : requestedMillis;
    }

    /** Returns whether all replicas support undoing destructive changes, such as the deletion of a topic. */
    boolean allReplicasSupportUndo() {
        return dependencies.state().features().isOn(Feature.UNDELETE);
    }

    /** Returns the time until which a resource that is deleted now can be restored, or 0 for a permanent deletion. */
    long restorableUntil(boolean permanently, long nowMillis) {
        return permanently || !allReplicasSupportUndo() ? 0 : nowMillis + UndoWindow.UNDELETE_PERIOD.toMillis();
    }

    /** Runs the action here, or forwards the request if it is addressed to another replica. */
    void runOnTargetReplica(Runnable action) {
        String wanted = AdminAuthInterceptors.TARGET_REPLICA.get();
        if (wanted == null) {
            action.run();
            return;
        }
        RaftStatus status = dependencies.node().status();
        if (wanted.equals(Integer.toString(status.self().value()))) {
            action.run();
            return;
        }
        status.membership().stream()
                .flatMap(group -> group.members().stream())
                .map(RaftMember::id)
                .filter(id -> wanted.equals(Integer.toString(id.value())))
                .findFirst()
                .ifPresentOrElse(
                        this::forwardToTarget,
                        () -> end(AdminResponses.status(
                                ADMIN_CODE_NO_LEADER,
                                "the request reached replica " + status.self() + " of broker group "
                                        + dependencies.groupName() + ", which does not know the addressed replica")));
    }

    private void forwardToTarget(ReplicaId target) {
        // Time out before the caller does, so that the error can name the unresponsive replica.
        long timeoutNanos = Optional.ofNullable(Context.current().getDeadline())
                .map(deadline -> deadline.timeRemaining(TimeUnit.NANOSECONDS) / 4 * 3)
                .orElse(PeerAdminClient.TIMEOUT.toNanos());
        var _ = replicaForwarder
                .apply(target, Duration.ofNanos(timeoutNanos))
                .orTimeout(timeoutNanos, TimeUnit.NANOSECONDS)
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        respond(response);
                        return;
                    }
                    Status status = Status.fromThrowable(AdminResponses.cause(failure));
                    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
                        responses.onError(status.asRuntimeException());
                    } else {
                        // Use the "no leader" code, because the admin tools show it to the operator as "unreachable".
                        end(AdminResponses.status(
                                ADMIN_CODE_NO_LEADER,
                                "replica " + target + " does not respond on its admin port; check that it is running"));
                    }
                });
    }

    /** Runs the action if this replica is the leader, and otherwise forwards the request to the leader. */
    void runOnLeader(Runnable action) {
        RaftStatus status = dependencies.node().status();
        if (status.isLeader()) {
            action.run();
        } else {
            forward(status.leader());
        }
    }

    /** Like {@link #runOnLeader(Runnable)}, but sends {@code other} if the leader does not respond quickly. */
    void runOnLeaderWithFallback(A other, Runnable action) {
        RaftStatus status = dependencies.node().status();
        if (status.isLeader()) {
            action.run();
        } else {
            forward(status.leader(), SHORT_TIMEOUT, reason -> respond(other));
        }
    }

    /** Rejects the request instead if it was already forwarded or no leader is known. Callable from any thread. */
    void forward(Optional<ReplicaId> leader) {
        forward(leader, PeerAdminClient.TIMEOUT, this::end);
    }

    private void forward(Optional<ReplicaId> leader, Duration timeout, Consumer<AdminStatus> otherwise) {
        if (caller.isForwarded() || leader.isEmpty()) {
            otherwise.accept(AdminResponses.noLeader(dependencies.groupName()));
            return;
        }
        var _ = replicaForwarder.apply(leader.get(), timeout).whenComplete((response, failure) -> {
            if (failure == null) {
                respond(response);
            } else {
                otherwise.accept(forwardingFailure(leader.get(), Status.fromThrowable(AdminResponses.cause(failure))));
            }
        });
    }

    private static AdminStatus forwardingFailure(ReplicaId leader, Status status) {
        return switch (status.getCode()) {
            case UNIMPLEMENTED ->
                AdminResponses.failedPrecondition("the leader, replica " + leader
                                + ", runs an older version that does not support this command: upgrade that replica, or"
                                + " transfer leadership with 'argosy raft transfer'")
                        .toBuilder()
                        .setUnsupported(true)
                        .build();
            case RESOURCE_EXHAUSTED ->
                AdminResponses.temporaryFailure(
                        "the leader, replica " + leader + ", is busy with other commands: " + status.getDescription());
            default ->
                AdminResponses.status(
                        status.getCode() == Status.Code.UNAVAILABLE ? ADMIN_CODE_NO_LEADER : ADMIN_CODE_UNKNOWN_OUTCOME,
                        "the leader, replica " + leader + ", did not respond: " + status);
        };
    }

    /**
     * Proposes the command if this replica is the leader, and otherwise forwards the request to the leader. If
     * topics have changed, the response waits for the name servers, so that the caller's next route shows the change.
     *
     * @param type the class of the command's result
     * @param applied converts the result to the response; runs on the applier thread
     */
    <R> void propose(Command command, Class<R> type, Function<R, A> applied) {
        proposeAndContinue(command, type, result -> CompletableFuture.completedFuture(applied.apply(result)));
    }

    /** Like {@link #propose}, but responds only after further steps, which must not fail. */
    <R> void proposeAndContinue(Command command, Class<R> type, Function<R, CompletableFuture<A>> applied) {
        long topicsVersion = dependencies.topics().version();
        dependencies.leader().proposer().propose(command, type, outcome -> {
            if (outcome instanceof CommandProposer.Outcome.Done<R> done) {
                var _ = applied.apply(done.result()).thenAccept(response -> {
                    if (dependencies.topics().version() == topicsVersion) {
                        respond(response);
                    } else {
                        dependencies.afterTopicRegistrationExecutor().execute(() -> respond(response));
                    }
                });
            } else {
                failOrForward(outcome);
            }
        });
    }

    /** Ends or forwards a request whose command is not known to have been applied. */
    <R> void failOrForward(CommandProposer.Outcome<R> outcome) {
        if (outcome instanceof CommandProposer.Outcome.NotLeader<R> notLeader) {
            forward(notLeader.leader());
        } else if (outcome instanceof CommandProposer.Outcome.Busy<R> busy) {
            end(AdminResponses.temporaryFailure(busy.reason() + "; try again in a moment"));
        } else {
            end(AdminResponses.status(
                    ADMIN_CODE_UNKNOWN_OUTCOME,
                    "the leader changed while the request was in flight: check whether it took effect before"
                            + " trying again"));
        }
    }
}
