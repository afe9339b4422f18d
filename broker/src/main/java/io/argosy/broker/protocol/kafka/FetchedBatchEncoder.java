package io.argosy.broker.protocol.kafka;

import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.raft.OpenFileRange;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.DefaultFileRegion;
import io.grpc.netty.shaded.io.netty.util.ReferenceCounted;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Encodes the batches of one partition. It copies those in memory, and of those in a file only the prefix. */
final class FetchedBatchEncoder {

    private FetchedBatchEncoder() {}

    /** Returns bytes that stay valid after the read has ended, and that the caller must release. */
    static OutgoingBytes encode(List<FetchedRecordBatch> batches, int leaderEpoch, ByteBufAllocator allocator) {
        int copiedBytes = 0;
        for (FetchedRecordBatch batch : batches) {
            copiedBytes += batch.restInFile() == null ? batch.sizeBytes() : RecordBatch.FORMAT_POSITION;
        }
        ByteBuf buffer = allocator.directBuffer(copiedBytes, copiedBytes);
        List<ReferenceCounted> parts = new ArrayList<>();
        OutgoingBytes encoded = null;
        try {
            ByteBuffer target = buffer.writerIndex(copiedBytes).nioBuffer().slice();
            for (FetchedRecordBatch batch : batches) {
                OpenFileRange rest = batch.restInFile();
                if (rest == null) {
                    batch.writeTo(target, leaderEpoch);
                } else {
                    target.put(batch.prefix(leaderEpoch));
                    parts.add(buffer.readRetainedSlice(target.position() - buffer.readerIndex()));
                    parts.add(new RetainedFileRegion(rest));
                }
            }
            if (buffer.isReadable()) {
                parts.add(buffer.retainedSlice());
            }
            encoded = new OutgoingBytes(parts);
            return encoded;
        } finally {
            buffer.release();
            if (encoded == null) {
                parts.forEach(ReferenceCounted::release);
            }
        }
    }

    /** Netty's epoll transport uses {@code sendfile} only for a {@link DefaultFileRegion}, which would close the channel. */
    private static final class RetainedFileRegion extends DefaultFileRegion {
        private final OpenFileRange range;

        RetainedFileRegion(OpenFileRange range) {
            super(range.channel(), range.position(), range.sizeBytes());
            this.range = range;
            range.retain();
        }

        @Override
        protected void deallocate() {
            range.release();
        }
    }
}
