/**
 * Assigns the queues of a topic to the pull consumers of a consumer group. {@link SharedQueues} serves the requests on
 * the leader, {@link Sharing} hands queues over between members, and {@link Assignment} computes the target assignment.
 * The state is in memory and belongs to the timer thread.
 */
@NullMarked
package io.argosy.broker.leader.share;

import org.jspecify.annotations.NullMarked;
