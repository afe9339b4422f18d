package io.argosy.broker.protocol.stream;

import java.time.Duration;

/**
 * Bounds of Fetch streams.
 *
 * @param answerBytesMax of stored commands in one answer, unless the first is larger; what clients ask for is cut to
 *     it. 1 MiB
 * @param requestsMax of one stream that are not answered; those beyond it are refused. 65,536: one per queue that a
 *     client may read
 * @param readyBytes of answers that a stream hands to the network ahead; too little leaves gaps, too much is memory per
 *     slow client, so that it becomes less the more streams there are. 1 MiB
 * @param waitMax a client waits for messages at most this long before it is told that there are none. 30 s
 * @param tailThreads threads that answer from memory. 2
 * @param diskThreads threads that read from the disk, each with room for an answer. 2
 */
public record FetchConfig(
        int answerBytesMax, int requestsMax, int readyBytes, Duration waitMax, int tailThreads, int diskThreads) {

    public static final FetchConfig DEFAULT = new FetchConfig(1 << 20, 1 << 16, 1 << 20, Duration.ofSeconds(30), 2, 2);
}
