package io.argosy.broker.protocol.remoting;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Numbers under which frames go to the leader, which takes the same message id under the same number for a repetition.
 * A message that an application sends twice has one id, and must be stored twice: so no two frames with the same id get
 * the same number. Others do, because only then can they share an entry of the log. Thread-safe.
 */
final class Senders {

    private static final int IDS_MAX = 4096;

    private long newest;
    private long shared;

    /** Hashes of the ids that went under the shared number. Two ids with one hash only cost a new number. */
    private Set<Integer> ids = new HashSet<>();

    /** @param first random, so that other processes have other numbers */
    Senders(long first) {
        newest = first;
        shared = first;
    }

    /** One that nothing else has. */
    synchronized long fresh() {
        return ++newest;
    }

    /** Returns the number for a frame with these message IDs. */
    synchronized long of(List<String> messageIds) {
        if (ids.size() >= IDS_MAX || messageIds.stream().anyMatch(id -> ids.contains(id.hashCode()))) {
            shared = fresh();
            ids = new HashSet<>();
        }
        messageIds.forEach(id -> ids.add(id.hashCode()));
        return shared;
    }
}
