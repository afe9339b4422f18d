/**
 * The runtime that connects the Raft core to storage, the transport and the state machine.
 * {@link io.argosy.raft.node.ReplicaEventLoop} is the event loop. Beside it, the log writer appends and fsyncs, the applier
 * feeds the state machine, and the bulk transfer worker moves snapshots, repairs the log and scrubs.
 *
 * <p>{@link io.argosy.raft.node.RaftServer} gives each worker a thread, and also lets threads that submit work run the
 * event loop. The simulator in the test sources steps the same workers on one thread in virtual time. The queues
 * between workers are bounded in bytes.
 *
 * <p>The bulk transfer worker runs three state machines:
 * <ul>
 *   <li>Snapshot download: IDLE to OPENING on the leader's offer, to RECEIVING with the manifest, to HANDED_OVER once
 *       verified, and to IDLE once installed or discarded. A timeout, a full disk or a failed verification returns to
 *       IDLE, and a snapshot that the peer deleted to OPENING.
 *   <li>Log repair: IDLE to LOCATING (skipped if the range and previous term are known) when entries are missing, to
 *       FILLING, to INSERTING when the segment is complete, and back to IDLE. Each peer request passes through WAITING,
 *       and a failure at every peer returns to IDLE.
 *   <li>Scrub: IDLE to LOG on the interval or on request, then SMALL_FILES, STATE and IDLE as each part ends.
 * </ul>
 */
@NullMarked
package io.argosy.raft.node;

import org.jspecify.annotations.NullMarked;
