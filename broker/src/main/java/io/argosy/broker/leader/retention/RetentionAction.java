package io.argosy.broker.leader.retention;

import io.argosy.broker.state.history.HistoryFile;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;

/** A decision of the {@link RetentionPlanner}. */
sealed interface RetentionAction {

    record SetLimit(long bytes) implements RetentionAction {}

    /** Applies the topics' size limits and, if requested, their retention periods. */
    record Expire(boolean byAge) implements RetentionAction {}

    /** @param keptBytes the size to which topics are cut, by topic ID */
    record Cut(Map<Integer, Long> keptBytes) implements RetentionAction {}

    record RemoveFinished(TopicBacklog backlog, long bytesMax) implements RetentionAction {}

    record DropFiles(List<HistoryFile> files) implements RetentionAction {}

    /** @param remainingBytes an estimate of the messages that must be moved before a trim frees space */
    record Move(long upToIndex, long remainingBytes) implements RetentionAction {}

    record ReleaseSaved() implements RetentionAction {}

    record Trim(long upToIndex) implements RetentionAction {}

    record Rewrite(List<HistoryFile> files) implements RetentionAction {}

    /** Rewrites files as offloaded or as local ones, even if that frees no space. */
    record Convert(List<HistoryFile> files) implements RetentionAction {}

    record Compact(NavigableSet<Integer> topicIds) implements RetentionAction {}

    /** Ends the round. */
    record Wait(RetentionObstacle obstacle) implements RetentionAction {}
}
