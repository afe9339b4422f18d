package io.argosy.server.session;

import io.argosy.server.listener.ClientListenerFactory;
import java.time.Duration;
import java.util.List;

/**
 * The settings that the server dictates to RocketMQ gRPC clients.
 *
 * @param bodyBytesMax the maximum message body size, 4 MiB by default; 0 would stop all producers
 * @param sendAttempts the maximum attempts per send, including the first; 3 by default
 * @param sendBackoff the backoff after TOO_MANY_REQUESTS; by default 500 ms, doubling up to 4 s. With the defaults, a
 *     send survives about 10 s without a leader
 * @param receiveBatchSize the maximum messages per response to a push consumer; 32 by default. Some client types get
 *     larger batches
 * @param longPollTimeout the long polling timeout of push consumers, in whole seconds; 20 s by default
 * @param deliveryAttempts the maximum delivery attempts to a push consumer before dead-lettering, including the first;
 *     17 by default
 * @param redeliveryDelays the delay after each failed delivery attempt; the last delay applies to all further attempts
 * @param nodeJsBackoff the redelivery backoff for the Node.js client, which supports only exponential backoff
 */
public record ClientSettingsPolicy(
        int bodyBytesMax,
        int sendAttempts,
        ExponentialBackoff sendBackoff,
        int receiveBatchSize,
        Duration longPollTimeout,
        int deliveryAttempts,
        List<Duration> redeliveryDelays,
        ExponentialBackoff nodeJsBackoff) {

    public static final ClientSettingsPolicy DEFAULT = new ClientSettingsPolicy(
            ClientListenerFactory.BODY_BYTES_MAX,
            3,
            new ExponentialBackoff(Duration.ofMillis(500), Duration.ofSeconds(4), 2),
            32,
            Duration.ofSeconds(20),
            17,
            List.of(
                    Duration.ofSeconds(1),
                    Duration.ofSeconds(5),
                    Duration.ofSeconds(10),
                    Duration.ofSeconds(30),
                    Duration.ofMinutes(1),
                    Duration.ofMinutes(2),
                    Duration.ofMinutes(3),
                    Duration.ofMinutes(4),
                    Duration.ofMinutes(5),
                    Duration.ofMinutes(6),
                    Duration.ofMinutes(7),
                    Duration.ofMinutes(8),
                    Duration.ofMinutes(9),
                    Duration.ofMinutes(10),
                    Duration.ofMinutes(20),
                    Duration.ofMinutes(30),
                    Duration.ofHours(1),
                    Duration.ofHours(2)),
            new ExponentialBackoff(Duration.ofSeconds(1), Duration.ofHours(2), 2));

    public ClientSettingsPolicy {
        redeliveryDelays = List.copyOf(redeliveryDelays);
        if (bodyBytesMax <= 0 || sendAttempts <= 0 || receiveBatchSize <= 0 || deliveryAttempts <= 0) {
            throw new IllegalArgumentException("sizes and attempts must be positive");
        }
        if (longPollTimeout.compareTo(Duration.ofSeconds(1)) < 0 || longPollTimeout.toNanosPart() != 0) {
            throw new IllegalArgumentException("long polling " + longPollTimeout + " must be whole seconds");
        }
        if (redeliveryDelays.isEmpty()) {
            throw new IllegalArgumentException("push consumers need a redelivery delay");
        }
    }

    /** Returns a copy with the retry policy of a specific consumer group. */
    public ClientSettingsPolicy withRedelivery(int attempts, List<Duration> delays) {
        Duration first = delays.get(0);
        Duration last = delays.get(delays.size() - 1);
        var retryBackoff = new ExponentialBackoff(first, last.compareTo(first) > 0 ? last : first, 2);
        return new ClientSettingsPolicy(
                bodyBytesMax,
                sendAttempts,
                sendBackoff,
                receiveBatchSize,
                longPollTimeout,
                attempts,
                delays,
                retryBackoff);
    }

    /** An exponential backoff: {@code min(initial * multiplier^n, max)}. */
    public record ExponentialBackoff(Duration initial, Duration max, float multiplier) {}
}
