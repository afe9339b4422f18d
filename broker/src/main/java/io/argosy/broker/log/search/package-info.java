/**
 * Finds messages in the log, and tells what became of them. Publishing pays nothing for it: a thread of low priority
 * reads what was applied, and keeps for each {@link io.argosy.broker.log.search.LogIndexer#PART_BYTES} of log a filter of
 * the hashes of message ids, keys and places in queues ({@link io.argosy.broker.log.search.Marks}). A search reads the parts
 * whose filter has what it looks for, and those that have no filter yet. Filters may be lost at any time: they are made
 * again from the log.
 *
 * <p>Files of {@code data/query} (big endian), each a few hundred parts:
 *
 * <pre>
 * field         offset  sizeBytes  meaning
 * magic              0          4  0x41525132; 0x41525131 if marks of keys differ by topic, which is only read
 * from, to           4         16  log indexes of the first and last entry
 * first, last       20         16  times of commands in them, milliseconds since 1970; 0: there is none
 * logBytes          36          8  of these entries
 * filterBytes       44          4
 * momentsBytes      48          4
 * dataCrc           52          4  CRC-32C of filter and moments
 * headCrc           56          4  CRC-32C of bytes 0 to 55
 * filter            60          n  {@link io.argosy.broker.log.search.Bloom}
 * moments                       m  {@link io.argosy.broker.log.search.Moments}
 * </pre>
 */
@NullMarked
package io.argosy.broker.log.search;

import org.jspecify.annotations.NullMarked;
