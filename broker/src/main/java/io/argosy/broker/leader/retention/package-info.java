/**
 * Deletes messages that have expired or no longer fit on the disk. In {@link LogRetention}, the leader proposes a trim
 * index. Each replica then deletes the segments below both the committed trim index and its own flushed state.
 *
 * <p>Before a trim, {@link SavedMessageReleaser} deletes the saved messages that are no longer needed, and
 * {@link PreTrimCopier} copies delayed and half messages, and the unread messages of protected topics, into the state
 * store. {@link PreTrimHook} then dead-letters the messages that consumers failed to process and that the trim would
 * delete. Unread messages of other topics are deleted, and {@link UnreadDeletionMonitor} reports these losses.
 *
 * <p>A topic can instead retain unread messages until its retention period ends. A trim by size then stops at those
 * messages, and the topic rejects sends while they block the trim ({@link WriteBlockedTopic}). All topics share one log, so
 * later messages of other topics cannot be deleted either. Once the log is full, sends to all topics are rejected until
 * the slow consumer group catches up or the retention period ends.
 */
@NullMarked
package io.argosy.broker.leader.retention;

import org.jspecify.annotations.NullMarked;
