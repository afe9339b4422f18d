/**
 * Publishing at the leader: individual messages, compact batches and atomic sends. The leader validates messages,
 * chooses their queues and proposes them. The appliers in {@link io.argosy.broker.state.queue} deduplicate the messages
 * and assign their offsets, on every replica and in log order, so a change of leader cannot change the result.
 */
@NullMarked
package io.argosy.broker.leader.publish;

import org.jspecify.annotations.NullMarked;
