package io.argosy.broker.protocol.stream;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.quota.UserQuotas;
import io.argosy.broker.state.queue.QueueListener;
import io.argosy.broker.state.topic.Topics;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.wire.access.Identity;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves Fetch streams from what this replica applied: what is committed never changes, so that any replica may.
 * Streams that find their entries in memory never wait for those that read old ones from the disk.
 */
public final class Fetching implements AutoCloseable {

    /** Beside the entries of an answer: what else lies in the piece of the log that is read. */
    private static final int ROOM_SLACK_BYTES = 128 << 10;

    /** Of free memory, for one answer or what one stream hands over ahead. */
    private static final int FREE_PARTS = 8;

    private static final int READY_BYTES_MIN = 32 << 10;

    private final Leading leading;
    private final Function<ClientHeaders, Identity> identities;
    private final Supplier<Namespaces> namespaces;
    private final UserQuotas quotas;
    private final FetchConfig config;
    private final WaitingFetches waiting = new WaitingFetches();
    private final Set<FetchStream> streams = ConcurrentHashMap.newKeySet();
    private final ExecutorService tailWorkers;
    private final ExecutorService diskWorkers;
    private final ThreadLocal<ByteBuffer> rooms;
    private final SharedEntryCache sharedEntries = new SharedEntryCache();
    private final CatchUpPace pace;

    private final AtomicLong underWayBytes = new AtomicLong();

    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder diskBytes = new LongAdder();

    /**
     * @param identities whose access key a client has
     * @param namespaces of clients that are kept apart
     * @param quotas of the users whose clients read
     * @param cpuLoad of the machine since the last call, 0 to 1; negative if unknown
     * @param threadName begins the names of threads
     */
    public Fetching(
            Leading leading,
            Function<ClientHeaders, Identity> identities,
            Supplier<Namespaces> namespaces,
            UserQuotas quotas,
            DoubleSupplier cpuLoad,
            String threadName,
            FetchConfig config) {
        this.leading = leading;
        this.identities = identities;
        this.namespaces = namespaces;
        this.quotas = quotas;
        this.config = config;
        this.tailWorkers = pool(config.tailThreads(), threadName + "-tail");
        this.diskWorkers = pool(config.diskThreads(), threadName + "-disk");
        this.rooms =
                ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(config.answerBytesMax() + ROOM_SLACK_BYTES));
        this.pace = new CatchUpPace(
                cpuLoad,
                leading.state().queues()::appended,
                () -> streams.stream().filter(FetchStream::isOnDisk).count(),
                leading.timers()::nanoTime);
        leading.state().topics().onChange(change -> {
            if (change instanceof Topics.Change.Deleted) {
                execute(
                        false,
                        () -> waiting.wakeTopics(
                                id -> leading.state().topics().topic(id).isEmpty()));
            }
        });
    }

    private static ExecutorService pool(int threads, String name) {
        AtomicInteger number = new AtomicInteger();
        return Executors.newFixedThreadPool(threads, task -> {
            Thread thread = new Thread(task, name + "-" + number.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        });
    }

    /** To be told of new messages. */
    public QueueListener listener() {
        return waiting;
    }

    ServerCallHandler<FetchRequest, FetchAnswer> handler() {
        return this::open;
    }

    private ServerCall.Listener<FetchRequest> open(ServerCall<FetchRequest, FetchAnswer> call, Metadata headers) {
        FetchStream stream = new FetchStream(this, call, caller(call, headers));
        streams.add(stream);
        stream.begin();
        return stream;
    }

    /** Of a stream that begins. */
    StreamCaller caller(ServerCall<?, ?> call, Metadata headers) {
        return StreamCaller.of(call, headers, identities, namespaces);
    }

    /** Ends all streams; their clients open new ones, here or elsewhere. */
    void endStreams() {
        streams.forEach(FetchStream::end);
    }

    /** Streams that are open; for metrics. */
    public int openStreams() {
        return streams.size();
    }

    /** Bytes of stored commands that were sent since the start; for metrics. */
    public long sentBytes() {
        return sentBytes.sum();
    }

    /** Those of them that were read from the disk. */
    public long diskBytes() {
        return diskBytes.sum();
    }

    /** Bytes of answers that wait for their clients; for metrics. */
    public long underWayBytes() {
        return underWayBytes.get();
    }

    // ---- for the streams ----

    Leading leading() {
        return leading;
    }

    UserQuotas quotas() {
        return quotas;
    }

    FetchConfig config() {
        return config;
    }

    WaitingFetches waiting() {
        return waiting;
    }

    /** Room to read entries into, of the calling thread. */
    ByteBuffer room() {
        return rooms.get();
    }

    SharedEntryCache sharedEntries() {
        return sharedEntries;
    }

    void closed(FetchStream stream) {
        streams.remove(stream);
    }

    void sent(int bytes) {
        sentBytes.add(bytes);
    }

    /** What was read from the disk, beside {@link #sent}. */
    void sentFromDisk(int bytes, long messages) {
        diskBytes.add(bytes);
        pace.sent(messages);
    }

    void execute(boolean disk, Runnable task) {
        try {
            (disk ? diskWorkers : tailWorkers).execute(task);
        } catch (RejectedExecutionException e) {
            // The broker stops; its port is closed, and clients go elsewhere.
            assert tailWorkers.isShutdown();
        }
    }

    /** On a thread that reads from the disk, after a piece of work. */
    void rest(long workNanos) {
        LockSupport.parkNanos(this, pace.restNanos(workNanos));
    }

    /** Largest answer now: small ones while other clients hold much memory, so that those that read go on. */
    int answerBytesMax() {
        return (int) leading.answers().share(config.answerBytesMax(), FREE_PARTS);
    }

    /**
     * What a new stream hands to the network ahead. The part of the n-th one shrinks with n: if no client reads, all of
     * them together hold a few times an eighth of the memory for answers, however many they are.
     */
    int readyBytes() {
        long part = leading.answers().max() / FREE_PARTS / Math.max(1, streams.size());
        return (int) Math.max(READY_BYTES_MIN, Math.min(config.readyBytes(), part));
    }

    void tookUnderWay(long bytes) {
        underWayBytes.addAndGet(bytes);
    }

    void gaveBackUnderWay(long bytes) {
        underWayBytes.addAndGet(-bytes);
    }

    @Override
    public void close() {
        tailWorkers.shutdownNow();
        diskWorkers.shutdownNow();
    }
}
