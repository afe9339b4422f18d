package io.argosy.broker.protocol.stream;

import java.time.Duration;

/**
 * Bounds of what one producer may have under way here; all together have the memory for clients' requests.
 *
 * @param streamBytesMax of one stream before the next batch is read from it; 16 MiB. Too small: queues of one producer
 *     wait for each other
 * @param windowBytes that a client may send ahead of what is read; 4 MiB. Too small: distant producers are slow
 * @param holdMax how long a batch waits for a leader, or because of a quota; 2.5 s. Clients give up after 3 s
 */
public record ProduceLimits(long streamBytesMax, int windowBytes, Duration holdMax) {

    public static final ProduceLimits DEFAULT = new ProduceLimits(16L << 20, 4 << 20, Duration.ofMillis(2500));
}
