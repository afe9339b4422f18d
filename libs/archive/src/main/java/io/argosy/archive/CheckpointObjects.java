package io.argosy.archive;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The objects that the checkpoints of one timeline use. A timeline can have thousands of checkpoints, so each manifest is read only
 * once. This relies on checkpoints being added only at the end, and expiring only at the start. Thread-safe.
 */
final class CheckpointObjects {

    private final VerifiedStore store;

    /** The index of the newest checkpoint that uses an object, by the object's key. */
    private final Map<String, Long> lastUseByKey = new HashMap<>();

    private long lastReadIndex;

    CheckpointObjects(VerifiedStore store) {
        this.store = store;
    }

    /**
     * Returns the keys of the manifests and pieces of the checkpoints, except those that an earlier call has seen expire.
     *
     * @param checkpoints all checkpoints of the timeline, which has at least one
     */
    synchronized Set<String> keysOf(List<Checkpoint> checkpoints) throws IOException {
        for (Checkpoint checkpoint : checkpoints) {
            if (checkpoint.index() > lastReadIndex) {
                for (ObjectRef piece :
                        CheckpointManifest.read(store, checkpoint).pieces()) {
                    lastUseByKey.put(piece.key(), checkpoint.index());
                }
                lastUseByKey.put(checkpoint.manifest().key(), checkpoint.index());
                lastReadIndex = checkpoint.index();
            }
        }
        long oldestIndex = checkpoints.getFirst().index();
        lastUseByKey.values().removeIf(lastUse -> lastUse < oldestIndex);
        return Set.copyOf(lastUseByKey.keySet());
    }
}
