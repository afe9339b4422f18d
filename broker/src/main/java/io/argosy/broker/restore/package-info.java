/**
 * Restores a replica from a backup before it first runs as a broker (docs/adr/0055). The replica copies the entries of
 * the original broker group into its own log and applies them, without Raft. A restore to a time stops there, and a
 * standby follows the backup. A promotion ends the replay on all replicas, which then start as ordinary brokers.
 *
 * <p>The states of a replica, which {@link io.argosy.broker.restore.RestoreFile} stores:
 * <pre>
 * from      to        trigger
 * empty     (broker)  another replica has a leader, or has accepted a promotion: this one starts as an empty broker
 * empty     member    all other replicas are restoring; the lowest ID creates the membership, and the others copy it
 * member    accepted  a promotion passes its checks here, or another replica has accepted a promotion
 * accepted  decided   a majority has accepted the same promotion, or another replica reports a decision
 * accepted  decided   all replicas have accepted promotions, none with a majority: each picks the same one of them
 * decided   finished  the log ends with the promotion's entries, or is marked as incomplete
 * </pre>
 * A replica accepts one promotion only, so at most one is decided. Raft starts only in the last state. Until then the
 * replica has neither voted nor acknowledged an entry, so its data can be replaced at any time.
 *
 * <p>A replica reports a replayed position only while it has all live history files, except those that a salvage has lost
 * ({@link io.argosy.broker.restore.HistoryReplay}).
 *
 * <p>One thread replays ({@link io.argosy.broker.restore.BackupReplayer}), one polls the other replicas
 * ({@link io.argosy.broker.restore.RestoreAgreement}), and a promotion runs on a thread of the admin port
 * ({@link io.argosy.broker.restore.Promoter}).
 */
@NullMarked
package io.argosy.broker.restore;

import org.jspecify.annotations.NullMarked;
