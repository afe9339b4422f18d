package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import java.net.InetAddress;
import java.nio.ByteBuffer;

/**
 * An IP address and a port, as messages and offset IDs contain them.
 *
 * @param bytes the address (4 or 16), then the port (4)
 */
record HostAddress(ByteString bytes) {

    /** {@code 0.0.0.0:0}, for an address that the client cannot decode. Offset IDs of earlier versions have it, too. */
    static final HostAddress NONE = ofIpv4(0);

    static HostAddress of(InetAddress address, int port) {
        byte[] ip = address.getAddress();
        return new HostAddress(ByteString.copyFrom(ByteBuffer.allocate(ip.length + Integer.BYTES)
                .put(ip)
                .putInt(port)
                .flip()));
    }

    /** @param addressAndPort the address in the upper half */
    static HostAddress ofIpv4(long addressAndPort) {
        return new HostAddress(ByteString.copyFrom(
                ByteBuffer.allocate(Long.BYTES).putLong(addressAndPort).flip()));
    }

    boolean isIpv6() {
        return bytes.size() > Long.BYTES;
    }
}
