/**
 * The compact batch format, which encodes many messages of one producer for one queue. The client writes the bytes, and
 * the broker stores, replicates and delivers them without re-encoding. The first 18 bytes are the header of a log
 * command, so the leader only sets the timestamp and the topic ID in place before it appends the batch. The package
 * does not depend on topics, queues or the log.
 *
 * <p>All numbers are big-endian, and <i>varint</i> is protobuf's encoding. The layout of a
 * {@link io.argosy.wire.batch.CompactBatch} is:
 * <pre>
 * field        offset  sizeBytes  meaning
 * kind              0          1  6
 * version           1          1  1; 2 if a flag above 2 is set (feature level 9)
 * timestamp         2          8  leader's clock, epoch milliseconds; 0 from the client
 * topicId          10          4  set by the leader; 0 from the client
 * queueId          14          4
 * producer         18          8  random producer ID; 0 disables deduplication
 * sequence         26          8  number among the producer's batches for this queue, from 1
 * bornMillis       34          8  client's clock, epoch milliseconds
 * idSeconds        42          4  the ID of message i is "01" followed by producer, idSeconds and idCounter + i,
 * idCounter        46          4  in hex digits
 * count            50          4  number of messages, 1 to 65535
 * flags            54          1  1: all bodies have the same length; 2: messages have attributes;
 *                                 4: messages are delayed or half messages;
 *                                 8: every message has a message group (excludes 4)
 * codec            55          1  compression of the bodies: {@link io.argosy.wire.batch.BodyCompressionCodec}
 * bodiesBytes      56          4  uncompressed size of all bodies
 * metaBytes        60          4
 * crc              64          4  CRC-32C of bytes 14 to 63 and of all bytes from 68
 * meta             68  metaBytes  see below
 * bodies                          concatenated, or compressed as one block; up to the end of the batch
 *
 * meta:
 * bornHost         varint length, then UTF-8; with flag 4, brokers accept at most 255 bytes
 * lengthsBytes     varint size of the next field
 * lengths          varint body length of each message; a single varint with flag 1
 * attributes       with flag 2, per message: varint length and entries of Message.user_properties; varint length and
 *                  the fields tag and keys of SystemProperties, with flag 8 also message_group; all as protobuf
 *                  fields with their tags
 * times            with flag 4, which excludes compression. Per delayed message: milliseconds after the earliest due
 *                  time (2), below 1000. Then the earliest due time (8) in epoch milliseconds, or 0 for half messages
 * </pre>
 *
 * <p>Each message group must map to the queue of its batch; see {@link io.argosy.wire.batch.MessageGroupPartitioner}.
 * From feature level 18 on, all messages of a batch without the flags 4 and 8 may have the field priority of
 * SystemProperties among their attributes. Each priority must map to the queue of the batch too.
 */
@NullMarked
package io.argosy.wire.batch;

import org.jspecify.annotations.NullMarked;
