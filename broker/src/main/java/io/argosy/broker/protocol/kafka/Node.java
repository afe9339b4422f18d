package io.argosy.broker.protocol.kafka;

import org.jspecify.annotations.Nullable;

/** A replica and its client address. */
record Node(
        int nodeId,
        String host,
        int port,
        @Wire(nullSince = 0) @Nullable String rack) {}
