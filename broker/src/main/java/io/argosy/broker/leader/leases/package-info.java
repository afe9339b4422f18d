/**
 * Tracks which consumer holds which message. The leader decides this in memory and then replicates its decisions.
 *
 * <p>{@link SubscriptionDispatcher} chooses the messages that a consumer receives. {@link LeaseTable} keeps them in
 * {@link UnackedRange}s until the consumer group has finished with them. A delivery has these states:
 * <ul>
 *   <li>{@code IN_FLIGHT}: the message is leased, and invisible to other consumers until the lease expires.
 *   <li>{@code AWAITING_RETRY}: the lease has expired, and the message waits for redelivery.
 *   <li>{@code MOVING_TO_DLQ}: the last attempt has ended, and the message is being moved to the dead-letter queue.
 *   <li>{@code EXPIRED}: the time to live has ended, and the message is being moved to the dead-letter queue.
 * </ul>
 * <pre>
 * from            to              event
 * (none)          IN_FLIGHT       a consumer receives the message, or a new leader loads its lease
 * IN_FLIGHT       IN_FLIGHT       the lease is renewed, changed or negatively acknowledged, or its consumer is gone
 * IN_FLIGHT       AWAITING_RETRY  the lease expires and attempts remain, or the response was never sent
 * IN_FLIGHT       MOVING_TO_DLQ   the lease of the last attempt expires, or a share consumer rejects the message
 * AWAITING_RETRY  IN_FLIGHT       the message is redelivered, or reserved for a move to the dead-letter queue
 * (none)          EXPIRED         a receive request reaches a message whose time to live has ended
 * AWAITING_RETRY  EXPIRED         likewise
 * any             (none)          the message is acknowledged, dead-lettered, discarded, skipped or deleted by retention
 * </pre>
 *
 * <p>Each attempt without an acknowledgement has an {@link DeliveryFailureKind}, which determines whether it counts towards the maximum
 * number of attempts. While all messages of a consumer group fail, {@link FailingConsumerBackoff} counts no attempt and limits
 * deliveries to occasional trials.
 *
 * <p>The same state exists twice. {@link io.argosy.broker.state.group.ConsumerGroupTable} is the applied state, which the
 * applier thread of every replica maintains. {@link LeaseTable} is the leader's view, which the event loop owns and
 * discards when the term ends. The same progress changes update both. {@link ProgressReplicator} replicates these in the
 * order of the leader's decisions, with one entry in flight.
 */
@NullMarked
package io.argosy.broker.leader.leases;

import org.jspecify.annotations.NullMarked;
