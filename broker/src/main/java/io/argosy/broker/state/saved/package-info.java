/**
 * Saved messages: unread messages that were copied from the log into the state store, so that they survive a trim
 * (docs/adr/0056). They keep their offsets and their rows in the queue index. Only their bytes come from here.
 *
 * <p>The saved messages of a queue are one range of offsets without gaps, a
 * {@link io.argosy.broker.state.saved.SavedQueue}. {@link io.argosy.broker.state.saved.SavedMessageTable} changes it:
 *
 * <pre>
 * from     to       command        effect
 * (none)   saved    SAVE           begins the range, at a message that is still in the log
 * saved    saved    SAVE           extends the range at its end
 * saved    saved    RELEASE_SAVED  shortens the range at its start
 * saved    (none)   RELEASE_SAVED  deletes the whole range; so does purging the topic
 * </pre>
 *
 * A command that does not fit the range is a duplicate or is out of date, and has no effect. TRIM_LOG stops before the
 * first message that follows a range, so a queue never has a gap between its saved messages and those in the log.
 *
 * <p>All numbers are big endian. A range is stored in {@code META} under 7, topic id (4), queue id (4):
 *
 * <pre>
 * field          offset  sizeBytes  meaning
 * firstOffset         0          8
 * endOffset           8          8  exclusive
 * releasedBytes      16          8  bytes released since the range began
 * bytes              24          8
 * nextLogIndex       32          8  see SavedQueue
 * </pre>
 *
 * The messages are stored in the column family {@code SAVED}, with one row for each message range of the queue index.
 * The key is topic id (4), queue id (4) and the offset after the row's last message (8):
 *
 * <pre>
 * bytesBefore         0          8  bytes of all earlier rows since the range began
 * count               8          2  messages, unsigned
 * firstOrdinal       10          2  see MessagePayload, unsigned
 * payload            12             a command that publishes the messages
 * </pre>
 */
@NullMarked
package io.argosy.broker.state.saved;

import org.jspecify.annotations.NullMarked;
