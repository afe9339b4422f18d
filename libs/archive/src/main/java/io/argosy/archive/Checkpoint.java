package io.argosy.archive;

/**
 * A copy of the state machine at one log index. It holds no queued message bodies, so a restore also needs the entries
 * from {@code neededFromIndex} up to that index.
 *
 * @param position the last entry that the state includes
 * @param sizeBytes the total size of the checkpoint's files
 * @param addedBytes the size of the pieces that it does not share with the preceding checkpoint
 */
public record Checkpoint(
        LogPosition position, long neededFromIndex, long sizeBytes, long addedBytes, ObjectRef manifest) {

    public long index() {
        return position.index();
    }

    void encode(FieldWriter out) {
        position.encode(out);
        out.putLong(neededFromIndex).putLong(sizeBytes).putLong(addedBytes);
        manifest.encode(out);
    }

    static Checkpoint decode(FieldReader in) {
        return new Checkpoint(LogPosition.decode(in), in.getLong(), in.getLong(), in.getLong(), ObjectRef.decode(in));
    }
}
