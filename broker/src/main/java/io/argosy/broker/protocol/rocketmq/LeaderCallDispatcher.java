package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.LeadershipView.View;
import io.argosy.broker.leader.core.SerialRunner;
import io.argosy.broker.protocol.rocketmq.RoutedCall.Attempt;
import io.argosy.broker.protocol.rocketmq.RoutedCall.State;
import io.argosy.proto.v2.Code;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.access.AuthenticationResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches the calls of one client connection to the leader, in arrival order (D16), except that receive calls go
 * last. If this replica is the leader, a call runs locally. Otherwise it is forwarded to the leader over a gRPC stream.
 * While there is no leader, calls wait in a queue.
 *
 * <p>Only {@link #dispatchQueuedCalls} dispatches calls: a {@link SerialRunner} runs the steps that {@link #nextDispatchAction} chooses, one at
 * a time. A call that must be retried (not leader, broken connection, leader change) returns to its original position
 * in the queue. Calls arrive, complete and are cancelled on different network threads, and each change is only a few
 * field writes. The class therefore uses a lock instead of an owner thread.
 */
final class LeaderCallDispatcher {

    private static final Logger log = LoggerFactory.getLogger(LeaderCallDispatcher.class);

    private final ClientCallRouter router;
    private final SerialRunner runner = new SerialRunner(this, this::nextDispatchAction);

    /** The queue of calls that wait to be dispatched to the leader, keyed by arrival order. */
    private final TreeMap<Long, RoutedCall> queuedCalls = new TreeMap<>();
    /** The newly queued calls, whose memory is not reserved yet. May include calls that have left the queue. */
    private final List<RoutedCall> callsWithoutReservedMemory = new ArrayList<>();
    /** The calls that this replica is executing as the leader. */
    private final Set<RoutedCall> localCalls = new LinkedHashSet<>();
    /** All unanswered receive calls, whether waiting or dispatched. */
    private final Set<RoutedCall> receiveCalls = new LinkedHashSet<>();
    /** The receive calls whose long poll must end now. */
    private final List<RoutedCall> receiveCallsToEnd = new ArrayList<>();

    private final ConsumerShutdownDetector shutdownDetector;

    private @Nullable RelayStream relay;
    private long nextSequence;
    private boolean closed;

    /** Whether the client has been told to connect to another replica. */
    private boolean redirectingClient;

    /** The term and leader at the last retry. Dispatching pauses until they change or the backoff ends. */
    private View leadershipAtBackoff = View.NONE;

    private long backoffEndNanos;
    private long backoffNanos;

    LeaderCallDispatcher(ClientCallRouter router) {
        this.router = router;
        this.shutdownDetector = new ConsumerShutdownDetector(router.timers(), this::endLongPollsEarly);
    }

    ConsumerShutdownDetector shutdownDetector() {
        return shutdownDetector;
    }

    void accept(IncomingCall call, AuthenticationResult identity, LeaderOnlyRpcMethod method) {
        RoutedCall routed;
        boolean admitted;
        synchronized (this) {
            if (closed) {
                return;
            }
            routed = new RoutedCall(call, identity, method, nextSequence++, router.nanoTime());
            admitted = routed.tryAcquireSendPermit(router);
            if (admitted) {
                queuedCalls.put(routed.sequence, routed);
                callsWithoutReservedMemory.add(routed);
                if (routed.isReceive()) {
                    receiveCalls.add(routed);
                }
            }
        }
        if (!admitted) {
            routed.rejectOverloaded(router);
            return;
        }
        call.onCancel(() -> abandon(routed, true));
        dispatchQueuedCalls();
    }

    /** Dispatches all calls that can be dispatched now. Call this after any change that may allow a dispatch. */
    void dispatchQueuedCalls() {
        runner.run();
    }

    /** Rejects calls from now on instead of letting them wait for a leader, because the client port has closed. */
    void startRedirecting() {
        synchronized (this) {
            redirectingClient = true;
        }
        dispatchQueuedCalls();
    }

    /** Closes the relay stream after the client connection has ended. gRPC has already cancelled the calls. */
    void close() {
        RelayStream open;
        synchronized (this) {
            closed = true;
            open = relay;
            relay = null;
        }
        if (open != null) {
            open.close("client connection closed");
        }
    }

    private Optional<Runnable> nextDispatchAction() {
        View view = router.leadership().view();
        Optional<Runnable> retry = requeueFromOldLeader(view).or(this::retryWithoutLongPoll);
        if (retry.isPresent()) {
            return retry;
        }
        if (queuedCalls.isEmpty() || closed) {
            callsWithoutReservedMemory.clear();
            return Optional.empty();
        }
        boolean paused = view.equals(leadershipAtBackoff) && router.nanoTime() - backoffEndNanos < 0;
        if (!paused && view.isLeader()) {
            return Optional.of(dispatchLocally());
        }
        if (!paused && view.leader().isPresent()) {
            if (relay == null) {
                RelayStream opened = router.newRelayStream(view.leader().get(), this);
                relay = opened;
                return Optional.of(opened::open);
            }
            if (relay.isReady()) {
                return Optional.of(dispatchTo(relay));
            }
        }
        boolean mustReject =
                redirectingClient && !view.isLeader() && view.leader().isEmpty();
        return mustReject ? Optional.of(rejectWaitingCalls()) : startLeaderWaits();
    }

    private Runnable dispatchLocally() {
        RoutedCall routed = takeFirstQueuedCall();
        Attempt attempt = new Attempt(routed);
        LocalResponseSink sink = new LocalResponseSink(this, attempt);
        attempt.localSink = sink;
        routed.attempt = attempt;
        localCalls.add(routed);
        return () -> {
            try {
                routed.method.handler().handle(routed.contextWithElapsedTime(router::nanoTime), routed.request(), sink);
            } catch (RuntimeException e) {
                log.error(
                        "leader request failed method={} clientId={}",
                        routed.call.method(),
                        routed.context.clientId(),
                        e);
                if (finish(attempt)) {
                    routed.call.reject(Code.INTERNAL_ERROR, "see the server's log");
                }
            }
        };
    }

    private Runnable dispatchTo(RelayStream stream) {
        RoutedCall routed = takeFirstQueuedCall();
        if (routed.isFetch() && routed.call.responseMemoryBudget().isFull()) {
            markDone(routed);
            return routed::rejectMemoryFull;
        }
        Attempt attempt = new Attempt(routed);
        routed.attempt = attempt;
        return () -> stream.send(attempt);
    }

    /** Oldest first, but receives and pulls go last, or a new leader would redeliver acknowledged messages. */
    private RoutedCall takeFirstQueuedCall() {
        RoutedCall routed = queuedCalls.firstEntry().getValue();
        if (routed.isFetch() && queuedCalls.size() > 1) {
            routed = queuedCalls.values().stream()
                    .filter(other -> !other.isFetch())
                    .findFirst()
                    .orElse(routed);
        }
        queuedCalls.remove(routed.sequence);
        endLeaderWait(routed);
        routed.state = State.DISPATCHED;
        return routed;
    }

    /** Rejects all waiting calls, so that the client retries them at another replica. */
    private Runnable rejectWaitingCalls() {
        List<RoutedCall> rejected = List.copyOf(queuedCalls.values());
        queuedCalls.clear();
        rejected.forEach(this::markDone);
        return () -> rejected.forEach(RoutedCall::rejectWithoutLeader);
    }

    /** Starts the timeout and reserves the memory of each call that must wait. Rejects those that do not fit. */
    private Optional<Runnable> startLeaderWaits() {
        List<RoutedCall> rejected = new ArrayList<>();
        for (RoutedCall routed : callsWithoutReservedMemory) {
            if (routed.state != State.WAITING || routed.memoryReserved) {
                continue;
            }
            if (!router.waitingCallBudget()
                    .forUser(routed.context.identity().user())
                    .tryReserve(routed.sizeBytes())) {
                queuedCalls.remove(routed.sequence);
                markDone(routed);
                rejected.add(routed);
                continue;
            }
            routed.memoryReserved = true;
            routed.retriedOrWaitedForLeader = true;
            long nowNanos = router.nanoTime();
            if (!routed.leaderWaitStarted) {
                routed.leaderWaitStarted = true;
                routed.leaderWaitDeadlineNanos = routed.waitDeadlineNanos(nowNanos, router.limits());
            }
            routed.leaderWaitTimer = router.timers()
                    .schedule(
                            Math.max(0, routed.leaderWaitDeadlineNanos - nowNanos), () -> onLeaderWaitTimeout(routed));
        }
        callsWithoutReservedMemory.clear();
        if (rejected.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(() -> rejected.forEach(routed -> {
            if (routed.outcomeUnknown) {
                routed.rejectOnLeaderTimeout();
            } else {
                routed.rejectLeaderWaitBufferFull();
            }
        }));
    }

    private void endLeaderWait(RoutedCall routed) {
        if (routed.memoryReserved) {
            routed.memoryReserved = false;
            router.waitingCallBudget().forUser(routed.context.identity().user()).release(routed.sizeBytes());
        }
        if (routed.leaderWaitTimer != null) {
            routed.leaderWaitTimer.cancel();
            routed.leaderWaitTimer = null;
        }
    }

    private void onLeaderWaitTimeout(RoutedCall routed) {
        synchronized (this) {
            if (routed.state != State.WAITING || router.nanoTime() - routed.leaderWaitDeadlineNanos < 0) {
                return;
            }
            queuedCalls.remove(routed.sequence);
            markDone(routed);
        }
        routed.rejectOnLeaderTimeout();
    }

    /**
     * Takes back the calls that were dispatched to a former leader, so that they can be retried. This waits until the
     * new leader is known, or the client has been told to reconnect elsewhere. Before that, the calls could not be
     * retried anywhere, and the former leader may still respond.
     */
    private Optional<Runnable> requeueFromOldLeader(View view) {
        if (!view.isLeader() && view.leader().isEmpty() && !redirectingClient) {
            return Optional.empty();
        }
        RelayStream left = relay;
        if (left != null && (view.isLeader() || !view.leader().equals(Optional.of(left.leader())))) {
            relay = null;
            return Optional.of(() -> left.close("another leader"));
        }
        if (!view.isLeader() && !localCalls.isEmpty()) {
            List<Attempt> abandoned = new ArrayList<>();
            for (RoutedCall routed : List.copyOf(localCalls)) {
                Attempt attempt = routed.attempt;
                // A call that is already sending its response has completed at the former leader, so let it finish.
                if (attempt != null && !routed.responding) {
                    abandoned.add(attempt);
                    requeue(attempt, true);
                }
            }
            if (!abandoned.isEmpty()) {
                return Optional.of(() -> abandoned.forEach(LeaderCallDispatcher::notifyAbandoned));
            }
        }
        return Optional.empty();
    }

    /** Abandons an attempt, and returns its call to the original position in the queue. */
    private void requeue(Attempt attempt, boolean outcomeUnknown) {
        RoutedCall routed = attempt.routed;
        attempt.abandoned = true;
        routed.attempt = null;
        localCalls.remove(routed);
        routed.state = State.WAITING;
        routed.retriedOrWaitedForLeader = true;
        if (outcomeUnknown) {
            routed.outcomeUnknown = true;
            // The call had reached a leader, so restart its timeout for waiting until a leader is available.
            routed.leaderWaitStarted = false;
        }
        queuedCalls.put(routed.sequence, routed);
        callsWithoutReservedMemory.add(routed);
    }

    /** Records that a response begins. Returns false if it must be dropped because the call ended or was retried. */
    synchronized boolean tryStartResponse(Attempt attempt) {
        if (attempt.routed.attempt != attempt) {
            return false;
        }
        attempt.routed.responding = true;
        return true;
    }

    /** Marks the call as complete. Returns false, and does nothing, if it has since ended or been retried. */
    synchronized boolean finish(Attempt attempt) {
        if (attempt.routed.attempt != attempt) {
            return false;
        }
        markDone(attempt.routed);
        return true;
    }

    /** Queues a call for a retry, because its replica was not the leader or does not know the outcome. */
    void onNotLeader(Attempt attempt, boolean outcomeUnknown) {
        synchronized (this) {
            if (attempt.routed.attempt != attempt) {
                return;
            }
            if (attempt.routed.responding) {
                throw new IllegalStateException("rejected after a partial response: " + attempt.routed.call.method());
            }
            requeue(attempt, outcomeUnknown);
            backOff();
        }
        dispatchQueuedCalls();
    }

    /** Handles the end of a relay stream: retries unanswered calls, and completes partly answered ones. */
    void onStreamEnded(RelayStream stream, Collection<Attempt> unanswered, boolean reachedLeader) {
        List<Attempt> partlyAnswered = new ArrayList<>();
        synchronized (this) {
            if (relay == stream) {
                relay = null;
                backOff();
            }
            for (Attempt attempt : unanswered) {
                if (attempt.routed.attempt != attempt) {
                    continue;
                }
                if (attempt.routed.responding) {
                    markDone(attempt.routed);
                    partlyAnswered.add(attempt);
                } else {
                    requeue(attempt, reachedLeader);
                }
            }
        }
        // Complete the partly answered calls normally, so that the client keeps the messages it has already received.
        partlyAnswered.forEach(attempt -> attempt.routed.call.complete());
        dispatchQueuedCalls();
    }

    /** Pauses dispatching, to avoid a busy loop while calls keep failing. A leadership change ends the pause. */
    private void backOff() {
        View view = router.leadership().view();
        long minNanos = router.limits().backoffMin().toNanos();
        long maxNanos = router.limits().backoffMax().toNanos();
        long nowNanos = router.nanoTime();
        if (!view.equals(leadershipAtBackoff)) {
            leadershipAtBackoff = view;
            backoffNanos = minNanos;
        } else if (nowNanos - backoffEndNanos >= 0) {
            boolean quietSince = nowNanos - backoffEndNanos > maxNanos;
            backoffNanos = quietSince ? minNanos : Math.min(maxNanos, 2 * backoffNanos);
        } else {
            return;
        }
        backoffEndNanos = nowNanos + backoffNanos;
        router.timers().schedule(backoffNanos, this::dispatchQueuedCalls);
    }

    /** Ends the client's long polls early, so that the leader responds with the messages it has now. */
    private void endLongPollsEarly(String client) {
        synchronized (this) {
            for (RoutedCall receive : receiveCalls) {
                if (receive.context.uniqueClientKey().equals(client) && receive.isRetriable()) {
                    receiveCallsToEnd.add(receive);
                }
            }
        }
        dispatchQueuedCalls();
    }

    /**
     * Ends long polls early: cancels their receive calls at the leader, and then retries them with no wait time. The
     * cancellations are sent first, so that the leader sees them before the retries.
     *
     * <p>The leader may respond with messages just as a call is cancelled. Those messages are not lost: the leader
     * recognizes the retry by its attempt ID and sends them again.
     */
    private Optional<Runnable> retryWithoutLongPoll() {
        List<Attempt> left = new ArrayList<>(receiveCallsToEnd.size());
        for (RoutedCall receive : receiveCallsToEnd) {
            Attempt attempt = receive.attempt;
            receive.longPollEndedEarly = true;
            receive.retriedOrWaitedForLeader = true;
            if (attempt != null && !receive.responding) {
                requeue(attempt, false);
                left.add(attempt);
            }
        }
        receiveCallsToEnd.clear();
        RelayStream stream = relay;
        return left.isEmpty()
                ? Optional.empty()
                : Optional.of(() -> left.forEach(attempt -> cancelAttempt(attempt, stream)));
    }

    /** Ends the selected receive calls without messages. */
    void endReceiveCalls(Predicate<IncomingCall> selected, String reason) {
        List<RoutedCall> open;
        synchronized (this) {
            open = List.copyOf(receiveCalls);
        }
        for (RoutedCall receive : open) {
            if (selected.test(receive.call) && abandon(receive, false)) {
                receive.call.reject(Code.MESSAGE_NOT_FOUND, reason);
            }
        }
    }

    /**
     * Stops routing a call and cancels it at the leader.
     *
     * @param alsoWhileAnswering whether to cancel the call even if its response has begun
     * @return false if the call was not cancelled, or had already ended
     */
    private boolean abandon(RoutedCall routed, boolean alsoWhileAnswering) {
        Attempt attempt;
        RelayStream stream;
        synchronized (this) {
            if (routed.state == State.DONE || (routed.responding && !alsoWhileAnswering)) {
                return false;
            }
            attempt = routed.attempt;
            stream = relay;
            queuedCalls.remove(routed.sequence);
            markDone(routed);
        }
        if (attempt != null) {
            attempt.abandoned = true;
            cancelAttempt(attempt, stream);
        }
        return true;
    }

    private static void cancelAttempt(Attempt attempt, @Nullable RelayStream stream) {
        notifyAbandoned(attempt);
        if (attempt.localSink == null && stream != null) {
            stream.cancel(attempt);
        }
    }

    private void markDone(RoutedCall routed) {
        routed.state = State.DONE;
        routed.releaseSendPermit(router);
        routed.attempt = null;
        localCalls.remove(routed);
        receiveCalls.remove(routed);
        endLeaderWait(routed);
    }

    private static void notifyAbandoned(Attempt attempt) {
        LocalResponseSink sink = attempt.localSink;
        if (sink != null) {
            sink.onAbandoned();
        }
    }
}
