package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;

/**
 * Checks a TLS ClientHello for the ALPN extension. Layout in bytes: version (2), random (32), session ID (1 + n),
 * ciphers (2 + n), compression methods (1 + n), extensions.
 */
final class TlsClientHelloParser {

    private static final int VERSION_AND_RANDOM_BYTES = 34;

    /** The type number of the ALPN extension, which lists the client's application protocols. */
    private static final int ALPN_EXTENSION = 16;

    private TlsClientHelloParser() {}

    /**
     * Returns whether the TLS ClientHello has the ALPN extension, which marks a gRPC client. Also returns true for a
     * malformed ClientHello, so that gRPC's handlers report the error.
     */
    static boolean hasAlpn(ByteBuf hello) {
        ByteBuf in = hello.slice();
        try {
            in.skipBytes(VERSION_AND_RANDOM_BYTES);
            in.skipBytes(in.readUnsignedByte());
            in.skipBytes(in.readUnsignedShort());
            in.skipBytes(in.readUnsignedByte());
            if (!in.isReadable()) {
                return false;
            }
            in.skipBytes(Short.BYTES);
            while (in.isReadable()) {
                if (in.readUnsignedShort() == ALPN_EXTENSION) {
                    return true;
                }
                in.skipBytes(in.readUnsignedShort());
            }
            return false;
        } catch (IndexOutOfBoundsException e) {
            return true;
        }
    }
}
