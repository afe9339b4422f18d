package io.argosy.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.internal.ProduceStreams.OutgoingBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import io.argosy.wire.batch.CompactBatchBuilder.SealedBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class ProduceStreamsTest {

    private final SimulatedLink world = new SimulatedLink();
    private final ProduceStreams streams = new ProduceStreams(world.link, world.identity);
    private final List<String> told = new ArrayList<>();

    private OutgoingBatch parcel(int queue, Supplier<SealedBatch> batch) {
        long deadline = world.time.nanoTime() + Duration.ofSeconds(5).toNanos();
        return new OutgoingBatch(
                new RouteQueue("t", "g1", queue, true, true), batch, deadline, new ProduceStreams.BatchCallback() {
                    @Override
                    public void stored(long baseOffset, int topicId, boolean untouched) {
                        told.add(queue + " stored");
                    }

                    @Override
                    public void failed(CallFailure failure) {
                        told.add(queue + " " + failure.kind() + " " + failure.getMessage());
                    }
                });
    }

    private static SealedBatch batch(int queue) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[16], "host");
        builder.add(ByteBuffer.wrap("hello".getBytes(UTF_8)));
        return builder.seal(new HeaderFields(queue, 7, 1, 1, 1, 1));
    }

    @Test
    void aBatchThatCannotBeEncodedFailsAlone() {
        streams.send(List.of(
                parcel(0, () -> {
                    throw new UnsatisfiedLinkError("no zstd in java.library.path");
                }),
                parcel(1, () -> batch(1))));

        assertThat(told).isEmpty();
        world.time.pass(Duration.ofSeconds(1));
        assertThat(told)
                .containsExactlyInAnyOrder(
                        "1 stored",
                        "0 REFUSED sending to topic t failed: the messages could not be encoded:"
                                + " java.lang.UnsatisfiedLinkError: no zstd in java.library.path");
    }

    @Test
    void closedClientFailsInFlightAndLaterSends() {
        world.group.hosts().get(0).freeze();
        streams.send(List.of(parcel(0, () -> batch(0))));
        world.time.pass(Duration.ofMillis(100));

        world.link.close();
        streams.send(List.of(parcel(1, () -> batch(1))));

        assertThat(told).isEmpty();
        world.time.pass(Duration.ofSeconds(1));
        assertThat(told)
                .containsExactlyInAnyOrder(
                        "0 CLOSED sending to topic t ended: the client was closed",
                        "1 CLOSED sending to topic t ended: the client was closed");
    }
}
