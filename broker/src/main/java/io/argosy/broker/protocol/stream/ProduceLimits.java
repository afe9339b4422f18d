package io.argosy.broker.protocol.stream;

import java.time.Duration;

/**
 * The limits of one Produce stream. All streams together are also bounded by the broker's memory limit for client
 * requests.
 *
 * @param streamBytesMax the bytes of unanswered requests at which the stream stops reading; 16 MiB by default. If too
 *     small, one producer's batches for different queues wait for each other
 * @param windowBytes the HTTP/2 flow-control window; 4 MiB by default. If too small, producers on high-latency networks
 *     are slow
 * @param leaderWaitMax how long a batch may wait for a leader or a rate quota; 2.5 s by default, because clients time out
 *     after 3 s
 */
public record ProduceLimits(long streamBytesMax, int windowBytes, Duration leaderWaitMax) {

    public static final ProduceLimits DEFAULT = new ProduceLimits(16L << 20, 4 << 20, Duration.ofMillis(2500));
}
