package io.argosy.broker.consume;

import io.argosy.broker.leader.Caller;
import io.argosy.broker.leader.RecentEntries;
import io.argosy.broker.topic.TopicView;
import java.util.Optional;

/**
 * Detects consumers whose offset belongs to a deleted topic of the same name. Requests carry only the topic's name, so
 * this replica remembers in which topic ID each client last read a queue, and at which offsets. For remoting consumers,
 * the topic ID is also replicated, so that the next leader knows it. See docs/adr/0035. Thread-safe.
 */
public final class ReadPositions {

    /** About 150 bytes each. */
    private static final int POSITIONS_MAX = 50_000;

    /** Added to the topic ID in a consumer record while the client may still commit an offset of a deleted topic. */
    private static final long REDIRECTED = 1L << 32;

    /**
     * The client continues at an offset from {@code requested} to {@code next}, depending on whether the response
     * reached it.
     *
     * @param deletedOffset where the client was in the deleted topic; 0 once it has read as far in this one, or has
     *     committed a message of this one
     * @param term in which a remoting consumer read; it may have read on under another leader since
     */
    private record Position(int topicId, long requested, long next, long deletedOffset, long term) {

        boolean contains(long offset) {
            return requested <= offset && offset <= next;
        }
    }

    private final RecentEntries<Position> positions = new RecentEntries<>(POSITIONS_MAX);
    private volatile Optional<ConsumerRecorder> recorder = Optional.empty();

    /** Replicates the topic IDs of remoting consumers through the argument from now on. */
    public void replicateWith(ConsumerRecorder consumers) {
        recorder = Optional.of(consumers);
    }

    /** Returns the reader of a pull consumer, which any replica may serve. */
    public Reader reader(Caller caller, TopicView topic, int queueId) {
        return reader(caller, topic, queueId, false);
    }

    Reader reader(Caller caller, TopicView topic, int queueId, boolean remoting) {
        String user = caller.identity().user();
        // The digest alone identifies a consumer record, so it includes the user.
        return new Reader(
                RecentEntries.keyOfUser(user, user, caller.clientId(), topic.name(), Integer.toString(queueId)),
                topic.topicId(),
                remoting);
    }

    /** Returns the error text for a request with an offset of the deleted topic. */
    public static String recreated(String topic, long offset, long firstOffset) {
        return "topic " + topic + " was deleted and created again, and offset " + offset
                + " belongs to the deleted topic; continue at offset " + firstOffset;
    }

    /** One client in one queue. */
    public final class Reader {

        private final RecentEntries.Key key;
        private final int topicId;
        private final boolean remoting;
        private final Optional<ConsumerRecorder> records;
        private final long term;

        private Reader(RecentEntries.Key key, int topicId, boolean remoting) {
            this.key = key;
            this.topicId = topicId;
            this.remoting = remoting;
            this.records = recorder.filter(consumers -> remoting && consumers.isReplicated());
            this.term = records.map(ConsumerRecorder::term).orElse(0L);
        }

        /** Returns whether the client stopped reading a deleted topic of the same name at this offset. */
        public boolean isOfDeletedTopic(long offset) {
            return last().filter(last -> last.topicId != topicId && last.contains(offset))
                    .isPresent();
        }

        /**
         * Returns whether a commit refers to the deleted topic. Commits trail reads, and a lite pull consumer repeats
         * its old commit until it polls a message of the new topic.
         */
        boolean isStaleCommit(long offset) {
            return last().filter(last -> last.topicId != topicId
                            ? offset <= last.next
                            : remoting && last.next < offset && offset <= last.deletedOffset)
                    .isPresent();
        }

        /** Records a request and the offset at which its response tells the client to continue. */
        public void read(long requested, long next) {
            long deletedOffset = last().map(known -> known.topicId == topicId ? known.deletedOffset : known.next)
                    .filter(offset -> offset > next)
                    .orElse(0L);
            store(new Position(topicId, requested, next, deletedOffset, term));
        }

        /** Records an accepted commit. After a commit above 0, the client no longer has an offset of the deleted topic. */
        void committed(long offset) {
            last().filter(last -> offset > 0 && last.topicId == topicId && last.deletedOffset != 0)
                    .ifPresent(last -> store(new Position(topicId, last.requested, last.next, 0, term)));
        }

        private void store(Position position) {
            positions.put(key, position);
            long value = position.deletedOffset == 0 ? topicId : topicId + REDIRECTED;
            records.ifPresent(consumers -> consumers.put(key.user(), key.digest(), value));
        }

        /** The client discards its offset and starts at the committed one. */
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

        /** A record has no offsets, so any offset may be the client's position in the deleted topic. */
        private Position ofRecord(long recorded) {
            int recordedId = (int) recorded;
            return recordedId == topicId
                    ? new Position(topicId, 0, 0, recorded >= REDIRECTED ? Long.MAX_VALUE : 0, term)
                    : new Position(recordedId, 0, Long.MAX_VALUE, 0, term);
        }
    }
}
