/**
 * Moves messages to and from dead-letter queues. {@link DeadLetterMover} performs each move in one log entry. A message is
 * dead-lettered after its last delivery attempt, before retention deletes it ({@link RetentionDeadLetterJob}), or at an operator's
 * request ({@link ManualDeadLetterMove}). {@link RedriveJob} moves messages back to their origin.
 * {@link ExpiredMessageMover} moves messages whose time to live has ended, many in each entry.
 *
 * <p>Decisions are made on the consume event loop; workers load and encode the messages.
 */
@NullMarked
package io.argosy.broker.leader.deadletter;

import org.jspecify.annotations.NullMarked;
