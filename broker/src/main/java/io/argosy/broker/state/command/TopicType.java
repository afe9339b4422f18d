package io.argosy.broker.state.command;

/** The kind of messages that a topic accepts. The codes are persisted. */
public enum TopicType {
    /** A topic for unordered messages, which have no message group (ordering key). */
    NORMAL(0),
    /**
     * A topic for ordered messages. Each message has an ordering key (message group), and messages with the same key
     * are delivered in order.
     */
    FIFO(1),
    /** A topic whose queues are priority levels. The queue with the highest ID is the most urgent one. */
    PRIORITY(2);

    private final byte code;

    TopicType(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static TopicType ofCode(byte code) {
        return EnumCodes.find(values(), type -> type.code, code, "type of a topic");
    }
}
