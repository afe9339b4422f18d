package io.argosy.broker.leader.retention;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a trim up to a given log index must do with the unread messages at or below that index. It deletes those of all
 * topics that the plan does not list. Immutable.
 */
public final class TrimPlan {

    private final List<TopicBacklog> backlogsToSaveBeforeTrim;
    private final List<TopicBacklog> topicsBlockingTrim;
    private final Set<Integer> retainedTopicIds;

    TrimPlan(List<TopicBacklog> backlogsToSaveBeforeTrim, List<TopicBacklog> topicsBlockingTrim) {
        this.backlogsToSaveBeforeTrim = List.copyOf(backlogsToSaveBeforeTrim);
        this.topicsBlockingTrim = List.copyOf(topicsBlockingTrim);
        this.retainedTopicIds = Stream.concat(backlogsToSaveBeforeTrim.stream(), topicsBlockingTrim.stream())
                .map(backlog -> backlog.topic().topicId())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the backlogs whose messages must be saved before the trim. */
    public List<TopicBacklog> backlogsToSaveBeforeTrim() {
        return backlogsToSaveBeforeTrim;
    }

    /**
     * Returns the backlogs that may be neither deleted nor saved, the oldest first. A trim by size must end before the
     * oldest unread message of the first. If that message is already saved, no such trim is possible, which keeps the
     * saved messages from outgrowing the reserve pool.
     */
    public List<TopicBacklog> topicsBlockingTrim() {
        return topicsBlockingTrim;
    }

    /** Returns whether the topic keeps the unread messages that earlier trims saved. */
    public boolean keepsSavedMessages(int topicId) {
        return retainedTopicIds.contains(topicId);
    }
}
