/**
 * Start offsets and history files (docs/adr/0086). Only a queue's start offset deletes messages. Before the log is trimmed, the
 * leader moves the retained messages to immutable files, and the other replicas download these. The replicated state lists the
 * files and their <i>extents</i>, each of which is consecutive messages of one queue. Applying a command never opens a file.
 *
 * <p>A retained message is in a live file if its log index is at most the <i>moved index</i>, and otherwise in the log.
 * Compaction (docs/adr/0087) gives its topic a moved index of its own, and replaces messages by <i>gap</i> rows, so that extents still
 * cover every offset. From feature level 22 on, a batch that loses only some messages becomes one <i>sparse</i> row with all its offsets.
 *
 * <pre>
 * from     to       command       condition
 * (none)   staged   ADD_FILE
 * staged   live     COMMIT_FILES  the state is the one that the job has read; a majority has the file
 * live     retired  COMMIT_FILES  the staged files replace it
 * live     lost     DROP_FILE     a salvage could not read it; readers skip its messages
 * any      (none)   DROP_FILE     a live or lost file must have no retained message
 * </pre>
 *
 * <p>An <i>offloaded</i> file (docs/adr/0150) is in the backup's store instead of on the replicas, and local copies are only a cache.
 * A file is offloaded or local for its whole life. Its commit requires that the store has it, and that offloading is still on.
 *
 * <p>Numbers are big endian, with sizes in bytes. A file has these parts:
 *
 * <pre>
 * header   "ARGH", version 1 (4)
 * data     for each index range, a command that publishes its messages
 * pages    for each extent: position of its data (4) and rows (2); for each row its messages (2), first ordinal (2),
 *          length (4) and CRC-32C (4); then the index ranges, encoded as in a row of the queue index.
 *          A gap has no messages and no data, and the number of its offsets in place of the CRC-32C
 * filter   a Bloom filter of the message IDs and keys, and its CRC-32C (4)
 * </pre>
 *
 * <p>A sparse row counts its offsets in place of its messages, and differs in two more parts:
 *
 * <pre>
 * data   0xff (1), Kafka's code of the producer's codec (1), survivors (2), size of the command (4), and a Zstandard frame of the
 *        command. The command is an uncompressed batch of the survivors, numbered consecutively from the row's first message
 * range  7 (1), size up to the end of the runs (4), size of the data (4), offsets (2), runs; then the range of the survivors.
 *        The runs are the numbers of removed and of surviving messages in turn, each below 255 (1), or 255 (1) and the number (2)
 * </pre>
 *
 * <p>The commands, after the common header:
 *
 * <pre>
 * DELETE_BEFORE  count (4); each: topic ID (4), queue ID (4), offset (8). Then the code of the cause (1), unless it is 0
 *                and no lists follow. From feature level 23 on, unless both are empty: the count of the gaps (4); each: topic ID (4),
 *                queue ID (4), first offset (8), end offset (8); then the count (4) and the IDs (4) of the topics with readers in peers
 * ADD_FILE       size (4), CRC-32C (4), position of the filter (4), extents (4); each: the fields of HistoryExtent in order.
 *                Then 1 (1) if the file is offloaded
 * COMMIT_FILES   expected trim index (8), expected moved index (8), new moved index (8); staged and retired files, each as a
 *                count (4) and IDs (8); if the job compacts, the fields of CompactionProgress in order
 * DROP_FILE      ID (8), 1 if the file is lost (1)
 * STORAGE_LIMIT  bytes (8), which are stored under the key "l"
 * OFFLOADING     1 if it is on (1), limit (8), local log (8), which are stored under the key "o"
 * </pre>
 *
 * <p>The rows of the column family {@code HISTORY}:
 *
 * <pre>
 * key                                                        value
 * 'm'                                                        moved index (8), index of the last command with an effect (8)
 * 'f', file ID (8)                                           HistoryFile
 * 'a', file ID (8)                                           the ADD_FILE command
 * 'c', topic ID (8)                                          CompactionProgress
 * 'e', topic ID (4), queue ID (4), end offset (8), file ID   HistoryExtent
 * </pre>
 *
 * <p>Start offsets are in {@code META} under {@code start-offsets}, the topic ID (4) and the first of 64 queue IDs (4).
 */
@NullMarked
package io.argosy.broker.state.history;

import org.jspecify.annotations.NullMarked;
