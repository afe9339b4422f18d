/**
 * The continuous backup of a broker group to an object store (docs/adr/0054). The leader uploads committed log entries
 * in chunks, uploads checkpoints of the state, and commits both in the journal of a timeline. {@code io.argosy.archive}
 * defines the objects, and {@code io.argosy.broker.state.backup} the replicated state.
 *
 * <p>{@link io.argosy.broker.leader.backup.Archiver} runs one {@code ArchiveSession} for each combination of Raft term,
 * backup mode and timeline in which this replica leads. A session keeps nothing that its successor needs.
 *
 * <pre>
 * phase      work                                          next phase
 * DISABLED   poll for a take-over of an earlier timeline   SEALED
 * CHOOSING   seal earlier timelines, replicate a new one   (a new session); SEALED if a take-over came first
 * OPENING    read the journal, or write its first record   CHECKING; SEALED; DIVERGED if records are missing
 * CHECKING   confirm leadership, then compare the last     ARCHIVING; DIVERGED if they differ
 *            archived entry with the local log
 * ARCHIVING  upload, commit, expire, verify, poll          CHECKING after a record of another writer; SEALED;
 *                                                          LOST if the newest record has disappeared
 * LOST       none                                          (a new session, which opens the journal again)
 * SEALED     replicate the fence                           (the session ends)
 * DIVERGED   poll for a seal, or for a missing journal;    SEALED; CHECKING if the journal appears; (a new
 *            clients are still served                      session, after a reset)
 * </pre>
 *
 * <p>All decisions are made on one event loop, which never blocks. Requests to the store and reads of the log run on an
 * executor and are retried until the session ends. No send waits for either. The store, the clocks and both executors
 * are injected, so the simulator runs this code unchanged.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Only applied entries are uploaded, so a deposed leader can add nothing but committed history.
 *   <li>{@code replicated archivedIndex <= last index in the journal}. Retention relies only on the replicated value.
 *   <li>A chunk or checkpoint is committed only after the history files that it needs are uploaded. The broker group keeps a
 *       file until the entry that made it live is backed up or trimmed.
 *   <li>While a hand-over mark is active, the broker group is fenced, unless an operator has accepted two primaries.
 *       {@link io.argosy.broker.leader.backup.BackupControl} withdraws the mark before it lifts a fence.
 *   <li>Objects expire only after a quorum has confirmed the leader, and with a clock that a majority has checked.
 * </ul>
 */
@NullMarked
package io.argosy.broker.leader.backup;

import org.jspecify.annotations.NullMarked;
