package io.argosy.broker.state.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.jspecify.annotations.Nullable;

/** Builds a record batch as a Kafka producer does. */
public final class TestRecordBatch {
    private final ByteArrayOutputStream records = new ByteArrayOutputStream();
    private int count;
    private long baseTimestampMillis;
    private long maxTimestampMillis = -1;
    private long producerId = -1;
    private int epoch = -1;
    private int sequence = -1;
    private RecordCodec codec = RecordCodec.NONE;
    private UnaryOperator<byte[]> compressor = bytes -> bytes;

    /** Starts a batch with a record for each value, with the timestamp 1000 and no key. */
    public static TestRecordBatch of(String... values) {
        TestRecordBatch batch = new TestRecordBatch();
        for (String value : values) {
            batch.add(1000, null, value.getBytes(UTF_8));
        }
        return batch;
    }

    /** @param headers names and values in turn */
    public TestRecordBatch add(
            long timestampMillis, byte @Nullable [] key, byte @Nullable [] value, byte[]... headers) {
        baseTimestampMillis = count == 0 ? timestampMillis : baseTimestampMillis;
        maxTimestampMillis = Math.max(maxTimestampMillis, timestampMillis);
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        record.write(0);
        writeSigned(record, timestampMillis - baseTimestampMillis);
        writeSigned(record, count++);
        writeString(record, key);
        writeString(record, value);
        writeSigned(record, headers.length / 2);
        for (byte[] text : headers) {
            writeString(record, text);
        }
        writeString(records, record.toByteArray());
        return this;
    }

    public TestRecordBatch producer(long id, int producerEpoch, int baseSequence) {
        producerId = id;
        epoch = producerEpoch;
        sequence = baseSequence;
        return this;
    }

    public TestRecordBatch codec(RecordCodec newCodec) {
        return codec(newCodec, bytes -> compress(newCodec, bytes));
    }

    public TestRecordBatch codec(RecordCodec newCodec, UnaryOperator<byte[]> newCompressor) {
        codec = newCodec;
        compressor = newCompressor;
        return this;
    }

    public RecordBatch build() {
        return RecordBatch.of(bytes());
    }

    public ByteBuffer bytes() {
        byte[] body = compressor.apply(records.toByteArray());
        ByteBuffer batch = ByteBuffer.allocate(RecordBatch.HEADER_BYTES + body.length);
        batch.putLong(0)
                .putInt(batch.capacity() - 12)
                .putInt(-1)
                .put(RecordBatch.FORMAT)
                .putInt(0);
        batch.putShort((short) codec.code()).putInt(count - 1);
        batch.putLong(baseTimestampMillis).putLong(maxTimestampMillis);
        batch.putLong(producerId).putShort((short) epoch).putInt(sequence).putInt(count);
        return withChecksum(batch.put(body).flip());
    }

    /** Corrects the checksum of a batch that a test has changed. */
    public static ByteBuffer withChecksum(ByteBuffer batch) {
        return batch.putInt(RecordBatch.CHECKSUM_POSITION, RecordBatch.checksumOf(batch));
    }

    static byte[] compress(RecordCodec codec, byte[] bytes) {
        return switch (codec) {
            case NONE -> bytes;
            case GZIP -> through(GZIPOutputStream::new, bytes);
            case SNAPPY -> snappyLiteral(bytes);
            case LZ4 -> through(out -> new LZ4FrameOutputStream(out, LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB), bytes);
            case ZSTD -> Zstd.compress(bytes);
        };
    }

    interface StreamFactory {
        OutputStream wrap(OutputStream target) throws IOException;
    }

    static byte[] through(StreamFactory factory, byte[] bytes) {
        ByteArrayOutputStream target = new ByteArrayOutputStream();
        try (OutputStream stream = factory.wrap(target)) {
            stream.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return target.toByteArray();
    }

    private static byte[] snappyLiteral(byte[] bytes) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        writeUnsigned(block, bytes.length);
        block.write(63 << 2);
        block.writeBytes(ByteBuffer.allocate(4)
                .putInt(Integer.reverseBytes(bytes.length - 1))
                .array());
        block.writeBytes(bytes);
        return block.toByteArray();
    }

    private static void writeString(ByteArrayOutputStream target, byte @Nullable [] bytes) {
        writeSigned(target, bytes == null ? -1 : bytes.length);
        if (bytes != null) {
            target.writeBytes(bytes);
        }
    }

    private static void writeSigned(ByteArrayOutputStream target, long value) {
        writeUnsigned(target, (value << 1) ^ (value >> 63));
    }

    private static void writeUnsigned(ByteArrayOutputStream target, long value) {
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            target.write((int) rest | 0x80);
        }
        target.write((int) rest);
    }
}
