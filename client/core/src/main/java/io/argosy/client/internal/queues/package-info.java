/**
 * Decides which queues a pull consumer reads, and from which offsets: its share of the topics that its consumer group
 * subscribes to, or all queues of an assigned topic, including later ones. The consumer does the reading. Not a public
 * API.
 *
 * <p>{@link io.argosy.client.internal.queues.QueueAssignmentPoller} tracks each queue of a subscription through these states:
 * <ul>
 *   <li>MINE: the leader has assigned the queue. It becomes UNWANTED when a response omits it, or ENDING when the
 *       consumer leaves the group.
 *   <li>UNWANTED: it becomes MINE if a response assigns it again, or ENDING when the application next polls.
 *   <li>ENDING: the rebalance listener is running. The queue then becomes ENDED.
 *   <li>ENDED: the offset is being committed. The queue is then released to the leader.
 * </ul>
 *
 * <p>When the lease expires, all queues are dropped without a commit, whatever their state.
 */
@NullMarked
package io.argosy.client.internal.queues;

import org.jspecify.annotations.NullMarked;
