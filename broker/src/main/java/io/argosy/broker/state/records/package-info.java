/**
 * Kafka's record batches, which the log stores as their producers sent them. The leader validates a batch once
 * ({@link io.argosy.broker.state.records.RecordBatchValidator}), and applying it reads only its header.
 *
 * <p>A batch is big endian:
 *
 * <pre>
 * field            offset  sizeBytes  meaning
 * baseOffset            0          8  a fetch fills it in. In the log 0, or from feature level 20 on -1 if no
 *                                     record has a key
 * length                8          4  of the rest of the batch
 * leaderEpoch          12          4  ignored in the log; a fetch fills it in
 * format               16          1  2
 * checksum             17          4  CRC-32C of the rest of the batch
 * attributes           21          2  bits 0 to 2: the codec; 3: the broker assigned the timestamps;
 *                                     4: transactional; 5: control batch; 6: compacted
 * lastOffsetDelta      23          4  count - 1
 * baseTimestamp        27          8
 * maxTimestamp         35          8
 * producerId           43          8  negative without idempotence
 * producerEpoch        51          2
 * baseSequence         53          4
 * count                57          4
 * records              61             compressed as a whole
 * </pre>
 *
 * <p>A record consists of its length, one unused byte, its timestamp and offset relative to the batch, its key, its
 * value, the number of headers, and each header's name and value. Numbers are zigzag varints. Each byte string begins
 * with its length, which is -1 for null.
 */
@NullMarked
package io.argosy.broker.state.records;

import org.jspecify.annotations.NullMarked;
