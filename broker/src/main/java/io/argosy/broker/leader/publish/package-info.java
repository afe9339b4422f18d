/**
 * SendMessage at the leader: {@link io.argosy.broker.leader.publish.SendMessage} checks, chooses the queue, proposes and
 * answers; {@link io.argosy.broker.state.queue.PublishApplier} decides on every replica, in log order, which messages are new
 * and what offsets they get. The leader decides nothing beforehand that another leader could decide otherwise.
 */
@NullMarked
package io.argosy.broker.leader.publish;

import org.jspecify.annotations.NullMarked;
