package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Undo;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.access.Identity;
import io.argosy.wire.access.Right.Resource;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * An operator's call that waits for its answer: from this replica, or from the leader, which gets the request as it is.
 */
final class OperatorCall<A> {

    private static final Duration HURRY = Duration.ofSeconds(2);

    private final AdminParts parts;
    private final MethodDescriptor<?, A> method;
    private final StreamObserver<A> answers;
    private final BiFunction<ReplicaId, Duration, CompletableFuture<A>> atLeader;
    private final Operator operator = Operator.current();

    <Q> OperatorCall(
            AdminParts parts, LeaderAdmin others, MethodDescriptor<Q, A> method, Q request, StreamObserver<A> answers) {
        this.parts = parts;
        this.method = method;
        this.answers = answers;
        this.atLeader = (leader, timeout) -> others.passOn(leader, operator, method, request, timeout);
    }

    StreamObserver<A> answers() {
        return answers;
    }

    void answer(A answer) {
        AdminAnswers.answer(answers, answer);
    }

    /** Answers with a status and nothing else. */
    void end(AdminStatus status) {
        answer(AdminAnswers.of(method, status));
    }

    void refuse(AdminCode code, String why) {
        end(AdminAnswers.status(code, why));
    }

    void refuseWithoutLeader() {
        end(AdminAnswers.noLeader(parts.groupName()));
    }

    /** Refuses the call if the group is not that far yet; false if it is. */
    boolean lacks(Feature feature) {
        Optional<String> lacks = parts.state().features().lacks(feature);
        lacks.ifPresent(why -> refuse(AdminCode.ADMIN_CODE_FAILED_PRECONDITION, why));
        return lacks.isPresent();
    }

    /** Rejects the call if it would create a topic or consumer group beyond the user's quota; false if it fits. */
    boolean exceedsQuota(Resource resource, String name) {
        Optional<BrokerError> overQuota =
                parts.leading().uses().reserve(() -> new Identity(operator.user(), ""), resource, name);
        overQuota.ifPresent(why -> refuse(AdminCode.ADMIN_CODE_FAILED_PRECONDITION, why.text()));
        return overQuota.isPresent();
    }

    /**
     * The time of a change of settings; 0 while the log can hold none.
     *
     * @param said by the caller; that of a clock which is more than a day ahead would win over later changes
     */
    long changeTime(long said, long nowMillis) {
        if (!parts.state().features().isOn(Feature.SPREAD)) {
            return 0;
        }
        return said <= 0 || said > nowMillis + Duration.ofDays(1).toMillis() ? nowMillis : said;
    }

    /** Whether what this call destroys can be taken back: all replicas must know how. */
    boolean canBeUndone() {
        return parts.state().features().isOn(Feature.UNDO);
    }

    /** Until when what is deleted now can come back; 0 for never. */
    long deletedUntil(boolean forGood, long nowMillis) {
        return forGood || !canBeUndone() ? 0 : nowMillis + Undo.DELETION.toMillis();
    }

    /** Runs the action if this replica leads. Else the leader answers. */
    void lead(Runnable action) {
        RaftStatus status = parts.node().status();
        if (status.leading()) {
            action.run();
        } else {
            askLeader(status.leader());
        }
    }

    /**
     * For what is worth little if it takes long: as {@link #lead(Runnable)}, with another answer if the leader has none
     * soon.
     */
    void leadOr(A other, Runnable action) {
        RaftStatus status = parts.node().status();
        if (status.leading()) {
            action.run();
        } else {
            askLeader(status.leader(), HURRY, why -> answer(other));
        }
    }

    /** Lets the leader answer, unless another replica has passed the call on already. On any thread. */
    void askLeader(Optional<ReplicaId> leader) {
        askLeader(leader, LeaderAdmin.TIMEOUT, this::end);
    }

    private void askLeader(Optional<ReplicaId> leader, Duration timeout, Consumer<AdminStatus> otherwise) {
        if (operator.isPassedOn() || leader.isEmpty()) {
            otherwise.accept(AdminAnswers.noLeader(parts.groupName()));
            return;
        }
        var unused = atLeader.apply(leader.get(), timeout).whenComplete((answer, failure) -> {
            if (failure == null) {
                answer(answer);
            } else {
                otherwise.accept(noAnswer(leader.get(), Status.fromThrowable(AdminAnswers.cause(failure))));
            }
        });
    }

    private static AdminStatus noAnswer(ReplicaId leader, Status status) {
        return switch (status.getCode()) {
            case UNIMPLEMENTED ->
                AdminAnswers.status(
                        AdminCode.ADMIN_CODE_FAILED_PRECONDITION,
                        "the leader, replica " + leader
                                + ", runs an older version that does not support this command: upgrade that replica, or"
                                + " transfer leadership with 'argosy raft transfer'");
            case RESOURCE_EXHAUSTED ->
                AdminAnswers.status(
                        AdminCode.ADMIN_CODE_FAILED_PRECONDITION,
                        "the leader, replica " + leader + ", is busy with other commands: " + status.getDescription());
            default ->
                AdminAnswers.status(
                        status.getCode() == Status.Code.UNAVAILABLE
                                ? AdminCode.ADMIN_CODE_NO_LEADER
                                : AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                        "the leader, replica " + leader + ", did not respond: " + status);
        };
    }

    /**
     * Proposes here if this replica leads. Else the leader answers.
     *
     * @param type of what this kind of command leads to
     * @param applied from that to the answer; on the applier thread
     */
    <R> void change(Command command, Class<R> type, Function<R, A> applied) {
        parts.leading().proposals().propose(command, type, outcome -> {
            if (outcome instanceof Proposals.Outcome.Done<R> done) {
                answer(applied.apply(done.result()));
            } else if (outcome instanceof Proposals.Outcome.NotLeader<R> notLeader) {
                askLeader(notLeader.leader());
            } else if (outcome instanceof Proposals.Outcome.Later<R> busy) {
                refuse(AdminCode.ADMIN_CODE_FAILED_PRECONDITION, busy.reason() + "; try again in a moment");
            } else {
                refuse(
                        AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                        "the leader changed while the request was in flight: check whether it took effect before"
                                + " trying again");
            }
        });
    }
}
