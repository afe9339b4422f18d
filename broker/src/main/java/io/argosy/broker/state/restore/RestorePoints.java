package io.argosy.broker.state.restore;

import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The log positions at which a restore, a forced recovery or the replacement of a lost broker group began to use offsets again. Each begins a <i>history epoch</i>,
 * which Kafka clients see as the leader epoch of records and offsets (docs/adr/0080). The applier thread writes; any thread may
 * read.
 *
 * <p>The points are stored in {@link Family#META} under {@code restore-points}, from feature level 21 on. Each has its log index
 * (8 bytes), its time (8 bytes) and its epoch (4 bytes). A replacement's epoch is negated, from level 23 on.
 */
public final class RestorePoints {

    /** Not 0, which some clients send when they know no epoch. */
    private static final int FIRST_EPOCH = 1;

    private static final int POINT_BYTES = 20;

    /** @param epoch the Raft term of the RESTORED entry, or the term to which a replacement skips */
    record Point(long logIndex, long timeMillis, int epoch, boolean replacement) {}

    private final QueueIndex queues;
    private final FeatureLevel features;
    /** Oldest first. */
    private volatile List<Point> points = List.of();

    RestorePoints(QueueIndex queues, FeatureLevel features) {
        this.queues = queues;
        this.features = features;
    }

    boolean isEnabled() {
        return features.isOn(Feature.RESTORE_POINTS);
    }

    /** Returns whether there was no restore or forced recovery. A replacement does not count. */
    public boolean isEmpty() {
        return points.stream().allMatch(Point::replacement);
    }

    /** Returns the current epoch; {@link CommittedOffset#NO_EPOCH} while the feature level is too low. */
    public int epoch() {
        List<Point> all = points;
        if (all.isEmpty()) {
            return isEnabled() ? FIRST_EPOCH : CommittedOffset.NO_EPOCH;
        }
        return all.get(all.size() - 1).epoch;
    }

    /** Like {@link #epoch}, but ignores a replacement, which other broker groups recognize by its UUID. */
    public int epochOfLastRestore() {
        return isEmpty() ? Math.min(epoch(), FIRST_EPOCH) : epoch();
    }

    public NavigableSet<Long> logIndexes() {
        return points.stream().map(Point::logIndex).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the log index of the first point after the given time; empty if there is none. */
    public OptionalLong firstIndexAfter(long timeMillis) {
        for (Point point : points) {
            if (point.timeMillis > timeMillis) {
                return OptionalLong.of(point.logIndex);
            }
        }
        return OptionalLong.empty();
    }

    /**
     * Returns the first offset that may hold another message than it did in the given epoch; empty unless the epoch has ended.
     * May block on the state store.
     */
    public OptionalLong endOffsetOf(int epoch, int topicId, int queueId) {
        for (Point point : points) {
            if (isEpoch(epoch) && epoch < point.epoch) {
                return OptionalLong.of(queues.firstOffsetFromLogIndex(topicId, queueId, point.logIndex));
            }
        }
        return OptionalLong.empty();
    }

    /** Converts an offset to the current epoch, in which its consumer has read nothing yet. May block on the state store. */
    public CommittedOffset inCurrentEpoch(CommittedOffset commit, int topicId, int queueId) {
        long end = endOffsetOf(commit.epoch(), topicId, queueId).orElse(Long.MAX_VALUE);
        return new CommittedOffset(
                Math.min(commit.offset(), end),
                commit.metadata(),
                isEpoch(commit.epoch()) ? epoch() : CommittedOffset.NO_EPOCH);
    }

    private static boolean isEpoch(int epoch) {
        return epoch >= FIRST_EPOCH;
    }

    void add(Point point) {
        points = Stream.concat(points.stream(), Stream.of(point)).toList();
    }

    void load(StateStore store) {
        ByteBuffer row = ByteBuffer.wrap(store.get(KeyRange.RESTORE_POINTS).orElseGet(() -> new byte[0]));
        List<Point> loaded = new ArrayList<>();
        while (row.hasRemaining()) {
            long logIndex = row.getLong();
            long timeMillis = row.getLong();
            int epoch = row.getInt();
            loaded.add(new Point(logIndex, timeMillis, Math.abs(epoch), epoch < 0));
        }
        points = List.copyOf(loaded);
    }

    void writeTo(StateStore.Batch batch) {
        if (!points.isEmpty()) {
            ByteBuffer row = ByteBuffer.allocate(POINT_BYTES * points.size());
            points.forEach(point -> row.putLong(point.logIndex)
                    .putLong(point.timeMillis)
                    .putInt(point.replacement ? -point.epoch : point.epoch));
            batch.put(KeyRange.RESTORE_POINTS, row.array());
        }
    }
}
