package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;

/**
 * The first message of a TLS handshake: version (2), random bytes (32), session id (1 + n), ciphers (2 + n),
 * compressions (1 + n), extensions.
 */
final class ClientHello {

    private static final int VERSION_AND_RANDOM_BYTES = 34;

    /** The extension with the protocols that a client speaks. */
    private static final int PROTOCOLS = 16;

    private ClientHello() {}

    /** @param hello read from its beginning; a broken one names them, and gRPC says what is wrong with it */
    static boolean namesProtocols(ByteBuf hello) {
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
                if (in.readUnsignedShort() == PROTOCOLS) {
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
