package io.argosy.broker.leader.cluster;

import io.argosy.broker.state.topic.TopicCatalog.Change;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The latest consecutive changes of the topics, for a recipient that already has an earlier version. Thread-safe. */
public final class RecentTopicChanges {
    private static final int CHANGES_MAX = 4096;

    private final Deque<Change> changes = new ArrayDeque<>();

    public synchronized void add(Change change) {
        if (!changes.isEmpty() && change.version() != changes.getLast().version() + 1) {
            changes.clear();
        }
        changes.add(change);
        if (changes.size() > CHANGES_MAX) {
            changes.remove();
        }
    }

    public synchronized void clear() {
        changes.clear();
    }

    /** Returns the version after the latest change; -1 if there is none. */
    public synchronized long latestVersion() {
        return changes.isEmpty() ? -1 : changes.getLast().version();
    }

    /** Returns each topic's last change after the version, by name; empty if the changes do not reach back that far. */
    public synchronized Optional<Map<String, Change>> since(long version) {
        if (changes.isEmpty() || changes.getFirst().version() > version + 1) {
            return Optional.empty();
        }
        Deque<Change> newer = new ArrayDeque<>();
        for (Iterator<Change> newestFirst = changes.descendingIterator(); newestFirst.hasNext(); ) {
            Change change = newestFirst.next();
            if (change.version() <= version) {
                break;
            }
            newer.addFirst(change);
        }
        Map<String, Change> lastByName = new LinkedHashMap<>();
        newer.forEach(change -> lastByName.put(topicNameOf(change), change));
        return Optional.of(lastByName);
    }

    private static String topicNameOf(Change change) {
        if (change instanceof Change.Created created) {
            return created.topic().name();
        }
        if (change instanceof Change.Altered altered) {
            return altered.topic().name();
        }
        if (change instanceof Change.Deleted deleted) {
            return deleted.name();
        }
        throw new AssertionError(change);
    }
}
