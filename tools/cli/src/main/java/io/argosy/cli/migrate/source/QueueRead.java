package io.argosy.cli.migrate.source;

import com.google.protobuf.ByteString;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.List;
import java.util.Optional;

/**
 * The result of reading a queue. Without messages and without a gap, the offset is at or beyond the queue's end.
 *
 * @param messages consecutive messages from the requested offset; each record names this queue and its own offset
 * @param gap the unreadable offsets that directly follow the messages
 * @param end the queue's end offset during the read
 */
public record QueueRead(List<StoredRemotingMessage> messages, Optional<Gap> gap, long end) {

    /**
     * Offsets that cannot be read.
     *
     * @param nextOffset the offset at which reading can continue
     * @param detail the cause, as a clause for an error message
     * @param raw the bytes that RocketMQ returned, if any
     */
    public record Gap(Kind kind, long offset, long nextOffset, String detail, ByteString raw) {

        public enum Kind {
            /** RocketMQ's retention has deleted the offsets; the queue now starts at {@code nextOffset}. */
            DELETED,
            /** The queue's index or the commit log has no record for the offset. */
            MISSING,
            /** The record is corrupt, or belongs to another queue or offset. */
            DAMAGED
        }

        /** @param remedy a sentence that says what the user can do */
        public SourceException toException(String broker, SourceQueue queue, String remedy) {
            return new SourceException(
                    SourceException.Reason.DAMAGED,
                    "cannot read offset " + offset + " of " + queue + " on RocketMQ broker '" + broker + "': " + detail
                            + ". " + remedy);
        }
    }
}
