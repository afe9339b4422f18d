package io.argosy.broker.log.search;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.queue.StoredMessage;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Remembers which messages with an ID were recently found in offloaded files. A search without pages starts again after each
 * download, and would never end if it needed more files than the cache holds. Thread-safe.
 */
final class RecentFileMatches {

    private static final long BYTES_MAX = 32L << 20;

    /** The heap that an entry takes without its messages, rounded up. */
    private static final int ENTRY_BYTES = 1024;

    record Match(int topicId, int queueId, StoredMessage message) {

        /** Copies the message, which can be a view of a much larger buffer. */
        static Match copyOf(int topicId, int queueId, StoredMessage found) {
            ByteBuffer bytes = ByteBuffer.allocate(found.sizeBytes())
                    .put(found.bytes().duplicate())
                    .flip();
            var message = new StoredMessage(
                    found.offset(),
                    bytes,
                    found.timestampMillis(),
                    found.logIndex(),
                    found.ordinal(),
                    found.targetGroup());
            return new Match(topicId, queueId, message);
        }
    }

    private record Key(HistoryFileName file, String id) {}

    /** Oldest first. */
    private final SequencedMap<Key, List<Match>> entries = new LinkedHashMap<>();

    private long bytes;

    synchronized Optional<List<Match>> find(HistoryFileName file, String id) {
        return Optional.ofNullable(entries.get(new Key(file, id)));
    }

    synchronized void add(HistoryFileName file, String id, List<Match> matches) {
        if (entries.putIfAbsent(new Key(file, id), matches) == null) {
            bytes += sizeOf(matches);
        }
        while (bytes > BYTES_MAX) {
            bytes -= sizeOf(entries.pollFirstEntry().getValue());
        }
    }

    private static long sizeOf(List<Match> matches) {
        return ENTRY_BYTES
                + matches.stream().mapToLong(match -> match.message.sizeBytes()).sum();
    }
}
