package io.argosy.client.internal.send;

import io.argosy.wire.batch.BodyCompressionCodec;
import java.time.Duration;
import java.util.Optional;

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
        BodyCompressionCodec compression,
        Optional<String> name) {}
