package io.argosy.broker.state.command;

/** Which messages a topic takes. Codes are stored. */
public enum TopicType {
    /** Those without a message group. */
    NORMAL(0),
    /** Those with one: messages of a group come in order. */
    FIFO(1);

    private final byte code;

    TopicType(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static TopicType ofCode(byte code) {
        for (TopicType value : values()) {
            if (value.code == code) {
                return value;
            }
        }
        throw new IllegalArgumentException("unknown type of a topic: " + code);
    }
}
