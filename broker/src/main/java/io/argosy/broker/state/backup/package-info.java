/**
 * The replicated state of the continuous backup (docs/adr/0054): whether it is on, its timeline, its progress and its
 * gaps. The applier thread writes; any thread may read. This package never accesses the object store.
 *
 * <pre>
 * mode          event                              next mode
 * OFF           enable                             ON
 * ON            disable                            OFF
 * ON            hand-over                          HANDING_OVER
 * HANDING_OVER  cancel the hand-over               ON
 * all           the leader finds a take-over       TAKEN_OVER
 * all but OFF   reset                              ON, with a new timeline
 * all           the broker group is restored       ON with a new timeline after a take-over; OFF for a copy
 * </pre>
 *
 * <p>In HANDING_OVER and TAKEN_OVER the broker group is <i>fenced</i>: it rejects sends and receives.
 *
 * <p>A gap is recorded by applying the trim that causes it, so no leader can fail to report one.
 *
 * <p>The state is one value in the META column family under {@code backup}, absent until backup is first enabled:
 *
 * <pre>
 * field        sizeBytes  meaning
 * mode                 1  0: off, 1: on, 2: handing over, 3: taken over
 * window               8  milliseconds
 * since                8  when the current timeline was requested
 * timeline        1 + 40  1 if present, then as in the BACKUP_TIMELINE command
 * parent          1 + 25  1 if present, then timeline id (16), fork index (8), 1 if its objects can be used (1)
 * progress        66 + n  as in the BACKUP_PROGRESS command
 * gapsTotal            8
 * gaps        2 + 40 * n  count, then each: first index, last index, from, deleted at, restorable again at
 * startIndex           8  deleting entries up to this index is no gap
 * graceUntil           8  nothing expires before this time (feature level 17)
 * originExpiry         8  the original of this copy may delete offloaded files from this time (feature level 23)
 * </pre>
 *
 * <p>Each of the last three fields is omitted if it and all later ones are 0.
 */
@NullMarked
package io.argosy.broker.state.backup;

import org.jspecify.annotations.NullMarked;
