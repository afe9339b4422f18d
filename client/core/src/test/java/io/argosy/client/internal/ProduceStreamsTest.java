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

    private final SimulatedLink simulation = new SimulatedLink();
    private final ProduceStreams streams = new ProduceStreams(simulation.link, simulation.signer);
    private final List<String> events = new ArrayList<>();

    private OutgoingBatch outgoingBatch(int queue, Supplier<SealedBatch> batch) {
        long deadline = simulation.time.nanoTime() + Duration.ofSeconds(5).toNanos();
        return new OutgoingBatch(
                new RouteQueue("t", "g1", queue, true, true), batch, deadline, new ProduceStreams.BatchCallback() {
                    @Override
                    public void onStored(long baseOffset, int topicId, boolean untouched) {
                        events.add(queue + " stored");
                    }

                    @Override
                    public void onFailure(CallFailure failure) {
                        events.add(queue + " " + failure.kind() + " " + failure.getMessage());
                    }
                });
    }

    private static SealedBatch batch(int queue) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[16], "host");
        builder.add(ByteBuffer.wrap("hello".getBytes(UTF_8)));
        return builder.seal(new HeaderFields(queue, 7, 1, 1, 1, 1));
    }

    @Test
    void encodingFailureFailsOnlyTheAffectedBatch() {
        streams.send(List.of(
                outgoingBatch(0, () -> {
                    throw new UnsatisfiedLinkError("no zstd in java.library.path");
                }),
                outgoingBatch(1, () -> batch(1))));

        assertThat(events).isEmpty();
        simulation.time.advance(Duration.ofSeconds(1));
        assertThat(events)
                .containsExactlyInAnyOrder(
                        "1 stored",
                        "0 REFUSED sending to topic t failed: the messages could not be encoded:"
                                + " java.lang.UnsatisfiedLinkError: no zstd in java.library.path");
    }

    @Test
    void closedClientFailsInFlightAndLaterSends() {
        simulation.group.hosts().get(0).freeze();
        streams.send(List.of(outgoingBatch(0, () -> batch(0))));
        simulation.time.advance(Duration.ofMillis(100));

        simulation.link.close();
        streams.send(List.of(outgoingBatch(1, () -> batch(1))));

        assertThat(events).isEmpty();
        simulation.time.advance(Duration.ofSeconds(1));
        assertThat(events)
                .containsExactlyInAnyOrder(
                        "0 CLOSED sending to topic t ended: the client was closed",
                        "1 CLOSED sending to topic t ended: the client was closed");
    }
}
