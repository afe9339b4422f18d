package io.argosy.broker.protocol.stream;

import java.time.Duration;

/**
 * The limits of one Produce stream. All streams together are also bounded by the memory budget for client requests.
 *
 * @param streamBytesMax the in-flight bytes at which the stream stops reading; 16 MiB by default. If too small, the
 *     queues of one producer wait for each other
 * @param windowBytes the flow-control window; 4 MiB by default. If too small, producers with high latency are slow
 * @param holdMax how long a batch waits for a leader or a quota; 2.5 s by default. Clients time out after 3 s
 */
public record ProduceLimits(long streamBytesMax, int windowBytes, Duration holdMax) {

    public static final ProduceLimits DEFAULT = new ProduceLimits(16L << 20, 4 << 20, Duration.ofMillis(2500));
}
