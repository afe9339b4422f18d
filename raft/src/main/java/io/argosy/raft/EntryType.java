package io.argosy.raft;

/** The type of a Raft log entry. The codes are stored in the log and must never change. */
public enum EntryType {
    /** The empty entry that a leader appends at the start of its term (R15). */
    NOOP(1),
    /** A new {@link Membership}, which takes effect as soon as it is appended (Raft dissertation, 4.1). */
    CONFIG(2),
    /** An entry that holds a command for the {@link StateMachine}. Raft does not interpret its bytes. */
    COMMAND(3);

    private static final EntryType[] ALL = values();

    private final byte code;

    EntryType(int code) {
        this.code = (byte) code;
    }

    public byte code() {
        return code;
    }

    /**
     * Returns the type with the given code.
     *
     * @throws IllegalArgumentException if no type has this code
     */
    public static EntryType ofCode(byte code) {
        for (EntryType type : ALL) {
            if (type.code == code) {
                return type;
            }
        }
        throw new IllegalArgumentException("unknown entry type " + code);
    }
}
