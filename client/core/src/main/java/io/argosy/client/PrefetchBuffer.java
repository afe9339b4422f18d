package io.argosy.client;

import com.google.protobuf.ByteString;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.FetchStreamClient;
import io.argosy.client.internal.FetchedMessageRange;
import io.argosy.client.internal.ParsedFetchResponse;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.ResponseCallback;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.ServerStreamingCall;
import io.argosy.client.internal.StaleRouteRefresher;
import io.argosy.client.internal.StatusCodeClassifier;
import io.argosy.client.internal.queues.PullQueuePrefetcher;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.ReadRedirect;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.wire.error.ErrorReasons;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.protocol.ProtoTimes;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Prefetches the queues of a pull consumer into one bounded buffer. Thread-safe, but only one thread may poll. */
final class PrefetchBuffer implements PullQueuePrefetcher, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PrefetchBuffer.class);

    private static final MethodDescriptor<PullMessageRequest, PullMessageResponse> PULL_METHOD =
            MarshallerOverrides.withAliasingMarshaller(MessagingServiceGrpc.getPullMessageMethod());

    private static final long SHORT_RETRY_MILLIS = 20;

    /**
     * The interval at which a blocked poll checks whether a broker group has been recreated or restored from a backup.
     * If so, the consumer looks up its offsets again, and retries a failed lookup at the same interval.
     */
    private static final Duration BROKER_RESTORE_CHECK_INTERVAL = Duration.ofSeconds(1);

    /**
     * The maximum number of bytes that one fetch request asks for. Requests ask for less if the prefetch buffer is
     * small or is shared by many queues.
     */
    private static final int FETCH_BYTES_MAX = 1 << 20;

    private static final int BUFFERED_RANGE_BYTES_MIN = 64;

    private static final int FETCH_BYTES_MIN = 64 << 10;

    /** The number of responses to prefetch per queue, including the one being requested. */
    private static final int PREFETCHED_RESPONSES_PER_QUEUE = 2;

    /**
     * The number of consecutive corrupt fetch responses after which the consumer stops retrying and {@code poll}
     * throws.
     */
    private static final int CORRUPT_RESPONSES_MAX = 5;

    /**
     * The prefetch options.
     *
     * @param batchMax the maximum number of messages per poll
     * @param bytesMax the buffer limit over all queues; each queue may exceed it by one response
     * @param longPollTimeout how long a server waits for new messages
     */
    record Limits(int batchMax, long bytesMax, Duration longPollTimeout) {}

    /** A read position, with the UUID of the broker group in which it is valid. */
    record Position(long offset, ByteString brokerGroupUuid) {}

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final String group;
    private final Filter filter;
    private final FetchRequest fetchDefaults;
    private final int batchMax;
    private final int bufferMessagesMax;
    private final long bufferBytesMax;
    private final Duration longPollTimeout;
    private final Function<QueueRef, CompletableFuture<Long>> resumeOffsetLookup;
    /**
     * Guards the fields below. A lock is needed because {@link #poll} waits for network threads to fill the buffers.
     */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition notEmpty = lock.newCondition();
    private final Map<QueueRef, QueuePrefetcher> prefetchersByQueue = new LinkedHashMap<>();
    private final Map<String, FetchStreamClient> fetchClients = new HashMap<>();
    /**
     * Maps each broker group's name to the UUID that it had when the consumer began to read from it. A different UUID
     * means that the broker group was restored or recreated, which invalidates the consumer's read positions there.
     */
    private final Map<String, ByteString> brokerGroupUuids = new HashMap<>();

    private final Deque<QueuePrefetcher> readyPrefetchers = new ArrayDeque<>();
    /**
     * The per-queue prefetchers that have stopped fetching because the buffer shared by all queues is full. They resume
     * when a poll frees space.
     */
    private final Deque<QueuePrefetcher> prefetchersAwaitingSpace = new ArrayDeque<>();

    private long bufferedBytes;
    private boolean closed;

    /** @param resumeOffsetLookup looks up the offset at which the consumer group resumes reading a queue */
    PrefetchBuffer(
            ClusterLink link,
            RequestHeaderSigner signer,
            String group,
            Filter filter,
            Limits limits,
            FetchRequest fetchDefaults,
            Function<QueueRef, CompletableFuture<Long>> resumeOffsetLookup) {
        this.resumeOffsetLookup = resumeOffsetLookup;
        this.link = link;
        this.signer = signer;
        this.group = group;
        this.filter = filter;
        this.fetchDefaults = fetchDefaults;
        this.batchMax = limits.batchMax;
        this.bufferMessagesMax = limits.batchMax * 2;
        this.bufferBytesMax = limits.bytesMax;
        this.longPollTimeout = limits.longPollTimeout;
    }

    @Override
    public void startQueue(QueueRef queue, long offset) {
        runLocked(() -> {
            requireOpen();
            brokerGroupUuids.putIfAbsent(queue.group(), ByteString.EMPTY);
            reloadPositionsOfRecreatedGroups();
            prefetchersByQueue.computeIfAbsent(queue, this::newPrefetcher).restart(offset);
        });
    }

    @Override
    public OptionalLong stopQueue(QueueRef queue) {
        lock.lock();
        try {
            reloadPositionsOfRecreatedGroups();
            QueuePrefetcher reader = prefetchersByQueue.remove(queue);
            if (reader == null) {
                return OptionalLong.empty();
            }
            reader.stop();
            return reader.reloadingPosition ? OptionalLong.empty() : OptionalLong.of(reader.position);
        } finally {
            lock.unlock();
        }
    }

    /** Restarts reading the queue at the given offset. */
    void seek(QueueRef queue, long offset) {
        runLocked(() -> {
            reloadPositionsOfRecreatedGroups();
            prefetcherOf(queue).restart(offset);
        });
    }

    /** Returns the offset of the next message that {@link #poll} will return. */
    long position(QueueRef queue) {
        lock.lock();
        try {
            return prefetcherOf(queue).position;
        } finally {
            lock.unlock();
        }
    }

    /** Returns the position of every queue that is being read. */
    Map<QueueRef, Long> positions() {
        Map<QueueRef, Long> positions = new LinkedHashMap<>();
        runLocked(() -> prefetchersByQueue.forEach((queue, reader) -> positions.put(queue, reader.position)));
        return positions;
    }

    /**
     * Returns the read positions that can be committed. Omits those in a broker group that has since been recreated or
     * restored from a backup.
     */
    Map<QueueRef, Position> committablePositions() {
        Map<QueueRef, Position> positions = new LinkedHashMap<>();
        runLocked(() -> {
            reloadPositionsOfRecreatedGroups();
            prefetchersByQueue.values().stream()
                    .filter(reader -> !reader.reloadingPosition)
                    .forEach(reader ->
                            positions.put(reader.queue, new Position(reader.position, groupUuid(reader.queue))));
        });
        return positions;
    }

    /**
     * Returns the UUID of the broker group from which the queue's messages were last polled. Returns empty bytes if the
     * UUID is unknown, or the queue is not being read.
     */
    ByteString groupUuid(QueueRef queue) {
        lock.lock();
        try {
            return prefetchersByQueue.containsKey(queue)
                    ? brokerGroupUuids.getOrDefault(queue.group(), ByteString.EMPTY)
                    : ByteString.EMPTY;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Looks up the read positions again for each broker group whose UUID has changed. Such a broker group was restored
     * from a backup or recreated, so the same offsets may now hold different messages. A broker rejects
     * reads that name an outdated UUID, so none of these messages arrives before the new UUID is known.
     */
    private void reloadPositionsOfRecreatedGroups() {
        for (Map.Entry<String, ByteString> known : brokerGroupUuids.entrySet()) {
            ByteString current = link.brokerGroupUuid(known.getKey());
            if (!current.isEmpty()
                    && !current.equals(known.getValue())
                    && !known.setValue(current).isEmpty()) {
                log.warn("the broker group was replaced; resuming at its committed offsets group={}", known.getKey());
                prefetchersByQueue.values().stream()
                        .filter(reader -> reader.queue.group().equals(known.getKey()))
                        .forEach(QueuePrefetcher::restartFromCommittedOffset);
            }
        }
    }

    /**
     * Returns the next messages of one queue, in order, or an empty list if the deadline passes first.
     *
     * @param otherwise a condition that makes this method return early when true; it is also checked after each call to
     *     {@link #wakeUpPoll}
     */
    List<ReceivedMessage> poll(long deadlineNanos, BooleanSupplier otherwise) {
        while (true) {
            Optional<PolledChunk> piece = awaitMessages(deadlineNanos, otherwise);
            if (piece.isEmpty()) {
                return List.of();
            }
            // Decode outside the lock, so that network threads can continue to fill the buffers.
            List<ReceivedMessage> messages = piece.get().messages();
            if (!messages.isEmpty()) {
                return messages;
            }
        }
    }

    private Optional<PolledChunk> awaitMessages(long deadlineNanos, BooleanSupplier otherwise) {
        lock.lock();
        try {
            while (true) {
                requireOpen();
                if (otherwise.getAsBoolean()) {
                    return Optional.empty();
                }
                reloadPositionsOfRecreatedGroups();
                QueuePrefetcher reader = readyPrefetchers.poll();
                if (reader != null) {
                    return Optional.of(reader.takeChunkOrThrow());
                }
                long leftNanos = deadlineNanos - System.nanoTime();
                if (leftNanos <= 0) {
                    return Optional.empty();
                }
                var _ = notEmpty.awaitNanos(Math.min(leftNanos, BROKER_RESTORE_CHECK_INTERVAL.toNanos()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void wakeUpPoll() {
        runLocked(() -> notEmpty.signalAll());
    }

    @Override
    public void close() {
        runLocked(() -> {
            closed = true;
            prefetchersByQueue.values().forEach(QueuePrefetcher::stop);
            prefetchersByQueue.clear();
            fetchClients.values().forEach(FetchStreamClient::close);
            notEmpty.signalAll();
        });
    }

    private void requireOpen() {
        if (closed) {
            throw new ArgosyException.Closed("the consumer is closed");
        }
    }

    private void runLocked(Runnable action) {
        lock.lock();
        try {
            action.run();
        } finally {
            lock.unlock();
        }
    }

    private QueuePrefetcher prefetcherOf(QueueRef queue) {
        QueuePrefetcher reader = prefetchersByQueue.get(queue);
        if (reader == null) {
            throw new IllegalStateException("queue " + queue + " is not assigned");
        }
        return reader;
    }

    private QueuePrefetcher newPrefetcher(QueueRef queue) {
        return filter.equals(Filter.ALL) ? new FetchReader(queue) : new FilteredReader(queue);
    }

    /** The data that a poll removed from a buffer, not yet decoded into messages. */
    private interface PolledChunk {

        /**
         * Decodes this prefetched data into messages. Returns an empty list if the bytes are corrupt, or if they are
         * dead-letter messages that were resent to a different consumer group only.
         */
        List<ReceivedMessage> messages();
    }

    /**
     * Prefetches the messages of one queue. Guarded by the enclosing buffer's lock.
     *
     * <p>It waits for at most one event at a time: a fetch response or a retry timer. Each wait gets a new number,
     * {@code fetchGeneration}, and an event with an older number is discarded. A late response to a canceled request therefore
     * cannot deliver messages twice.
     */
    private abstract class QueuePrefetcher {
        final QueueRef queue;
        long position;
        long nextFetchOffset;
        int consecutiveFailures;
        /**
         * Whether {@link #position} is invalid because the broker group was restored or recreated. A lookup of the new
         * position is then in progress.
         */
        boolean reloadingPosition;

        private int fetchGeneration;
        private boolean fetchPending;
        private int restartCount;
        private @Nullable CallFailure failure;

        QueuePrefetcher(QueueRef queue) {
            this.queue = queue;
        }

        void restart(long offset) {
            stop();
            reloadingPosition = false;
            position = offset;
            nextFetchOffset = offset;
            fetch();
        }

        /**
         * Restarts reading after the queue's broker group was restored from a backup or recreated. Reading continues at
         * the consumer group's committed offset or at this consumer's current position, whichever is lower.
         */
        void restartFromCommittedOffset() {
            stop();
            reloadingPosition = true;
            int lookup = nextFetchGeneration();
            var _ = resumeOffsetLookup
                    .apply(queue)
                    .whenComplete((offset, failed) -> runIfCurrentGeneration(lookup, () -> {
                        if (failed == null) {
                            restart(Math.min(offset, position));
                        } else {
                            log.warn("cannot look up the committed offset; retrying queue={}", queue, failed);
                            int pause = nextFetchGeneration();
                            link.trySchedule(
                                    BROKER_RESTORE_CHECK_INTERVAL.toMillis(),
                                    () -> runIfCurrentGeneration(pause, this::restartFromCommittedOffset));
                        }
                    }));
        }

        void restartInRecreatedTopic(long offset) {
            log.warn("the topic was deleted and created again; restarting queue={} offset={}", queue, offset);
            restart(offset);
        }

        void stop() {
            restartCount++;
            fetchPending = false;
            failure = null;
            readyPrefetchers.remove(this);
            prefetchersAwaitingSpace.remove(this);
            cancel();
            clear();
        }

        /** Cancels the request in flight. */
        abstract void cancel();

        abstract void clear();

        abstract boolean isEmpty();

        /**
         * Returns whether enough messages are buffered for this queue to pause fetching. The separate byte limit over
         * all queues is not considered here.
         */
        abstract boolean isFull();

        /**
         * Sends the next read request. The response is tagged with {@code generation}, a number by which outdated responses
         * are recognized.
         */
        abstract void sendRequest(int generation);

        /** Removes and returns the next messages buffered for this queue. At least one message must be buffered. */
        abstract PolledChunk takeMessages();

        void fetch() {
            if (fetchPending || closed || failure != null || isFull()) {
                return;
            }
            if (bufferedBytes >= bufferBytesMax && !isEmpty()) {
                if (!prefetchersAwaitingSpace.contains(this)) {
                    prefetchersAwaitingSpace.add(this);
                }
                return;
            }
            sendRequest(nextFetchGeneration());
        }

        private int nextFetchGeneration() {
            fetchPending = true;
            return ++fetchGeneration;
        }

        /**
         * Handles a fetch response or an expired retry timer, by running the action under the lock. Requests and timers
         * are numbered, and {@code forTurn} is this one's number. The action is skipped if a newer request or timer has
         * been started since.
         */
        void runIfCurrentGeneration(int forTurn, Runnable action) {
            lock.lock();
            try {
                if (fetchPending && forTurn == fetchGeneration) {
                    fetchPending = false;
                    action.run();
                }
            } catch (RuntimeException e) {
                log.error("a response could not be read queue={} offset={}", queue, nextFetchOffset, e);
                onFetchFailed(new CallFailure(
                        CallFailure.Kind.REFUSED,
                        0,
                        "reading " + queue + " at offset " + nextFetchOffset + " failed: " + e));
            } finally {
                lock.unlock();
            }
        }

        int restartCount() {
            return restartCount;
        }

        /** Wakes up a waiting {@link #poll}, because this queue now has messages or an error to report. */
        void signalReady() {
            if (!readyPrefetchers.contains(this)) {
                readyPrefetchers.add(this);
                notEmpty.signal();
            }
        }

        void fetchLater(long delayMillis) {
            int pause = nextFetchGeneration();
            if (!link.trySchedule(delayMillis, () -> runIfCurrentGeneration(pause, this::fetch))) {
                onFetchFailed(new CallFailure(CallFailure.Kind.CLOSED, 0, "the client was closed"));
            }
        }

        void onFetchFailed(CallFailure reason) {
            if (StaleRouteRefresher.isStaleRoute(reason)) {
                link.staleRoutes().refreshRepeatedly(queue.topic());
            }
            failure = reason;
            signalReady();
        }

        PolledChunk takeChunkOrThrow() {
            if (isEmpty()) {
                CallFailure reason = failure == null
                        ? new CallFailure(CallFailure.Kind.REFUSED, 0, "nothing to read in " + queue)
                        : failure;
                failure = null;
                fetch();
                throw ArgosyException.of(reason);
            }
            PolledChunk piece = takeMessages();
            if (!isEmpty() || failure != null) {
                readyPrefetchers.add(this);
            }
            fetch();
            while (bufferedBytes < bufferBytesMax && !prefetchersAwaitingSpace.isEmpty()) {
                prefetchersAwaitingSpace.remove().fetch();
            }
            return piece;
        }
    }

    /**
     * Prefetches a queue for a consumer without a filter. It fetches whole batches, exactly as the broker stores them,
     * over the Fetch gRPC stream to the queue's broker group.
     */
    private final class FetchReader extends QueuePrefetcher {
        /** Short, because a follower reports only at the end of a wait that it has fallen behind. */
        private static final Duration FOLLOWER_WAIT = Duration.ofSeconds(3);

        private static final Duration REDIRECT_LIFETIME = Duration.ofMinutes(5);

        private final FetchStreamClient leaderClient;
        /** The client of the last request. */
        private volatile FetchStreamClient fetchClient;

        private @Nullable ReadRedirect redirect;
        private long redirectedAtNanos;
        private final Deque<BufferedRange> buffer = new ArrayDeque<>();
        private long queueBufferedBytes;
        private FetchStreamClient.@Nullable PendingFetch pendingFetch;
        /** The number of consecutive fetch responses for this queue that could not be decoded. */
        private int corruptResponseCount;

        FetchReader(QueueRef queue) {
            super(queue);
            this.leaderClient =
                    fetchClients.computeIfAbsent(queue.group(), group -> new FetchStreamClient(link, group, signer));
            this.fetchClient = leaderClient;
        }

        @Override
        void cancel() {
            if (pendingFetch != null) {
                fetchClient.cancel(pendingFetch);
                pendingFetch = null;
            }
        }

        @Override
        void clear() {
            buffer.clear();
            bufferedBytes -= queueBufferedBytes;
            queueBufferedBytes = 0;
        }

        @Override
        boolean isEmpty() {
            return buffer.isEmpty();
        }

        @Override
        boolean isFull() {
            return queueBufferedBytes > (long) (PREFETCHED_RESPONSES_PER_QUEUE - 1) * fetchSizeBytes();
        }

        private int fetchSizeBytes() {
            long share = bufferBytesMax / PREFETCHED_RESPONSES_PER_QUEUE / Math.max(1, prefetchersByQueue.size());
            return (int) Math.max(FETCH_BYTES_MIN, Math.min(FETCH_BYTES_MAX, share));
        }

        @Override
        void sendRequest(int generation) {
            FetchRequest.Builder request = fetchDefaults.toBuilder()
                    .setTopic(queue.topic())
                    .setGroup(group)
                    .setQueueId(queue.queueId())
                    .setOffset(nextFetchOffset)
                    .setBytesMax(fetchSizeBytes())
                    .setWaitMillis((int) longPollTimeout.toMillis());
            if (redirect != null && link.nanoTime() - redirectedAtNanos < REDIRECT_LIFETIME.toNanos()) {
                request.setRedirect(redirect).setWaitMillis((int) FOLLOWER_WAIT.toMillis());
                fetchClient = leaderClient.follow(redirect);
            } else {
                redirect = null;
                fetchClient = leaderClient;
            }
            pendingFetch = fetchClient.fetch(
                    request,
                    ResponseCallback.of(
                            response -> runIfCurrentGeneration(generation, () -> onFetchResponse(response)),
                            failure -> runIfCurrentGeneration(
                                    generation,
                                    request.hasRedirect() ? this::returnToLeader : () -> onFetchFailed(failure))));
        }

        /** Only the leader's errors reach the application, because a follower's state can be outdated. */
        private void returnToLeader() {
            redirect = null;
            fetchLater(0);
        }

        private void onFetchResponse(ParsedFetchResponse response) {
            pendingFetch = null;
            if (response.redirect() != null) {
                redirect = response.redirect();
                redirectedAtNanos = link.nanoTime();
            } else if (redirect != null
                    && response.code() != Code.OK_VALUE
                    && response.code() != Code.MESSAGE_NOT_FOUND_VALUE) {
                returnToLeader();
                return;
            }
            switch (response.code()) {
                case Code.OK_VALUE -> {
                    consecutiveFailures = 0;
                    for (FetchedMessageRange range : response.ranges()) {
                        BufferedRange buffered = new BufferedRange(range);
                        buffer.add(buffered);
                        queueBufferedBytes += buffered.bytes();
                        bufferedBytes += buffered.bytes();
                    }
                    nextFetchOffset = response.nextOffset();
                    signalReady();
                    fetch();
                }
                case Code.MESSAGE_NOT_FOUND_VALUE -> fetchLater(0);
                case Code.PRECONDITION_FAILED_VALUE -> restartInRecreatedTopic(response.nextOffset());
                default -> {
                    Status status = Status.newBuilder()
                            .setCodeValue(response.code())
                            .setMessage(response.message())
                            .build();
                    CallFailure failure = StatusCodeClassifier.toCallFailure(
                            ErrorReasons.with(status, response.reason()),
                            "reading " + queue + " at offset " + nextFetchOffset);
                    if (failure.kind() == CallFailure.Kind.REFUSED) {
                        onFetchFailed(failure);
                    } else {
                        fetchLater(link.backoffMillis(++consecutiveFailures, failure));
                    }
                }
            }
        }

        @Override
        PolledChunk takeMessages() {
            BufferedRange run = buffer.getFirst();
            int count = Math.min(batchMax, run.remainingMessages);
            run.remainingMessages -= count;
            long from = position;
            position = run.fetchedRange.baseOffset() + run.fetchedRange.count() - run.remainingMessages;
            if (run.remainingMessages == 0) {
                buffer.removeFirst();
                queueBufferedBytes -= run.bytes();
                bufferedBytes -= run.bytes();
            }
            int seen = restartCount();
            return () -> decodeRange(run, count, from, seen);
        }

        private List<ReceivedMessage> decodeRange(BufferedRange run, int count, long from, int seenRestarts) {
            if (!run.fetchedRange.payload().hasRemaining()) {
                // The broker sends no payload for messages that this consumer must skip: dead-letter messages that were
                // resent to a different consumer group only.
                return List.of();
            }
            try {
                FetchedRangeDecoder messages = run.decoder;
                if (messages == null) {
                    messages = FetchedRangeDecoder.of(run.fetchedRange, queue);
                    run.decoder = messages;
                }
                corruptResponseCount = 0;
                return messages.next(count);
            } catch (FetchedRangeDecoder.CorruptRangeException e) {
                log.warn("fetched bytes differ from the stored bytes queue={} offset={}", queue, from, e);
                fetchClient.avoidCurrentServer();
                refetch(from, seenRestarts, e);
                return List.of();
            } catch (LinkageError e) {
                // The decompression library is not on the class path. The consumer's position has already moved past
                // these messages, so rewind it to avoid skipping them.
                refetch(from, seenRestarts, e);
                return List.of();
            }
        }

        /**
         * Fetches the queue again from offset {@code from} after a decoding error, and reports a failure after too many
         * consecutive errors. Does nothing if the application has called seek or unassigned the queue in the meantime.
         */
        private void refetch(long from, int seenRestarts, Throwable reason) {
            runLocked(() -> {
                if (restartCount() != seenRestarts) {
                    return;
                }
                redirect = null;
                restart(from);
                if (++corruptResponseCount >= CORRUPT_RESPONSES_MAX) {
                    corruptResponseCount = 0;
                    stop();
                    onFetchFailed(new CallFailure(
                            CallFailure.Kind.REFUSED,
                            0,
                            "reading " + queue + " at offset " + from + " failed: " + reason.getMessage()));
                }
            });
        }

        /** A fetched range of consecutive messages, which stays in the buffer until polls have returned all of them. */
        private static final class BufferedRange {
            final FetchedMessageRange fetchedRange;
            /** The number of messages in this fetched range that {@code poll} has not returned yet. */
            int remainingMessages;
            /**
             * The decoder for this fetched range, or null until the range is first polled. Only the polling thread
             * accesses it.
             */
            @Nullable
            FetchedRangeDecoder decoder;

            BufferedRange(FetchedMessageRange fetchedRange) {
                this.fetchedRange = fetchedRange;
                this.remainingMessages = fetchedRange.count();
            }

            /**
             * Returns the number of bytes that this fetched range of messages counts toward the prefetch buffer's
             * limit. A range without a payload, which only tells the consumer to skip some offsets, still counts as a
             * few bytes.
             */
            int bytes() {
                return Math.max(BUFFERED_RANGE_BYTES_MIN, fetchedRange.payload().remaining());
            }
        }
    }

    /**
     * Prefetches a queue for a consumer that has a filter. It uses the PullMessage RPC, with which the broker applies
     * the filter and returns individual messages.
     */
    private final class FilteredReader extends QueuePrefetcher {
        private final Deque<ReceivedMessage> buffer = new ArrayDeque<>();
        private @Nullable ServerStreamingCall<PullMessageRequest, PullMessageResponse> stream;

        FilteredReader(QueueRef queue) {
            super(queue);
        }

        @Override
        void cancel() {
            if (stream != null) {
                stream.cancel();
                stream = null;
            }
        }

        @Override
        void clear() {
            buffer.forEach(message -> bufferedBytes -= message.bodySizeBytes());
            buffer.clear();
        }

        @Override
        boolean isEmpty() {
            return buffer.isEmpty();
        }

        @Override
        boolean isFull() {
            return buffer.size() >= bufferMessagesMax - batchMax && !buffer.isEmpty();
        }

        @Override
        void sendRequest(int generation) {
            PullMessageRequest request = PullMessageRequest.newBuilder()
                    .setGroup(RouteQueue.resource(signer.namespace(), group))
                    .setMessageQueue(
                            RouteQueue.toProto(signer.namespace(), queue.topic(), queue.group(), queue.queueId()))
                    .setOffset(nextFetchOffset)
                    .setBatchSize(batchMax)
                    .setFilterExpression(filter.toProto())
                    .setLongPollingTimeout(ProtoTimes.toProto(longPollTimeout))
                    .build();
            stream = ServerStreamingCall.start(
                            link,
                            queue.group(),
                            PULL_METHOD,
                            request,
                            signer.withExpectedBrokerGroup(queue.group(), link.brokerGroupUuid(queue.group())),
                            "reading " + queue,
                            longPollTimeout.plus(link.settings().requestTimeout()),
                            ResponseCallback.of(
                                    parts -> runIfCurrentGeneration(generation, () -> onFetchResponse(parts)),
                                    failure -> runIfCurrentGeneration(generation, () -> onStreamFailure(failure))))
                    .orElse(null);
        }

        private void onFetchResponse(List<PullMessageResponse> parts) {
            stream = null;
            Status status = Status.getDefaultInstance();
            long next = -1;
            int taken = 0;
            for (PullMessageResponse part : parts) {
                switch (part.getContentCase()) {
                    case STATUS -> status = part.getStatus();
                    case MESSAGE -> {
                        ReceivedMessage message = new DeliveredMessage(part.getMessage(), queue.group());
                        buffer.add(message);
                        bufferedBytes += message.bodySizeBytes();
                        nextFetchOffset = message.queueOffset() + 1;
                        taken++;
                    }
                    case NEXT_OFFSET -> next = part.getNextOffset();
                    case CONTENT_NOT_SET -> {}
                }
            }
            Code code = status.getCode();
            if (code == Code.PRECONDITION_FAILED && next >= 0) {
                restartInRecreatedTopic(next);
                return;
            }
            if (code != Code.OK && code != Code.MESSAGE_NOT_FOUND) {
                onStreamFailure(StatusCodeClassifier.toCallFailure(
                        status, "reading " + queue + " at offset " + nextFetchOffset));
                return;
            }
            consecutiveFailures = 0;
            // The server skips filtered and deleted messages, and returns the offset at which to continue.
            nextFetchOffset = Math.max(nextFetchOffset, next);
            if (buffer.isEmpty()) {
                position = nextFetchOffset;
            }
            if (taken > 0) {
                signalReady();
                fetch();
            } else {
                fetchLater(code == Code.OK ? 0 : SHORT_RETRY_MILLIS);
            }
        }

        private void onStreamFailure(CallFailure failure) {
            stream = null;
            if (failure.kind() == CallFailure.Kind.REFUSED || failure.kind() == CallFailure.Kind.CLOSED) {
                onFetchFailed(failure);
            } else {
                fetchLater(link.backoffMillis(++consecutiveFailures, failure));
            }
        }

        @Override
        PolledChunk takeMessages() {
            List<ReceivedMessage> messages = new ArrayList<>(buffer);
            buffer.clear();
            messages.forEach(message -> bufferedBytes -= message.bodySizeBytes());
            position = messages.get(messages.size() - 1).queueOffset() + 1;
            return () -> messages;
        }
    }
}
