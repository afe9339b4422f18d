package io.argosy.chaos.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.OptionalLong;

/** The wall-clock times at which one message was sent, resolved and acknowledged. Thread-safe. */
final class RecordedMessage {

    /** The type of a message, and what the producer does with it after the send. */
    enum Kind {
        NORMAL,
        /** A delayed message whose delivery time comes before the test restores the cluster from its backup. */
        DUE_SOON,
        /** A delayed message whose delivery time is long after the test ends. The producer may cancel it. */
        DUE_TOMORROW,
        COMMITTED,
        ROLLED_BACK
    }

    /** When a request, which may have been retried, was first sent and first succeeded. */
    static final class Request {
        private long startMillis = Long.MAX_VALUE;
        private long succeededMillis = Long.MAX_VALUE;

        synchronized void recordStart(long millis) {
            startMillis = Math.min(startMillis, millis);
        }

        synchronized void recordSuccess(long millis) {
            succeededMillis = Math.min(succeededMillis, millis);
        }

        /** If true, a backup restored to that time may contain the request's effect. */
        synchronized boolean hadStartedAt(long millis) {
            return startMillis <= millis;
        }

        /** If true, a backup restored to that time must contain the request's effect. */
        synchronized boolean hadSucceededAt(long millis) {
            return succeededMillis <= millis;
        }
    }

    final long id;
    final Kind kind;
    final Request sendRequest = new Request();

    /** The request that commits or rolls back a transactional message, or cancels a delayed message. */
    final Request endTransactionOrRecallRequest = new Request();

    /** The request with which the consumer acknowledged the message. */
    final Request ackRequest = new Request();

    private long offset;
    private long offsetLearnedAtMillis = Long.MAX_VALUE;

    RecordedMessage(long id, Kind kind) {
        this.id = id;
        this.kind = kind;
    }

    /** Returns the body of the message with the given ID. Its length varies from message to message. */
    static byte[] body(long id) {
        return ("message " + id + ";").repeat(1 + (int) (id % 50)).getBytes(UTF_8);
    }

    /** Records the offset from a send response or a delivery. Only the earliest observation is kept. */
    synchronized void recordOffset(long queueOffset, long millis) {
        if (millis < offsetLearnedAtMillis) {
            offset = queueOffset;
            offsetLearnedAtMillis = millis;
        }
    }

    /** Returns this message's queue offset, or empty if no client had learned the offset by the given time. */
    synchronized OptionalLong offsetKnownAt(long millis) {
        return offsetLearnedAtMillis <= millis ? OptionalLong.of(offset) : OptionalLong.empty();
    }
}
