package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.CallingThread;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.history.RangeSelector;
import io.argosy.broker.leader.retention.legacy.UnreadCopySource;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.topic.TopicView;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs the steps of a trim directly, regardless of the size of the log and the storage limit. */
public final class TrimFixture {

    private TrimFixture() {}

    /** Runs the retention of a log with ample space once, at the given time. */
    public static void deleteExpired(LeaderFixture leader, long nowMillis) {
        leader.retention(
                        LogCapacity.fixed(1L << 30),
                        0,
                        group -> false,
                        (losses, full, then) -> then.run(),
                        InstantSource.fixed(Instant.ofEpochMilli(nowMillis)))
                .check();
    }

    public static void deleteAll(LeaderFixture leader) {
        deleteUpTo(leader, leader.raft.status().lastIndex());
    }

    /**
     * Deletes the messages up to a log index, with the steps that retention takes at the leader's feature level when space is
     * short. The log entries stay, so that another replica can apply them, and the time of the state does not advance.
     */
    public static void deleteUpTo(LeaderFixture leader, long upToIndex) {
        InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(leader.machine.entryTimeMillis()));
        if (leader.features.isOn(Feature.HISTORY_FILES)) {
            List<DeleteBefore.StartOffset> offsets = new ArrayList<>();
            for (TopicView topic : leader.topics.allIncludingDeleted()) {
                var scanner = leader.queues.scanner(topic.topicId());
                for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
                    long start = scanner.firstOffsetMatching(queueId, range -> range.logIndex() > upToIndex);
                    if (start > leader.queues.storedStartOffset(topic.topicId(), queueId)) {
                        offsets.add(new DeleteBefore.StartOffset(topic.topicId(), queueId, start));
                    }
                }
            }
            leader.commit(new DeleteBefore(clock.millis(), offsets));
            if (upToIndex > leader.queues.movedIndex()) {
                move(leader, upToIndex, clock);
            }
        }
        leader.commit(new TrimLog(clock.millis(), upToIndex));
    }

    /** Saves all unread and pending messages as levels 16 to 20 do, trims the whole log, and deletes the trimmed entries. */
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
        move(leader, leader.raft.status().lastIndex(), leader.clock);
    }

    private static void move(LeaderFixture leader, long upToIndex, InstantSource clock) {
        var selector = new RangeSelector(leader.queues);
        runJob(leader, selector.fromLog(leader.topics.allIncludingDeleted(), upToIndex, 1L << 30), List.of(), clock);
    }

    /** Replaces all live files, which stay retired. */
    public static void rewriteAllFiles(LeaderFixture leader) {
        List<HistoryFile> files = leader.state.history().manifest().filesIn(HistoryFile.State.LIVE);
        runJob(leader, new RangeSelector(leader.queues).fromFiles(leader.topics, files), files, leader.clock);
    }

    private static void runJob(
            LeaderFixture leader, RangeSelector.Selection selection, List<HistoryFile> retired, InstantSource clock) {
        leader.raft.becomeOnlyVoter();
        var steps = new JobSteps(new CallingThread(), leader.proposer);
        var job = new HistoryJob(leader.state, leader.messageLog, steps, clock);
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
