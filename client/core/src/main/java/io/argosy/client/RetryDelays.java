package io.argosy.client;

import static java.time.Duration.ofSeconds;

import io.argosy.proto.v2.RetryPolicy;
import io.argosy.wire.protocol.ProtoTimes;
import java.time.Duration;
import java.util.List;

/** Computes the delay before a failed message is redelivered, from the number of the failed delivery attempt. */
@FunctionalInterface
interface RetryDelays {

    /**
     * The default redelivery delays, which the consumer uses until the broker has sent it the consumer group's retry
     * policy.
     */
    RetryDelays DEFAULT = ofSteps(List.of(
            ofSeconds(1), ofSeconds(5), ofSeconds(10), ofSeconds(30), Duration.ofMinutes(1), Duration.ofMinutes(2)));

    /** Returns the delay after the given attempt, where 1 is the first delivery. */
    Duration delayAfter(int attempt);

    static RetryDelays of(RetryPolicy policy) {
        return switch (policy.getStrategyCase()) {
            case CUSTOMIZED_BACKOFF -> {
                var next = policy.getCustomizedBackoff().getNextList();
                yield next.isEmpty()
                        ? DEFAULT
                        : ofSteps(next.stream().map(ProtoTimes::toJava).toList());
            }
            case EXPONENTIAL_BACKOFF -> {
                var backoff = policy.getExponentialBackoff();
                long first = ProtoTimes.toJava(backoff.getInitial()).toMillis();
                double last = ProtoTimes.toJava(backoff.getMax()).toMillis();
                double factor = backoff.getMultiplier();
                yield attempt ->
                        Duration.ofMillis((long) Math.min(last, first * Math.pow(factor, Math.max(0, attempt - 1))));
            }
            case STRATEGY_NOT_SET -> DEFAULT;
        };
    }

    private static RetryDelays ofSteps(List<Duration> steps) {
        return attempt -> steps.get(Math.min(Math.max(1, attempt), steps.size()) - 1);
    }
}
