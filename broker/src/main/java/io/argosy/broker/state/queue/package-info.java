/**
 * Queue offsets and their mapping to log entries. A queue is a key range of
 * {@link io.argosy.broker.state.queue.QueueIndex}, with values in the layout of
 * {@link io.argosy.broker.state.queue.ConsecutiveMessageRange}. Offsets have no gaps, are assigned on the applier
 * thread, and are the same on all replicas. {@link io.argosy.broker.state.queue.PublishApplier} and
 * {@link io.argosy.broker.state.queue.CompactBatchApplier} deduplicate messages in log order. The package addresses a
 * message by log index and position in the entry, and knows nothing of file positions or consumers.
 *
 * <p>Log index and timestamp increase with the queue offset, which binary searches rely on. A delayed or transactional
 * message must therefore be appended to its queue by a new log entry.
 */
@NullMarked
package io.argosy.broker.state.queue;

import org.jspecify.annotations.NullMarked;
