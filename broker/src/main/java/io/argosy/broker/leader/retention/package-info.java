/**
 * Deletes messages that have expired or no longer fit on the disk. In {@link LogRetention}, the leader proposes a trim
 * index. Each replica then deletes the segments below both the committed trim index and its own flushed state.
 *
 * <p>Before a trim, {@link SavedMessageReleaser} deletes the saved messages that are no longer needed, and
 * {@link PreTrimCopier} copies delayed and half messages, and the unread messages of protected topics, into the state
 * store. {@link PreTrimHook} then dead-letters the messages that consumers failed to process and that the trim would
 * delete. Unread messages of other topics are deleted, and {@link UnreadDeletionMonitor} reports these losses.
 *
 * <p>{@link ReserveAllocation} decides which topics are protected. A {@code refuse} topic rejects sends once its unread
 * messages fill its reserve or share ({@link ReserveGate}), and {@link PendingMessageBudget} limits delayed and half
 * messages. Only if the disk has no room to save the unread messages of a {@code refuse} topic does a trim by size stop at
 * them. {@link LogSpaceGate} then rejects sends to more and more topics until the slow consumer group catches up.
 */
@NullMarked
package io.argosy.broker.leader.retention;

import org.jspecify.annotations.NullMarked;
