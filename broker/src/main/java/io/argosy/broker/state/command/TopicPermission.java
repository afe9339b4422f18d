package io.argosy.broker.state.command;

/** What clients may do with a topic. Codes are stored. */
public enum TopicPermission {
    READ_WRITE(0),
    READ(1),
    WRITE(2),
    NONE(3);

    private final byte code;

    TopicPermission(int code) {
        this.code = (byte) code;
    }

    public boolean mayRead() {
        return this == READ_WRITE || this == READ;
    }

    public boolean mayWrite() {
        return this == READ_WRITE || this == WRITE;
    }

    byte code() {
        return code;
    }

    static TopicPermission ofCode(byte code) {
        for (TopicPermission value : values()) {
            if (value.code == code) {
                return value;
            }
        }
        throw new IllegalArgumentException("unknown permission of a topic: " + code);
    }
}
