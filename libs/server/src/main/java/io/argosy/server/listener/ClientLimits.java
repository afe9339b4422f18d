package io.argosy.server.listener;

import io.argosy.wire.grpc.GaugeRegistry;
import io.grpc.netty.shaded.io.netty.util.internal.PlatformDependent;

/**
 * The process-wide resource limits for clients: request memory, memory for unread responses, and connections. All
 * client traffic on all ports and streams is accounted here.
 */
public final class ClientLimits {

    /**
     * The divisor that gives the size of each memory budget from the heap size, or from the direct memory limit if that
     * is smaller. Real usage is a multiple of a budget: a request or response is in memory twice while it is processed,
     * and other replicas forward the same amount again.
     */
    private static final int MEMORY_PARTS = 8;

    /** The minimum budget, which holds two requests of the maximum size. */
    private static final long BYTES_MIN = 2L * ClientListenerFactory.REQUEST_BYTES_MAX;

    /** The maximum number of requests waiting for memory. Each buffers one flow-control window, 16 MiB in total. */
    private static final int REQUESTS_WAITING_MAX = 256;

    private final ByteBudget requests;
    private final ByteBudget responses;
    private final ByteBudget unauthenticatedRequests;
    private final ByteBudget sessions;
    private final ByteBudget anonymousSessions;
    private final ByteBudget endedStreams;
    private final ByteBudget largeFrames;
    private final IncompleteRequestLimiter callsOnProbation = new IncompleteRequestLimiter();
    private final ConnectionLimit connections;
    private final PerAddressConnectionLimit addresses;

    private ClientLimits(
            long requestBytesMax,
            long answerBytesMax,
            ConnectionLimit connections,
            PerAddressConnectionLimit addresses) {
        this.requests = new ByteBudget(requestBytesMax, REQUESTS_WAITING_MAX);
        this.unauthenticatedRequests = requests.newShare();
        this.sessions = new ByteBudget(requestBytesMax, 0);
        this.anonymousSessions = sessions.newShare();
        this.endedStreams = new ByteBudget(answerBytesMax, 0);
        this.largeFrames = new ByteBudget(requestBytesMax / 2, 0);
        this.responses = new ByteBudget(answerBytesMax, Integer.MAX_VALUE);
        this.connections = connections;
        this.addresses = addresses;
    }

    /**
     * Derives the limits from this process's memory and file descriptor limit.
     *
     * @param connectionBytes the heap needed per connection, including the work done for it
     */
    public static ClientLimits ofProcess(int connectionBytes) {
        return ofProcess(connectionBytes, 0);
    }

    /** @param connectionsPerAddress the maximum number of connections per client address, or 0 for no limit */
    public static ClientLimits ofProcess(int connectionBytes, int connectionsPerAddress) {
        long heapBytes = Runtime.getRuntime().maxMemory();
        long bytes = Math.min(heapBytes, PlatformDependent.estimateMaxDirectMemory()) / MEMORY_PARTS;
        int connections = (int) Math.min(Integer.MAX_VALUE, heapBytes / connectionBytes);
        return new ClientLimits(
                Math.max(BYTES_MIN, bytes),
                Math.max(BYTES_MIN, bytes),
                new ConnectionLimit(connections, FileDescriptorCounter.ofProcess(), System::nanoTime),
                new PerAddressConnectionLimit(connectionsPerAddress, System::nanoTime));
    }

    /** Creates explicit limits, for embedded servers and tests. */
    public static ClientLimits of(long requestBytesMax, long answerBytesMax, int connectionsMax) {
        return new ClientLimits(
                requestBytesMax,
                answerBytesMax,
                new ConnectionLimit(connectionsMax, FileDescriptorCounter.ofProcess(), System::nanoTime),
                new PerAddressConnectionLimit(0, System::nanoTime));
    }

    /** Returns the memory budget for requests, which are charged from their first bytes until the response is sent. */
    public ByteBudget requests() {
        return requests;
    }

    /**
     * Returns the memory budget for responses, which are charged from before they are loaded until the client has read
     * them.
     */
    public ByteBudget responses() {
        return responses;
    }

    /**
     * Returns the part of the {@link #requests} memory that all unauthenticated callers use together. These are the
     * callers that need an access key and have not shown a valid one.
     */
    public ByteBudget unauthenticatedRequests() {
        return unauthenticatedRequests;
    }

    /** Returns the memory for long-lived state of clients: subscriptions, open streams and pending fetches. */
    public ByteBudget sessions() {
        return sessions;
    }

    /**
     * Returns the part of the {@link #sessions} memory that all callers without a user use together for their pending
     * fetches.
     */
    public ByteBudget anonymousSessions() {
        return anonymousSessions;
    }

    /**
     * Returns the memory budget for streams whose call has ended but whose response the client has not read; see
     * {@link UnreadResponseCounter}.
     */
    ByteBudget endedStreams() {
        return endedStreams;
    }

    /**
     * Returns the memory budget for partly received HTTP/2 frames, on connections whose maximum frame size was raised.
     */
    ByteBudget largeFrames() {
        return largeFrames;
    }

    IncompleteRequestLimiter callsOnProbation() {
        return callsOnProbation;
    }

    ConnectionLimit connections() {
        return connections;
    }

    PerAddressConnectionLimit addresses() {
        return addresses;
    }

    /**
     * Closes client connections if the process needs their file descriptors. Call this about once per second, from any
     * thread.
     */
    public void enforce() {
        connections.enforce();
    }

    public void describeTo(GaugeRegistry gauges) {
        gauges.add("argosy.client.connections", "Connections of clients", connections::open);
        gauges.add("argosy.client.connections.max", "How many there may be now", connections::max);
        gauges.add("argosy.client.request.bytes", "Memory of requests that are not answered", requests::taken);
        gauges.add("argosy.client.request.bytes.max", "How much it may be", requests::max);
        gauges.add("argosy.client.answer.bytes", "Memory of answers that clients have not read", responses::taken);
        gauges.add("argosy.client.answer.bytes.max", "How much it may be", responses::max);
    }
}
