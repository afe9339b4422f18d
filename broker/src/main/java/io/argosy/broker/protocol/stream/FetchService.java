package io.argosy.broker.protocol.stream;

import static java.util.concurrent.Executors.newFixedThreadPool;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.state.queue.QueueAppendListener;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves Fetch streams from this replica's applied state. Any replica can do so, because committed messages never
 * change. Separate thread pools ensure that reads from memory never wait for reads from disk.
 */
public final class FetchService implements AutoCloseable {

    /**
     * The extra space in a disk read buffer. The log entries of one response need not be adjacent on disk, so a read
     * also covers unrelated entries between them.
     */
    private static final int BUFFER_SLACK_BYTES = 128 << 10;

    /**
     * Limits Fetch streams to a fraction of the broker's memory for responses. One response may use an eighth of the
     * free memory, and one stream may buffer at most an eighth of the total.
     */
    private static final int FREE_PARTS = 8;

    private static final int READY_BYTES_MIN = 32 << 10;

    private final LeaderWiring layer;
    private final Function<ClientHeaders, AuthenticationResult> identities;
    private final Supplier<Namespaces> namespaces;
    private final UserQuotaRegistry quotas;
    private final FetchConfig config;
    private final ParkedFetchRegistry waiting = new ParkedFetchRegistry();
    private final Set<FetchStream> streams = ConcurrentHashMap.newKeySet();
    private final ExecutorService tailWorkers;
    private final ExecutorService diskWorkers;
    private final ThreadLocal<ByteBuffer> readBuffers;
    private final MultiQueueEntryCache sharedEntries = new MultiQueueEntryCache();
    private final BacklogReadThrottle pace;

    private final AtomicLong unreadBytes = new AtomicLong();

    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder diskBytes = new LongAdder();

    /**
     * @param identities authenticates a client from its headers
     * @param namespaces supplies the isolated client namespaces
     * @param cpuLoad the machine's CPU load since the last call, from 0 to 1; negative if unknown
     * @param threadName the prefix of the worker thread names
     */
    public FetchService(
            LeaderWiring layer,
            Function<ClientHeaders, AuthenticationResult> identities,
            Supplier<Namespaces> namespaces,
            UserQuotaRegistry quotas,
            DoubleSupplier cpuLoad,
            String threadName,
            FetchConfig config) {
        this.layer = layer;
        this.identities = identities;
        this.namespaces = namespaces;
        this.quotas = quotas;
        this.config = config;
        this.tailWorkers = newFixedThreadPool(config.tailThreads(), DaemonThreads.numbered(threadName + "-tail"));
        this.diskWorkers = newFixedThreadPool(config.diskThreads(), DaemonThreads.numbered(threadName + "-disk"));
        this.readBuffers = ThreadLocal.withInitial(
                () -> ByteBuffer.allocateDirect(config.responseBytesMax() + BUFFER_SLACK_BYTES));
        this.pace = new BacklogReadThrottle(
                cpuLoad,
                layer.state().queues()::appended,
                () -> streams.stream().filter(FetchStream::isOnDisk).count(),
                layer.timers()::nanoTime);
        layer.state().topics().onChange(change -> {
            if (change instanceof TopicCatalog.Change.Deleted) {
                execute(
                        false,
                        () -> waiting.wakeTopics(
                                id -> layer.state().topics().topic(id).isEmpty()));
            }
        });
    }

    /** Returns the listener that must be notified of new messages. */
    public QueueAppendListener listener() {
        return waiting;
    }

    ServerCall.Listener<FetchRequest> open(ServerCall<FetchRequest, OutboundFetchResponse> call, Metadata headers) {
        FetchStream stream = new FetchStream(this, call, caller(call, headers));
        streams.add(stream);
        stream.begin();
        return stream;
    }

    /** Returns the identity of the client that opens a stream. */
    StreamClientIdentity caller(ServerCall<?, ?> call, Metadata headers) {
        return caller(ClientConnection.of(call), headers);
    }

    StreamClientIdentity caller(ClientConnection connection, Metadata headers) {
        return new StreamClientIdentity(ClientHeaders.of(headers), identities, namespaces, connection);
    }

    /** Ends all streams. Their clients open new ones, possibly at another replica. */
    void endStreams() {
        streams.forEach(FetchStream::end);
    }

    /** Returns the number of open streams, for metrics. */
    public int openStreams() {
        return streams.size();
    }

    /** Returns the payload bytes sent since startup, for metrics. */
    public long sentBytes() {
        return sentBytes.sum();
    }

    /** Returns the part of {@link #sentBytes} that was read from disk. */
    public long diskBytes() {
        return diskBytes.sum();
    }

    /** Returns the size of the responses that clients have not read yet, for metrics. */
    public long unreadBytes() {
        return unreadBytes.get();
    }

    LeaderWiring leading() {
        return layer;
    }

    UserQuotaRegistry quotas() {
        return quotas;
    }

    FetchConfig config() {
        return config;
    }

    ParkedFetchRegistry waiting() {
        return waiting;
    }

    /** Returns the calling thread's buffer for reading log entries. */
    ByteBuffer readBuffer() {
        return readBuffers.get();
    }

    MultiQueueEntryCache sharedEntries() {
        return sharedEntries;
    }

    void closed(FetchStream stream) {
        streams.remove(stream);
    }

    void sent(int bytes) {
        sentBytes.add(bytes);
    }

    /**
     * Adds a response that was read from disk to the disk metric and to the backlog read throttle. The caller must also
     * call {@link #sent}.
     */
    void sentFromDisk(int bytes, long messages) {
        diskBytes.add(bytes);
        pace.sent(messages);
    }

    void execute(boolean disk, Runnable task) {
        try {
            (disk ? diskWorkers : tailWorkers).execute(task);
        } catch (RejectedExecutionException e) {
            // The broker is stopping. Its port is closed, and clients move to other replicas.
            assert tailWorkers.isShutdown();
        }
    }

    /** Throttles backlog reads by pausing the calling disk thread in proportion to the time that it has just worked. */
    void pause(long workNanos) {
        LockSupport.parkNanos(this, pace.pauseNanos(workNanos));
    }

    /**
     * Returns the current size limit of a fetch response. The limit shrinks as the broker's memory for responses fills
     * up, so that active readers still make progress.
     */
    int responseBytesMax() {
        return (int) layer.responseBudget().share(config.responseBytesMax(), FREE_PARTS);
    }

    /**
     * Returns how many response bytes a new stream may buffer. With n streams open, it gets 1/(8n) of the memory limit
     * for responses. Even many stalled streams then use only part of that memory.
     */
    int readyBytes() {
        long part = layer.responseBudget().max() / FREE_PARTS / Math.max(1, streams.size());
        return (int) Math.max(READY_BYTES_MIN, Math.min(config.readyBytes(), part));
    }

    /** Adds to the size of the unread responses; a negative value subtracts. */
    void addUnread(long bytes) {
        unreadBytes.addAndGet(bytes);
    }

    @Override
    public void close() {
        tailWorkers.shutdownNow();
        diskWorkers.shutdownNow();
    }
}
