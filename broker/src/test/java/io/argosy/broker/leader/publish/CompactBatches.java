package io.argosy.broker.leader.publish;

import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Batches as a producer sends them. */
public final class CompactBatches {

    private CompactBatches() {}

    public static byte[] batch(long producer, int queueId, long sequence, String... bodies) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "there");
        for (String body : bodies) {
            builder.add(ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)));
        }
        return sealToBytes(builder, producer, queueId, sequence);
    }

    /**
     * Messages that wait; number i has the body "m" and i, and if it is odd a tag.
     *
     * @param dueMillis of each; 0 for half messages
     */
    public static byte[] pendingBatch(long producer, int queueId, long sequence, long... dueMillis) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "there");
        for (int i = 0; i < dueMillis.length; i++) {
            builder.add(
                    ByteBuffer.wrap(("m" + i).getBytes(StandardCharsets.UTF_8)),
                    i % 2 == 0 ? Optional.empty() : Optional.of("tag" + i),
                    List.of("key" + i),
                    Map.of());
            builder.setDueTime(dueMillis[i]);
        }
        return sealToBytes(builder, producer, queueId, sequence);
    }

    public static byte[] taggedBatch(long producer, int queueId, long sequence, String tag, String property) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "there");
        builder.add(
                ByteBuffer.wrap(new byte[] {1}), Optional.of(tag), List.of("key of " + tag), Map.of(property, "value"));
        return sealToBytes(builder, producer, queueId, sequence);
    }

    public static byte[] sealToBytes(CompactBatchBuilder builder, long producer, int queueId, long sequence) {
        return sealToBytes(builder, BodyCompressionCodec.NONE, producer, queueId, sequence);
    }

    public static byte[] sealToBytes(
            CompactBatchBuilder builder, BodyCompressionCodec codec, long producer, int queueId, long sequence) {
        ByteBuffer bytes = builder.seal(
                        new HeaderFields(queueId, producer, sequence, 1_700_000_000_123L, 7, 100), codec)
                .toByteBuffer();
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        return copy;
    }

    /** Makes the checksum right again; offsets as in the description of the format. */
    public static void fixChecksum(byte[] batch) {
        CRC32C crc = new CRC32C();
        crc.update(batch, 14, 50);
        crc.update(batch, 68, batch.length - 68);
        ByteBuffer.wrap(batch).putInt(64, (int) crc.getValue());
    }

    /** As a leader proposes it. */
    public static ByteBuffer command(byte[] batch, long timestampMillis, int topicId) {
        CompactBatch.writeTimestampAndTopicId(batch, 0, timestampMillis, topicId);
        return ByteBuffer.wrap(batch);
    }
}
