package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import java.net.InetAddress;
import java.nio.ByteBuffer;

/**
 * An IP address and a port, in the binary form used in remoting messages and their IDs.
 *
 * @param bytes the address (4 or 16 bytes), followed by the port (4 bytes)
 */
record HostAddress(ByteString bytes) {

    /** {@code 0.0.0.0:0}, for clients that could not decode the real address. Also in older versions' IDs. */
    static final HostAddress NONE = ofIpv4(0);

    static HostAddress of(InetAddress address, int port) {
        byte[] ip = address.getAddress();
        return new HostAddress(ByteString.copyFrom(ByteBuffer.allocate(ip.length + Integer.BYTES)
                .put(ip)
                .putInt(port)
                .flip()));
    }

    /** The address is in the upper 32 bits, and the port in the lower 32 bits. */
    static HostAddress ofIpv4(long addressAndPort) {
        return new HostAddress(ByteString.copyFrom(
                ByteBuffer.allocate(Long.BYTES).putLong(addressAndPort).flip()));
    }

    boolean isIpv6() {
        return bytes.size() > Long.BYTES;
    }
}
