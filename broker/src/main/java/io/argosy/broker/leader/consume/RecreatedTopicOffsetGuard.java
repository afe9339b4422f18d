package io.argosy.broker.leader.consume;

import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;

/**
 * Detects consumers whose offset belongs to a deleted topic of the same name. Requests carry only the topic's name, so
 * this replica remembers in which topic ID each client last read a queue, and at which offsets. For remoting consumers,
 * the topic ID is also replicated, so that the next leader knows it. See docs/adr/0035. Thread-safe.
 */
public final class RecreatedTopicOffsetGuard {

    /** Maximum number of tracked positions, which take about 150 bytes each. */
    private static final int POSITIONS_MAX = 50_000;

    /**
     * A flag that is added to the replicated topic ID. It means that the client may still commit an offset from a
     * deleted topic of the same name.
     */
    private static final long REDIRECTED = 1L << 32;

    /**
     * Marks a client's last offset in a deleted topic as unknown. That offset is not replicated, so a new leader must
     * assume any value.
     */
    private static final long UNKNOWN_OFFSET = Long.MAX_VALUE;

    /**
     * A client's last read. The client continues at an offset from {@code requested} to {@code next}, depending on
     * whether the response reached it.
     *
     * @param deletedOffset the client's offset in the deleted topic; 0 once it has passed that offset in the new topic
     * @param redirected whether the next leader must expect commits of the deleted topic from this client
     * @param term the Raft term in which a remoting consumer read; it may have continued under another leader since
     */
    private record Position(int topicId, long requested, long next, long deletedOffset, boolean redirected, long term) {

        boolean contains(long offset) {
            return requested <= offset && offset <= next;
        }
    }

    private final PerUserLruCache<Position> positions = new PerUserLruCache<>(POSITIONS_MAX);
    private volatile Optional<ConsumerMetadataReplicator> recorder = Optional.empty();

    /** Sets the recorder that replicates the topic IDs of remoting consumers. */
    public void replicateWith(ConsumerMetadataReplicator consumers) {
        recorder = Optional.of(consumers);
    }

    ClientPosition reader(Caller caller, TopicView topic, int queueId, boolean remoting) {
        String user = caller.identity().user();
        // The hash includes the user, because the replicated records are keyed by this hash alone.
        return new ClientPosition(
                PerUserLruCache.keyOfUser(user, user, caller.clientId(), topic.name(), Integer.toString(queueId)),
                topic.topicId(),
                remoting);
    }

    /** Returns the error text for a request with an offset of the deleted topic. */
    static String recreated(String topic, long offset, long firstOffset) {
        return "topic " + topic + " was deleted and created again, and offset " + offset
                + " belongs to the deleted topic; continue at offset " + firstOffset;
    }

    /** Tracks the position of one client in one queue. */
    final class ClientPosition {

        private final PerUserLruCache.Key key;
        private final int topicId;
        private final boolean remoting;
        private final Optional<ConsumerMetadataReplicator> records;
        private final long term;

        private ClientPosition(PerUserLruCache.Key key, int topicId, boolean remoting) {
            this.key = key;
            this.topicId = topicId;
            this.remoting = remoting;
            this.records = recorder.filter(consumers -> remoting && consumers.isReplicated());
            this.term = records.map(ConsumerMetadataReplicator::term).orElse(0L);
        }

        /** Returns whether the client stopped reading a deleted topic of the same name at this offset. */
        boolean isOfDeletedTopic(long offset) {
            return last().filter(last -> last.topicId != topicId && last.contains(offset))
                    .isPresent();
        }

        /**
         * Returns whether a committed offset belongs to a deleted topic of the same name. This can happen even after
         * the client has started to read the new topic: a lite pull consumer repeats its old commit until it has polled
         * a new message.
         */
        boolean isStaleCommit(long offset) {
            return last().filter(last -> last.topicId != topicId
                            ? offset <= last.next
                            : remoting && last.next < offset && offset <= last.deletedOffset)
                    .isPresent();
        }

        /** Records a request and the offset at which its response tells the client to continue. */
        void read(long requested, long next) {
            long deletedOffset = last().map(known -> known.topicId == topicId ? known.deletedOffset : known.next)
                    .filter(offset -> offset > next)
                    .orElse(0L);
            boolean redirected = deletedOffset != 0
                    && last().filter(known -> known.topicId != topicId || known.redirected)
                            .isPresent();
            store(new Position(topicId, requested, next, deletedOffset, redirected, term));
        }

        /**
         * Records an accepted commit. An offset above 0 shows that the client has moved from the deleted topic to its
         * replacement. From then on, only its known last offset in the deleted topic is rejected, because a slow
         * consumer thread can still commit that offset.
         */
        void committed(long offset) {
            last().filter(last -> offset > 0 && last.topicId == topicId && last.redirected)
                    .ifPresent(last -> {
                        long deletedOffset = last.deletedOffset == UNKNOWN_OFFSET ? 0 : last.deletedOffset;
                        store(new Position(topicId, last.requested, last.next, deletedOffset, false, term));
                    });
        }

        private void store(Position position) {
            positions.put(key, position);
            long value = position.redirected ? topicId + REDIRECTED : topicId;
            records.ifPresent(consumers -> consumers.put(key.user(), key.digest(), value));
        }

        /** Removes the position, because the client discards its offset and restarts at the committed offset. */
        void forget() {
            positions.remove(key);
            records.ifPresent(consumers -> consumers.remove(key.digest()));
        }

        private Optional<Position> last() {
            Optional<Position> local = positions.get(key);
            if (local.filter(position -> position.term == term).isPresent()) {
                return local;
            }
            long recorded =
                    records.map(consumers -> consumers.get(key.digest())).orElse(0L);
            return recorded == 0 ? local : Optional.of(ofRecord(recorded));
        }

        /**
         * Rebuilds a client's position from its replicated record. The record holds only a topic ID, so the client's
         * offset in a deleted topic is treated as unknown.
         */
        private Position ofRecord(long recorded) {
            int recordedId = (int) recorded;
            boolean redirected = recorded >= REDIRECTED;
            return recordedId == topicId
                    ? new Position(topicId, 0, 0, redirected ? UNKNOWN_OFFSET : 0, redirected, term)
                    : new Position(recordedId, 0, UNKNOWN_OFFSET, 0, false, term);
        }
    }
}
