package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.server.forwarding.HandleOrigin;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The messages of one group in one topic that were handed out and are not acknowledged: which receipt handles are good
 * for them, and what becomes of them. Each is a {@link Delivery}, and each attempt has an {@link End}.
 *
 * <p>Decisions take effect here at once and reach the log by the {@link Journal}, in the same order. Not thread-safe;
 * knows no thread and no clock.
 */
public final class HeldMessages {

    /** Of heap for each: here, and in what is applied. */
    public static final int BYTES = 300;

    /**
     * So often an attempt may end without that it counts: a message that ends each consumer in good order looks like a
     * good one.
     */
    private static final int EXCUSED_MAX = 5;

    /** So often an answer may get lost. */
    private static final int REPEATS_MAX = 5;

    /** For what follows, before the client is offered the same again. */
    private static final long NEVER_ARRIVED_MILLIS = 10_000;

    /** Less is no jump of a clock. */
    private static final long JUMP_MILLIS = 1_000;

    /** Where changes go to be replicated. */
    interface Journal {
        void record(QueueRef queue, ProgressChange change);
    }

    /** What becomes of messages that were handed out as often as they may be. */
    interface LastAttempts {

        boolean isLast(int attempt);

        /** The message is not delivered again; it stays leased until it is {@link #buried}. */
        void failed(QueueRef queue, long offset, Lease lease, String reason);
    }

    /** What chooses the next message for a consumer. */
    interface Chooser {

        void comesAgain(Delivery delivery);

        /** There may be something of the queue. */
        void look(LiveQueue queue);
    }

    /** What a receipt handle is worth. */
    public enum Verdict {
        VALID,
        /** Acknowledged before, with this handle or at least in its time. */
        ACKNOWLEDGED,
        /** Handed out again, its time is over, or of no message that was ever handed out. */
        INVALID
    }

    public final PushLeases pushLeases;

    private final String group;
    private final int topicId;
    private final int queueCount;
    private final boolean inOrder;
    private final long groupHash;
    private final HeldIndex index;
    private final Share ackedBytes;
    private final Share groupBytes;
    private final Journal journal;
    private final LastAttempts lastAttempts;
    private final Outage outage;
    private final ConsumersAtWork consumers;
    private final Chooser chooser;
    private final Map<Integer, LiveQueue> queues = new HashMap<>();

    private boolean closed;
    private long handlesFrom;
    /** From steady time to the time of day, as it was last. */
    private OptionalLong clockOffset = OptionalLong.empty();

    HeldMessages(
            String group,
            int topicId,
            int queueCount,
            boolean inOrder,
            WorkingMemory memory,
            Journal journal,
            LastAttempts lastAttempts,
            Outage outage,
            ConsumersAtWork consumers,
            Chooser chooser) {
        this.group = group;
        this.topicId = topicId;
        this.queueCount = queueCount;
        this.inOrder = inOrder;
        this.groupHash = HandleOrigin.hashOf(group);
        this.index = new HeldIndex(memory);
        this.ackedBytes = new Share(memory.of(WorkingMemory.Use.ACKNOWLEDGED_MESSAGES));
        this.groupBytes = new Share(memory.of(WorkingMemory.Use.MESSAGE_GROUPS));
        this.journal = journal;
        this.lastAttempts = lastAttempts;
        this.outage = outage;
        this.consumers = consumers;
        this.chooser = chooser;
        this.pushLeases = new PushLeases(this, index, consumers);
    }

    /** Takes over what is applied; before anything else. */
    LiveQueue open(int queueId, QueueProgress progress, long end) {
        LiveQueue queue =
                new LiveQueue(new QueueRef(group, topicId, queueId), progress, end, inOrder, groupBytes, consumers);
        queues.put(queueId, queue);
        progress.leases().forEach((offset, lease) -> goesOut(new Delivery(queue, offset, lease)));
        queue.groups.ifPresent(groups -> progress.leases().keySet().forEach(groups::given));
        countAcked(queue);
        return queue;
    }

    /** It is over: what was counted for it is free for others. */
    void close() {
        queues.values()
                .forEach(queue -> queue.deliveries.values().stream()
                        .filter(delivery -> delivery.state == Delivery.State.OUT)
                        .forEach(delivery -> consumers.givesBack(delivery.lease.clientId())));
        closed = true;
        index.close();
        ackedBytes.close();
        groupBytes.close();
    }

    Collection<LiveQueue> queues() {
        return queues.values();
    }

    LiveQueue queue(int queueId) {
        return queues.computeIfAbsent(
                queueId,
                id -> new LiveQueue(
                        new QueueRef(group, topicId, id), new QueueProgress(), 0, inOrder, groupBytes, consumers));
    }

    Optional<Delivery> find(int queueId, long offset) {
        return Optional.ofNullable(queue(queueId).deliveries.get(offset));
    }

    /** For views and tests. */
    public Optional<QueueProgress> progress(int queueId) {
        return Optional.ofNullable(queues.get(queueId)).map(queue -> queue.progress);
    }

    public int count() {
        return index.count();
    }

    /** Charges all memory of these messages to the user's share. */
    void chargeTo(String user) {
        index.chargeTo(user);
        ackedBytes.chargeTo(user);
        groupBytes.chargeTo(user);
    }

    /** Returns whether the memory for in-flight messages, or the user's share of it, is exhausted. */
    boolean isFull() {
        return index.isFull();
    }

    /** There is no memory to know more of what is acknowledged above messages that are not. */
    boolean knowsNoMore() {
        return ackedBytes.isFull();
    }

    public OptionalLong nextExpiryMillis() {
        return index.nextExpiryMillis();
    }

    /** Clients that hold messages for as long as they live. */
    public Set<String> autoRenewingClients() {
        return index.autoRenewingClients();
    }

    /**
     * The leader's clock may be set, once others tell it the right time: what consumers got from this leader is theirs
     * for as long as it was before. What earlier leaders said was by other clocks. Call it before a time by the clock
     * becomes that of a lease.
     *
     * @param nowMillis as the clock says
     */
    public void follow(long nowMillis) {
        long offset = nowMillis - consumers.steadyMillis();
        long jump = clockOffset.isEmpty() ? 0 : offset - clockOffset.getAsLong();
        clockOffset = OptionalLong.of(offset);
        if (Math.abs(jump) > JUMP_MILLIS) {
            for (Delivery known : index.inTheirTime(each -> consumers.isOfThisTerm(each.lease))) {
                lease(known, known.lease.visibleAt(known.lease.visibleAtMillis() + jump));
            }
        }
    }

    // ---- how attempts end

    /**
     * A consumer is done with the message, and did not acknowledge it.
     *
     * @param visibleAtMillis from then on another one can get it, if that was not the last attempt
     */
    private void ends(Delivery delivery, End end, long visibleAtMillis) {
        if (delivery.lease.isStale()) {
            staleEnds(delivery);
            return;
        }
        boolean counts = end.counts;
        if (!counts) {
            delivery.excused++;
            delivery.queue.poison.excused(delivery);
            counts = delivery.excused >= EXCUSED_MAX;
        }
        if (counts) {
            outage.failed(delivery.queue.ref.queueId(), delivery.offset, end);
            counts = !outage.waits();
        }
        delivery.end = end;
        delivery.doubted = false;
        if (!counts || visibleAtMillis != delivery.lease.visibleAtMillis()) {
            lease(delivery, delivery.lease.over(counts, visibleAtMillis));
        }
    }

    /** What was held until now comes again, or goes to the dead letters. */
    public void expire(long nowMillis) {
        follow(nowMillis);
        for (Optional<Delivery> next = index.firstOver(nowMillis);
                next.isPresent();
                next = index.firstOver(nowMillis)) {
            Delivery over = next.get();
            if (over.lease.isStale()) {
                staleEnds(over);
                continue;
            }
            if (!over.lease.clientId().isEmpty()) {
                ends(over, consumers.atItsTime(over), over.lease.visibleAtMillis());
            }
            if (lastAttempts.isLast(over.lease.attempt())) {
                isBack(over, Delivery.State.TO_LETTERS);
                lastAttempts.failed(over.queue.ref, over.offset, over.lease, over.end.reason());
            } else {
                comesAgain(over);
            }
        }
    }

    private void comesAgain(Delivery delivery) {
        isBack(delivery, Delivery.State.COMES_AGAIN);
        delivery.repeats = 0;
        delivery.queue.due.put(delivery.offset, delivery);
        delivery.queue.groups.ifPresent(groups -> groups.back(delivery.offset));
        chooser.comesAgain(delivery);
    }

    /** The consumer that had the message before the group went elsewhere is done with it: its message group goes on. */
    void staleEnds(Delivery delivery) {
        forget(delivery);
        if (delivery.lease.isSkipped()) {
            finish(delivery.queue, new ProgressChange.Acked(delivery.offset, 1));
        } else {
            comesAgain(lease(delivery.queue, delivery.offset, 1, delivery.lease.undone()));
        }
    }

    /** A client is gone: what it held becomes visible at the time, if it would not sooner. */
    void release(String clientId, long visibleAtMillis) {
        if (index.hasAutoRenewing(clientId)) {
            index.inTheirTime(known ->
                            known.lease.autoRenew() && known.lease.clientId().equals(clientId))
                    .forEach(known -> ends(
                            known,
                            consumers.atItsEnd(known),
                            Math.min(visibleAtMillis, known.lease.visibleAtMillis())));
        }
    }

    /** These messages did not leave: as if they had not been handed out. */
    public void undo(int queueId, long first, int count, Lease handedOut) {
        LiveQueue queue = queue(queueId);
        for (Delivery known :
                List.copyOf(queue.deliveries.subMap(first, first + count).values())) {
            if (known.lease.handleNonce() != handedOut.nonce()) {
                continue;
            }
            if (known.lease.isStale()) {
                staleEnds(known);
            } else {
                known.doubted = false;
                lease(known, handedOut.undone());
                comesAgain(known);
            }
        }
        chooser.look(queue);
    }

    // ---- answers that may be lost

    /**
     * The messages of the hand-out whose answer the client did not get, if it asks again with the same attempt id:
     * again, without counting an attempt. What was acknowledged or has expired since is left out. If the client wants
     * fewer by now, the rest is redelivered: at once after a simple consumer, and after 30 s after a push consumer.
     *
     * <p>Some clients take no message of the largest size, and would ask for it for ever: then it is as if one of the
     * messages had ended the client.
     */
    public HandOut again(Subscription.Claim claim, long nowMillis) {
        follow(nowMillis);
        HandOut handOut = new HandOut(true);
        List<Delivery> had = index.ofAttempt(claim.attemptKey()).stream()
                .filter(known -> known.lease.visibleAtMillis() > nowMillis)
                .toList();
        boolean arrivesNever = had.stream().anyMatch(known -> known.repeats >= REPEATS_MAX);
        End end = had.size() > 1 ? End.CONSUMER_ENDED_WITH_SEVERAL : End.CONSUMER_ENDED;
        for (Delivery known : had) {
            if (known.lease.isStale()) {
                staleEnds(known);
            } else if (arrivesNever) {
                ends(known, end, nowMillis + NEVER_ARRIVED_MILLIS);
            } else if (handOut.messages() < claim.messagesMax()) {
                known.doubted = false;
                Lease lease = known.lease.visibleAt(claim.visibleAtMillis());
                handOut.add(new HandOut.Slice(known.queue, known.offset, 1, lease));
            } else if (known.lease.autoRenew()) {
                // This request may be a delayed duplicate, and the consumer may already be working on the message.
                pushLeases.leftOut(new HandOut.Slice(known.queue, known.offset, 1, known.lease), nowMillis);
            } else {
                undo(known.queue.ref.queueId(), known.offset, 1, known.lease);
            }
        }
        handOut.slices().forEach(slice -> lease(slice.queue(), slice.first(), slice.count(), slice.lease()));
        return handOut;
    }

    /** Counts a response that {@link #again} made and that is now being sent. */
    public void repeated(HandOut handOut) {
        handOut.slices().forEach(slice -> of(slice).forEach(known -> known.repeats++));
    }

    /** Returns the messages of the slice that still have its lease. */
    List<Delivery> of(HandOut.Slice slice) {
        return queue(slice.queue().ref.queueId())
                .deliveries
                .subMap(slice.first(), slice.first() + slice.count())
                .values()
                .stream()
                .filter(known -> known.lease.handleNonce() == slice.lease().nonce())
                .toList();
    }

    /** Excuses the expiry of leases that an earlier leader gave to simple consumers, since its responses may be lost. */
    void doubtEarlierLeaders(long beganMillis) {
        index.inTheirTime(known -> !consumers.isOfThisTerm(known.lease)
                        && !known.lease.autoRenew()
                        && known.lease.visibleAtMillis() > beganMillis)
                .forEach(known -> known.doubted = true);
    }

    // ---- receipt handles

    /** Handles with a lower nonce are of an earlier group of the name, which was deleted. */
    void handlesFrom(long nonce) {
        handlesFrom = nonce;
    }

    public long groupHash() {
        return groupHash;
    }

    /**
     * As {@link #judge}, when a consumer uses the handle. If the group went elsewhere since, that tells that the
     * consumer is done with the message.
     */
    public Verdict use(ReceiptHandle handle, long nowMillis) {
        follow(nowMillis);
        Verdict verdict = judge(handle, nowMillis);
        if (verdict != Verdict.VALID && isOfThis(handle)) {
            find(handle.queueId(), handle.offset())
                    .filter(known -> known.lease.isStale() && known.lease.handleNonce() == handle.nonce())
                    .ifPresent(this::staleEnds);
        }
        return verdict;
    }

    boolean isOfThis(ReceiptHandle handle) {
        return handle.groupHash() == groupHash
                && handle.topicId() == topicId
                && handle.queueId() >= 0
                && handle.queueId() < queueCount
                && handle.nonce() >= handlesFrom;
    }

    /** Returns whether the handle names a message of this topic, and the group was not reset or deleted since. */
    private boolean isSinceLastReset(ReceiptHandle handle) {
        if (!isOfThis(handle)) {
            return false;
        }
        LiveQueue queue = queue(handle.queueId());
        return handle.nonce() >= queue.progress.handlesFrom() && handle.offset() >= 0 && handle.offset() < queue.end;
    }

    Verdict judge(ReceiptHandle handle, long nowMillis) {
        if (!isSinceLastReset(handle)) {
            return Verdict.INVALID;
        }
        LiveQueue queue = queue(handle.queueId());
        long offset = handle.offset();
        boolean inItsTime = handle.visibleAtMillis() > nowMillis;
        Optional<Lease> lease = queue.progress.lease(offset);
        if (queue.progress.isAcked(offset) || lease.filter(Lease::isSkipped).isPresent()) {
            return inItsTime ? Verdict.ACKNOWLEDGED : Verdict.INVALID;
        }
        if (lease.isPresent() && lease.get().nonce() == handle.nonce()) {
            return lease.get().visibleAtMillis() > nowMillis ? Verdict.VALID : Verdict.INVALID;
        }
        // The leader that handed out died before the hand-out reached the log: its handle is good all the same (D20),
        // until the message is handed out again. Not every hand-out counts as an attempt, but each has a higher number.
        boolean unheardOf = lease.map(Lease::nonce).orElse(0L) < handle.nonce();
        return unheardOf && inItsTime ? Verdict.VALID : Verdict.INVALID;
    }

    /**
     * Accepts the acknowledgement of a push consumer whose lease has expired. Without this, a consumer that is slower
     * than the acknowledgement timeout would get the same messages forever.
     *
     * @return false if the handle is not a push consumer's, or the group was reset or deleted since the delivery
     */
    public boolean ackLate(ReceiptHandle handle, long nowMillis) {
        if (!handle.autoRenew() || !isSinceLastReset(handle)) {
            return false;
        }
        Optional<Delivery> redelivered = find(handle.queueId(), handle.offset())
                .filter(known -> inOrder && known.state == Delivery.State.OUT && known.lease.isInWork(nowMillis));
        if (redelivered.isPresent()) {
            // The next message of the message group must wait until the second consumer has finished too.
            outage.succeeded();
            lease(redelivered.get(), redelivered.get().lease.stale(false));
        } else if (!queue(handle.queueId()).progress.isAcked(handle.offset())) {
            ack(handle);
        }
        return true;
    }

    // For those that are valid:

    public void ack(ReceiptHandle handle) {
        outage.succeeded();
        LiveQueue queue = queue(handle.queueId());
        find(handle.queueId(), handle.offset()).ifPresent(delivery -> {
            consumers.survived(delivery.lease.clientId(), delivery);
            forget(delivery);
        });
        finish(queue, new ProgressChange.Acked(handle.offset(), 1));
    }

    /** A client that renews automatically has failed with the message; {@link #changeVisibility} follows. */
    public void refused(ReceiptHandle handle) {
        outage.failed(handle.queueId(), handle.offset(), End.REFUSED);
    }

    /** If the attempt that the handle stands for fails, there is no other. */
    public boolean isLast(ReceiptHandle handle) {
        return lastAttempts.isLast(handle.attempt());
    }

    /**
     * A client that renews automatically refuses the message with this call; any other keeps it until then.
     *
     * @param freshNonce for the new handle, if the change makes the old one invalid: clients that renew automatically
     *     go on using the old one
     * @param failure why it refuses; kept if there is memory for it
     * @return the handle that is good from now on
     */
    public ReceiptHandle changeVisibility(
            ReceiptHandle handle, String clientId, long visibleAtMillis, long freshNonce, String failure) {
        boolean refused = handle.autoRenew();
        long nonce = refused ? handle.nonce() : freshNonce;
        String kept = refused && index.hasRoomForFailures() ? failure : "";
        int attempt = refused && outage.waits() ? handle.attempt() - 1 : handle.attempt();
        Delivery delivery = lease(
                queue(handle.queueId()),
                handle.offset(),
                1,
                new Lease(attempt, visibleAtMillis, nonce, refused ? "" : clientId, 0, Lease.Kind.TIMED, kept));
        delivery.end = End.REFUSED;
        delivery.doubted = false;
        consumers.survived(clientId, delivery);
        return new ReceiptHandle(
                groupHash,
                topicId,
                handle.queueId(),
                handle.offset(),
                handle.attempt(),
                nonce,
                visibleAtMillis,
                handle.autoRenew());
    }

    /** No other consumer gets the message until then. */
    public Lease keep(ReceiptHandle handle, String clientId, long visibleAtMillis) {
        Lease lease = new Lease(handle.attempt(), visibleAtMillis, handle.nonce(), clientId, 0, false);
        return lease(queue(handle.queueId()), handle.offset(), 1, lease).lease;
    }

    /** The message stays where it is until then, and the log knows that. */
    public void hold(ReceiptHandle handle, String clientId, long untilMillis) {
        boolean isHeld = find(handle.queueId(), handle.offset())
                .filter(known -> known.lease.nonce() == handle.nonce() && known.lease.visibleAtMillis() >= untilMillis)
                .isPresent();
        if (!isHeld) {
            keep(handle, clientId, untilMillis);
        }
    }

    // ---- messages that are moved

    /** Offsets below the given one that were handed out at least once and are not acknowledged, ascending. */
    public List<Long> attempted(int queueId, long below) {
        return queue(queueId).deliveries.headMap(below, false).values().stream()
                .filter(known -> known.lease.wasHeard() && !known.lease.isStale())
                .map(known -> known.offset)
                .toList();
    }

    /**
     * No consumer gets the message until then, because it is being moved. The one that has it may still acknowledge it.
     *
     * @return as it is leased now; empty if it is acknowledged
     */
    public Optional<Lease> reserve(int queueId, long offset, long visibleAtMillis) {
        Optional<Delivery> known = find(queueId, offset);
        known.filter(delivery -> delivery.state == Delivery.State.COMES_AGAIN)
                .ifPresent(delivery -> lease(delivery, delivery.lease.over(true, visibleAtMillis)));
        return known.map(delivery -> delivery.lease);
    }

    /**
     * As {@link #reserve}, also if the message was never delivered.
     *
     * @param freshNonce for that case
     */
    public Optional<Lease> takeAway(int queueId, long offset, long visibleAtMillis, long freshNonce) {
        LiveQueue queue = queue(queueId);
        if (queue.progress.isAcked(offset)) {
            return Optional.empty();
        }
        if (queue.progress.lease(offset).isEmpty()) {
            lease(queue, offset, 1, new Lease(0, visibleAtMillis, freshNonce, "", 0, false));
        }
        return reserve(queueId, offset, visibleAtMillis);
    }

    /** Another message of the message group, for which the rest of it waits. */
    public OptionalLong heldBeside(int queueId, long offset, int hash) {
        return queue(queueId)
                .groups
                .map(groups -> groups.heldBeside(offset, hash))
                .orElse(OptionalLong.empty());
    }

    /** The log says that the message is done with; nothing happens if it has another lease by now. */
    public void buried(int queueId, long offset, long nonce) {
        if (find(queueId, offset).filter(known -> known.lease.nonce() == nonce).isPresent()) {
            buried(queueId, offset);
        }
    }

    /** The same, unless the group has gone elsewhere since the handle was made. */
    public void settled(ReceiptHandle handle) {
        LiveQueue queue = queue(handle.queueId());
        if (handle.nonce() >= Math.max(handlesFrom, queue.progress.handlesFrom())) {
            outage.succeeded();
            buried(handle.queueId(), handle.offset());
        }
    }

    /** The log says that the message is finished, even if a consumer got it meanwhile. */
    public void buried(int queueId, long offset) {
        LiveQueue queue = queue(queueId);
        find(queueId, offset).ifPresent(delivery -> {
            forget(delivery);
            apply(queue, new ProgressChange.Acked(offset, 1));
        });
        chooser.look(queue);
    }

    /** Acknowledges a message that was redriven to another consumer group. It counts as neither success nor failure. */
    public void skip(int queueId, long offset) {
        LiveQueue queue = queue(queueId);
        if (!queue.progress.isAcked(offset)) {
            outage.trialUnused();
            find(queueId, offset).ifPresent(this::forget);
            finish(queue, new ProgressChange.Acked(offset, 1));
        }
    }

    /** The log does not have these messages any more: they will not be delivered. */
    public void lost(int queueId, long minOffset) {
        LiveQueue queue = queue(queueId);
        if (minOffset > queue.progress.base()) {
            List.copyOf(queue.deliveries.headMap(minOffset, false).values()).forEach(this::forget);
            finish(queue, new ProgressChange.Advanced(minOffset));
        }
    }

    // ---- changes

    /** Records that the group is done with messages, which may unblock their message groups. */
    private void finish(LiveQueue queue, ProgressChange done) {
        change(queue, done);
        chooser.look(queue);
    }

    void lease(Delivery delivery, Lease lease) {
        lease(delivery.queue, delivery.offset, 1, lease);
    }

    /** @return the last one */
    Delivery lease(LiveQueue queue, long first, int count, Lease lease) {
        Delivery last = null;
        for (long offset = first; offset < first + count; offset++) {
            last = queue.deliveries.get(offset);
            if (last == null) {
                last = new Delivery(queue, offset, lease);
            } else {
                takeOff(last);
                last.lease = lease;
            }
            goesOut(last);
        }
        change(queue, new ProgressChange.Leased(first, count, lease));
        return Objects.requireNonNull(last);
    }

    private void goesOut(Delivery delivery) {
        delivery.state = Delivery.State.OUT;
        delivery.heardNanos = consumers.nanoTime();
        delivery.queue.deliveries.put(delivery.offset, delivery);
        index.add(delivery);
        if (!closed) {
            consumers.takes(delivery.lease.clientId());
        }
    }

    /** No consumer has it any more. */
    private void isBack(Delivery delivery, Delivery.State state) {
        if (delivery.state == Delivery.State.OUT && !closed) {
            consumers.givesBack(delivery.lease.clientId());
        }
        index.over(delivery);
        delivery.state = state;
    }

    private void takeOff(Delivery delivery) {
        if (delivery.state == Delivery.State.OUT && !closed) {
            consumers.givesBack(delivery.lease.clientId());
        } else if (delivery.state == Delivery.State.COMES_AGAIN) {
            delivery.queue.due.remove(delivery.offset);
        }
        index.remove(delivery);
    }

    /** The group is done with it. */
    void forget(Delivery delivery) {
        takeOff(delivery);
        delivery.queue.deliveries.remove(delivery.offset);
        delivery.queue.poison.forget(delivery);
    }

    void change(LiveQueue queue, ProgressChange change) {
        apply(queue, change);
        journal.record(queue.ref, change);
    }

    private void apply(LiveQueue queue, ProgressChange change) {
        change.applyTo(queue.progress);
        countAcked(queue);
        queue.groups.ifPresent(groups -> {
            if (change instanceof ProgressChange.Acked acked) {
                groups.done(acked.first(), acked.first() + acked.count());
            } else if (change instanceof ProgressChange.Advanced advanced) {
                groups.done(0, advanced.offset());
            } else if (change instanceof ProgressChange.Leased given) {
                for (long offset = given.first(); offset < given.first() + given.count(); offset++) {
                    groups.given(offset);
                }
            }
        });
    }

    private void countAcked(LiveQueue queue) {
        ackedBytes.take(queue.progress.ackedBytes() - queue.ackedBytes);
        queue.ackedBytes = queue.progress.ackedBytes();
    }
}
