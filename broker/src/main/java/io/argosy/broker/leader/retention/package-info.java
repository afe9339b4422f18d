/**
 * Deletes messages that are old, or that do not fit on the disk any more. The leader proposes how far the log is
 * trimmed; each replica then deletes what the committed trim and its own flushed state allow.
 *
 * <p>Whether groups have read a message does not matter, but it is reported
 * ({@link io.argosy.broker.leader.retention.DeletedUnread}), and what they have failed on is saved before
 * ({@link io.argosy.broker.leader.retention.LastChance}). Topics may choose to keep unread messages for as long as their
 * retention. A trim for want of space then stops before these, and the topic takes no new messages while they hold up
 * the trim ({@link io.argosy.broker.leader.retention.FullTopic}). All topics share one log, so later messages of other topics
 * cannot be deleted either. Once the log is full, messages to all topics are refused until the slow group has caught up
 * or the topic's retention has passed.
 */
@NullMarked
package io.argosy.broker.leader.retention;

import org.jspecify.annotations.NullMarked;
