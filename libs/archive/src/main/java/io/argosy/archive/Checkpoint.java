package io.argosy.archive;

/**
 * A snapshot of the state machine at one log index. Message bodies are in the log and not in the snapshot, so a restore
 * also needs the log entries from {@code firstRequiredLogIndex} up to the snapshot's index.
 *
 * @param position the last entry that the state includes
 * @param sizeBytes the total size of the checkpoint's files
 * @param incrementalBytes the size of the data that this checkpoint does not share with the preceding one
 */
public record Checkpoint(
        LogPosition position, long firstRequiredLogIndex, long sizeBytes, long incrementalBytes, ObjectRef manifest) {

    public long index() {
        return position.index();
    }

    void encode(FieldWriter out) {
        position.encode(out);
        out.putLong(firstRequiredLogIndex).putLong(sizeBytes).putLong(incrementalBytes);
        manifest.encode(out);
    }

    static Checkpoint decode(FieldReader in) {
        return new Checkpoint(LogPosition.decode(in), in.getLong(), in.getLong(), in.getLong(), ObjectRef.decode(in));
    }
}
