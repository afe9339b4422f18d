package io.argosy.broker.leader.retention;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.retention.legacy.UnreadCopySource;
import io.argosy.broker.state.command.TrimLog;
import java.util.List;

/** Runs the steps of a trim directly, regardless of the sizes of the log and the reserve pool. */
public final class TrimFixture {

    private TrimFixture() {}

    /** Saves all unread and pending messages, trims the whole log, and deletes the trimmed entries. */
    public static void saveMessagesAndTrimWholeLog(LeaderFixture leader) {
        trim(leader, saveUnreadMessages(leader, leader.raft.status().lastIndex(), Long.MAX_VALUE));
    }

    /** Saves the unread messages of all topics, and returns the index up to which the log can be trimmed. */
    static long saveUnreadMessages(LeaderFixture leader, long upToIndex, long bytesMax) {
        long[] clearUpTo = {-1};
        leader.preTrimCopier()
                .copy(upToIndex, unread(leader, backlogs(leader), upToIndex), bytesMax, index -> clearUpTo[0] = index);
        return clearUpTo[0];
    }

    static List<CopySource> unread(LeaderFixture leader, List<TopicBacklog> backlogs, long upToIndex) {
        return List.of(new UnreadCopySource(leader.state, leader.messageLog, backlogs, upToIndex, leader.clock));
    }

    static void trim(LeaderFixture leader, long upToIndex) {
        leader.commit(new TrimLog(leader.nowMillis.get(), upToIndex));
        leader.raft.trim(leader.queues.trimIndex());
    }

    static List<TopicBacklog> backlogs(LeaderFixture leader) {
        return new TopicBacklogs(leader.state, group -> false, () -> 0).measureAll();
    }
}
