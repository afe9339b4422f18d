package io.argosy.wire.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Allocates ports for listeners whose addresses must be known before they start. No other test process takes such a
 * port, even while its listener is stopped, and no port is returned twice.
 *
 * <p>A process claims small blocks on demand, by keeping the first port of each bound until it exits. The number of
 * ports in use therefore depends on the tests, and hardly on the number of processes. The range is below that of whole
 * clusters ({@code PortBlockReservation}) and the ephemeral ports.
 */
public final class FreePort {

    private static final int FIRST_PORT = 12_000;
    private static final int END_PORT = 18_000;
    private static final int BLOCK_SIZE = 20;
    private static final FreePort OF_THIS_PROCESS = new FreePort();

    private final List<ServerSocket> blockReservationSockets = new ArrayList<>();
    private int nextPort;

    FreePort() {}

    public static InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), OF_THIS_PROCESS.allocate());
    }

    synchronized int allocate() {
        while (true) {
            if (nextPort % BLOCK_SIZE == 0) {
                nextPort = claimPortBlock() + 1;
            }
            try (ServerSocket probe = new ServerSocket(nextPort++, 1, InetAddress.getLoopbackAddress())) {
                return probe.getLocalPort();
            } catch (IOException usedByAnotherProgram) {
                // Try the next port.
            }
        }
    }

    private int claimPortBlock() {
        for (int port = FIRST_PORT; port < END_PORT; port += BLOCK_SIZE) {
            try {
                blockReservationSockets.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
                return port;
            } catch (IOException claimed) {
                // Try the next block.
            }
        }
        throw new IllegalStateException(
                "all ports from " + FIRST_PORT + " to " + END_PORT + " are claimed by running tests");
    }

    synchronized void releaseAll() throws IOException {
        for (ServerSocket claim : blockReservationSockets) {
            claim.close();
        }
    }
}
