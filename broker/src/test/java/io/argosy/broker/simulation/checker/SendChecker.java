package io.argosy.broker.simulation.checker;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Checks messages from their send until they are in a queue. Times are milliseconds without clock skew. */
final class SendChecker {

    /** A commit can be repeated for 10 minutes. The margin covers the time until its first response. */
    private static final long COMMIT_RETRY_WINDOW_MILLIS = 590_000;

    /** The tolerated clock skew: docs/operate/troubleshooting.md#a-clock-is-wrong. */
    static final long CLOCK_SKEW_MILLIS = 5_000;

    /** The position of a message, as reported by the first replica that applied it. */
    record Position(String topic, int queue, long offset, long enqueuedMillis) {
        String queueName() {
            return topic + "/" + queue;
        }
    }

    /** The producer's view of a commit, rollback or recall. */
    enum RequestState {
        NONE,
        ASKED,
        GRANTED,
        DENIED
    }

    static final class SendRecord {
        final SentMessage sent;
        /** By queue: messages of the same producer that were stored there before this one was sent. */
        final Map<String, Long> producerPreviousOffsetsByQueue;

        Optional<SendRecord> previousMessageInRequest = Optional.empty();

        boolean stored;
        boolean rejected;
        /** Every consumer group had acknowledged it when a lack of space replaced such messages by gaps. */
        boolean mayBeRemoved;

        Optional<Position> position = Optional.empty();
        /** The position in the producer's response. A redrive changes only {@link #position}. */
        Optional<Position> firstPosition = Optional.empty();

        RequestState commitState = RequestState.NONE;
        /** The time at which a commit was first granted. */
        long committedMillis;

        RequestState rollbackState = RequestState.NONE;
        RequestState recallState = RequestState.NONE;

        SendRecord(SentMessage sent, Map<String, Long> producerPreviousOffsetsByQueue) {
            this.sent = sent;
            this.producerPreviousOffsetsByQueue = producerPreviousOffsetsByQueue;
        }

        boolean positionMatches(Predicate<Position> condition) {
            return position.filter(condition).isPresent();
        }

        boolean isTransactionOpen() {
            return sent.isHalfMessage() && commitState == RequestState.NONE && rollbackState == RequestState.NONE;
        }

        boolean isPending() {
            return sent.isHalfMessage() || sent.dueMillis() > 0;
        }
    }

    private final Map<String, SendRecord> records = new LinkedHashMap<>();
    private final Map<String, Map<String, Long>> offsetsByProducer = new HashMap<>();

    SendRecord recordOf(String id) {
        SendRecord send = records.get(id);
        if (send == null) {
            throw new RuleViolation(Rule.AT_LEAST_ONCE, id, id + " was never sent");
        }
        return send;
    }

    boolean contains(String id) {
        return records.containsKey(id);
    }

    Collection<SendRecord> allRecords() {
        return records.values();
    }

    /** Returns the number of delayed and transactional messages that were sent to the topic and are in no queue. */
    long pendingCount(String topic) {
        return records.values().stream()
                .filter(send -> send.sent.topic().equals(topic) && send.isPending() && send.position.isEmpty())
                .count();
    }

    void onSent(SentMessage sent) {
        records.put(
                sent.id(), new SendRecord(sent, Map.copyOf(offsetsByProducer.getOrDefault(sent.producer(), Map.of()))));
    }

    void recordRequestOrder(String id, String before) {
        recordOf(id).previousMessageInRequest = Optional.of(recordOf(before));
    }

    /** The producer receives the acknowledgement. */
    void stored(String id, long offset) {
        SendRecord send = recordOf(id);
        send.stored = true;
        if (send.isPending()) {
            return;
        }
        if (send.firstPosition.isEmpty() || send.firstPosition.get().offset() != offset) {
            String actual = send.firstPosition.map(at -> "at " + at.offset()).orElse("in no queue");
            throw new RuleViolation(
                    Rule.DURABLE, id, id + " is acknowledged at offset " + offset + ", but is " + actual);
        }
        Position at = send.firstPosition.get();
        offsetsByProducer
                .computeIfAbsent(send.sent.producer(), name -> new HashMap<>())
                .merge(at.queueName(), at.offset(), Math::max);
    }

    /** The producer is told that the message was not stored, so none of its attempts may have an effect. */
    void rejected(String id) {
        SendRecord send = recordOf(id);
        send.rejected = true;
        requireNotRejected(send);
    }

    private static void requireNotRejected(SendRecord send) {
        if (send.rejected && send.position.isPresent()) {
            throw new RuleViolation(Rule.REJECTED, send.sent.id(), send.sent.id() + " was rejected but is stored");
        }
    }

    void onRedriven(String id) {
        recordOf(id).position = Optional.empty();
    }

    void onEnqueued(long now, String id, String topic, int queue, long offset) {
        SendRecord send = recordOf(id);
        Position at = new Position(topic, queue, offset, now);
        if (send.position.isPresent()) {
            throw new RuleViolation(
                    send.isPending() ? Rule.NOT_EARLY : Rule.ONCE,
                    id,
                    id + " is stored twice: at " + send.position.get().offset() + " and at " + offset + " of "
                            + at.queueName());
        }
        send.position = Optional.of(at);
        send.firstPosition = send.firstPosition.or(() -> Optional.of(at));
        requireNotRejected(send);
        if (now < send.sent.dueMillis() - CLOCK_SKEW_MILLIS) {
            throw new RuleViolation(
                    Rule.NOT_EARLY, id, id + " is delivered " + (send.sent.dueMillis() - now) + " ms before its time");
        }
        if (send.recallState == RequestState.GRANTED) {
            throw new RuleViolation(Rule.DELIVERED_LATER, id, id + " was recalled and is delivered");
        }
        if (send.sent.isHalfMessage()
                && (send.commitState == RequestState.NONE || send.rollbackState == RequestState.GRANTED)) {
            throw new RuleViolation(
                    Rule.COMMITTED,
                    id,
                    id + " is delivered, but its transaction was "
                            + (send.commitState == RequestState.NONE ? "never committed" : "rolled back"));
        }
        Long before = send.producerPreviousOffsetsByQueue.get(at.queueName());
        if (before != null && before > offset && !send.isPending()) {
            throw new RuleViolation(
                    Rule.SENT_IN_ORDER,
                    id,
                    id + " is at " + offset + " of " + at.queueName() + ", but an earlier message of "
                            + send.sent.producer() + " is at " + before);
        }
        // The messages of one request for one queue share an entry, so the earlier ones must be stored already.
        for (Optional<SendRecord> first = send.previousMessageInRequest;
                first.isPresent();
                first = first.get().previousMessageInRequest) {
            SendRecord missing = first.get();
            if (missing.position.isEmpty()
                    && missing.sent.messageGroup().equals(send.sent.messageGroup())
                    && !send.sent.messageGroup().isEmpty()) {
                throw new RuleViolation(
                        Rule.SENT_IN_ORDER, id, id + " overtakes " + missing.sent.id() + " of the same request");
            }
        }
    }

    /** @param begin the first offset of the queue that is available to readers by offset */
    void onPulled(String reader, String queueName, long from, List<String> ids, long next, long begin) {
        List<String> there = records.values().stream()
                .filter(send -> send.positionMatches(
                        at -> at.queueName().equals(queueName) && at.offset() >= from && at.offset() < next))
                .sorted(Comparator.comparingLong(
                        send -> send.position.orElseThrow().offset()))
                .filter(send -> ids.contains(send.sent.id())
                        || send.position.orElseThrow().offset() >= begin)
                .map(send -> send.sent.id())
                .toList();
        if (!there.equals(ids) || next < from) {
            throw new RuleViolation(
                    Rule.PULLED,
                    ids.isEmpty() ? there.stream().findFirst().orElse("") : ids.get(0),
                    reader + " pulls " + ids + " from " + queueName + ", but offsets " + from + " to " + next
                            + " contain " + there);
        }
    }

    void onTransactionEndRequested(String id, boolean commit) {
        SendRecord send = recordOf(id);
        if (commit && send.commitState == RequestState.NONE) {
            send.commitState = RequestState.ASKED;
        } else if (!commit && send.rollbackState == RequestState.NONE) {
            send.rollbackState = RequestState.ASKED;
        }
    }

    /** @param granted false if the broker responds that the transaction has the opposite outcome */
    void onTransactionEnded(long now, String id, boolean commit, boolean granted) {
        SendRecord send = recordOf(id);
        if (commit && send.commitState != RequestState.GRANTED) {
            send.committedMillis = now;
        } else if (commit && !granted && now - send.committedMillis > COMMIT_RETRY_WINDOW_MILLIS) {
            return;
        }
        RequestState other = commit ? send.rollbackState : send.commitState;
        if (granted && other == RequestState.GRANTED) {
            throw new RuleViolation(Rule.ENDED, id, id + " is reported as both committed and rolled back");
        }
        if (!granted && other == RequestState.NONE) {
            throw new RuleViolation(
                    Rule.ENDED, id, "the " + (commit ? "commit" : "rollback") + " of " + id + " is wrongly rejected");
        }
        if (commit) {
            send.commitState = granted ? RequestState.GRANTED : RequestState.DENIED;
        } else {
            send.rollbackState = granted ? RequestState.GRANTED : RequestState.DENIED;
        }
        if (!commit && granted && send.position.isPresent()) {
            throw new RuleViolation(Rule.COMMITTED, id, id + " was rolled back but is in its queue");
        }
    }

    void onRecallRequested(String id) {
        recordOf(id).recallState = RequestState.ASKED;
    }

    /** @param granted false if it was delivered already */
    void onRecalled(long now, String id, boolean granted) {
        SendRecord send = recordOf(id);
        if (granted ? send.position.isPresent() : now < send.sent.dueMillis() - CLOCK_SKEW_MILLIS) {
            throw new RuleViolation(
                    Rule.DELIVERED_LATER,
                    id,
                    id + (granted ? " is delivered and recalled" : " is reported as delivered before it is due"));
        }
        send.recallState = granted ? RequestState.GRANTED : RequestState.DENIED;
    }

    /** Call it when all faults are over and all pending work has had time to finish. */
    void checkFinalState() {
        for (SendRecord send : records.values()) {
            if (send.stored && send.isTransactionOpen()) {
                throw new RuleViolation(
                        Rule.STATUS_CHECK,
                        send.sent.id(),
                        "no producer is asked about the transaction of " + send.sent.id());
            }
            boolean must = send.stored
                    && send.position.isEmpty()
                    && (send.sent.isHalfMessage()
                            ? send.commitState == RequestState.GRANTED
                            : send.recallState == RequestState.NONE || send.recallState == RequestState.DENIED);
            if (must) {
                throw new RuleViolation(
                        send.sent.isHalfMessage() ? Rule.ENDED : send.isPending() ? Rule.DELIVERED_LATER : Rule.DURABLE,
                        send.sent.id(),
                        send.sent.id() + " was acknowledged but is in no queue");
            }
        }
    }
}
