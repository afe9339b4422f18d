package io.argosy.broker.leader.history;

import io.argosy.broker.CallingThread;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Creates gaps with the job of a compaction, but without looking at keys. */
public final class GapFixture {

    private GapFixture() {}

    /** Moves the topic to a file, and replaces the selected ranges of its log part by gaps. */
    public static void remove(LeaderFixture leader, int topicId, Predicate<ConsecutiveMessageRange> removed) {
        leader.raft.becomeOnlyVoter();
        var steps = new JobSteps(new CallingThread(), leader.proposer);
        var job = new HistoryJob(leader.state, leader.messageLog, steps, leader.clock);
        TopicView topic = leader.topics.topic(topicId).orElseThrow();
        long lastIndex = leader.raft.status().lastIndex();
        var selection = new RangeSelector(leader.queues)
                .fromOffsets(
                        topic,
                        IntStream.range(0, topic.queueCount())
                                .mapToLong(id -> leader.state.history().endOffset(topicId, id))
                                .toArray(),
                        lastIndex,
                        1L << 30);
        steps.start(
                        () -> true,
                        () -> job.compact(
                                selection.ranges(),
                                List.of(),
                                CompactionProgress.none(topicId).withMovedIndex(lastIndex),
                                row -> List.of(
                                        removed.test(row.selected().range())
                                                ? JobRow.ofGap(row.selected()
                                                        .with(row.selected()
                                                                .range()
                                                                .toGap()))
                                                : row),
                                () -> {}))
                .join();
    }

    /** Appends at least the given number of offsets to queue 0, in batches of {@link RecordBatch#RECORDS_MAX} that cannot be read. */
    public static void appendOffsets(LeaderFixture leader, int topicId, long count) {
        ByteBuffer bytes = TestRecordBatch.of("x").bytes().putInt(RecordBatch.COUNT_POSITION, RecordBatch.RECORDS_MAX);
        for (long left = count; left > 0; left -= RecordBatch.RECORDS_MAX) {
            leader.commit(new PublishRecords(leader.nowMillis.get(), topicId, 0, 0, 0, RecordBatch.of(bytes)));
        }
    }
}
