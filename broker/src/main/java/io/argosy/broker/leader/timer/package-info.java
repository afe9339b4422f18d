/**
 * The leader's handling of pending messages: delayed messages and the half messages of transactions.
 *
 * <p>A delayed message is pending until {@link DelayedMessageScheduler} enqueues it at its delivery time, or {@link DelayedMessageRecaller}
 * cancels it. A half message is pending until {@link TransactionResolver} commits it, which enqueues it, or rolls it back.
 * Meanwhile, {@link TransactionCheckScheduler} asks its producer for the resolution. Each transition is a log command, and the first
 * one in the log wins.
 *
 * <p>Delivery and status checks each have their own thread. Commits and rollbacks run on the worker pool.
 */
@NullMarked
package io.argosy.broker.leader.timer;

import org.jspecify.annotations.NullMarked;
