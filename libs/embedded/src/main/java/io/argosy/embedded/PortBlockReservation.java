package io.argosy.embedded;

import static io.argosy.server.process.ExitCode.CANNOT_LISTEN;

import io.argosy.server.process.ServerStartException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Reserves a block of ports for one cluster, even while its servers are not running. Instances of this class in all
 * processes on the machine respect the reservation. It works by keeping one port of the block (the marker port) bound,
 * so it ends when the process exits.
 */
public final class PortBlockReservation implements AutoCloseable {

    /** The start of the search range, which lies below the operating system's ephemeral ports. */
    private static final int SEARCH_FROM = 18081;

    private static final int SEARCH_TO = 32000;
    private static final int BLOCK = 50;

    /** The offset of the marker port, between the ports of the name server and those of the first replica. */
    private static final int MARKER_OFFSET = 9;

    private final DevPorts ports;
    private final List<ServerSocket> markers = new ArrayList<>();

    private PortBlockReservation(DevPorts ports) {
        this.ports = ports;
    }

    /**
     * Claims free ports for the given number of broker groups. More than two groups take several adjacent blocks.
     *
     * @throws ServerStartException if there is no free block
     */
    public static PortBlockReservation take(int groups) {
        for (int base = SEARCH_FROM; base < SEARCH_TO; base += BLOCK) {
            PortBlockReservation claim =
                    new PortBlockReservation(DevPorts.from(base).withGroups(groups));
            // Bind the marker ports first, to be sure that no other cluster owns the block. Probing another cluster's
            // port could prevent its restarting replica from binding that port.
            if (claim.bindMarkers() && claim.ports.areFree()) {
                return claim;
            }
            claim.close();
        }
        throw new ServerStartException(
                CANNOT_LISTEN, "no block of ports from " + SEARCH_FROM + " to " + SEARCH_TO + " is free: free one");
    }

    private boolean bindMarkers() {
        try {
            for (int block = ports.namesrv(); block <= ports.last(); block += BLOCK) {
                markers.add(new ServerSocket(block + MARKER_OFFSET, 1, InetAddress.getLoopbackAddress()));
            }
            return true;
        } catch (IOException taken) {
            return false;
        }
    }

    public DevPorts ports() {
        return ports;
    }

    @Override
    public void close() {
        try {
            for (ServerSocket sign : markers) {
                sign.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release the ports from " + ports.namesrv() + " on", e);
        }
    }
}
