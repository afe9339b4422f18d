package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Converts the outcome of one broker group's part of a request to a {@link Result}. */
record ResultCompletion<R>(CompletableFuture<Result> result, Function<R, Result> convert)
        implements GroupCompletion<R> {

    static ResultCompletion<Map<PartitionName, BrokerError>> ofCommit() {
        return new ResultCompletion<>(new CompletableFuture<>(), errors -> Result.of(Map.of(), errors));
    }

    static ResultCompletion<Offsets> ofLookup() {
        return new ResultCompletion<>(
                new CompletableFuture<>(),
                found -> new Result(
                        found.offsets(),
                        found.errorsByTopic().entrySet().stream()
                                .collect(Collectors.toMap(
                                        error -> new PartitionName(error.getKey(), 0), Map.Entry::getValue)),
                        Optional.empty(),
                        Optional.empty(),
                        found.unstable()));
    }

    @Override
    public void complete(R value) {
        result.complete(convert.apply(value));
    }

    @Override
    public void reject(BrokerError error) {
        result.complete(Result.rejected(error));
    }

    @Override
    public void reject(GroupError error) {
        result.complete(Result.ofConflict(error.text()));
    }

    @Override
    public void notLeader() {
        reject(ErrorCode.HA_NOT_AVAILABLE, "the leader has changed; try again");
    }

    @Override
    public boolean isCancelled() {
        return false;
    }

    @Override
    public void onCancel(Runnable action) {}
}
