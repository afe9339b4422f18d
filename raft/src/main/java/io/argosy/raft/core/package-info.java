/**
 * The Raft algorithm: elections, log matching, commit and membership changes. {@link io.argosy.raft.core.RaftCore} is
 * the entry point. The package has no I/O, threads or clocks, so the same code runs in the production event loop and in
 * the simulator. It iterates only in insertion or ID order, so that a simulation seed is reproducible.
 *
 * <p>A replica starts as a follower, and changes its role as follows:
 * <ul>
 *   <li>FOLLOWER to PRE_CANDIDATE: the election timeout expires, or the leader is known to be gone.
 *   <li>PRE_CANDIDATE to CANDIDATE: a majority grants the pre-vote.
 *   <li>FOLLOWER to CANDIDATE: the leader sends TimeoutNow during a leadership transfer.
 *   <li>CANDIDATE to LEADER: a majority grants the vote.
 *   <li>CANDIDATE to PRE_CANDIDATE: the election times out.
 *   <li>PRE_CANDIDATE or CANDIDATE to FOLLOWER: a leader's message arrives, log corruption or a repair invalidates the
 *       campaign, or a pre-candidate withdraws from a fast election.
 *   <li>LEADER to FOLLOWER: a majority stops responding, the disk stalls, the log or state is corrupt, its own removal
 *       is committed, or it shuts down.
 *   <li>Any role to FOLLOWER: the replica adopts a higher term from a message.
 * </ul>
 *
 * <p>The leader tracks each peer in one of three replication states:
 * <ul>
 *   <li>Any state to PROBE: an election is won, or the append stream opens or breaks.
 *   <li>REPLICATE to PROBE: the peer rejects an append, or reading its entries from the disk fails.
 *   <li>PROBE or SNAPSHOT to REPLICATE: the peer accepts an append.
 *   <li>PROBE or REPLICATE to SNAPSHOT: the next entry that the peer needs was trimmed.
 * </ul>
 */
@NullMarked
package io.argosy.raft.core;

import org.jspecify.annotations.NullMarked;
