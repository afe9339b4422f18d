package io.argosy.broker.state.command;

/**
 * A topic's policy for when the log is full and a consumer group still has unread messages. The codes are persisted.
 */
public enum FullLogPolicy {
    /** Deletes the oldest messages, even if they are unread. */
    DELETE_OLDEST(0),
    /** Rejects new messages, and never deletes unread ones. */
    REFUSE(1);

    private final byte code;

    FullLogPolicy(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static FullLogPolicy ofCode(byte code) {
        return EnumCodes.find(values(), policy -> policy.code, code, "behaviour of a topic when the log is full");
    }
}
