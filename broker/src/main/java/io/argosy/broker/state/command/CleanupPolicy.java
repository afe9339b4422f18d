package io.argosy.broker.state.command;

/** How a topic removes old messages. The codes are persisted. */
public enum CleanupPolicy {
    /** The retention and the size limit delete the oldest messages. */
    DELETE(1),
    /** Compaction keeps the newest message of each key. The retention and the size limit do not apply. */
    COMPACT(2),
    COMPACT_DELETE(3);

    private final byte code;

    CleanupPolicy(int code) {
        this.code = (byte) code;
    }

    public boolean compacts() {
        return this != DELETE;
    }

    public boolean deletes() {
        return this != COMPACT;
    }

    byte code() {
        return code;
    }

    static CleanupPolicy ofCode(byte code) {
        return EnumCodes.find(values(), policy -> policy.code, code, "cleanup policy");
    }
}
