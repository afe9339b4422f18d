package io.argosy.broker.state.command;

/** The lifecycle stage of a broker group in its cluster. The codes are persisted and never change meaning. */
public enum BrokerGroupStage {
    SERVING(0),
    /**
     * The broker group is being drained before its removal. New messages go to other broker groups where possible,
     * while all other requests are still served.
     */
    LEAVING(1),
    /** The broker group is permanently removed: it has no topics and accepts no clients. */
    GONE(2);

    private final byte code;

    BrokerGroupStage(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static BrokerGroupStage ofCode(byte code) {
        return EnumCodes.find(values(), stage -> stage.code, code, "stage of a broker group");
    }
}
