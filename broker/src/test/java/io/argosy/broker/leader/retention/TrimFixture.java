package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.CallingThread;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.history.RangeSelector;
import io.argosy.broker.leader.retention.legacy.UnreadCopySource;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.HistoryFile;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs the steps of a trim directly, regardless of the size of the log and the storage limit. */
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
        return new TopicBacklogs(leader.state, group -> false, InstantSource.system(), () -> 0).measureAll();
    }

    /** Moves all retained messages to history files, and deletes the log. The pending messages are copied. */
    public static void moveAndTrimWholeLog(LeaderFixture leader) {
        moveWholeLog(leader);
        leader.preTrimCopier()
                .copy(leader.queues.movedIndex(), List.of(), Long.MAX_VALUE, index -> trim(leader, index));
    }

    static void moveWholeLog(LeaderFixture leader) {
        long lastIndex = leader.raft.status().lastIndex();
        var selector = new RangeSelector(leader.queues);
        runJob(leader, selector.fromLog(leader.topics.allIncludingDeleted(), lastIndex, 1L << 30), List.of());
    }

    /** Replaces all live files, which stay retired. */
    public static void rewriteAllFiles(LeaderFixture leader) {
        List<HistoryFile> files = leader.state.history().manifest().filesIn(HistoryFile.State.LIVE);
        runJob(leader, new RangeSelector(leader.queues).fromFiles(leader.topics, files), files);
    }

    private static void runJob(LeaderFixture leader, RangeSelector.Selection selection, List<HistoryFile> retired) {
        leader.raft.becomeOnlyVoter();
        var steps = new JobSteps(new CallingThread(), leader.proposer);
        var job = new HistoryJob(leader.state, leader.messageLog, steps, leader.clock);
        steps.start(() -> true, () -> job.run(selection.ranges(), selection.upToIndex(), retired))
                .join();
    }

    static void corrupt(LeaderFixture leader, HistoryFile file, int position) {
        leader.disk.flipBits(LeaderFixture.HISTORY_PATH.resolve(file.name().toString()), position, 1);
    }

    /** Returns a new process with the flushed state, the log, the files and the time of the given one. */
    static LeaderFixture restart(LeaderFixture leader) {
        leader.machine.flush();
        var restarted = new LeaderFixture(leader.store, leader.raft.entries(), leader.disk);
        restarted.nowMillis.set(leader.nowMillis.get());
        return restarted;
    }

    /** Checks retention, and repeats that whenever the broker would do so at once. */
    public static void checkAsTheBrokerDoes(LogRetention retention) {
        AtomicBoolean requested = new AtomicBoolean(true);
        retention.setCheckRequester(() -> requested.set(true));
        for (int checks = 0; requested.getAndSet(false) || retention.isDeletingSegments(); checks++) {
            assertThat(checks).as("consecutive checks").isLessThan(300);
            retention.check();
        }
    }
}
