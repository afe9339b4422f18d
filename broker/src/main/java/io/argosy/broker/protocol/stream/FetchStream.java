package io.argosy.broker.protocol.stream;

import static io.argosy.broker.leader.quota.UserQuotaRegistry.REJECT_DELAY_NANOS;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.api.BatchReader.Cursor;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ReadLimits;
import io.argosy.broker.api.ReadReplicaApi;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.leader.quota.UserQuota.Exhaustion;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.ReadRedirect;
import io.argosy.wire.name.ResourceNames;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server side of one Fetch stream. Requests are served one at a time, in the order in which they become ready. A
 * request at the end of its queue is parked until a message arrives.
 *
 * <p>Response codes:
 * <ul>
 *   <li>OK: the response contains messages.
 *   <li>MESSAGE_NOT_FOUND: no message arrived in time, or the leader redirects the client to a follower.
 *   <li>OFFSET_NOT_FOUND: the offset is out of range, and next_offset is the nearest valid offset. Only the leader
 *       reports an offset past the end, because followers may lag.
 *   <li>HA_NOT_AVAILABLE: the entry is missing or corrupt on this replica, or a follower lags or lacks the queue, but another replica may have it.
 *   <li>PRECONDITION_FAILED: the offset belongs to a deleted topic of the same name, and next_offset is the first
 *       offset of the new topic.
 *   <li>ILLEGAL_TOPIC, TOPIC_NOT_FOUND, ILLEGAL_OFFSET, BAD_REQUEST: the request is invalid.
 * </ul>
 */
final class FetchStream extends ServerCall.Listener<FetchRequest> {

    private static final Logger log = LoggerFactory.getLogger(FetchStream.class);

    /** The maximum number of requests served before the worker yields to other streams. */
    private static final int REQUESTS_PER_RUN_MAX = 4;

    private static final int REQUEST_BYTES_MAX = 1 << 10;
    private static final long PAUSE_RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How often a stream that waits for memory checks whether its client has read enough earlier responses. */
    private static final long MEMORY_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The maximum number of pending requests: one for each queue that a client may read. */
    private static final int PENDING_REQUESTS_MAX = 1 << 16;

    private static final long WAIT_MILLIS_MAX = 30_000;

    private final FetchService fetchService;
    private final ServerCall<FetchRequest, OutboundFetchResponse> call;
    private final StreamClientIdentity caller;
    private final BatchReader reads;
    private final BatchReader.Session session;
    private final MonotonicScheduler timers;
    private final ReadReplicaApi replicas;
    private final ReadReplicaApi.Redirector redirector;

    // Guarded by this. gRPC's threads, the applier, timers and workers each hold the lock only briefly.
    private final Deque<Request> readyRequests = new ArrayDeque<>();
    private final Set<Request> parkedRequests = new LinkedHashSet<>();
    private boolean servingRequests;
    private boolean endRequested;
    private boolean ended;
    private boolean inboundPaused;
    private boolean memoryCheckScheduled;
    /** The number of requests that are delayed by a download, a quota or a pause of their consumer group. */
    private int throttledRequestCount;

    private final FetchMemoryAccount memory;

    private long timerDeadlineNanos = Long.MAX_VALUE;
    private Optional<MonotonicScheduler.Handle> timer = Optional.empty();

    private final class Request {
        final FetchRequest fetch;
        final long waitUntilNanos;
        final long downloadUntilNanos;
        Runnable cancelWait = () -> {};

        // Only the worker that serves the request accesses the following fields.
        Optional<UserQuota> quota = Optional.empty();
        boolean throttled;
        long throttledUntilNanos;

        Request(FetchRequest fetch, long nowNanos) {
            this.fetch = fetch;
            long waitMillis = Math.min(Integer.toUnsignedLong(fetch.getWaitMillis()), WAIT_MILLIS_MAX);
            this.waitUntilNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(waitMillis);
            this.downloadUntilNanos =
                    nowNanos + Math.max(waitUntilNanos - nowNanos, ReadLimits.DOWNLOAD_WAIT_MIN.toNanos());
        }

        boolean hasOutgoingQuota() {
            return quota.filter(UserQuota::limitsOutgoing).isPresent();
        }

        void wake() {
            if (unpark(this)) {
                scheduleRun();
            }
        }
    }

    FetchStream(
            FetchService fetchService,
            ServerCall<FetchRequest, OutboundFetchResponse> call,
            StreamClientIdentity caller) {
        this.fetchService = fetchService;
        this.call = call;
        this.caller = caller;
        this.timers = fetchService.services().timers();
        this.reads = fetchService.services().batchReader();
        this.session = reads.openSession();
        this.replicas = fetchService.services().readReplicas();
        this.redirector = replicas.newRedirector();
        this.memory =
                new FetchMemoryAccount(caller.connection(), caller.identity().user());
    }

    // The following methods run on gRPC's threads.

    void start() {
        call.setOnReadyThreshold(fetchService.streamBufferBytes());
        call.sendHeaders(new Metadata());
        call.request(1);
    }

    @Override
    public void onMessage(FetchRequest message) {
        Request request = new Request(replaceWithStubIfOversized(message), timers.nanoTime());
        synchronized (this) {
            if (ended) {
                return;
            }
            readyRequests.add(request);
            inboundPaused = !memory.addRequest(request.fetch)
                    || readyRequests.size() + parkedRequests.size() + throttledRequestCount >= PENDING_REQUESTS_MAX;
            if (!inboundPaused) {
                call.request(1);
            }
        }
        scheduleRun();
    }

    /** Replaces an oversized request with a stub that is later rejected, to bound the memory of open requests. */
    private static FetchRequest replaceWithStubIfOversized(FetchRequest message) {
        return message.getSerializedSize() <= REQUEST_BYTES_MAX
                ? message
                : FetchRequest.newBuilder()
                        .setCorrelation(message.getCorrelation())
                        .build();
    }

    @Override
    public void onReady() {
        long held;
        synchronized (this) {
            held = memory.clearUnreadBytes();
        }
        releaseUnreadBytes(held);
        scheduleRun();
    }

    private void releaseUnreadBytes(long bytes) {
        fetchService.addUnreadResponseBytes(-bytes);
        memory.releaseUnreadBytes(bytes);
    }

    @Override
    public void onHalfClose() {
        end();
    }

    @Override
    public void onCancel() {
        releaseResources();
    }

    @Override
    public void onComplete() {
        releaseResources();
    }

    private void releaseResources() {
        List<Request> waiting;
        long held;
        synchronized (this) {
            ended = true;
            readyRequests.clear();
            waiting = List.copyOf(parkedRequests);
            parkedRequests.clear();
            held = memory.clearUnreadBytes();
            memory.releaseRequests();
            timer.ifPresent(MonotonicScheduler.Handle::cancel);
        }
        waiting.forEach(request -> request.cancelWait.run());
        releaseUnreadBytes(held);
        session.close();
        fetchService.onStreamClosed(this);
    }

    // The following methods may run on any thread.

    /** Ends the stream without further responses. The client then opens a new stream, possibly at another replica. */
    void end() {
        synchronized (this) {
            endRequested = true;
        }
        scheduleRun();
    }

    void scheduleRun() {
        synchronized (this) {
            if (servingRequests || (readyRequests.isEmpty() && !endRequested)) {
                return;
            }
            servingRequests = true;
        }
        session.execute(this::serveReadyRequests);
    }

    private synchronized boolean unpark(Request request) {
        if (!parkedRequests.remove(request)) {
            return false;
        }
        readyRequests.add(request);
        return true;
    }

    // The following methods run on worker threads, and only one worker serves a stream at a time.

    private void serveReadyRequests() {
        boolean again = true;
        boolean close = false;
        for (int turn = 0; turn < REQUESTS_PER_RUN_MAX; turn++) {
            Request next;
            synchronized (this) {
                if (ended || endRequested || readyRequests.isEmpty() || !call.isReady() || waitsForMemory()) {
                    // Once running is false, another worker may take over the stream. Decide now, under the lock,
                    // whether to close it.
                    servingRequests = false;
                    again = false;
                    close = endRequested && !ended;
                    ended |= close;
                    break;
                }
                next = readyRequests.removeFirst();
            }
            if (!serve(next)) {
                synchronized (this) {
                    readyRequests.addFirst(next);
                    break;
                }
            }
        }
        synchronized (this) {
            if (again) {
                close = endRequested && !ended;
                ended |= close;
            }
        }
        if (close) {
            call.close(Status.OK, new Metadata());
        } else if (again) {
            session.execute(this::serveReadyRequests);
        }
    }

    /** Returns true, and schedules a recheck, if unread responses use too much memory. The caller holds the lock. */
    private boolean waitsForMemory() {
        if (memory.hasRoomForResponse()) {
            return false;
        }
        if (!memoryCheckScheduled) {
            memoryCheckScheduled = true;
            timers.schedule(MEMORY_CHECK_INTERVAL_NANOS, () -> {
                synchronized (this) {
                    memoryCheckScheduled = false;
                }
                scheduleRun();
            });
        }
        return true;
    }

    /** Answers or parks a request. Returns false if it must be repeated on a disk thread. */
    private boolean serve(Request request) {
        FetchRequest fetch = request.fetch;
        try {
            QueueName queue = new QueueName(caller.namespacedName(fetch.getTopic()), fetch.getQueueId());
            Cursor cursor = session.open(caller, queue, fetch.getTopic(), fetch.getOffset());
            request.quota = fetchService.services().quotas().quotaOf(caller);
            boolean optedIn = fetch.getPrefersFollowers() || !fetch.getZone().isEmpty();
            if (optedIn ? !mayServe(request, cursor) : replicas.isStaleFollower()) {
                return reject(
                        request,
                        new BrokerError(ErrorCode.HA_NOT_AVAILABLE, "only the leader can serve the queue now"));
            }
            if (reads.isPaused(consumerGroupOf(fetch))) {
                return parkIfPaused(request);
            }
            long nowNanos = timers.nanoTime();
            Optional<Exhaustion> exhaustion = request.quota.flatMap(
                    quota -> quota.exhaustedQuota(TrafficDirection.OUT, caller.connection(), nowNanos));
            if (exhaustion.isPresent()) {
                return throttle(request, request.quota.get(), exhaustion.get(), nowNanos);
            }
            boolean mayRedirect = optedIn && !request.hasOutgoingQuota();
            return (mayRedirect && redirect(request, queue, cursor)) || serve(request, cursor);
        } catch (BrokerError rejection) {
            return reject(request, rejection);
        } catch (StoreClosedException e) {
            return reject(request, new BrokerError(ErrorCode.INTERNAL_ERROR, "the replica is stopping"));
        } catch (RuntimeException e) {
            log.error(
                    "cannot read topic={} queueId={} offset={} clientId={} address={}",
                    fetch.getTopic(),
                    fetch.getQueueId(),
                    fetch.getOffset(),
                    caller.clientId(),
                    caller.address(),
                    e);
            return reject(request, new BrokerError(ErrorCode.INTERNAL_ERROR, "messages cannot be read now"));
        }
    }

    /** A client that does not know the leader yet reaches a follower without a redirect. */
    private boolean mayServe(Request request, Cursor cursor) {
        var view = fetchService.services().leadership().view();
        ReadRedirect redirect = request.fetch.getRedirect();
        boolean isValid = redirect.getTopicId() == cursor.topicId() && redirect.getTerm() == view.term();
        return (isValid || !request.fetch.hasRedirect())
                && (view.isLeader() || (!request.hasOutgoingQuota() && replicas.admitFollowerRead(view.term())));
    }

    /** Returns whether it has responded with a redirect. */
    private boolean redirect(Request request, QueueName queue, Cursor cursor) {
        FetchRequest fetch = request.fetch;
        String zone = fetch.getZone();
        return cursor.redirect(() -> redirector.redirect(queue, fetch.getOffset(), zone, fetch.getPrefersFollowers()))
                .map(follower -> ReadRedirect.newBuilder()
                        .setHost(follower.host())
                        .setPort(follower.port())
                        .setTerm(fetchService.services().leadership().view().term())
                        .setTopicId(cursor.topicId()))
                .map(redirect -> send(request, OutboundFetchResponse.redirect(fetch.getCorrelation(), redirect)))
                .orElse(false);
    }

    /** Delays an over-quota request up to its long-polling time, as a rejected client would retry immediately. */
    private boolean throttle(Request request, UserQuota quota, Exhaustion exhaustion, long nowNanos) {
        if (!request.throttled) {
            request.throttled = true;
            request.throttledUntilNanos = nowNanos + Math.max(REJECT_DELAY_NANOS, request.waitUntilNanos - nowNanos);
            quota.countThrottled(exhaustion.quota());
        }
        long leftNanos = request.throttledUntilNanos - nowNanos;
        if (leftNanos <= 0) {
            throw quota.reject(exhaustion.quota());
        }
        return serveLater(request, Math.min(leftNanos, exhaustion.waitNanos()));
    }

    /**
     * Returns the full name of the consumer group that sent the fetch request, or an empty string for none. Older
     * clients omit the name from the request. It is then taken from their client session, which the leader knows.
     */
    private String consumerGroupOf(FetchRequest fetch) {
        if (fetch.getGroup().isEmpty()) {
            return reads.groupOf(caller)
                    .filter(group -> !ResourceNames.isToolConsumerGroup(group))
                    .orElse("");
        }
        return ResourceNames.isToolConsumerGroup(fetch.getGroup()) ? "" : caller.namespacedName(fetch.getGroup());
    }

    /** Handles a fetch request of a paused consumer group like a long poll on a queue without new messages. */
    private boolean parkIfPaused(Request request) {
        long leftNanos = request.waitUntilNanos - timers.nanoTime();
        if (leftNanos > 0) {
            return serveLater(request, Math.min(leftNanos, PAUSE_RECHECK_NANOS));
        }
        var paused = new BrokerError(ErrorCode.MESSAGE_NOT_FOUND, "the consumer group is paused");
        return sendEmpty(request, paused, request.fetch.getOffset(), Bounds.NONE);
    }

    private boolean serveLater(Request request, long delayNanos) {
        return serveLater(request, delayNanos, new CompletableFuture<>());
    }

    /** Serves the request again after the delay, or when the future completes. */
    private boolean serveLater(Request request, long delayNanos, CompletableFuture<Boolean> ready) {
        synchronized (this) {
            throttledRequestCount++;
        }
        MonotonicScheduler.Handle timeout = timers.schedule(delayNanos, () -> ready.complete(false));
        var _ = ready.thenRun(() -> {
            timeout.cancel();
            synchronized (this) {
                throttledRequestCount--;
                if (ended) {
                    return;
                }
                readyRequests.add(request);
            }
            scheduleRun();
        });
        return true;
    }

    private boolean serve(Request request, Cursor cursor) {
        FetchRequest fetch = request.fetch;
        int bytesMax = Math.min(
                fetch.getBytesMax() <= 0 ? Integer.MAX_VALUE : fetch.getBytesMax(), fetchService.responseBytesMax());
        var response =
                new OutboundFetchResponse.Builder(caller.namespacedName(fetch.getTopic()), consumerGroupOf(fetch));
        BatchReader.Result result = cursor.read(bytesMax, response).orElse(null);
        if (result == null) {
            return false;
        }
        long nextOffset = result.nextOffset();
        long downloadWaitNanos = request.downloadUntilNanos - timers.nanoTime();
        if (result.download().isPresent() && downloadWaitNanos > 0) {
            return serveLater(request, downloadWaitNanos, result.download().get());
        }
        if (result.error().isPresent()) {
            return sendEmpty(request, result.error().get(), nextOffset, result.bounds());
        }
        if (response.isEmpty()) {
            return park(request, cursor, result.bounds());
        }
        int bytes = response.payloadBytes();
        long count = nextOffset - Math.max(fetch.getOffset(), result.bounds().minOffset());
        request.quota.ifPresent(quota -> quota.charge(TrafficDirection.OUT, count, bytes, timers.nanoTime()));
        fetchService.recordSentBytes(bytes, result.fromDisk());
        return send(request, response.build(fetch.getCorrelation(), nextOffset, result.bounds()));
    }

    private boolean reject(Request request, BrokerError error) {
        return sendEmpty(request, error, 0, Bounds.NONE);
    }

    private boolean sendEmpty(Request request, BrokerError error, long nextOffset, Bounds bounds) {
        return send(request, OutboundFetchResponse.empty(request.fetch.getCorrelation(), error, nextOffset, bounds));
    }

    private boolean park(Request request, Cursor cursor, Bounds bounds) {
        FetchRequest fetch = request.fetch;
        long leftNanos = request.waitUntilNanos - timers.nanoTime();
        if (leftNanos <= 0) {
            // Only the leader knows whether an offset beyond this follower's end exists.
            boolean isAhead = fetch.hasRedirect() && fetch.getOffset() > bounds.maxOffset();
            ErrorCode code = isAhead ? ErrorCode.HA_NOT_AVAILABLE : ErrorCode.MESSAGE_NOT_FOUND;
            return sendEmpty(request, new BrokerError(code, "no message arrived in time"), fetch.getOffset(), bounds);
        }
        synchronized (this) {
            if (ended) {
                return true;
            }
            parkedRequests.add(request);
            armTimer(request.waitUntilNanos, leftNanos);
        }
        Runnable cancelWait = cursor.awaitAppend(request::wake);
        synchronized (this) {
            // Since the registration above, a message may have arrived or the request may have timed out.
            if (parkedRequests.contains(request)) {
                request.cancelWait = cancelWait;
                return true;
            }
        }
        cancelWait.run();
        return true;
    }

    /** Makes the stream's single timer fire no later than the given deadline. The caller holds the lock. */
    private void armTimer(long atNanos, long leftNanos) {
        if (timer.isPresent() && timerDeadlineNanos - atNanos <= 0) {
            return;
        }
        timer.ifPresent(MonotonicScheduler.Handle::cancel);
        timerDeadlineNanos = atNanos;
        timer = Optional.of(timers.schedule(leftNanos, this::expireParkedRequests));
    }

    private void expireParkedRequests() {
        List<Request> expired = new ArrayList<>();
        synchronized (this) {
            timer = Optional.empty();
            if (ended) {
                return;
            }
            long nowNanos = timers.nanoTime();
            long nextNanos = Long.MAX_VALUE;
            for (Request request : parkedRequests) {
                long leftNanos = request.waitUntilNanos - nowNanos;
                if (leftNanos <= 0) {
                    expired.add(request);
                } else {
                    nextNanos = Math.min(nextNanos, leftNanos);
                }
            }
            expired.forEach(this::unpark);
            if (nextNanos != Long.MAX_VALUE) {
                armTimer(nowNanos + nextNanos, nextNanos);
            }
        }
        expired.forEach(request -> request.cancelWait.run());
        scheduleRun();
    }

    private boolean send(Request request, OutboundFetchResponse response) {
        call.sendMessage(response);
        synchronized (this) {
            if (ended) {
                return true;
            }
            memory.removeRequest(request.fetch);
            if (!call.isReady()) {
                memory.addUnreadBytes(response.sizeBytes());
                fetchService.addUnreadResponseBytes(response.sizeBytes());
            }
            if (inboundPaused && memory.hasRoomForRequests()) {
                inboundPaused = false;
                call.request(1);
            }
        }
        return true;
    }
}
