/**
 * Tracks the consumer group members that use RocketMQ's remoting protocol, and their queue locks. Both are kept only
 * in memory, and are lost when the leader changes.
 *
 * <p>A member connection has three states. It is <em>watching</em> while it has a pending watch. When the watch
 * completes, it is <em>idle</em> until the next watch, and is removed if none arrives within 5 s. Cancelling the watch
 * removes it immediately. For the first 5 s of a term, a member that other members report is <em>assumed</em>; its
 * first watch makes it a regular member, and otherwise it is removed when that time ends.
 */
@NullMarked
package io.argosy.broker.leader.group.remoting;

import org.jspecify.annotations.NullMarked;
