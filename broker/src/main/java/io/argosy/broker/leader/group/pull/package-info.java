/**
 * Assigns the queues of a topic to the pull consumers of a consumer group. {@link QueueAssignmentCoordinator} serves the requests on
 * the leader, {@link QueueRebalancer} hands queues over between members, and {@link QueueAssignor} computes the target assignment.
 * The state is in memory and belongs to the timer thread.
 */
@NullMarked
package io.argosy.broker.leader.group.pull;

import org.jspecify.annotations.NullMarked;
