package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupError;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Encodes the outcome of a request to the group or transaction coordinator. Every temporary fault is NOT_COORDINATOR, the only code
 * that all clients retry in all these requests.
 */
final class CoordinatorCompletion<T, R> implements GroupCompletion<T> {
    private final KafkaCall<R> call;
    private final Consumer<T> success;
    private final BiConsumer<KafkaError, String> failure;
    private volatile boolean endedEarly;

    CoordinatorCompletion(KafkaCall<R> call, Function<T, R> success, Function<KafkaError, R> failure) {
        this(
                (error, reason) -> call.respond(failure.apply(error)),
                call,
                result -> call.respond(success.apply(result)));
    }

    private CoordinatorCompletion(BiConsumer<KafkaError, String> failure, KafkaCall<R> call, Consumer<T> success) {
        this.call = call;
        this.success = success;
        this.failure = failure;
    }

    /** Returns the completion of a step after which the action continues the request. */
    static <T, R> CoordinatorCompletion<T, R> ofFirstStep(
            KafkaCall<R> call, Consumer<T> next, Function<KafkaError, R> failure) {
        return of(call, next, (error, reason) -> call.respond(failure.apply(error)));
    }

    /** Returns a completion whose actions respond, or continue the request. */
    static <T, R> CoordinatorCompletion<T, R> of(
            KafkaCall<R> call, Consumer<T> success, BiConsumer<KafkaError, String> failure) {
        return new CoordinatorCompletion<>(failure, call, success);
    }

    /** Ends a request that waits for other members when its connection begins to close. It then counts as cancelled. */
    void endOnDrain() {
        call.onDrain(() -> {
            endedEarly = true;
            notLeader();
        });
    }

    @Override
    public void complete(T result) {
        success.accept(result);
    }

    @Override
    public void reject(GroupError error) {
        failure.accept(report(call, error), error.text());
    }

    /** Logs the error unless it is part of every rebalance, and returns its code. */
    static KafkaError report(KafkaCall<?> call, GroupError error) {
        KafkaError code = switch (error.reason()) {
            case UNKNOWN_MEMBER -> KafkaError.UNKNOWN_MEMBER_ID;
            case STALE_GENERATION -> KafkaError.ILLEGAL_GENERATION;
            // Only commits get it, and the consumer protocol does not expect ILLEGAL_GENERATION.
            case NO_GENERATION ->
                call.version() >= OffsetCommit.MEMBER_EPOCH_VERSION
                        ? KafkaError.UNKNOWN_MEMBER_ID
                        : KafkaError.ILLEGAL_GENERATION;
            case REBALANCING -> KafkaError.REBALANCE_IN_PROGRESS;
            case FENCED -> KafkaError.FENCED_INSTANCE_ID;
            case INCOMPATIBLE_PROTOCOL -> KafkaError.INCONSISTENT_GROUP_PROTOCOL;
            case ILLEGAL_SESSION_TIMEOUT -> KafkaError.INVALID_SESSION_TIMEOUT;
            case GROUP_FULL -> KafkaError.GROUP_MAX_SIZE_REACHED;
            case OTHER_PROTOCOL -> KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
            case NOT_A_SHARE_GROUP -> KafkaError.GROUP_ID_NOT_FOUND;
            case FENCED_EPOCH -> KafkaError.FENCED_MEMBER_EPOCH;
            case STALE_EPOCH -> KafkaError.STALE_MEMBER_EPOCH;
            case INSTANCE_IN_USE -> KafkaError.UNRELEASED_INSTANCE_ID;
            case UNKNOWN_ASSIGNOR -> KafkaError.UNSUPPORTED_ASSIGNOR;
            case FORBIDDEN_TOPIC -> KafkaError.TOPIC_AUTHORIZATION_FAILED;
            case UNSUPPORTED_PROTOCOL -> KafkaError.UNSUPPORTED_VERSION;
        };
        return code == KafkaError.REBALANCE_IN_PROGRESS ? code : call.rejected(code, error.text());
    }

    @Override
    public void reject(BrokerError error) {
        KafkaError code = switch (error.retriableIfTemporary().code()) {
            case INVALID_TRANSACTION_ID -> KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case BAD_REQUEST -> KafkaError.INVALID_REQUEST;
            case ILLEGAL_CONSUMER_GROUP -> KafkaError.INVALID_GROUP_ID;
            case UNAUTHORIZED, FORBIDDEN -> KafkaError.GROUP_AUTHORIZATION_FAILED;
            case PAYLOAD_TOO_LARGE -> KafkaError.OFFSET_METADATA_TOO_LARGE;
            default -> KafkaError.NOT_COORDINATOR;
        };
        failure.accept(call.rejected(code, error.text()), error.text());
    }

    @Override
    public void notLeader() {
        failure.accept(KafkaError.NOT_COORDINATOR, "another replica is the coordinator");
    }

    @Override
    public boolean isCancelled() {
        return endedEarly || call.isCancelled();
    }

    @Override
    public void onCancel(Runnable action) {
        call.onCancel(action);
    }
}
