/**
 * Queue offsets and where in the log their messages lie. A queue is a key range of {@link
 * io.argosy.broker.state.queue.QueueIndex}; the layout of its values is that of {@link io.argosy.broker.state.queue.MessageRun}.
 * Offsets are dense, assigned on the applier thread and equal on all replicas. {@link
 * io.argosy.broker.state.queue.PublishApplier} and {@link io.argosy.broker.state.queue.CompactApplier} decide, in log order, which
 * messages are new. Knows log indexes and ordinals, no file positions, and nothing of consumers.
 *
 * <p>Log index and time ascend with the queue offset: first offsets are found by halving. A message that waits before
 * it reaches its queue must therefore reach it by an entry of its own.
 */
@NullMarked
package io.argosy.broker.state.queue;

import org.jspecify.annotations.NullMarked;
