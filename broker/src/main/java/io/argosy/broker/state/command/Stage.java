package io.argosy.broker.state.command;

/** How a broker group stands to its cluster. Codes are stored and never change meaning. */
public enum Stage {
    SERVING(0),
    /** New messages go to other broker groups where they can; everything else goes on. */
    LEAVING(1),
    /** For good: it has no topics, and takes no clients. */
    GONE(2);

    private final byte code;

    Stage(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static Stage ofCode(byte code) {
        for (Stage stage : values()) {
            if (stage.code == code) {
                return stage;
            }
        }
        throw new IllegalArgumentException("unknown stage of a broker group: " + code);
    }
}
