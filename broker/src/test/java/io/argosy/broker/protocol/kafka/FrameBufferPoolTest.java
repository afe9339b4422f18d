package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.FrameBufferPool.BYTES_MAX;
import static io.argosy.broker.protocol.kafka.FrameBufferPool.BYTES_MIN;
import static io.argosy.broker.protocol.kafka.FrameBufferPool.FREE_ARRAYS_MAX;
import static io.argosy.broker.protocol.kafka.ProduceHandlerTest.produce;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.records.TestRecordBatch;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FrameBufferPoolTest extends ProduceFixture {

    private static final TestRecordBatch LARGE = TestRecordBatch.of("x".repeat(BYTES_MIN));

    private final FrameBufferPool pool = new FrameBufferPool();

    @Test
    void arrayIsReusedOnlyAfterItsReturnAndForASimilarSize() {
        byte[] array = pool.take(4 * BYTES_MIN - 1);
        assertThat(pool.take(array.length)).isNotSameAs(array);

        pool.recycle(array);

        assertThat(array).as("overwritten in tests").doesNotContain(0);
        assertThat(pool.take(array.length + 1)).isNotSameAs(array);
        assertThat(pool.take(array.length / 2 - 1)).isNotSameAs(array);
        assertThat(pool.take(array.length)).isSameAs(array);
        assertThat(pool.take(array.length)).isNotSameAs(array);
    }

    @Test
    void freeMemoryIsBounded() {
        List<byte[]> arrays =
                Stream.generate(() -> pool.take(BYTES_MAX)).limit(10).toList();
        arrays.forEach(pool::recycle);
        pool.recycle(pool.take(BYTES_MAX + 1));

        assertThat(Stream.generate(() -> pool.take(BYTES_MAX))
                        .limit(10)
                        .filter(arrays::contains)
                        .count())
                .isEqualTo(FREE_ARRAYS_MAX);
    }

    @Test
    void requestsReturnTheirArray() {
        byte[] array = protocol.frameBuffers.take(2 * BYTES_MIN);
        protocol.frameBuffers.recycle(array);

        assertThat(new Client()
                        .send(produce("t", LARGE), produce("absent", LARGE), produce("t", LARGE))
                        .responses())
                .containsExactly("offset 0", "UNKNOWN_TOPIC_OR_PARTITION", "offset 1");
        assertThat(protocol.frameBuffers.take(2 * BYTES_MIN)).isSameAs(array);
    }

    @Test
    void shortRequestCannotReadTheRestOfAReusedArray() {
        byte[] frame = KafkaTestClient.frame(produce("t", LARGE), 8, 7, "test");
        int shortSize = frame.length - 10;
        Client client = new Client();

        client.channel.writeInbound(Unpooled.wrappedBuffer(frame, 0, shortSize).setInt(0, shortSize - Integer.BYTES));

        assertThat(client.responses()).isEmpty();
        assertThat(client.channel.isOpen()).isFalse();
    }
}
