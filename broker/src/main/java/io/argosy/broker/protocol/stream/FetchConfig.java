package io.argosy.broker.protocol.stream;

import java.time.Duration;

/**
 * The limits of Fetch streams.
 *
 * @param responseBytesMax the maximum payload of a response, unless its first entry is larger; caps the size that clients
 *     request. Default: 1 MiB
 * @param requestsMax the maximum number of pending requests per stream. Default: 65,536, one per queue that a client
 *     may read
 * @param readyBytes the response bytes that a stream buffers for the network; reduced as more streams open. A low value
 *     leaves the network idle, and a high value wastes memory on slow clients. Default: 1 MiB
 * @param waitMax the maximum long-polling time. Default: 30 s
 * @param tailThreads the number of threads that serve requests from memory. Default: 2
 * @param diskThreads the number of threads that read from disk, each with a buffer for one response. Default: 2
 */
public record FetchConfig(
        int responseBytesMax, int requestsMax, int readyBytes, Duration waitMax, int tailThreads, int diskThreads) {

    public static final FetchConfig DEFAULT = new FetchConfig(1 << 20, 1 << 16, 1 << 20, Duration.ofSeconds(30), 2, 2);
}
