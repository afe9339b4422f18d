package io.argosy.chaos.frames;

import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Builds valid and invalid record batches. */
final class Batches {

    // Positions in a batch.
    static final int LENGTH = 8;
    static final int LEADER_EPOCH = 12;
    static final int MAGIC = 16;
    static final int CHECKSUM = 17;
    static final int ATTRIBUTES = 21;
    static final int LAST_OFFSET_DELTA = 23;
    static final int MAX_TIMESTAMP = 35;
    static final int BASE_SEQUENCE = 53;
    static final int RECORD_COUNT = 57;
    static final int FIRST_RECORD = 61;

    static final long TIME = 1_000;

    private Batches() {}

    static MemoryRecords batch(String... values) {
        return compressed(CompressionType.NONE, records(values));
    }

    static MemoryRecords compressed(CompressionType codec, SimpleRecord... records) {
        return MemoryRecords.withRecords(Compression.of(codec).build(), records);
    }

    static MemoryRecords sequenced(long producerId, int epoch, int sequence, String... values) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, producerId, (short) epoch, sequence, records(values));
    }

    static MemoryRecords timed(CompressionType codec, long... times) {
        return compressed(
                codec,
                LongStream.of(times)
                        .mapToObj(time -> new SimpleRecord(time, Utils.utf8("t" + time)))
                        .toArray(SimpleRecord[]::new));
    }

    static SimpleRecord[] records(String... values) {
        return Stream.of(values)
                .map(value -> new SimpleRecord(TIME, Utils.utf8(value)))
                .toArray(SimpleRecord[]::new);
    }

    /** Changes a batch of the records "a" and "b", and corrects its checksum. */
    static MemoryRecords edited(Consumer<ByteBuffer> edit) {
        return edited(batch("a", "b"), edit);
    }

    static MemoryRecords edited(MemoryRecords batch, Consumer<ByteBuffer> edit) {
        ByteBuffer bytes = batch.buffer();
        edit.accept(bytes);
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.duplicate().position(ATTRIBUTES));
        return MemoryRecords.readableRecords(bytes.putInt(CHECKSUM, (int) checksum.getValue()));
    }

    static MemoryRecords followedBy(MemoryRecords batch, ByteBuffer more) {
        return MemoryRecords.readableRecords(ByteBuffer.allocate(batch.sizeInBytes() + more.remaining())
                .put(batch.buffer())
                .put(more)
                .flip());
    }

    /** Returns the batches of the first partition in a response to Fetch. */
    static MemoryRecords fetched(Object response) {
        return (MemoryRecords) ((FetchResponseData) response)
                .responses()
                .get(0)
                .partitions()
                .get(0)
                .records();
    }
}
