/**
 * A replica's durable storage: the segmented log, the hard state and the store's identity. This package makes no Raft
 * decisions; it only reports what is durable. All I/O goes through {@link io.argosy.raft.storage.Disk}.
 *
 * <p><b>Threads.</b> One writer thread appends, syncs, truncates and trims. Any thread may read. A background thread,
 * started by {@link io.argosy.raft.storage.DiskReplicaStore#open}, saves the tail mark and preallocates space. The simulator
 * calls {@link io.argosy.raft.storage.DiskReplicaStore#runMaintenance} instead.
 *
 * <p><b>Invariants.</b>
 *
 * <ul>
 *   <li>A synced entry is either read back intact, or reported as corrupt and never served. The log never appears
 *       shorter than it was.
 *   <li>A segment is repaired by renaming a complete new file over it.
 *   <li>A segment is never modified in place. A truncation is a separate record. Opening the log cuts off only bytes
 *       beyond its end, which were never durable or are old contents of a reused file.
 *   <li>The file of a segment that was passed to {@code sendfile} is never reused or shrunk, only deleted.
 *   <li>A direct write covers only whole blocks of new records; the partial blocks at both ends of an append go through
 *       the page cache (R63). Both kinds of writes need the same sync.
 *   <li>Any number of appends may share one sync. Each record stores how many bytes before it were not yet durable, so
 *       it proves exactly how much of the earlier data was fsynced.
 *   <li>A segment is created only after the previous one is durable, and gets its name only after its header is durable.
 *   <li>A file is deleted only if the durable tail mark no longer requires it, or if a crash would leave the log at its
 *       old length with the deleted entries reported as corrupt.
 *   <li>After an I/O error, nothing is written except the marker that unsynced entries may be lost (R30).
 *       {@link io.argosy.raft.storage.DiskFullException} is an exception to this rule: the write was rolled back and may
 *       be retried (R35).
 * </ul>
 *
 * <p><b>Files</b> in a data directory. All integers are big endian, all checksums are CRC-32C, and the format is 1:
 *
 * <pre>
 * LOCK                      held exclusively while a process uses the directory
 * identity                  store and group; replaced as a whole
 * hardstate                 term and vote; two slots
 * tailmark                  how far the log is known to be durable; two slots
 * membership                a backup of the newest memberships; two slots
 * 00000000000000000001.log  a segment, named by its first index
 * 00000000000000000001.index  the cached result of scanning a sealed segment
 * 00000000000000000001.spare  a trimmed segment, kept for reuse as a new segment
 * 00000000000000000001.sent  empty: the segment was passed to sendfile, and its file must not be reused or shrunk
 * 00000000000000000001.discarded  such a segment after its trim, until the background thread deletes it
 * snapshot/                 a snapshot that is being received; without the manifest it is deleted at the next start
 * snapshot.manifest         marks the snapshot as complete; each startup resumes its installation
 * checkpoint/               a snapshot for peers, written by the state machine; deleted at each start
 * evidence/                 diagnostic bundles written after fatal errors; never read
 * patch/                    a segment that is being rewritten; deleted at each start
 * *.tmp                     being written; ignored and deleted
 *
 * identity    offset  sizeBytes  meaning
 * magic            0          4  "ARGI"
 * format           4          4  1; 2 if there is a recovery epoch
 * storeUuid        8         16
 * nameBytes       24          4
 * groupName       28          n  UTF-8; empty until the store joins a group
 * membersBytes  28+n          4
 * members       32+n          m  the initial membership, from which entry 1 is derived
 * recoveryEpoch 32+n+m        8  format 2 only: incremented by each forced recovery
 * crc                         4  of everything before
 *
 * slot (hardstate, tailmark): at 0 and 4096 (membership: 8192); a value of version v is in slot v mod 2, the highest
 *   valid version is used
 * magic            0          4  "ARGH", "ARGM", "ARGN"
 * valueBytes       4          4
 * version          8          8
 * value           16          n
 * crc           16+n          4  of everything before
 * value of hardstate: term 8, votedFor 4 (0 = none); after entries were discarded: the old last term 8, last
 *   index 8 (or 0, 0); while the log is written without syncing it: boot id of the machine 16; each save fills both slots
 * value of tailmark: firstIndex 8, segment's firstIndex 8, its epoch 8, position 8, lastIndex 8, lastTerm 8, cuts 12;
 *   while entries are doubtful: first index 8, last index 8
 * value of membership: the last two at most, ascending, each: index 8, membersBytes 4, members; each save fills both slots
 *
 * snapshot.manifest
 * magic            0          4  "ARGP"
 * format           4          4  1
 * index            8          8
 * term            16          8
 * configIndex     24          8
 * membersBytes    32          4  0 if none
 * members         36          m
 * files         36+m          4  then for each: nameBytes 2, name (ASCII), size 8, CRC-32C of the file 4
 * crc                         4  of everything before
 *
 * rewrite
 * magic            0          4  "ARGW"
 * epoch            4          8  of the segment
 * position        12          8  in it
 * sizeBytes       20          4
 * bytes           24          b
 * crc                         4  of everything before
 *
 * segment     offset  sizeBytes  meaning
 * header           0       4096
 * header copy   4096       4096  the same bytes
 * records       8192             each at a multiple of 512; zeros up to the next one. After the last one zeros, or what the
 *                                file held before
 *
 * header      offset  sizeBytes  meaning
 * magic            0          4  "ARGS"
 * version          4          4  1
 * epoch            8          8  random; seeds every checksum of a record
 * firstIndex      16          8
 * prevTerm        24          8  term of the entry before the first index
 * prevEpoch       32          8  epoch of the segment before, 0 if none; with prevCuts -1: a replacement segment
 * prevChainCrc       40          4  headCrc of its last record
 * prevCuts        44         12  truncations in it: count 4 (-1 unknown), lowest index 8
 * configIndex     56          8  membership in force before the first index
 * membersBytes    64          4  0 if none
 * members         68          m
 * crc           4092          4  of bytes 0 to 4091
 *
 * record      offset  sizeBytes  meaning
 * magic            0          4  0xA7B01D01: negative, unlike the first field of an entry
 * version          4          1  1
 * kind             5          1  1 entries, 2 truncation
 * flags            6          2  bit 0: holds a CONFIG entry
 * bodyBytes        8          4  b; about 4 MiB at most, except for a single larger entry
 * count           12          4  entries
 * firstIndex      16          8  of the entries; or the lowest index that is dropped
 * term            24          8  of all entries; or of the entry before firstIndex
 * prevChainCrc       32          4  headCrc of the record before
 * unsyncedBytes   36          4  before this record that were not durable when it was written
 * entryHeadersCrc      40          4  of the 32-byte headers of all entries; payloads have their own
 * cuts            44         12  truncations in this segment, this record included: count 4, lowest index 8
 * headCrc         56          4  of epoch, position and bytes 0 to 55
 * body            60          b  frames of {@link io.argosy.raft.LogEntry}
 * magic         60+b          4  0xA7B0E502
 * unpaddedBytes 64+b          4  b + 92
 * lastIndex     68+b          8
 * term          76+b          8
 * headCrc       84+b          4  the same as above
 * trailerCrc    88+b          4  of epoch, position and the 28 bytes before
 * padding       92+b             zeros up to a multiple of 512
 * </pre>
 *
 * <p><b>Rationale.</b> The overhead is 92 bytes plus on average 256 bytes of padding per <em>append</em>, and none per
 * entry. That is 0.03 % of a 1 MiB batch, and does not affect a 4 KiB fsync. The trailer needs no separate sector: a
 * flipped bit affects either the body or the trailer, and with a body of 420 bytes or more the trailer is in a
 * different sector than the header. Seeding the checksums with the epoch and position prevents stale, moved or forged
 * bytes in a message body from being taken for records. Records are sector-aligned for safety, not speed: a torn write
 * may destroy a whole sector, which must therefore contain no older data. See
 * {@code docs/adr/0004-the-log-proves-what-was-durable.md}.
 */
@NullMarked
package io.argosy.raft.storage;

import org.jspecify.annotations.NullMarked;
