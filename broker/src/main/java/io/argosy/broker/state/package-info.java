/**
 * The replicated state layer: topics, queue indexes, consumer progress, delayed and transactional messages, and
 * settings, as produced by applying the Raft log. {@link io.argosy.broker.state.ReplicatedState} assembles the state
 * machine from the subpackages.
 *
 * <p>Applying is deterministic, so all replicas have the same state at the same log index. Only the applier thread
 * writes. Terms used throughout:
 *
 * <ul>
 *   <li><i>Apply batch</i>: consecutive log entries that are applied together and written to the store atomically.
 *   <li><i>Entry time</i>: the leader's timestamp in a log entry, clamped so that it never decreases.
 *   <li><i>Ordinal</i>: the zero-based position of a message in its log entry.
 *   <li><i>Soft-deleted</i>: deleted, but restorable until a deadline. <i>Purged</i> means deleted permanently.
 * </ul>
 */
@NullMarked
package io.argosy.broker.state;

import org.jspecify.annotations.NullMarked;
