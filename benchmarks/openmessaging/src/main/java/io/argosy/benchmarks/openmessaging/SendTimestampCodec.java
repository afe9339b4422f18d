package io.argosy.benchmarks.openmessaging;

import io.argosy.client.ReceivedMessage;

/**
 * Encodes and reads the send timestamp from which end-to-end latency is measured, in epoch milliseconds of the
 * producer's clock.
 */
final class SendTimestampCodec {

    /** The name of the timestamp property, kept short because every message carries it. */
    static final String PROPERTY = "t";

    private static final int RADIX = 36;

    private SendTimestampCodec() {}

    static String text(long millis) {
        return Long.toString(millis, RADIX);
    }

    static long millis(ReceivedMessage message) {
        String own = message.properties().get(PROPERTY);
        return own == null ? message.bornAt().toEpochMilli() : Long.parseLong(own, RADIX);
    }
}
