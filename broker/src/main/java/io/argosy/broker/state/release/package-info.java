/**
 * Enqueues messages atomically with the event that causes it: the end of a delay, a transaction commit, dead-lettering,
 * a redrive or an atomic send. One log entry holds both the event and the messages, and
 * {@link io.argosy.broker.state.release.ConditionalEnqueueApplier} applies it on the applier thread.
 */
@NullMarked
package io.argosy.broker.state.release;

import org.jspecify.annotations.NullMarked;
