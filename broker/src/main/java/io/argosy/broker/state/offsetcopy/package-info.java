/**
 * The offset copy: what the coordinator of Kafka consumer groups stores about the offsets in the other broker groups, its
 * <i>hosts</i>, so that consumers can continue while one of them is down (docs/adr/0123). It needs feature level 23.
 *
 * <p>After its header, an OFFSET_COPY command has the term (varint), the coordinator epoch (varint), the host's UUID (16 bytes) and
 * the changes. A change is a code (1 byte), followed by the components of its record in {@code OffsetCopyChange}. Numbers are
 * varints, texts are UTF-8 with a varint length, and an optional value begins with a boolean.
 *
 * <pre>
 * key, after "offset-copy:"                        value
 * host UUID                                        the origin, and whether the copy is loaded
 * host UUID, consumer group                        the four flags of its status
 * host UUID, consumer group, 0, topic UUID, index  the topic's name, the confirmed offset, the pending commit,
 *                                                  and without a confirmed offset, the first pending one
 * </pre>
 */
@NullMarked
package io.argosy.broker.state.offsetcopy;

import org.jspecify.annotations.NullMarked;
