package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/** The command that makes one step of a topic's import from RocketMQ. Each step has a condition, so that it can be repeated. */
public record ChangeImport(long timestampMillis, int topicId, Step step) implements Command {

    private static final byte BEGIN = 1;
    private static final byte START_AT = 2;
    private static final byte STORE_RECORD = 3;
    private static final byte OPEN = 4;

    public sealed interface Step {}

    /** Closes a topic to clients, if it has this many queues and has never had a message. */
    public record Begin(int queueCount) implements Step {}

    /** Deletes the messages of a queue that ends at {@code expectedEndOffset}, and gives its next message a higher offset. */
    public record StartAt(int queueId, long expectedEndOffset, long offset) implements Step {}

    /** Stores a record if the stored one has its version. */
    public record StoreRecord(ImportRecord record) implements Step {}

    /** Lets clients use the topic. */
    public record Open() implements Step {}

    @Override
    public Kind kind() {
        return Kind.IMPORT;
    }

    @Override
    public ByteBuffer encode() {
        if (step instanceof Begin begin) {
            return allocate(BEGIN, 4).putInt(begin.queueCount).flip();
        }
        if (step instanceof StartAt start) {
            return allocate(START_AT, 20)
                    .putInt(start.queueId)
                    .putLong(start.expectedEndOffset)
                    .putLong(start.offset)
                    .flip();
        }
        if (step instanceof StoreRecord store) {
            byte[] record = store.record.encode();
            return allocate(STORE_RECORD, record.length).put(record).flip();
        }
        return allocate(OPEN, 0).flip();
    }

    private ByteBuffer allocate(byte code, int stepBytes) {
        return CommandCodec.allocate(this, 5 + stepBytes).putInt(topicId).put(code);
    }

    /** @throws IllegalArgumentException if the bytes are not an IMPORT command of a known version */
    public static ChangeImport decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload, Kind.IMPORT, (millis, in) -> new ChangeImport(millis, in.getInt(), decodeStep(in)));
    }

    private static Step decodeStep(ByteBuffer in) {
        byte code = in.get();
        return switch (code) {
            case BEGIN -> new Begin(in.getInt());
            case START_AT -> new StartAt(in.getInt(), in.getLong(), in.getLong());
            case STORE_RECORD -> new StoreRecord(ImportRecord.decode(in));
            case OPEN -> new Open();
            default -> throw new IllegalArgumentException("IMPORT command with the unknown step " + code);
        };
    }
}
