/**
 * Appends messages to a queue atomically with the triggering event: the end of a delay, a transaction commit, a move
 * into or out of a dead-letter queue, or an atomic send to several queues. One log entry holds both the event and the
 * messages, and {@link io.argosy.broker.state.release.ConditionalEnqueueApplier} applies it on the applier thread.
 */
@NullMarked
package io.argosy.broker.state.release;

import org.jspecify.annotations.NullMarked;
