package io.argosy.broker.leader.consume;

import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;

/**
 * Detects consumers that still use an offset from a topic that was deleted and then recreated with the same name.
 * Requests carry only the topic's name, so this replica remembers the topic ID and the offsets of each client's last
 * read of a queue. For RocketMQ remoting consumers, the topic ID is also replicated, so that the next leader knows it.
 * See docs/adr/0035. Thread-safe.
 */
final class RecreatedTopicOffsetGuard {

    /** There is one position per client and queue, of about 150 bytes. */
    private static final int POSITIONS_MAX = 50_000;

    /**
     * Each client has a replicated record with the ID of the topic that it last read, in the low 32 bits. This
     * additional bit means that the client may still commit an offset from a deleted topic of the same name.
     */
    private static final long MAY_COMMIT_STALE_OFFSETS_BIT = 1L << 32;

    /** The highest value, which a leader assumes for a client that has read from an earlier leader or from a follower. */
    private static final long UNKNOWN_OFFSET = Long.MAX_VALUE;

    /**
     * A client's last read of a queue. The client's next read starts between {@code requestedOffset} and {@code nextOffset},
     * depending on whether the response reached it.
     *
     * @param offsetInDeletedTopic the client's last offset in a deleted topic of the same name; 0 once the client has passed
     *     that offset in the recreated topic
     * @param mayCommitStaleOffsets whether the client may still commit offsets from the deleted topic, which the next leader must
     *     also know
     * @param term the Raft term of the read, for a RocketMQ remoting consumer. A position from an earlier term may be
     *     outdated, because the consumer may have read from another leader since.
     */
    private record Position(
            int topicId,
            long requestedOffset,
            long nextOffset,
            long offsetInDeletedTopic,
            boolean mayCommitStaleOffsets,
            long term) {

        boolean contains(long offset) {
            return requestedOffset <= offset && offset <= nextOffset;
        }
    }

    private final PerUserLruCache<Position> positions = new PerUserLruCache<>(POSITIONS_MAX);
    private final ConsumerMetadataReplicator records;

    /** @param records tells the next leader which topic ID each remoting consumer last read */
    RecreatedTopicOffsetGuard(ConsumerMetadataReplicator records) {
        this.records = records;
    }

    ClientPosition clientPosition(Caller caller, TopicView topic, int queueId, boolean remoting) {
        String user = caller.identity().user();
        // The user is passed twice on purpose: as the owner of the cache entry, and as an input to the key's hash. The
        // replicated records are keyed by the hash alone, so it must differ between users.
        return new ClientPosition(
                PerUserLruCache.keyOfUser(user, user, caller.clientId(), topic.name(), Integer.toString(queueId)),
                topic.topicId(),
                remoting);
    }

    static String topicRecreatedErrorText(String topic, long offset, long firstOffset) {
        return "topic " + topic + " was deleted and created again, and offset " + offset
                + " belongs to the deleted topic; continue at offset " + firstOffset;
    }

    /** Tracks the position of one client in one queue. */
    final class ClientPosition {

        private final PerUserLruCache.Key key;
        private final int topicId;
        private final boolean usesRemotingProtocol;
        private final Optional<ConsumerMetadataReplicator> replicator;
        private final long term;

        private ClientPosition(PerUserLruCache.Key key, int topicId, boolean usesRemotingProtocol) {
            this.key = key;
            this.topicId = topicId;
            this.usesRemotingProtocol = usesRemotingProtocol;
            this.replicator = usesRemotingProtocol && records.isEnabled() ? Optional.of(records) : Optional.empty();
            this.term = replicator.map(ConsumerMetadataReplicator::term).orElse(0L);
        }

        /** Assumed if the client's last read was in a deleted topic of this name and ended at this offset. */
        boolean isOfDeletedTopic(long offset) {
            return lastPosition()
                    .filter(last -> last.topicId != topicId && last.contains(offset))
                    .isPresent();
        }

        /**
         * Returns whether a committed offset belongs to a deleted topic of the same name. Such a commit can arrive even
         * after the client has started to read the new topic. RocketMQ's LitePullConsumer repeats its old commit until
         * it has polled a new message.
         */
        boolean isStaleCommit(long offset) {
            return lastPosition()
                    .filter(last -> last.topicId != topicId
                            ? offset <= last.nextOffset
                            : usesRemotingProtocol && last.nextOffset < offset && offset <= last.offsetInDeletedTopic)
                    .isPresent();
        }

        /** Records the offset that the client requested, and the next offset given in the response. */
        void recordRead(long requested, long next) {
            long deletedOffset = lastPosition()
                    .map(known -> known.topicId == topicId ? known.offsetInDeletedTopic : known.nextOffset)
                    .filter(offset -> offset > next)
                    .orElse(0L);
            boolean redirected = deletedOffset != 0
                    && lastPosition()
                            .filter(known -> known.topicId != topicId || known.mayCommitStaleOffsets)
                            .isPresent();
            store(new Position(topicId, requested, next, deletedOffset, redirected, term));
        }

        /** Returns whether commits are still compared with the client's offset in a deleted topic of the same name. */
        boolean remembersDeletedTopic() {
            return lastPosition().filter(last -> last.offsetInDeletedTopic != 0).isPresent();
        }

        /** Records that the client may have read any number of messages from this offset on. */
        void recordReadsAtFollower(long requested) {
            store(new Position(topicId, requested, UNKNOWN_OFFSET, 0, false, term));
        }

        /**
         * Records the offset that a client requests after its reads at a follower, as the end of those reads. Returns
         * whether there were such reads in this topic, rather than none or in a deleted one.
         */
        boolean recordReturnFromFollower(long offset) {
            Position last = positions.get(key).orElse(null);
            if (last == null || last.term != term || last.nextOffset != UNKNOWN_OFFSET || !last.contains(offset)) {
                return false;
            }
            positions.put(key, new Position(last.topicId, last.requestedOffset, offset, 0, false, term));
            return last.topicId == topicId;
        }

        /**
         * Records that an offset commit of this client was accepted. If the topic was deleted and recreated, a commit
         * above 0 shows that the client has switched to the new topic. A slow client thread may still commit an offset
         * from the deleted topic. From now on, such a commit is detected only if this leader knows how far the client
         * had read in the deleted topic.
         */
        void onCommitted(long offset) {
            lastPosition()
                    .filter(last -> offset > 0 && last.topicId == topicId && last.mayCommitStaleOffsets)
                    .ifPresent(last -> {
                        long deletedOffset =
                                last.offsetInDeletedTopic == UNKNOWN_OFFSET ? 0 : last.offsetInDeletedTopic;
                        store(new Position(topicId, last.requestedOffset, last.nextOffset, deletedOffset, false, term));
                    });
        }

        private void store(Position position) {
            positions.put(key, position);
            long value = position.mayCommitStaleOffsets ? topicId + MAY_COMMIT_STALE_OFFSETS_BIT : topicId;
            replicator.ifPresent(consumers -> consumers.put(key.user(), key.digest(), value));
        }

        /** Called when the client discards its local offset and restarts from the committed offset. */
        void clear() {
            positions.remove(key);
            replicator.ifPresent(consumers -> consumers.remove(key.digest()));
        }

        private Optional<Position> lastPosition() {
            Optional<Position> local = positions.get(key);
            if (local.filter(position -> position.term == term).isPresent()) {
                return local;
            }
            long recorded =
                    replicator.map(consumers -> consumers.get(key.digest())).orElse(0L);
            return recorded == 0 ? local : Optional.of(positionFromRecord(recorded));
        }

        /** An earlier leader's record has only a topic ID, so the offset in a deleted topic is unknown. */
        private Position positionFromRecord(long recorded) {
            int recordedId = (int) recorded;
            boolean redirected = recorded >= MAY_COMMIT_STALE_OFFSETS_BIT;
            return recordedId == topicId
                    ? new Position(topicId, 0, 0, redirected ? UNKNOWN_OFFSET : 0, redirected, term)
                    : new Position(recordedId, 0, UNKNOWN_OFFSET, 0, false, term);
        }
    }
}
