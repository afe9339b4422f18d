package io.argosy.broker.state.command;

/** What happens to a topic when the log is full and a consumer group has not read all of it. Codes are stored. */
public enum WhenFull {
    /** The oldest messages go, read or not. */
    DELETE_OLDEST(0),
    /** New messages are refused, and no unread one is deleted. */
    REFUSE(1);

    private final byte code;

    WhenFull(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static WhenFull ofCode(byte code) {
        for (WhenFull value : values()) {
            if (value.code == code) {
                return value;
            }
        }
        throw new IllegalArgumentException("unknown behaviour of a topic when the log is full: " + code);
    }
}
