package io.argosy.chaos.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.OptionalLong;

/** The requests that clients made for one message, with their wall-clock times. Thread-safe. */
final class RecordedMessage {

    /** Says how the message is sent, and how the producer resolves it. */
    enum Kind {
        NORMAL,
        /** A delayed message that is due before any restore. */
        DUE_SOON,
        /** A delayed message that is due long after the run, and that the producer may recall. */
        DUE_TOMORROW,
        COMMITTED,
        ROLLED_BACK
    }

    /** When the first attempt of a request began, and when an attempt first succeeded. */
    static final class Request {
        private long beganMillis = Long.MAX_VALUE;
        private long succeededMillis = Long.MAX_VALUE;

        synchronized void began(long millis) {
            beganMillis = Math.min(beganMillis, millis);
        }

        synchronized void succeeded(long millis) {
            succeededMillis = Math.min(succeededMillis, millis);
        }

        /** Returns whether a restore to the time may contain the effect of the request. */
        synchronized boolean beganBy(long millis) {
            return beganMillis <= millis;
        }

        /** Returns whether a restore to the time must contain the effect of the request. */
        synchronized boolean succeededBy(long millis) {
            return succeededMillis <= millis;
        }
    }

    final long id;
    final Kind kind;
    final Request send = new Request();

    /** The commit, rollback or recall. */
    final Request resolution = new Request();

    /** The consumer's acknowledgement. */
    final Request ack = new Request();

    private long offset;
    private long offsetKnownMillis = Long.MAX_VALUE;

    RecordedMessage(long id, Kind kind) {
        this.id = id;
        this.kind = kind;
    }

    /** Returns the body of the message with the given ID. Its length varies from message to message. */
    static byte[] body(long id) {
        return ("message " + id + ";").repeat(1 + (int) (id % 50)).getBytes(UTF_8);
    }

    /** Records the queue offset that a send receipt or a delivery named. The first one counts. */
    synchronized void sawOffset(long queueOffset, long millis) {
        if (millis < offsetKnownMillis) {
            offset = queueOffset;
            offsetKnownMillis = millis;
        }
    }

    /** Returns the queue offset if a client had seen it by the given time. */
    synchronized OptionalLong offsetAt(long millis) {
        return offsetKnownMillis <= millis ? OptionalLong.of(offset) : OptionalLong.empty();
    }
}
