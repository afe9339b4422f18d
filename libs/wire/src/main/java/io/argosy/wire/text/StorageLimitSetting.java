package io.argosy.wire.text;

/** The setting that an operator raises to give a broker group's messages more space. */
public enum StorageLimitSetting {
    DISKS("raft.maxBytes"),
    OFFLOADING("the --limit of 'argosy backup offload on'");

    private final String text;

    StorageLimitSetting(String text) {
        this.text = text;
    }

    /** @param isOffloaded whether the messages that lack space are offloaded */
    public static StorageLimitSetting of(boolean isOffloaded) {
        return isOffloaded ? OFFLOADING : DISKS;
    }

    /** Returns the name for a sentence such as "raise ...". */
    public String text() {
        return text;
    }
}
