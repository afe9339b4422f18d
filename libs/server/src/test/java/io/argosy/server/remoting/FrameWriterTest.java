package io.argosy.server.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class FrameWriterTest {

    private int flushes;
    private final List<Integer> writtenIds = new ArrayList<>();
    private ByteString expectedBytes = ByteString.EMPTY;

    private final EmbeddedChannel channel = new EmbeddedChannel(
            new ChannelOutboundHandlerAdapter() {
                @Override
                public void flush(ChannelHandlerContext context) {
                    flushes++;
                    context.flush();
                }
            },
            new ChannelInboundHandlerAdapter());
    private final FrameWriter writer = new FrameWriter(channel.pipeline().lastContext());

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    @Test
    void framesOfOneLoopIterationAreFlushedOnce() {
        for (int opaque = 0; opaque < 1000; opaque++) {
            write(opaque, opaque % 3);
        }
        assertThat(writtenIds).isEmpty();

        channel.runPendingTasks();

        assertThat(flushes).isEqualTo(1);
        assertThat(writtenIds).hasSize(1000).isSorted();
        assertThat(outboundBytes()).isEqualTo(expectedBytes);
    }

    @Test
    void largeFrameIsFlushedImmediatelyAndInOrder() {
        write(1, 10);
        write(2, FrameWriter.BUFFER_BYTES);
        assertThat(writtenIds).containsExactly(1, 2);

        write(3, 10);
        channel.runPendingTasks();

        assertThat(writtenIds).containsExactly(1, 2, 3);
        assertThat(outboundBytes()).isEqualTo(expectedBytes);
    }

    @Test
    void framesForAClosedConnectionCountAsWritten() {
        var _ = channel.close();

        write(1, 10);
        channel.runPendingTasks();

        assertThat(writtenIds).containsExactly(1);
    }

    private void write(int opaque, int bodyBytes) {
        RemotingFrame frame =
                RemotingFrame.request(1, opaque, false, Map.of(), ByteString.copyFromUtf8("b".repeat(bodyBytes)));
        expectedBytes = expectedBytes
                .concat(ByteString.copyFrom(frame.encodePrefixAndHeader()))
                .concat(frame.body());
        writer.write(frame, () -> writtenIds.add(opaque));
    }

    private ByteString outboundBytes() {
        ByteString all = ByteString.EMPTY;
        for (ByteBuf buffer = channel.readOutbound(); buffer != null; buffer = channel.readOutbound()) {
            all = all.concat(ByteString.copyFrom(buffer.nioBuffer()));
            buffer.release();
        }
        return all;
    }
}
