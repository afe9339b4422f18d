/**
 * Deletes the messages that have expired or no longer fit on the disk, and frees their space (docs/adr/0086). {@link
 * io.argosy.broker.leader.retention.LogRetention} checks the storage, and {@code HistoryRetention} acts on each check.
 *
 * <p>Three pure functions make the decisions: {@link io.argosy.broker.leader.retention.SpacePolicy} how much each topic keeps, {@link
 * io.argosy.broker.leader.retention.SendLimits} which topics may send, and {@code HistoryPlanner} which messages are moved to history
 * files. {@link io.argosy.broker.leader.retention.PreTrimHook} dead-letters unacknowledged messages before a deletion, and {@link
 * io.argosy.broker.leader.retention.PreTrimCopier} copies delayed and half messages into the state store before a trim.
 */
@NullMarked
package io.argosy.broker.leader.retention;

import org.jspecify.annotations.NullMarked;
