/**
 * Decides which queues a pull consumer reads, and from which offsets. For a subscribed topic, the consumer reads the
 * queues that the leader assigns to it within its consumer group. For a manually assigned topic, it reads all queues,
 * including those added later. This package does not fetch messages. Not a public API.
 *
 * <p>{@link io.argosy.client.internal.queues.QueueAssignmentPoller} tracks each queue of a subscription through these
 * states:
 * <ul>
 *   <li>ASSIGNED: the leader has assigned the queue to this consumer. It becomes REASSIGNED when a response of the
 *       leader omits it, or REVOKING when the consumer leaves the group.
 *   <li>REASSIGNED: the leader has revoked the queue. It becomes ASSIGNED if a response assigns it again, or REVOKING
 *       when the application next polls.
 *   <li>REVOKING: the rebalance listener is running. The queue then becomes COMMITTING.
 *   <li>COMMITTING: the offset is being committed. The queue is then released to the leader.
 * </ul>
 *
 * <p>The consumer holds its queues under a lease that each successful response renews. If that lease expires, all
 * queues are dropped without an offset commit, regardless of their state.
 */
@NullMarked
package io.argosy.client.internal.queues;

import org.jspecify.annotations.NullMarked;
