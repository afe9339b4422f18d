package io.argosy.broker.state.command;

/** The kind of messages that a topic accepts. The codes are persisted. */
public enum TopicType {
    /** Accepts messages without a message group. */
    NORMAL(0),
    /** Accepts messages with a message group, and delivers each message group in order. */
    FIFO(1);

    private final byte code;

    TopicType(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static TopicType ofCode(byte code) {
        return EnumCodes.find(values(), each -> each.code, code, "type of a topic");
    }
}
