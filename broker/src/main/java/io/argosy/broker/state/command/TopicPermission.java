package io.argosy.broker.state.command;

/** Whether clients may read from and write to a topic. The codes are persisted. */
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
        return EnumCodes.find(values(), permission -> permission.code, code, "permission of a topic");
    }
}
