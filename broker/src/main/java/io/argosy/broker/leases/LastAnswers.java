package io.argosy.broker.leases;

import io.argosy.wire.protocol.AttemptId;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * What each push consumer of a group got last of a topic. It has an answer once it asks again; if its connection ends
 * before that, the messages may never have reached it. Known for a whole term, also if the group goes on with another
 * {@link Subscription}. On the loop.
 */
public final class LastAnswers {

    /** What is acknowledged sooner is not told to have arrived. */
    private static final long ARRIVED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Until then the end of a connection is noticed: it is pinged once a minute, and has 20 s to answer. */
    private static final long END_NOTICED_NANOS = TimeUnit.SECONDS.toNanos(90);

    /** As many receives as our push consumer can have at a time. */
    private static final int POLLS_MAX = 64;

    /**
     * @param repeats the client asks again for what it did not get
     * @param way by which it left
     */
    private record Given(HandOut handOut, long sinceNanos, boolean repeats, Object way) {}

    private final EventLoop loop;
    private final InstantSource clock;
    /** Absent while the group goes elsewhere, or the topic changes. */
    private Optional<Subscription> subscription = Optional.empty();
    /** By client, and by its assignment. */
    private final Map<String, Map<Integer, Given>> unconfirmed = new HashMap<>();
    /** By client, and by the number of its receive. */
    private final Map<String, Map<Integer, AttemptId>> newest = new HashMap<>();
    /** What they have, and the log does not know it yet. */
    private final Deque<Given> arrived = new ArrayDeque<>();
    /** What to tell the next subscription of answers that may be lost. */
    private final List<Consumer<Subscription>> doubts = new ArrayList<>();

    /** Answers that have not left yet, by the request that they are for. Any thread. */
    private final Map<Long, HandOut> underWay = new ConcurrentHashMap<>();

    private boolean tells;

    LastAnswers(EventLoop loop, InstantSource clock) {
        this.loop = loop;
        this.clock = clock;
    }

    /** Notes the request of a consumer that numbers them. */
    public void came(String clientId, int poll, AttemptId attempt) {
        Map<Integer, AttemptId> known = newest.computeIfAbsent(clientId, first -> new HashMap<>());
        if (!isGivenUp(clientId, poll, attempt) && (known.containsKey(poll) || known.size() < POLLS_MAX)) {
            known.put(poll, attempt);
        }
    }

    /** Whether a later request has come: then nobody waits for the answer to this one. */
    public boolean isGivenUp(String clientId, int poll, AttemptId attempt) {
        AttemptId last = newest.getOrDefault(clientId, Map.of()).get(poll);
        return last != null && attempt.isBefore(last);
    }

    /** If the request came before, and that answer has not left, this one counts. */
    public void leaves(HandOut handOut) {
        if (handOut.attemptKey() != 0) {
            underWay.put(handOut.attemptKey(), handOut);
        }
    }

    /**
     * It has left, or will not. Any thread.
     *
     * @return false if another one is under way to the same request, or was: what is in both must not be taken back
     *     because of this one
     */
    public boolean isOver(HandOut handOut) {
        return handOut.attemptKey() == 0 || underWay.remove(handOut.attemptKey(), handOut);
    }

    void opened(Subscription opened) {
        subscription = Optional.of(opened);
        doubts.forEach(doubt -> doubt.accept(opened));
        doubts.clear();
        tellSoon();
    }

    void closed() {
        subscription = Optional.empty();
    }

    /**
     * To a consumer that renews automatically, and asks for more only once it has this.
     *
     * @param poll which of its assignments it is: each asks for itself
     * @param repeats it asks again for what it did not get
     */
    public void handedOut(String clientId, int poll, HandOut handOut, boolean repeats, Object way) {
        Given before = unconfirmed
                .computeIfAbsent(clientId, first -> new HashMap<>())
                .put(poll, new Given(handOut, loop.nanoTime(), repeats, way));
        // Two polls waited side by side, and the client has left one of them behind.
        if (before != null && !handOut.repeated() && wentAnotherWay(before, way)) {
            doubt(before);
        }
    }

    /**
     * The consumer asks again, so it has what it was given last, unless that came too late for it, or it asks for just
     * that.
     *
     * @param attemptKey of this request
     * @param askedNanos when it asked
     * @param apart whether the client's other receives have other numbers: else one of them proves nothing of the other
     * @param way by which it asks: if that is another one, the end of the first may not be noticed yet
     */
    public void asksAgain(String clientId, int poll, long attemptKey, long askedNanos, boolean apart, Object way) {
        Map<Integer, Given> last = unconfirmed.getOrDefault(clientId, Map.of());
        Given given = last.get(poll);
        if (given == null) {
            return;
        }
        if (given.handOut.attemptKey() == attemptKey) {
            given.handOut.late(); // If it does not get it now, its next request proves nothing.
            return;
        }
        if (!apart) {
            return;
        }
        last.remove(poll);
        if (given.handOut.isLate(askedNanos) || wentAnotherWay(given, way)) {
            doubt(given);
        } else {
            arrived.add(given);
            tellSoon();
        }
    }

    private void tellSoon() {
        if (!tells && !arrived.isEmpty()) {
            tells = true;
            loop.at(loop.nanoTime() + ARRIVED_NANOS, this::tellWhatArrived);
        }
    }

    /** The next leader must know it, for what takes so long: most messages are acknowledged before. */
    private void tellWhatArrived() {
        tells = false;
        if (subscription.isEmpty()) {
            return;
        }
        while (!arrived.isEmpty() && loop.nanoTime() - arrived.peekFirst().sinceNanos >= ARRIVED_NANOS) {
            subscription.get().held.arrived(arrived.pollFirst().handOut);
        }
        tellSoon();
    }

    /**
     * A connection of the client ended: perhaps its last answer with it.
     *
     * @return whether it had an answer
     */
    boolean disconnected(String clientId) {
        Map<Integer, Given> last =
                Optional.ofNullable(unconfirmed.remove(clientId)).orElse(Map.of());
        last.values().stream().filter(this::mayBeLostWithItsWay).forEach(this::doubt);
        return !last.isEmpty();
    }

    private boolean wentAnotherWay(Given given, Object way) {
        return !given.way.equals(way) && mayBeLostWithItsWay(given);
    }

    private boolean mayBeLostWithItsWay(Given given) {
        return !given.repeats && loop.nanoTime() - given.sinceNanos < END_NOTICED_NANOS;
    }

    /** The client has said goodbye, or fallen silent. */
    void gone(String clientId) {
        newest.remove(clientId);
    }

    private void doubt(Given given) {
        long sinceNanos = loop.nanoTime();
        Consumer<Subscription> doubt = known -> {
            long now = clock.millis(); // Maybe later, by another clock.
            long waitedMillis = TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - sinceNanos);
            known.held.follow(now);
            given.handOut.slices().forEach(slice -> known.held.doubt(slice, now - waitedMillis));
        };
        subscription.ifPresentOrElse(doubt, () -> doubts.add(doubt));
    }
}
