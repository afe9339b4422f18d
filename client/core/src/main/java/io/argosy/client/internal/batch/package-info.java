/**
 * The producer's main send path. {@link io.argosy.client.internal.batch.AccumulatingBatchSender} collects messages into
 * batches in Argosy's binary format, and keeps one batch in flight per queue. Messages with a message group, and those
 * that cannot be batched, use the package {@code internal.ordered} instead. The package {@code internal.send} describes
 * the per-queue send states and the locking. Not a public API.
 */
@NullMarked
package io.argosy.client.internal.batch;

import org.jspecify.annotations.NullMarked;
