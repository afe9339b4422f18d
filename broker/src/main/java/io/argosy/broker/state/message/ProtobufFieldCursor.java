package io.argosy.broker.state.message;

import java.nio.ByteBuffer;

/** A cursor over the fields of a protobuf message that is known to be well-formed. */
final class ProtobufFieldCursor {

    /** The protobuf wire types. */
    static final int VARINT = 0;

    static final int FIXED64 = 1;
    static final int LENGTH_DELIMITED = 2;
    static final int FIXED32 = 5;

    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private final ByteBuffer in;
    private int nextPosition;
    private final int endPosition;
    int fieldNumber;
    int valuePosition;
    int valueEnd;
    /** The value of the current field, if it is a varint. */
    long varintValue;

    ProtobufFieldCursor(ByteBuffer in, int position, int endPosition) {
        this.in = in;
        this.nextPosition = position;
        this.endPosition = endPosition;
    }

    static ProtobufFieldCursor fields(ByteBuffer in) {
        return new ProtobufFieldCursor(in, in.position(), in.limit());
    }

    static ByteBuffer value(ByteBuffer in, ProtobufFieldCursor field) {
        return in.slice(field.valuePosition, field.valueEnd - field.valuePosition);
    }

    /** Returns the value of the last field with this number; no bytes if there is none. */
    static ByteBuffer lastValueOf(ByteBuffer in, int number) {
        ByteBuffer last = EMPTY;
        for (ProtobufFieldCursor field = fields(in); field.next(); ) {
            last = field.fieldNumber == number ? value(in, field) : last;
        }
        return last;
    }

    boolean next() {
        if (nextPosition >= endPosition) {
            return false;
        }
        int tag = (int) readVarint();
        fieldNumber = tag >>> 3;
        switch (tag & 7) {
            case VARINT -> {
                valuePosition = nextPosition;
                varintValue = readVarint();
                valueEnd = nextPosition;
            }
            case FIXED64 -> advanceOverValue(8);
            case LENGTH_DELIMITED -> {
                int length = (int) readVarint();
                advanceOverValue(length);
            }
            case FIXED32 -> advanceOverValue(4);
            default -> throw new IllegalStateException("wire type " + (tag & 7) + " in a scanned message");
        }
        return true;
    }

    /** Like {@link #next}, but accepts any bytes, and returns false at the first malformed field. */
    boolean nextIfWellFormed() {
        int type = nextPosition < endPosition ? in.get(nextPosition) & 7 : VARINT;
        return (type <= LENGTH_DELIMITED || type == FIXED32)
                && next()
                && valuePosition <= valueEnd
                && valueEnd <= endPosition;
    }

    private void advanceOverValue(int length) {
        valuePosition = nextPosition;
        nextPosition += length;
        valueEnd = nextPosition;
    }

    private long readVarint() {
        long value = 0;
        int shift = 0;
        while (nextPosition < endPosition && shift < Long.SIZE) {
            byte b = in.get(nextPosition++);
            value |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return value;
            }
            shift += 7;
        }
        return value;
    }
}
