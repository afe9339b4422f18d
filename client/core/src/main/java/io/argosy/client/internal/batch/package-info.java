/**
 * The producer's fast path: {@link io.argosy.client.internal.batch.AccumulatingBatchSender} sends messages in compact batches, with
 * one batch in flight per queue. Messages with a message group, and those that must be sent individually, use
 * {@code internal.ordered}. The lane states and the locking are described in {@code internal.send}. Not a public API.
 */
@NullMarked
package io.argosy.client.internal.batch;

import org.jspecify.annotations.NullMarked;
