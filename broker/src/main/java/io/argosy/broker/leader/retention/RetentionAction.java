package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.state.history.HistoryFile;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/** What the {@link RetentionPlanner} decides. */
sealed interface RetentionAction {

    /** Applies the topics' own limits, and cuts the topics to sizes, which are given by topic ID. */
    record Expire(Map<Integer, Long> keptBytes) implements RetentionAction {}

    record DropFiles(List<HistoryFile> files) implements RetentionAction {}

    /** @param remainingBytes an estimate of the messages that must be moved before a trim frees space */
    record Move(long upToIndex, long remainingBytes) implements RetentionAction {}

    record ReleaseSaved() implements RetentionAction {}

    record Trim(long upToIndex) implements RetentionAction {}

    record Rewrite(List<HistoryFile> files) implements RetentionAction {}

    record Compact(NavigableMap<Integer, Compactor.TopicSize> topics) implements RetentionAction {}

    /** Ends the round. */
    record Wait() implements RetentionAction {}
}
