package io.argosy.client.internal.send;

import io.argosy.wire.batch.BodyCodec;
import java.time.Duration;

/** A producer's limits and timeouts, which {@code Producer.Builder} documents. */
public record SendOptions(
        Duration linger,
        int batchBytesMax,
        int batchCountMax,
        long bufferBytes,
        Duration maxBlock,
        Duration deliveryTimeout,
        int requestsInFlightMax,
        long bytesInFlightMax,
        BodyCodec compression) {

    public static final SendOptions DEFAULT = new SendOptions(
            Duration.ofMillis(1),
            1 << 20,
            32_768,
            64L << 20,
            Duration.ofSeconds(30),
            Duration.ofSeconds(30),
            8,
            4L << 20,
            BodyCodec.NONE);
}
