package io.argosy.broker.state.history;

import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The files of a manifest, with running totals. Immutable. A change shares most of its memory with the previous set, and takes
 * logarithmic time, because a broker group can have hundreds of thousands of offloaded files.
 */
public final class HistoryFileSet {

    static final HistoryFileSet EMPTY = new HistoryFileSet(TreePMap.empty(), TreePMap.empty(), HashTreePMap.empty(), 0);

    /** One topic's part of the files that readers use, including deleted messages. A change of these files replaces the instance. */
    record TopicTotals(int fileCount, long fileBytes, long logBytes, long offloadedBytes) {
        static final TopicTotals NONE = new TopicTotals(0, 0, 0, 0);
    }

    private final PSortedMap<Long, HistoryFile> all;

    /** All files except the live offloaded ones. The size of the disks bounds their number. */
    private final PSortedMap<Long, HistoryFile> localOrTransient;

    private final PMap<Integer, TopicTotals> totalsByTopicId;
    private final long offloadedBytes;

    private HistoryFileSet(
            PSortedMap<Long, HistoryFile> all,
            PSortedMap<Long, HistoryFile> localOrTransient,
            PMap<Integer, TopicTotals> totalsByTopicId,
            long offloadedBytes) {
        this.all = all;
        this.localOrTransient = localOrTransient;
        this.totalsByTopicId = totalsByTopicId;
        this.offloadedBytes = offloadedBytes;
    }

    /** Returns the files by ID. */
    NavigableMap<Long, HistoryFile> all() {
        return all;
    }

    /** Returns the files by ID, except the live offloaded ones. */
    public NavigableMap<Long, HistoryFile> localOrTransient() {
        return localOrTransient;
    }

    /** Returns the size of the live offloaded files. */
    public long offloadedBytes() {
        return offloadedBytes;
    }

    public int offloadedCount() {
        return all.size() - localOrTransient.size();
    }

    /** Returns whether a live offloaded file has messages of the topic, even if they are deleted. */
    public boolean hasOffloaded(int topicId) {
        return offloadedBytes > 0 && totalsOf(topicId).offloadedBytes > 0;
    }

    TopicTotals totalsOf(int topicId) {
        return totalsByTopicId.getOrDefault(topicId, TopicTotals.NONE);
    }

    /** Returns the set with the file, in place of one with the same ID. */
    HistoryFileSet with(HistoryFile file) {
        HistoryFileSet others = without(file.id());
        return new HistoryFileSet(
                others.all.plus(file.id(), file),
                isLiveAndOffloaded(file) ? others.localOrTransient : others.localOrTransient.plus(file.id(), file),
                others.totalsPlus(file, 1),
                others.offloadedBytes + offloadedBytesOf(file));
    }

    HistoryFileSet without(long id) {
        HistoryFile file = all.get(id);
        if (file == null) {
            return this;
        }
        return new HistoryFileSet(
                all.minus(id),
                localOrTransient.minus(id),
                totalsPlus(file, -1),
                offloadedBytes - offloadedBytesOf(file));
    }

    private PMap<Integer, TopicTotals> totalsPlus(HistoryFile file, int sign) {
        PMap<Integer, TopicTotals> totals = totalsByTopicId;
        if (!file.hasLiveExtents()) {
            return totals;
        }
        for (HistoryFile.TopicPart part : file.topics()) {
            TopicTotals before = totalsOf(part.topicId());
            var after = new TopicTotals(
                    before.fileCount + sign,
                    before.fileBytes + sign * part.fileBytes(),
                    before.logBytes + sign * part.logBytes(),
                    before.offloadedBytes + (isLiveAndOffloaded(file) ? sign * part.fileBytes() : 0));
            totals = after.fileCount == 0 ? totals.minus(part.topicId()) : totals.plus(part.topicId(), after);
        }
        return totals;
    }

    private static boolean isLiveAndOffloaded(HistoryFile file) {
        return file.isOffloaded() && file.state() == HistoryFile.State.LIVE;
    }

    private static long offloadedBytesOf(HistoryFile file) {
        return isLiveAndOffloaded(file) ? file.name().sizeBytes() : 0;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof HistoryFileSet set && all.equals(set.all);
    }

    @Override
    public int hashCode() {
        return all.hashCode();
    }

    @Override
    public String toString() {
        return all.toString();
    }
}
