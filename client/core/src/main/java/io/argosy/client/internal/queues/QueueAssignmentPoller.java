package io.argosy.client.internal.queues;

import com.google.protobuf.ByteString;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.RequestTarget;
import io.argosy.client.internal.ResponseCallback;
import io.argosy.client.internal.ServerStreamingCall;
import io.argosy.client.internal.StatusCodeClassifier;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ShareQueuesRequest;
import io.argosy.proto.v1.ShareQueuesResponse;
import io.argosy.proto.v1.ShareStrategy;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which queues of one topic in one broker group are assigned to one consumer. It long-polls the broker group's
 * leader, which responds when the assignment changes. Thread-safe: this object's lock is always taken before the
 * consumer's lock.
 *
 * <p>A revoked queue is released by the application thread that polls the consumer, because only that thread knows when
 * the polled messages have been processed. The leader is told of the release after the queue's offset is committed.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class QueueAssignmentPoller {

    private static final Logger log = LoggerFactory.getLogger(QueueAssignmentPoller.class);

    /** How long the leader waits for an assignment change before it responds. */
    static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(2);

    /**
     * How long the consumer may keep its assigned queues without hearing from the leader. The time counts from when the
     * consumer sent the last request that the leader answered. The leader waits 2 s longer before it gives the queues
     * to another consumer.
     */
    static final Duration LEASE_DURATION = Duration.ofSeconds(8);

    private static final Duration RESPONSE_TIMEOUT = LONG_POLL_TIMEOUT.plusSeconds(1);
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(1);
    private static final long SHORT_RETRY_MILLIS = 20;
    private static final long BUSY_RETRY_MILLIS = 100;
    /** The delay before the next assignment request while queues are being revoked, or after a rejection. */
    private static final long RETRY_MILLIS = 1_000;

    interface AssignmentOwner {

        void start(QueueRef queue, long offset);

        /**
         * Stops reading the queue. Returns the offset after the last polled message, or empty if the queue was not
         * being read.
         */
        OptionalLong stopQueue(QueueRef queue);

        /**
         * Notifies the consumer that queues were revoked or assigned, or that an assignment request was rejected. The
         * details come from {@link #takeRevokedQueues}, {@link #takeNewlyAssignedQueues} and {@link #unreportedRejection}.
         */
        void onAssignmentChanged();

        /** Returns whether the application has polled the consumer recently enough to keep its assigned queues. */
        boolean wasPolledRecently();
    }

    /**
     * A member of a consumer group.
     *
     * @param memberId the member's ID, which is unique within the consumer group
     * @param group the consumer group
     * @param requestSequence the counter that numbers the member's assignment requests, so that the leader can ignore a
     *     request that arrives after a newer one
     */
    public record Member(String memberId, String group, ShareStrategy strategy, AtomicLong requestSequence) {}

    /** The state of an assigned queue until its release. The package documentation lists the transitions. */
    private enum State {
        /** The queue is assigned to this member. */
        ASSIGNED,
        /** The leader has assigned the queue to another member. */
        REASSIGNED,
        /** The queue is being revoked, and the application is finishing the messages that it polled from it. */
        REVOKING,
        /** The consumer has stopped reading the revoked queue, and is committing its offset. */
        COMMITTING
    }

    private static final class OwnedQueue {
        private final QueueRef queue;
        private State state = State.ASSIGNED;
        private boolean readStarted;
        /** Whether the application's rebalance listener has been told that this queue is assigned. */
        private boolean listenerNotified;

        OwnedQueue(QueueRef queue) {
            this.queue = queue;
        }
    }

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final Member member;
    private final String topic;
    private final String brokerGroup;
    private final OffsetClient offsets;
    private final AssignmentOwner owner;
    private final String description;

    // This consumer's queues, by queue ID. Changed only under this object's monitor.
    private final Map<Integer, OwnedQueue> ownedQueuesById = new ConcurrentSkipListMap<>();
    private final Set<QueueRef> lostQueues = new HashSet<>();
    private CompletableFuture<Void> pendingQueueRelease = CompletableFuture.allOf();
    private @Nullable ServerStreamingCall<ShareQueuesRequest, ShareQueuesResponse> call;
    /**
     * A generation number, incremented whenever an assignment request is sent or a timer for the next request is
     * started. A response or timer with an older number is stale, and is ignored.
     */
    private int requestGeneration;

    private volatile long leaseEndNanos;
    private @Nullable CallFailure unreportedRejection;
    private String lastReportedError = "";
    /** While leaving its consumer group, the consumer releases all queues and accepts no new ones. */
    private boolean leavingGroup;

    private boolean leftGroup;

    QueueAssignmentPoller(
            ClusterLink link,
            RequestHeaderSigner signer,
            Member member,
            String topic,
            String brokerGroup,
            OffsetClient offsets,
            AssignmentOwner owner) {
        this.link = link;
        this.signer = signer;
        this.member = member;
        this.topic = topic;
        this.brokerGroup = brokerGroup;
        this.offsets = offsets;
        this.owner = owner;
        this.description = "sharing topic " + topic + " in broker group " + brokerGroup;
        this.leaseEndNanos = link.nanoTime() + LEASE_DURATION.toNanos();
    }

    /**
     * Sends the first assignment request to the leader. Further requests follow whether or not the first one succeeds.
     *
     * @return a future that fails only if a server rejected the first request; an unreachable server is retried later
     */
    synchronized CompletableFuture<Void> start() {
        int mine = ++requestGeneration;
        long sentNanos = link.nanoTime();
        CompletableFuture<Void> begun = new CompletableFuture<>();
        send(buildRequest(Duration.ZERO), offsets.defaultTimeout()).whenComplete((response, failure) -> {
            if (failure == null) {
                onResponse(mine, sentNanos, response);
            } else {
                log.debug("{} did not begin reason={}", description, failure.getMessage());
                pollAfter(RETRY_MILLIS);
            }
            if (failure instanceof CallFailure reason && !isUnresponsive(reason)) {
                begun.completeExceptionally(reason);
            } else {
                begun.complete(null);
            }
        });
        return begun;
    }

    private static boolean isUnresponsive(CallFailure failure) {
        return failure.kind() == CallFailure.Kind.NOT_REACHABLE
                || failure.kind() == CallFailure.Kind.LOCAL
                || failure.kind() == CallFailure.Kind.UNKNOWN_OUTCOME;
    }

    private CompletableFuture<ShareQueuesResponse> send(ShareQueuesRequest.Builder request, Duration timeout) {
        return link.request(
                new RequestTarget.Group(brokerGroup),
                CallsGrpc.getShareQueuesMethod(),
                request.build(),
                signer,
                description,
                timeout,
                ShareQueuesResponse::getStatus);
    }

    // --- The following methods request this consumer's queue assignment from the leader. Except for the response
    // callbacks, they are called with the lock held.

    private ShareQueuesRequest.Builder buildRequest(Duration wait) {
        return ShareQueuesRequest.newBuilder()
                .setGroup(member.group)
                .setTopic(topic)
                .setMember(member.memberId)
                .setStrategy(member.strategy)
                .addAllHeld(ownedQueuesById.keySet())
                .setWaitMillis((int) wait.toMillis())
                .setSequence(member.requestSequence.incrementAndGet());
    }

    private synchronized void pollAfter(long millis) {
        int mine = ++requestGeneration;
        if (!leftGroup) {
            link.trySchedule(millis, () -> pollLeader(mine));
        }
    }

    private synchronized void pollLeader(int expected) {
        if (leftGroup || requestGeneration != expected) {
            return;
        }
        if (!owner.wasPolledRecently()) {
            pollAfter(RETRY_MILLIS);
            return;
        }
        int mine = ++requestGeneration;
        long sentNanos = link.nanoTime();
        // After a failed request, the rest of the lease may be too short for a long poll to a slow or new leader.
        boolean leaseEndsSoon = leaseEndNanos - sentNanos
                < RESPONSE_TIMEOUT.plus(LONG_POLL_TIMEOUT).toNanos();
        call = ServerStreamingCall.start(
                        link,
                        brokerGroup,
                        CallsGrpc.getShareQueuesMethod(),
                        buildRequest(leaseEndsSoon ? Duration.ZERO : LONG_POLL_TIMEOUT)
                                .build(),
                        signer,
                        description,
                        RESPONSE_TIMEOUT,
                        ResponseCallback.of(
                                responses -> onResponse(mine, sentNanos, responses.get(0)),
                                failure -> onPollFailed(mine, failure)))
                .orElse(null);
    }

    private synchronized void onPollFailed(int asked, CallFailure failure) {
        if (requestGeneration == asked) {
            log.debug("{} got no response reason={}", description, failure.getMessage());
            pollAfter(BUSY_RETRY_MILLIS);
        }
    }

    private synchronized void onResponse(int asked, long sentNanos, ShareQueuesResponse response) {
        if (leftGroup || requestGeneration != asked) {
            return;
        }
        Status status = response.getStatus();
        if (status.getCode() == Code.OK) {
            lastReportedError = "";
            extendLease(sentNanos + LEASE_DURATION.toNanos());
            pollAfter(applyAssignment(Set.copyOf(response.getQueuesList())));
        } else if (StatusCodeClassifier.isRetryable(status.getCode())) {
            log.debug("{} must wait code={} message={}", description, status.getCode(), status.getMessage());
            pollAfter(BUSY_RETRY_MILLIS);
        } else {
            CallFailure rejection = StatusCodeClassifier.toCallFailure(status, description);
            if (!rejection.getMessage().equals(lastReportedError)) {
                lastReportedError = rejection.getMessage();
                unreportedRejection = rejection;
                owner.onAssignmentChanged();
            }
            pollAfter(RETRY_MILLIS);
        }
    }

    /** Applies the queue IDs that the leader assigned. Returns the milliseconds until the next request. */
    private long applyAssignment(Set<Integer> mine) {
        for (OwnedQueue hold : ownedQueuesById.values()) {
            if (hold.state == State.ASSIGNED || hold.state == State.REASSIGNED) {
                hold.state = mine.contains(hold.queue.queueId()) ? State.ASSIGNED : State.REASSIGNED;
            }
        }
        if (ownedQueuesById.values().stream().anyMatch(hold -> hold.state == State.REASSIGNED)) {
            owner.onAssignmentChanged();
        }
        boolean more = false;
        for (int id : mine) {
            if (!leavingGroup && !ownedQueuesById.containsKey(id)) {
                OwnedQueue hold = new OwnedQueue(new QueueRef(topic, brokerGroup, id));
                ownedQueuesById.put(id, hold);
                fetchOffset(hold);
                more = true;
            }
        }
        boolean leaving =
                this.leavingGroup || ownedQueuesById.values().stream().anyMatch(hold -> hold.state != State.ASSIGNED);
        return leaving ? RETRY_MILLIS : more ? 0 : SHORT_RETRY_MILLIS;
    }

    private void extendLease(long nanos) {
        leaseEndNanos = nanos;
        link.tryScheduleNanos(Math.max(0, nanos - link.nanoTime()), this::checkLease);
    }

    // --- Assigned queues.

    private void fetchOffset(OwnedQueue hold) {
        offsets.resumeOffset(hold.queue).whenComplete((offset, failure) -> onOffsetFetched(hold, offset, failure));
    }

    private synchronized void onOffsetFetched(OwnedQueue hold, @Nullable Long offset, @Nullable Throwable failure) {
        if (!isStillOwned(hold) || hold.state == State.REVOKING || hold.state == State.COMMITTING) {
            return;
        }
        if (offset == null) {
            log.warn("cannot determine the start offset queue={} reason={}", hold.queue, String.valueOf(failure));
            link.trySchedule(RETRY_MILLIS, () -> retryFetchOffset(hold));
            return;
        }
        hold.readStarted = true;
        // Report the assignment before starting to read, so that the application is notified of the queue before it can
        // poll a message from it.
        owner.onAssignmentChanged();
        owner.start(hold.queue, offset);
    }

    private synchronized void retryFetchOffset(OwnedQueue hold) {
        if (isStillOwned(hold)) {
            fetchOffset(hold);
        }
    }

    private boolean isStillOwned(OwnedQueue hold) {
        return hold.equals(ownedQueuesById.get(hold.queue.queueId()));
    }

    /** Returns the queues that were newly assigned since the last call. */
    synchronized Set<QueueRef> takeNewlyAssignedQueues() {
        Set<QueueRef> arrived = new HashSet<>();
        for (OwnedQueue hold : ownedQueuesById.values()) {
            if (hold.readStarted && !hold.listenerNotified && hold.state == State.ASSIGNED) {
                hold.listenerNotified = true;
                arrived.add(hold.queue);
            }
        }
        return arrived;
    }

    // --- Revoked queues.

    /** Revokes all of this consumer's queues. Call {@link #takeRevokedQueues} and {@link #leave} next. */
    synchronized void startLeavingGroup() {
        leavingGroup = true;
    }

    /**
     * Returns the queues that are being taken away from this consumer. This includes queues that it has already lost
     * because it had no contact with the leader for too long. Call {@link #releaseRevokedQueues} once the application has
     * processed the messages polled from these queues.
     */
    synchronized Set<QueueRef> takeRevokedQueues() {
        Set<QueueRef> leaving = new HashSet<>(lostQueues);
        lostQueues.clear();
        for (OwnedQueue hold : ownedQueuesById.values()) {
            if (hold.state == State.REASSIGNED || (this.leavingGroup && hold.state == State.ASSIGNED)) {
                hold.state = State.REVOKING;
                if (hold.listenerNotified) {
                    leaving.add(hold.queue);
                }
            }
        }
        return leaving;
    }

    /**
     * Stops reading the revoked queues, commits their offsets, and then tells the leader that they can be reassigned.
     *
     * @param finished whether the messages polled from these queues count as processed; if false, no offset is
     *     committed
     */
    synchronized CompletableFuture<Void> releaseRevokedQueues(boolean finished) {
        List<OwnedQueue> ended = ownedQueuesById.values().stream()
                .filter(hold -> hold.state == State.REVOKING)
                .toList();
        if (ended.isEmpty()) {
            return pendingQueueRelease;
        }
        List<CompletableFuture<?>> commits = new ArrayList<>();
        for (OwnedQueue hold : ended) {
            hold.state = State.COMMITTING;
            // Read the UUID first, so that it cannot be newer than the position.
            ByteString groupUuid = link.brokerGroupUuid(hold.queue.group());
            OptionalLong position = owner.stopQueue(hold.queue);
            if (finished && position.isPresent()) {
                commits.add(commit(hold.queue, position.getAsLong(), groupUuid));
            }
        }
        CompletableFuture<Void> committed = CompletableFuture.allOf(commits.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> releaseQueues(ended));
        pendingQueueRelease = CompletableFuture.allOf(pendingQueueRelease, committed);
        return pendingQueueRelease;
    }

    /**
     * Commits an offset, but sends no attempt after this consumer has lost the queue, for example during a long pause
     * of its process. Such an attempt could overwrite the offset of the next owner.
     */
    CompletableFuture<?> commitWhileOwned(QueueRef queue, long offset, ByteString groupUuid, Duration timeout) {
        OwnedQueue hold = ownedQueuesById.get(queue.queueId());
        BooleanSupplier lost = () -> hold == null || link.nanoTime() - leaseEndNanos >= 0 || !isStillOwned(hold);
        return offsets.commit(queue, offset, groupUuid, timeout, lost)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof CallFailure call && !call.isRejection() && lost.getAsBoolean()
                                ? new CallFailure(
                                        call.kind(),
                                        call.code(),
                                        "committing offset " + offset + " of " + queue
                                                + " ended, because this consumer no longer owns the queue: continue to poll")
                                : failure));
    }

    /** Commits the offset of a revoked queue. The future never fails. */
    private CompletableFuture<?> commit(QueueRef queue, long offset, ByteString groupUuid) {
        Duration left = Duration.ofNanos(Math.max(1, leaseEndNanos - link.nanoTime()));
        return commitWhileOwned(queue, offset, groupUuid, left).handle((done, failure) -> {
            if (failure != null) {
                log.warn(
                        "offset not committed: the next consumer will receive duplicates queue={} offset={} reason={}",
                        queue,
                        offset,
                        failure.getMessage());
            }
            return failure == null;
        });
    }

    private synchronized void releaseQueues(List<OwnedQueue> ended) {
        ended.stream().filter(this::isStillOwned).forEach(hold -> ownedQueuesById.remove(hold.queue.queueId()));
        if (!leavingGroup) {
            pollNow();
        }
    }

    /** Replaces the long poll in flight, so that the leader learns at once which queues this consumer holds. */
    private void pollNow() {
        if (call != null) {
            call.cancel();
            call = null;
        }
        pollAfter(0);
    }

    /** Releases the remaining queues and leaves, so that they are reassigned at once. The future never fails. */
    CompletableFuture<Boolean> leave(boolean finished) {
        startLeavingGroup();
        var _ = takeRevokedQueues();
        return releaseRevokedQueues(finished).thenCompose(done -> sendLeave()).handle((response, failure) -> {
            if (failure != null) {
                log.debug("{}: leaving the group failed reason={}", description, failure.getMessage());
            }
            return failure == null;
        });
    }

    private synchronized CompletableFuture<ShareQueuesResponse> sendLeave() {
        leftGroup = true;
        requestGeneration++;
        if (call != null) {
            call.cancel();
            call = null;
        }
        return send(buildRequest(Duration.ZERO).setLeaving(true), LEAVE_TIMEOUT);
    }

    /**
     * Drops all assigned queues if the leader has not responded for {@link #LEASE_DURATION}, because the leader is then about to
     * assign them to other members of the consumer group.
     */
    void checkLease() {
        if (link.nanoTime() - leaseEndNanos >= 0) {
            expireLease();
        }
    }

    private synchronized void expireLease() {
        if (leftGroup || ownedQueuesById.isEmpty() || link.nanoTime() - leaseEndNanos < 0) {
            return;
        }
        log.warn(
                "{}: queues are released, because {} queues={}",
                description,
                owner.wasPolledRecently()
                        ? "no leader has responded for " + LEASE_DURATION.toSeconds() + " s"
                        : "the application has not polled for too long",
                ownedQueuesById.keySet());
        for (OwnedQueue hold : ownedQueuesById.values()) {
            var _ = owner.stopQueue(hold.queue);
            if (hold.listenerNotified && (hold.state == State.ASSIGNED || hold.state == State.REASSIGNED)) {
                lostQueues.add(hold.queue);
            }
        }
        ownedQueuesById.clear();
        owner.onAssignmentChanged();
        pollNow();
    }

    /** Returns and clears the leader's latest rejection. Consecutive ones with the same reason are returned once. */
    synchronized Optional<CallFailure> takeUnreportedRejection() {
        Optional<CallFailure> found = Optional.ofNullable(unreportedRejection);
        unreportedRejection = null;
        return found;
    }
}
