package io.argosy.client;

import io.argosy.client.ReceiveAndAckRpcs.MessageHandle;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.BitSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A consumer's lease on consecutive messages of a queue. It keeps no message in memory. Ranges are compared by
 * identity, because a message that is delivered twice has two leases. Thread-safe once its response is decoded.
 */
final class LeasedRange {

    /** The messages from index {@code from} up to, but excluding, {@code to}. */
    record Slice(LeasedRange range, int from, int to) {

        static Slice of(ReceivedMessage message) {
            LeasedRange range = message.lease();
            int index = range.indexOf(message);
            return new Slice(range, index, index + 1);
        }

        int count() {
            return to - from;
        }

        /** Returns one slice for each message. */
        Stream<Slice> singles() {
            return IntStream.range(from, to).mapToObj(i -> new Slice(range, i, i + 1));
        }

        /** Returns whether the lease of the first message is still in effect. */
        boolean isHeld() {
            return range.holds(from);
        }

        /** Returns the handle of the first message. */
        MessageHandle handle() {
            MessageHandle first = range.firstHandle;
            return new MessageHandle(
                    first.location(), first.messageId(), RangeDelivery.handleAt(first.receiptHandle(), from));
        }
    }

    final int attempt;
    final boolean ackPromptly;
    private final MessageHandle firstHandle;
    private final long firstOffset;
    private final BitSet released = new BitSet(0);
    private int count;
    private int metadataBytes;

    LeasedRange(MessageHandle firstHandle, long firstOffset, int attempt, boolean ackPromptly) {
        this.firstHandle = firstHandle;
        this.firstOffset = firstOffset;
        this.attempt = attempt;
        this.ackPromptly = ackPromptly;
    }

    /** Adds the message, which must have the offset {@link #endOffset}. */
    void add(ReceivedMessage message) {
        message.lease(this);
        count++;
    }

    void addMetadataBytes(int bytes) {
        metadataBytes += bytes;
    }

    /** Returns the size of the message's body plus its share of the range's properties and other metadata. */
    static long cacheBytes(ReceivedMessage message) {
        LeasedRange range = message.lease();
        return (long) message.bodySizeBytes() + range.metadataBytes / range.count;
    }

    long endOffset() {
        return firstOffset + count;
    }

    TopicLocation location() {
        return firstHandle.location();
    }

    int indexOf(ReceivedMessage message) {
        return (int) (message.queueOffset() - firstOffset);
    }

    private synchronized boolean holds(int index) {
        return !released.get(index);
    }

    Slice all() {
        return new Slice(this, 0, count);
    }

    /** Ends the lease of some messages, and returns whether none is left. */
    synchronized boolean release(int from, int to) {
        released.set(from, to);
        return released.nextClearBit(0) >= count;
    }
}
