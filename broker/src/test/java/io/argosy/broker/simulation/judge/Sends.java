package io.argosy.broker.simulation.judge;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Messages from their producers to their place in a queue. Times are the true ones, in milliseconds. */
final class Sends {

    /** A commit can be repeated for 10 minutes. The margin covers the time until its first response. */
    private static final long COMMIT_REMEMBERED_MILLIS = 590_000;

    /** Clocks may be wrong by so much, and no promise is broken: docs/operate/troubleshooting.md#a-clock-is-wrong. */
    private static final long CLOCK_MILLIS = 5_000;

    /** Where a message stands; the first replica that applied it said so. */
    record Place(String topic, int queue, long offset, long sinceMillis) {
        String queueName() {
            return topic + "/" + queue;
        }
    }

    /** What a producer knows of an end or a recall that it asked for. */
    enum Wish {
        NONE,
        ASKED,
        GRANTED,
        DENIED
    }

    static final class Fate {
        final Sent sent;
        /** By queue: messages of the same producer that were stored there before this one was sent. */
        final Map<String, Long> after;
        /** In the same request, in front of this one. */
        Optional<Fate> before = Optional.empty();

        boolean stored;
        boolean refused;
        Optional<Place> place = Optional.empty();
        /** The place that the producer's response names. A redrive changes only {@link #place}. */
        Optional<Place> firstPlace = Optional.empty();

        Wish commit = Wish.NONE;
        /** The time at which a commit was first granted. */
        long committedMillis;

        Wish rollback = Wish.NONE;
        Wish recall = Wish.NONE;

        Fate(Sent sent, Map<String, Long> after) {
            this.sent = sent;
            this.after = after;
        }

        boolean isOpen() {
            return sent.half() && commit == Wish.NONE && rollback == Wish.NONE;
        }

        boolean waits() {
            return sent.half() || sent.dueMillis() > 0;
        }
    }

    private final Map<String, Fate> fates = new LinkedHashMap<>();
    private final Map<String, Map<String, Long>> storedBy = new HashMap<>();

    Fate of(String id) {
        Fate fate = fates.get(id);
        if (fate == null) {
            throw new Broken(Rule.DONE, id, id + " was never sent");
        }
        return fate;
    }

    boolean contains(String id) {
        return fates.containsKey(id);
    }

    Iterable<Fate> all() {
        return fates.values();
    }

    /** Returns the number of delayed and transactional messages that were sent to the topic and are in no queue. */
    long waitingIn(String topic) {
        return fates.values().stream()
                .filter(fate -> fate.sent.topic().equals(topic) && fate.waits() && fate.place.isEmpty())
                .count();
    }

    void sends(Sent sent) {
        fates.put(sent.id(), new Fate(sent, Map.copyOf(storedBy.getOrDefault(sent.producer(), Map.of()))));
    }

    /** Both are in one request. */
    void follows(String id, String before) {
        of(id).before = Optional.of(of(before));
    }

    /** The producer hears that it is stored. */
    void stored(String id, long offset) {
        Fate fate = of(id);
        fate.stored = true;
        if (fate.waits()) {
            return;
        }
        if (fate.firstPlace.isEmpty() || fate.firstPlace.get().offset() != offset) {
            throw new Broken(
                    Rule.PLACE,
                    id,
                    id + " is acknowledged at offset " + offset + ", and "
                            + fate.firstPlace
                                    .map(at -> "stands at " + at.offset())
                                    .orElse("stands nowhere"));
        }
        Place at = fate.firstPlace.get();
        storedBy.computeIfAbsent(fate.sent.producer(), name -> new HashMap<>())
                .merge(at.queueName(), at.offset(), Math::max);
    }

    /** The producer hears that nothing happened, and none of its tries may have had an effect. */
    void refused(String id) {
        Fate fate = of(id);
        fate.refused = true;
        requireNotRefused(fate);
    }

    private static void requireNotRefused(Fate fate) {
        if (fate.refused && fate.place.isPresent()) {
            throw new Broken(Rule.REFUSED, fate.sent.id(), fate.sent.id() + " was refused and stands in the queue");
        }
    }

    /** It was a dead letter, and gets another place. */
    void comesBack(String id) {
        of(id).place = Optional.empty();
    }

    void stands(long now, String id, String topic, int queue, long offset) {
        Fate fate = of(id);
        Place at = new Place(topic, queue, offset, now);
        if (fate.place.isPresent()) {
            throw new Broken(
                    fate.waits() ? Rule.NOT_EARLY : Rule.ONCE,
                    id,
                    id + " stands twice: at " + fate.place.get().offset() + " and at " + offset + " of "
                            + at.queueName());
        }
        fate.place = Optional.of(at);
        fate.firstPlace = fate.firstPlace.or(() -> Optional.of(at));
        requireNotRefused(fate);
        if (now < fate.sent.dueMillis() - CLOCK_MILLIS) {
            throw new Broken(
                    Rule.NOT_EARLY, id, id + " is delivered " + (fate.sent.dueMillis() - now) + " ms before its time");
        }
        if (fate.recall == Wish.GRANTED) {
            throw new Broken(Rule.DELIVERED_LATER, id, id + " was recalled and is delivered");
        }
        if (fate.sent.half() && (fate.commit == Wish.NONE || fate.rollback == Wish.GRANTED)) {
            throw new Broken(
                    Rule.COMMITTED,
                    id,
                    id + " is delivered, but its transaction was "
                            + (fate.commit == Wish.NONE ? "never committed" : "rolled back"));
        }
        Long before = fate.after.get(at.queueName());
        if (before != null && before > offset && !fate.waits()) {
            throw new Broken(
                    Rule.SENT_IN_ORDER,
                    id,
                    id + " stands at " + offset + " of " + at.queueName() + ", before what " + fate.sent.producer()
                            + " had sent earlier, at " + before);
        }
        // Messages of a request and a queue are one entry: what was in front stands already.
        for (Optional<Fate> first = fate.before; first.isPresent(); first = first.get().before) {
            Fate missing = first.get();
            if (missing.place.isEmpty()
                    && missing.sent.messageGroup().equals(fate.sent.messageGroup())
                    && !fate.sent.messageGroup().isEmpty()) {
                throw new Broken(
                        Rule.SENT_IN_ORDER,
                        id,
                        id + " stands before " + missing.sent.id() + ", in front of it in its request");
            }
        }
    }

    /** @param begin of the queue: what is older may be gone */
    void pulled(String reader, String queueName, long from, List<String> ids, long next, long begin) {
        List<String> there = fates.values().stream()
                .filter(fate -> fate.place
                        .filter(at -> at.queueName().equals(queueName) && at.offset() >= from && at.offset() < next)
                        .isPresent())
                .sorted(Comparator.comparingLong(
                        fate -> fate.place.orElseThrow().offset()))
                .filter(fate ->
                        ids.contains(fate.sent.id()) || fate.place.orElseThrow().offset() >= begin)
                .map(fate -> fate.sent.id())
                .toList();
        if (!there.equals(ids) || next < from) {
            throw new Broken(
                    Rule.PULLED,
                    ids.isEmpty() ? there.stream().findFirst().orElse("") : ids.get(0),
                    reader + " pulls " + ids + " from " + queueName + " and goes on from " + from + " at " + next
                            + ", where " + there + " stand");
        }
    }

    void asksToEnd(String id, boolean commit) {
        Fate fate = of(id);
        if (commit && fate.commit == Wish.NONE) {
            fate.commit = Wish.ASKED;
        } else if (!commit && fate.rollback == Wish.NONE) {
            fate.rollback = Wish.ASKED;
        }
    }

    /** @param granted it was, or it is told that the other end holds */
    void ended(long now, String id, boolean commit, boolean granted) {
        Fate fate = of(id);
        if (commit && fate.commit != Wish.GRANTED) {
            fate.committedMillis = now;
        } else if (commit && !granted && now - fate.committedMillis > COMMIT_REMEMBERED_MILLIS) {
            return;
        }
        Wish other = commit ? fate.rollback : fate.commit;
        if (granted && other == Wish.GRANTED) {
            throw new Broken(Rule.ENDED, id, id + " is told to be both committed and rolled back");
        }
        if (!granted && other == Wish.NONE) {
            throw new Broken(
                    Rule.ENDED,
                    id,
                    "the " + (commit ? "commit" : "rollback") + " of " + id + " is refused for no reason");
        }
        if (commit) {
            fate.commit = granted ? Wish.GRANTED : Wish.DENIED;
        } else {
            fate.rollback = granted ? Wish.GRANTED : Wish.DENIED;
        }
        if (!commit && granted && fate.place.isPresent()) {
            throw new Broken(Rule.COMMITTED, id, id + " was rolled back and stands in its queue");
        }
    }

    void asksForRecall(String id) {
        of(id).recall = Wish.ASKED;
    }

    /** @param granted false if it was delivered already */
    void recalled(long now, String id, boolean granted) {
        Fate fate = of(id);
        if (granted ? fate.place.isPresent() : now < fate.sent.dueMillis() - CLOCK_MILLIS) {
            throw new Broken(
                    Rule.DELIVERED_LATER,
                    id,
                    id + (granted ? " is delivered and recalled" : " is told to be delivered, long before its time"));
        }
        fate.recall = granted ? Wish.GRANTED : Wish.DENIED;
    }

    /** Faults are over, and there was time enough for everything. */
    void finish() {
        for (Fate fate : fates.values()) {
            if (fate.stored && fate.isOpen()) {
                throw new Broken(
                        Rule.ASKED, fate.sent.id(), "no producer is asked about the transaction of " + fate.sent.id());
            }
            boolean must = fate.stored
                    && fate.place.isEmpty()
                    && (fate.sent.half()
                            ? fate.commit == Wish.GRANTED
                            : fate.recall == Wish.NONE || fate.recall == Wish.DENIED);
            if (must) {
                throw new Broken(
                        fate.sent.half() ? Rule.ENDED : fate.waits() ? Rule.DELIVERED_LATER : Rule.PLACE,
                        fate.sent.id(),
                        fate.sent.id() + " was acknowledged and stands nowhere");
            }
        }
    }
}
