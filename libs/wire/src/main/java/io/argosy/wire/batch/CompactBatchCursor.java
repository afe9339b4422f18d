package io.argosy.wire.batch;

import java.nio.ByteBuffer;

/**
 * Iterates over the messages of a batch, and reports where each message's data lies. Body positions refer to the buffer
 * from {@link CompactBatch#decompressBodies}. The positions of properties, tags and keys refer to the buffer from
 * {@link CompactBatch#bytes}. Not thread-safe.
 */
public final class CompactBatchCursor {

    private final int count;
    private final int uniformBodyLength;
    private final VarintReader bodyLengths;
    private final VarintReader attributes;
    private final boolean hasAttributes;

    private int ordinal = -1;
    private int bodyPosition;
    private int bodyLength;
    private int propertiesPosition;
    private int propertiesLength;
    private int systemPropertiesPosition;
    private int systemPropertiesLength;

    CompactBatchCursor(CompactBatch batch) {
        ByteBuffer bytes = batch.bytes();
        VarintReader meta = new VarintReader(bytes, batch.metaPosition(), batch.bodiesPosition());
        meta.skip(meta.next());
        int lengthsEnd = meta.checkedPositionAfter(meta.next());
        this.count = batch.count();
        this.bodyLengths = meta;
        this.uniformBodyLength = batch.hasUniformLengths() ? meta.next() : -1;
        this.hasAttributes = batch.hasAttributes();
        this.attributes = new VarintReader(bytes, lengthsEnd, batch.bodiesPosition());
    }

    private CompactBatchCursor(CompactBatchCursor other) {
        count = other.count;
        uniformBodyLength = other.uniformBodyLength;
        bodyLengths = other.bodyLengths.copy();
        attributes = other.attributes.copy();
        hasAttributes = other.hasAttributes;
        ordinal = other.ordinal;
        bodyPosition = other.bodyPosition;
        bodyLength = other.bodyLength;
        propertiesPosition = other.propertiesPosition;
        propertiesLength = other.propertiesLength;
        systemPropertiesPosition = other.systemPropertiesPosition;
        systemPropertiesLength = other.systemPropertiesLength;
    }

    /** Returns an independent cursor at the same message. */
    public CompactBatchCursor copy() {
        return new CompactBatchCursor(this);
    }

    /** Advances to the next message, and returns false if there is none. */
    public boolean next() {
        if (ordinal + 1 >= count) {
            return false;
        }
        ordinal++;
        bodyPosition += bodyLength;
        bodyLength = uniformBodyLength >= 0 ? uniformBodyLength : bodyLengths.next();
        if (hasAttributes) {
            propertiesLength = attributes.next();
            propertiesPosition = attributes.position();
            attributes.skip(propertiesLength);
            systemPropertiesLength = attributes.next();
            systemPropertiesPosition = attributes.position();
            attributes.skip(systemPropertiesLength);
        }
        return true;
    }

    /**
     * Advances to the message with the given index.
     *
     * @throws IllegalArgumentException if the cursor has already passed that message, or the index is out of range
     */
    public void moveTo(int target) {
        if (target < ordinal || target < 0 || target >= count) {
            throw new IllegalArgumentException("message " + target + " of " + count + " after " + ordinal);
        }
        if (uniformBodyLength >= 0 && !hasAttributes) {
            ordinal = target;
            bodyPosition = target * uniformBodyLength;
            bodyLength = uniformBodyLength;
            return;
        }
        while (ordinal < target) {
            next();
        }
    }

    /** Returns the zero-based index of the current message in its batch. */
    public int ordinal() {
        return ordinal;
    }

    public int bodyPosition() {
        return bodyPosition;
    }

    public int bodyLength() {
        return bodyLength;
    }

    /**
     * Returns the position in the encoded batch of the current message's user properties, in protobuf encoding. The
     * result is undefined if the message has none.
     */
    public int propertiesPosition() {
        return propertiesPosition;
    }

    public int propertiesLength() {
        return propertiesLength;
    }

    /**
     * Returns the position in the encoded batch of the current message's tag, keys and message group, in protobuf
     * encoding. The result is undefined if the message has none of them.
     */
    public int systemPropertiesPosition() {
        return systemPropertiesPosition;
    }

    public int systemPropertiesLength() {
        return systemPropertiesLength;
    }
}
