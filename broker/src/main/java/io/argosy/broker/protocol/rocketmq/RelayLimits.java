package io.argosy.broker.protocol.rocketmq;

import java.time.Duration;

/**
 * The limits for client calls that wait at a replica until a leader is available (D16).
 *
 * @param leaderWaitMax how long a call waits for a leader; 2.5 s by default, because RocketMQ gRPC clients time out after 3 s
 * @param deadlineMargin the minimum time before its deadline at which a waiting call is answered; 500 ms by default
 * @param waitingCallBytesMax the maximum total size of all requests that wait for a leader; 32 MiB by default
 * @param backoffMin the initial backoff before a call is retried at the same leader; 10 ms by default, doubled on each
 *     retry
 * @param backoffMax the maximum retry backoff; 40 ms by default
 * @param leaderlessTimeMax the time without a leader after which the client port closes; 5 s by default, which is far
 *     longer than a normal election
 */
public record RelayLimits(
        Duration leaderWaitMax,
        Duration deadlineMargin,
        long waitingCallBytesMax,
        Duration backoffMin,
        Duration backoffMax,
        Duration leaderlessTimeMax) {

    public static final RelayLimits DEFAULT = new RelayLimits(
            Duration.ofMillis(2500),
            Duration.ofMillis(500),
            32L << 20,
            Duration.ofMillis(10),
            Duration.ofMillis(40),
            Duration.ofSeconds(5));

    public RelayLimits withWaitingCallBytesMax(long bytes) {
        return new RelayLimits(leaderWaitMax, deadlineMargin, bytes, backoffMin, backoffMax, leaderlessTimeMax);
    }
}
