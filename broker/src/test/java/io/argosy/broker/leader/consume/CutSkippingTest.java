package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.RecordReadFixture.TOPIC_ID;
import static io.argosy.broker.leader.consume.RecordReadFixture.queueAt;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DeleteBefore.Cause;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which deleted offsets a Kafka fetch skips. The queue has the offsets 0 to 9. */
final class CutSkippingTest {

    private static final String OUT_OF_RANGE = "OFFSET_NOT_FOUND";

    private RecordReadFixture broker = new RecordReadFixture();

    private void fill() {
        for (int i = 0; i < 10; i++) {
            broker.publish(TestRecordBatch.of("x"), 0);
        }
    }

    private void delete(Cause cause, long offset) {
        broker.leader.commit(new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(TOPIC_ID, 0, offset)), cause));
    }

    private void change(String group, ProgressChange change) {
        var queue = new GroupQueueKey(group, TOPIC_ID, 0);
        broker.leader.commit(new UpdateConsumerProgress(
                1, List.of(group), List.of(new UpdateConsumerProgress.QueueChange(queue, change))));
    }

    /** Runs steps such as "SPACE 4", which is a deletion, and "app 4", which is a commit of that consumer group. */
    private void run(String steps) {
        for (String step : steps.split("; ", -1)) {
            String[] words = step.split(" ", -1);
            long offset = Long.parseLong(words[1]);
            if (Character.isUpperCase(step.charAt(0))) {
                delete(Cause.valueOf(words[0]), offset);
            } else {
                change(words[0], new CommittedOffset(offset, ""));
            }
        }
    }

    /** Asserts that lower offsets are out of range, and that the others get the retained records. */
    private void assertSkipsFrom(long lowest) {
        long start = broker.leader.queues.minOffset(TOPIC_ID, 0);
        String retained = String.join(
                " ",
                LongStream.range(start, 10).mapToObj(offset -> offset + "x").toList());
        for (long offset = 0; offset <= start; offset++) {
            assertThat(broker.fetch(queueAt(0, offset)).outcome())
                    .as("fetch from offset %d", offset)
                    .isEqualTo(offset < lowest ? OUT_OF_RANGE : retained);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SPACE 6, 0",
        "SPACE 3; SPACE 6, 0",
        "app 8; SPACE 6, 6",
        "app 4; SPACE 6, 4",
        "app 8; slow 2; SPACE 6, 2",
        "app 2; SPACE 4; SPACE 6, 2",
        "app 4; SPACE 3; SPACE 6, 4",
        "app 1; SPACE 3; app 8; SPACE 6, 6",
        "app 1; SPACE 3; app 4; SPACE 6, 4",
        "app 1; SPACE 3; app 8, 1",
        "SPACE 3; app 8; SPACE 6, 6",
        "SPACE 3; RETENTION 6, 6",
        "SPACE 3; TRUNCATION 6, 6",
        "RETENTION 3; SPACE 6, 3",
        "TRUNCATION 3; SPACE 6, 3",
        "SPACE 2; RETENTION 4; SPACE 6, 4",
        "SPACE 6; RETENTION 5; TRUNCATION 6, 0"
    })
    void fetchSkipsOnlyOffsetsThatWereCutAndCounted(String steps, long lowestSkipped) {
        fill();
        run(steps);

        assertSkipsFrom(lowestSkipped);

        broker = broker.restart();
        broker.follow(Optional.of(new ReplicaId(2)));
        broker.admitsFollowerReads = true;
        assertSkipsFrom(lowestSkipped);
    }

    @Test
    void oneUnacknowledgedMessageDoesNotHideTheAcknowledgedOnesBehindIt() {
        fill();
        broker.leader.commit(ConsumerProgressWorkload.consumeUpTo("app", TOPIC_ID, 0, 1));
        change("app", new ProgressChange.Acked(2, 3));

        delete(Cause.SPACE, 8);

        assertSkipsFrom(5);
    }

    /** Replicas of the earlier release apply the same entries. */
    @Test
    void everyCutIsSkippedBelowTheFeatureLevel() {
        broker.leader.startAtLevel(Feature.SKIP_FLOORS.level() - 1);
        fill();
        run("app 8; SPACE 6");
        assertSkipsFrom(0);

        broker.leader.commit(new RaiseFeatureLevel(1, Feature.SKIP_FLOORS.level()));
        run("SPACE 7");
        assertSkipsFrom(7);
    }
}
