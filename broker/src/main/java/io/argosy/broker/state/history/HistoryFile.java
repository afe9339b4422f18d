package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.CommandCodec;
import io.argosy.broker.state.command.EnumCodes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the replicated state records about one history file.
 *
 * @param commitIndex the log index of the command that made the file live; 0 while it is staged
 * @param firstLogIndex the lowest log index of its messages
 * @param lastLogIndex the highest log index of its messages
 * @param offloadedTimes null for a local file
 */
public record HistoryFile(
        HistoryFileName name,
        State state,
        long commitIndex,
        int filterPosition,
        long firstLogIndex,
        long lastLogIndex,
        List<TopicPart> topics,
        @Nullable StoreTimes offloadedTimes) {

    /** The store times of the oldest and the newest message, which let a search pass an offloaded file without downloading it. */
    public record StoreTimes(long firstMillis, long lastMillis) {
        static StoreTimes of(List<HistoryExtent> extents) {
            return new StoreTimes(
                    extents.stream().mapToLong(HistoryExtent::firstMillis).min().orElse(0),
                    extents.stream().mapToLong(HistoryExtent::lastMillis).max().orElse(0));
        }
    }

    /** The package documentation lists the transitions. The codes are stored. */
    public enum State {
        STAGED(0),
        LIVE(1),
        RETIRED(2),
        LOST(3);

        private final byte code;

        State(int code) {
            this.code = (byte) code;
        }

        static State ofCode(byte code) {
            return EnumCodes.find(values(), each -> each.code, code, "state of a history file");
        }
    }

    /**
     * One topic's messages in a file.
     *
     * @param fileBytes their share of the file's size
     * @param logBytes the size that they had in the log
     */
    public record TopicPart(int topicId, long fileBytes, long logBytes) {}

    static HistoryFile staged(long id, AddHistoryFile command) {
        List<HistoryExtent> extents = command.extents();
        Map<Integer, TopicPart> parts = new TreeMap<>();
        for (HistoryExtent extent : extents) {
            parts.merge(
                    extent.topicId(),
                    new TopicPart(extent.topicId(), extent.fileBytes(), extent.logBytes()),
                    (a, b) -> new TopicPart(a.topicId, a.fileBytes + b.fileBytes, a.logBytes + b.logBytes));
        }
        return new HistoryFile(
                new HistoryFileName(id, command.sizeBytes(), command.checksum()),
                State.STAGED,
                0,
                command.filterPosition(),
                extents.stream().mapToLong(HistoryExtent::firstLogIndex).min().orElse(0),
                extents.stream().mapToLong(HistoryExtent::lastLogIndex).max().orElse(0),
                List.copyOf(parts.values()),
                command.offloaded() ? StoreTimes.of(extents) : null);
    }

    public long id() {
        return name.id();
    }

    /** Returns whether the file is in the backup's store instead of on the replicas. */
    public boolean isOffloaded() {
        return offloadedTimes != null;
    }

    /** Returns whether readers use the file's extents. */
    public boolean hasLiveExtents() {
        return state == State.LIVE || state == State.LOST;
    }

    /**
     * The backup uploads a local file with the entry that made it live, so the file stays as long as that entry does. An offloaded file
     * was uploaded before that entry, which a lost store never receives.
     */
    public boolean isBackedUpOrInGap(long archivedIndex, long trimIndex) {
        return isOffloaded() || commitIndex <= Math.max(archivedIndex, trimIndex);
    }

    HistoryFile with(State next, long nextCommitIndex) {
        return new HistoryFile(
                name, next, nextCommitIndex, filterPosition, firstLogIndex, lastLogIndex, topics, offloadedTimes);
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(49 + 20 * topics.size() + (offloadedTimes == null ? 0 : 16))
                .putLong(name.id())
                .putInt(name.sizeBytes())
                .putInt(name.checksum())
                .put(state.code)
                .putLong(commitIndex)
                .putInt(filterPosition)
                .putLong(firstLogIndex)
                .putLong(lastLogIndex)
                .putInt(topics.size());
        topics.forEach(part -> out.putInt(part.topicId).putLong(part.fileBytes).putLong(part.logBytes));
        if (offloadedTimes != null) {
            out.putLong(offloadedTimes.firstMillis).putLong(offloadedTimes.lastMillis);
        }
        return out.array();
    }

    static HistoryFile decode(ByteBuffer in) {
        return new HistoryFile(
                new HistoryFileName(in.getLong(), in.getInt(), in.getInt()),
                State.ofCode(in.get()),
                in.getLong(),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                CommandCodec.getList(in, () -> new TopicPart(in.getInt(), in.getLong(), in.getLong())),
                in.hasRemaining() ? new StoreTimes(in.getLong(), in.getLong()) : null);
    }
}
