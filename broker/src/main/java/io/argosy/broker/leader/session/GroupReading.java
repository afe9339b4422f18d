package io.argosy.broker.leader.session;

import io.argosy.broker.leader.session.TopicLists.TopicList;
import java.util.HashSet;
import java.util.Set;

/** What the living consumers of a group have told that they read, at one moment. */
public final class GroupReading {

    /** Consumers of one application share their list. */
    private final Set<TopicList> lists = new HashSet<>();

    private boolean untold;

    GroupReading() {}

    void add(TopicList list) {
        lists.add(list);
        // A consumer that pulls may take its queues without subscribing.
        untold |= list.filters().isEmpty();
    }

    void addUntold() {
        untold = true;
    }

    /** Whether one of them has told that it reads the topic. */
    public boolean reads(String topic) {
        return lists.stream().anyMatch(list -> list.filters().containsKey(topic));
    }

    /** The same, or one has not told what it reads. */
    public boolean mayRead(String topic) {
        return untold || reads(topic);
    }

    public boolean hasRefusedFilter() {
        return lists.stream()
                .flatMap(list -> list.filters().values().stream())
                .anyMatch(shared -> shared.filter().isEmpty());
    }
}
