package io.argosy.broker.leader.cluster;

import io.argosy.broker.state.topic.TopicCatalog.Change;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * The last change of each recently changed topic, for a recipient that already has an earlier version. Of a deleted topic, it
 * keeps only the name. Thread-safe.
 */
public final class RecentTopicChanges {
    static final int TOPICS_MAX = 4096;

    /** In the order of their versions. */
    private final SequencedMap<String, Change> lastByName = new LinkedHashMap<>();

    /** Every topic that has changed after this version is listed. */
    private long baseVersion;

    public synchronized void add(Change change) {
        if (lastByName.isEmpty() || change.version() != latestVersion() + 1) {
            lastByName.clear();
            baseVersion = change.version() - 1;
        }
        lastByName.putLast(topicNameOf(change), change);
        if (lastByName.size() > TOPICS_MAX) {
            baseVersion = lastByName.pollFirstEntry().getValue().version();
        }
    }

    public synchronized void clear() {
        lastByName.clear();
    }

    /** Returns the version after the latest change; -1 if there is none. */
    public synchronized long latestVersion() {
        return lastByName.isEmpty() ? -1 : lastByName.lastEntry().getValue().version();
    }

    /** Returns each topic's last change after the version, by name; empty if the changes do not reach back that far. */
    public synchronized Optional<Map<String, Change>> since(long version) {
        if (lastByName.isEmpty() || version < baseVersion) {
            return Optional.empty();
        }
        SequencedMap<String, Change> newer = new LinkedHashMap<>();
        for (Change change : lastByName.sequencedValues().reversed()) {
            if (change.version() <= version) {
                break;
            }
            newer.putFirst(topicNameOf(change), change);
        }
        return Optional.of(newer);
    }

    private static String topicNameOf(Change change) {
        return switch (change) {
            case Change.Created created -> created.topic().name();
            case Change.Altered altered -> altered.topic().name();
            case Change.Deleted deleted -> deleted.name();
        };
    }
}
