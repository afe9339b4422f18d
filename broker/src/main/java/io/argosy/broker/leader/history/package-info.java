/**
 * Writes and distributes history files (docs/adr/0086). On the leader, {@link io.argosy.broker.leader.history.RangeSelector} lists the
 * retained messages of the log's oldest entries or of some files, and {@link io.argosy.broker.leader.history.HistoryJob} writes them
 * to new files. On every replica, {@link io.argosy.broker.leader.history.HistoryFetcher} downloads the files that it lacks.
 *
 * <p>Both work in short steps on an injected thread, and use the disk only through {@code HistoryDirectory}, so the simulator runs
 * them unchanged. Invariant: a file becomes live only after a majority of the voters has fsynced it, or, if it is offloaded,
 * after the store has it.
 */
@NullMarked
package io.argosy.broker.leader.history;

import org.jspecify.annotations.NullMarked;
