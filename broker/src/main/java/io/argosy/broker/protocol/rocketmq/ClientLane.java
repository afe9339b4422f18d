package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.Leadership.View;
import io.argosy.broker.leader.core.Steps;
import io.argosy.broker.protocol.rocketmq.RoutedCall.Attempt;
import io.argosy.broker.protocol.rocketmq.RoutedCall.State;
import io.argosy.proto.v2.Code;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.access.Identity;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader calls of one client connection, handed to the leader in order of arrival (D16), receives last: here if
 * this replica leads, else over a relay stream; held while there is no leader.
 *
 * <p>For maintainers. {@link #drain} is the only place that hands calls on, in {@link Steps} that {@link #nextStep}
 * decides. A call that comes back (not leader, connection broken, another leader now) goes to its old place among those
 * that wait. A lock and not a queue with an owner thread, because calls arrive, are answered and are cancelled on
 * different network threads, and each change is a few field writes.
 */
final class ClientLane {

    private static final Logger log = LoggerFactory.getLogger(ClientLane.class);

    private final Router router;
    private final Steps steps = new Steps(this, this::nextStep);

    /** By arrival. */
    private final TreeMap<Long, RoutedCall> waiting = new TreeMap<>();
    /** Calls among the waiting ones that do not count as held yet; may name others, which are skipped. */
    private final List<RoutedCall> notHeldYet = new ArrayList<>();
    /** At this replica as the leader. */
    private final Set<RoutedCall> local = new LinkedHashSet<>();
    /** Receives without an answer, wherever they are. */
    private final Set<RoutedCall> receives = new LinkedHashSet<>();
    /** Receives that must not wait for messages any longer. */
    private final List<RoutedCall> hurried = new ArrayList<>();

    private final ClosingConsumers closingConsumers;

    private @Nullable RelayStream relay;
    private long sequences;
    private boolean closed;

    /** The client has been told to connect to another replica. */
    private boolean leaving;

    /** After a refusal by a leader: nothing is tried again while that one seems to lead, until the pause is over. */
    private View pausedFor = View.NONE;

    private long pauseEndNanos;
    private long pauseNanos;

    ClientLane(Router router) {
        this.router = router;
        this.closingConsumers = new ClosingConsumers(router.timers(), this::hurryReceives);
    }

    ClosingConsumers closingConsumers() {
        return closingConsumers;
    }

    void accept(IncomingCall call, Identity identity, ClientCall method) {
        RoutedCall routed;
        synchronized (this) {
            if (closed) {
                return;
            }
            routed = new RoutedCall(call, identity, method, sequences++, router.nanoTime());
            waiting.put(routed.sequence, routed);
            notHeldYet.add(routed);
            if (routed.receives()) {
                receives.add(routed);
            }
        }
        call.onCancel(() -> clientGone(routed));
        drain();
    }

    /** Hands on what can be handed on now. Call after anything that may have made that possible. */
    void drain() {
        steps.take();
    }

    /** The client port has closed: without a leader, calls are not held any longer. */
    void leave() {
        synchronized (this) {
            leaving = true;
        }
        drain();
    }

    /** The connection has ended; gRPC has cancelled its calls before. */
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

    private Optional<Runnable> nextStep() {
        View view = router.leadership().view();
        Optional<Runnable> leavingLeader = leaveOldLeader(view);
        if (leavingLeader.isPresent()) {
            return leavingLeader;
        }
        Optional<Runnable> askingAgain = askAgain();
        if (askingAgain.isPresent()) {
            return askingAgain;
        }
        if (waiting.isEmpty() || closed) {
            notHeldYet.clear();
            return Optional.empty();
        }
        boolean paused = view.equals(pausedFor) && router.nanoTime() - pauseEndNanos < 0;
        if (!paused && view.self()) {
            return Optional.of(handOverHere());
        }
        if (!paused && view.leader().isPresent()) {
            if (relay == null) {
                RelayStream opened = router.relayTo(view.leader().get(), this);
                relay = opened;
                return Optional.of(opened::open);
            }
            if (relay.ready()) {
                return Optional.of(handOverTo(relay));
            }
        }
        boolean sentAway = leaving && !view.self() && view.leader().isEmpty();
        return sentAway ? Optional.of(sendAway()) : hold();
    }

    private Runnable handOverHere() {
        RoutedCall routed = takeFirst();
        Attempt attempt = new Attempt(routed);
        LocalSink sink = new LocalSink(this, attempt);
        attempt.local = sink;
        routed.attempt = attempt;
        local.add(routed);
        return () -> {
            try {
                routed.method.answers().handle(routed.contextAt(router::nanoTime), routed.request(), sink);
            } catch (RuntimeException e) {
                log.error(
                        "leader request failed method={} clientId={}",
                        routed.call.method(),
                        routed.context.clientId(),
                        e);
                if (finish(attempt)) {
                    routed.call.refuse(Code.INTERNAL_ERROR, "see the server's log");
                }
            }
        };
    }

    private Runnable handOverTo(RelayStream stream) {
        RoutedCall routed = takeFirst();
        if (routed.fetches() && routed.call.answerMemory().isFull()) {
            done(routed);
            return routed::answerUnread;
        }
        Attempt attempt = new Attempt(routed);
        routed.attempt = attempt;
        return () -> stream.send(attempt);
    }

    /**
     * By arrival, but receives after all others: a new leader that does not know yet what the client acknowledges would
     * give it the same messages again.
     */
    private RoutedCall takeFirst() {
        RoutedCall routed = waiting.firstEntry().getValue();
        if (routed.fetches() && waiting.size() > 1) {
            routed = waiting.values().stream()
                    .filter(other -> !other.fetches())
                    .findFirst()
                    .orElse(routed);
        }
        waiting.remove(routed.sequence);
        endHold(routed);
        routed.state = State.DISPATCHED;
        return routed;
    }

    /** Ends all that waits; its client repeats it at another replica. */
    private Runnable sendAway() {
        List<RoutedCall> refused = List.copyOf(waiting.values());
        waiting.clear();
        refused.forEach(this::done);
        return () -> refused.forEach(RoutedCall::answerElsewhere);
    }

    /** Counts what waits as held from now on. */
    private Optional<Runnable> hold() {
        List<RoutedCall> refused = new ArrayList<>();
        for (RoutedCall routed : notHeldYet) {
            if (routed.state != State.WAITING || routed.holding) {
                continue;
            }
            if (!router.heldBytes().of(routed.context.identity().user()).take(routed.sizeBytes())) {
                waiting.remove(routed.sequence);
                done(routed);
                refused.add(routed);
                continue;
            }
            routed.holding = true;
            routed.delayed = true;
            long nowNanos = router.nanoTime();
            if (!routed.holdBegun) {
                routed.holdBegun = true;
                routed.holdUntilNanos = routed.holdEndNanos(nowNanos, router.limits());
            }
            routed.holdTimer =
                    router.timers().schedule(Math.max(0, routed.holdUntilNanos - nowNanos), () -> holdOver(routed));
        }
        notHeldYet.clear();
        if (refused.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(() -> refused.forEach(routed -> {
            if (routed.outcomeUnknown) {
                routed.answerHoldOver();
            } else {
                routed.answerNoRoom();
            }
        }));
    }

    private void endHold(RoutedCall routed) {
        if (routed.holding) {
            routed.holding = false;
            router.heldBytes().of(routed.context.identity().user()).giveBack(routed.sizeBytes());
        }
        if (routed.holdTimer != null) {
            routed.holdTimer.cancel();
            routed.holdTimer = null;
        }
    }

    private void holdOver(RoutedCall routed) {
        synchronized (this) {
            if (routed.state != State.WAITING || router.nanoTime() - routed.holdUntilNanos < 0) {
                return;
            }
            waiting.remove(routed.sequence);
            done(routed);
        }
        routed.answerHoldOver();
    }

    /**
     * Takes calls back from a replica that does not lead any more, once the new leader is known. Before that there is
     * no other replica to send them to, and the old leader may still answer; unless the client asks another replica
     * anyway.
     */
    private Optional<Runnable> leaveOldLeader(View view) {
        if (!view.self() && view.leader().isEmpty() && !leaving) {
            return Optional.empty();
        }
        RelayStream left = relay;
        if (left != null && (view.self() || !view.leader().equals(Optional.of(left.leader())))) {
            relay = null;
            return Optional.of(() -> left.close("another leader"));
        }
        if (!view.self() && !local.isEmpty()) {
            List<Attempt> abandoned = new ArrayList<>();
            for (RoutedCall routed : List.copyOf(local)) {
                Attempt attempt = routed.attempt;
                // What is being answered is complete as far as the old leader was concerned: let it finish.
                if (attempt != null && !routed.answering) {
                    abandoned.add(attempt);
                    takeBack(attempt, true);
                }
            }
            if (!abandoned.isEmpty()) {
                return Optional.of(() -> abandoned.forEach(ClientLane::tellAbandoned));
            }
        }
        return Optional.empty();
    }

    /** The attempt came to nothing; the call waits again, at its old place. */
    private void takeBack(Attempt attempt, boolean outcomeUnknown) {
        RoutedCall routed = attempt.routed;
        attempt.abandoned = true;
        routed.attempt = null;
        local.remove(routed);
        routed.state = State.WAITING;
        routed.delayed = true;
        if (outcomeUnknown) {
            routed.outcomeUnknown = true;
            // It had found a leader: what follows is a new wait.
            routed.holdBegun = false;
        }
        waiting.put(routed.sequence, routed);
        notHeldYet.add(routed);
    }

    /** @return false if the call has moved on and the answer is to be dropped */
    synchronized boolean beginAnswer(Attempt attempt) {
        if (attempt.routed.attempt != attempt) {
            return false;
        }
        attempt.routed.answering = true;
        return true;
    }

    /** As {@link #beginAnswer}, for the end of the answer. */
    synchronized boolean finish(Attempt attempt) {
        if (attempt.routed.attempt != attempt) {
            return false;
        }
        done(attempt.routed);
        return true;
    }

    /** The replica did not carry out the call, or may have done so; the call goes to the next leader. */
    void bounced(Attempt attempt, boolean outcomeUnknown) {
        synchronized (this) {
            if (attempt.routed.attempt != attempt) {
                return;
            }
            if (attempt.routed.answering) {
                throw new IllegalStateException("rejected after a partial response: " + attempt.routed.call.method());
            }
            takeBack(attempt, outcomeUnknown);
            pause();
        }
        drain();
    }

    /** The stream is gone, and with it whatever it carried. */
    void streamEnded(RelayStream stream, Collection<Attempt> unanswered, boolean reachedLeader) {
        List<Attempt> cut = new ArrayList<>();
        synchronized (this) {
            if (relay == stream) {
                relay = null;
                pause();
            }
            for (Attempt attempt : unanswered) {
                if (attempt.routed.attempt != attempt) {
                    continue;
                }
                if (attempt.routed.answering) {
                    done(attempt.routed);
                    cut.add(attempt);
                } else {
                    takeBack(attempt, reachedLeader);
                }
            }
        }
        // The client keeps the messages that it has got.
        cut.forEach(attempt -> attempt.routed.call.complete());
        drain();
    }

    /** Against a busy loop with a leader that refuses; a change of the view ends it. */
    private void pause() {
        View view = router.leadership().view();
        long minNanos = router.limits().pauseMin().toNanos();
        long maxNanos = router.limits().pauseMax().toNanos();
        long nowNanos = router.nanoTime();
        if (!view.equals(pausedFor)) {
            pausedFor = view;
            pauseNanos = minNanos;
        } else if (nowNanos - pauseEndNanos >= 0) {
            boolean quietSince = nowNanos - pauseEndNanos > maxNanos;
            pauseNanos = quietSince ? minNanos : Math.min(maxNanos, 2 * pauseNanos);
        } else {
            return;
        }
        pauseEndNanos = nowNanos + pauseNanos;
        router.timers().schedule(pauseNanos, this::drain);
    }

    /** The leader says now what it has for the client, instead of waiting for messages. */
    private void hurryReceives(String client) {
        synchronized (this) {
            for (RoutedCall receive : receives) {
                if (receive.context.client().equals(client) && receive.mayBeAskedAgain()) {
                    hurried.add(receive);
                }
            }
        }
        drain();
    }

    /**
     * Takes hurried receives back from the leader, to ask it once more. If it answers at this moment, that answer comes
     * again: the leader knows the receive by its attempt id. A step of its own, so that it hears of the end of the
     * first attempt before it gets the second one.
     */
    private Optional<Runnable> askAgain() {
        List<Attempt> left = new ArrayList<>(hurried.size());
        for (RoutedCall receive : hurried) {
            Attempt attempt = receive.attempt;
            receive.waitsNoLonger = true;
            receive.delayed = true;
            if (attempt != null && !receive.answering) {
                takeBack(attempt, false);
                left.add(attempt);
            }
        }
        hurried.clear();
        RelayStream stream = relay;
        return left.isEmpty()
                ? Optional.empty()
                : Optional.of(() -> left.forEach(attempt -> tellLeft(attempt, stream)));
    }

    /**
     * The client has said goodbye: nothing that is on its way to it counts, and it may wait for the end of its calls.
     */
    void endReceives(String client) {
        List<RoutedCall> open;
        synchronized (this) {
            open = receives.stream()
                    .filter(receive -> receive.context.client().equals(client))
                    .toList();
        }
        for (RoutedCall receive : open) {
            if (abandon(receive, false)) {
                receive.call.refuse(Code.MESSAGE_NOT_FOUND, "the client has terminated");
            }
        }
    }

    private void clientGone(RoutedCall routed) {
        abandon(routed, true);
    }

    /** @return false if the call is over, or is being answered and that counts */
    private boolean abandon(RoutedCall routed, boolean alsoWhileAnswering) {
        Attempt attempt;
        RelayStream stream;
        synchronized (this) {
            if (routed.state == State.DONE || (routed.answering && !alsoWhileAnswering)) {
                return false;
            }
            attempt = routed.attempt;
            stream = relay;
            waiting.remove(routed.sequence);
            done(routed);
        }
        if (attempt != null) {
            attempt.abandoned = true;
            tellLeft(attempt, stream);
        }
        return true;
    }

    private static void tellLeft(Attempt attempt, @Nullable RelayStream stream) {
        tellAbandoned(attempt);
        if (attempt.local == null && stream != null) {
            stream.cancel(attempt);
        }
    }

    private void done(RoutedCall routed) {
        routed.state = State.DONE;
        routed.attempt = null;
        local.remove(routed);
        receives.remove(routed);
        endHold(routed);
    }

    private static void tellAbandoned(Attempt attempt) {
        LocalSink sink = attempt.local;
        if (sink != null) {
            sink.abandoned();
        }
    }
}
