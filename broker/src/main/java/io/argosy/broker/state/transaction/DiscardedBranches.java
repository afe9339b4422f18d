package io.argosy.broker.state.transaction;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/** Remembers the latest branches that were aborted without the coordinator that began them. Applier thread only. */
final class DiscardedBranches {

    /** Changing the number needs a feature level. */
    static final int COUNT_MAX = 10_000;

    private record Branch(long producerId, short epoch, long beginIndex) {
        static Branch of(BranchCommand step) {
            return new Branch(step.claim().producerId(), step.claim().epoch(), step.beginIndex());
        }

        static Branch decode(ByteBuffer in) {
            return new Branch(in.getLong(), in.getShort(), in.getLong());
        }

        byte[] encode() {
            return ByteBuffer.allocate(18)
                    .putLong(producerId)
                    .putShort(epoch)
                    .putLong(beginIndex)
                    .array();
        }
    }

    private final StoreWriteBuffer writes;

    /** Oldest first. */
    private final Map<Branch, Long> logIndexes = new LinkedHashMap<>();

    DiscardedBranches(StoreWriteBuffer writes) {
        this.writes = writes;
    }

    boolean contains(BranchCommand step) {
        return logIndexes.containsKey(Branch.of(step));
    }

    /** The branch must not be remembered yet. */
    void add(BranchCommand step, long logIndex) {
        Branch branch = Branch.of(step);
        logIndexes.put(branch, logIndex);
        writes.put(keyOf(logIndex), branch.encode());
        if (logIndexes.size() > COUNT_MAX) {
            Iterator<Long> oldest = logIndexes.values().iterator();
            writes.delete(keyOf(oldest.next()));
            oldest.remove();
        }
    }

    void reload(StateStore store) {
        logIndexes.clear();
        store.scan(KeyRange.DISCARDED_BRANCHES, (key, value) -> {
            logIndexes.put(
                    Branch.decode(ByteBuffer.wrap(value)), ByteBuffer.wrap(key).getLong(1));
            return true;
        });
    }

    private static byte[] keyOf(long logIndex) {
        return KeyRange.DISCARDED_BRANCHES.newKey(8).putLong(logIndex).array();
    }
}
