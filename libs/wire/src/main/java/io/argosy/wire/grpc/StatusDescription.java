package io.argosy.wire.grpc;

import io.grpc.Status;
import java.util.Optional;

/** Extracts the text of a gRPC error for messages that an operator reads. */
public final class StatusDescription {

    /** gRPC appends this line, which lists its Netty handlers, to the description of a failed handshake. */
    private static final String NETTY_DIAGNOSTICS_PREFIX = "\nChannel Pipeline: ";

    private StatusDescription() {}

    /** Returns the description of a status without gRPC's internal diagnostics, or empty if it has none. */
    public static Optional<String> of(Status status) {
        return Optional.ofNullable(status.getDescription()).map(text -> text.split(NETTY_DIAGNOSTICS_PREFIX, 2)[0]);
    }
}
