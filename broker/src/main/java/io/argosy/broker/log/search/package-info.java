/**
 * Searches messages in the log ({@link MessageSearch}) and reconstructs their history ({@link MessageHistoryExplainer}). Indexing
 * adds no work to the send path: a low-priority thread reads applied entries and builds one Bloom filter per
 * {@link LogIndexer#RANGE_BYTES} of log, over the hashes of message IDs, keys and queue positions ({@link SearchIndexHashes}). A
 * search reads only the log ranges whose filter matches and those that have no filter yet. Filters may be lost at any
 * time, because they are rebuilt from the log.
 *
 * <p>Each file in {@code data/query} holds a few hundred records with this big-endian layout:
 * <pre>
 * field         offset  sizeBytes  meaning
 * magic              0          4  0x41525132; 0x41525131 for the read-only format with per-topic key hashes
 * from, to           4         16  log indexes of the first and last entry
 * first, last       20         16  earliest and latest command time in epoch milliseconds; 0 if there is none
 * logBytes          36          8  total size of the entries
 * filterBytes       44          4
 * commitTimesBytes      48          4
 * dataCrc           52          4  CRC-32C of filter and moments
 * headCrc           56          4  CRC-32C of bytes 0 to 55
 * filter            60          n  {@link BloomFilter}
 * moments                       m  commit times, see {@link LogIndexCommitTimes}
 * </pre>
 */
@NullMarked
package io.argosy.broker.log.search;

import org.jspecify.annotations.NullMarked;
