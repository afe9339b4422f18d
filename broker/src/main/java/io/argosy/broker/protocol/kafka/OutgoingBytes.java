package io.argosy.broker.protocol.kafka;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.CompositeByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.FileRegion;
import io.grpc.netty.shaded.io.netty.util.ReferenceCounted;
import java.util.List;

/**
 * A response frame, or the records of one partition: a sequence of buffers and file regions that is written at most once. Its
 * holder has one reference to each part.
 */
final class OutgoingBytes {

    static final OutgoingBytes EMPTY = new OutgoingBytes(List.of());

    private final List<ReferenceCounted> parts;
    private final int sizeBytes;
    private final boolean hasFiles;

    /** Takes over the caller's references to the parts, each of which is a {@link ByteBuf} or a {@link FileRegion}. */
    OutgoingBytes(List<ReferenceCounted> parts) {
        long size = 0;
        boolean anyFile = false;
        for (ReferenceCounted part : parts) {
            if (part instanceof FileRegion region) {
                size += region.count();
                anyFile = true;
            } else {
                size += ((ByteBuf) part).readableBytes();
            }
        }
        this.parts = parts;
        this.sizeBytes = Math.toIntExact(size);
        this.hasFiles = anyFile;
    }

    /** Takes over the caller's reference to the buffer. */
    static OutgoingBytes of(ByteBuf buffer) {
        return new OutgoingBytes(List.of(buffer));
    }

    int sizeBytes() {
        return sizeBytes;
    }

    boolean hasFiles() {
        return hasFiles;
    }

    /** Takes a further reference to each part, and returns the parts. */
    List<ReferenceCounted> retainedParts() {
        parts.forEach(ReferenceCounted::retain);
        return parts;
    }

    void release() {
        parts.forEach(ReferenceCounted::release);
    }

    /** Hands the references over to one buffer, without a copy. There must be no file region. */
    ByteBuf toBuffer(ByteBufAllocator allocator) {
        if (parts.size() == 1) {
            return (ByteBuf) parts.get(0);
        }
        CompositeByteBuf all = allocator.compositeBuffer(Integer.MAX_VALUE);
        parts.forEach(part -> all.addComponent(true, (ByteBuf) part));
        return all;
    }

    /** Hands the references over to the channel, and returns the future of the last part. Does not flush. */
    ChannelFuture writeTo(ChannelHandlerContext channel) {
        if (!hasFiles) {
            return channel.write(toBuffer(channel.alloc()));
        }
        for (ReferenceCounted part : parts.subList(0, parts.size() - 1)) {
            var _ = channel.write(part).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
        }
        return channel.write(parts.get(parts.size() - 1));
    }
}
