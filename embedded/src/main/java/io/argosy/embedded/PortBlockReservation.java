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
 * Reserves a block of ports for one cluster, even while that cluster's servers are not running. To reserve a block,
 * this class keeps one otherwise unused port of it bound (the marker port). Other processes that use this class skip a
 * block whose marker port is bound. The reservation ends when the process exits, at the latest.
 */
public final class PortBlockReservation implements AutoCloseable {

    /** Where the search for a free block starts. The whole search range is below the ephemeral ports. */
    private static final int PORT_RANGE_START = 18081;

    private static final int PORT_RANGE_END = 32000;
    private static final int BLOCK_SIZE = 50;

    /**
     * The offset, within a block of ports, of the port that is kept bound to mark the block as reserved. It lies
     * between the name server's ports and the first replica's ports.
     */
    private static final int LOCK_PORT_OFFSET = 9;

    private final DevPorts ports;
    private final List<ServerSocket> lockSockets = new ArrayList<>();

    private PortBlockReservation(DevPorts ports) {
        this.ports = ports;
    }

    /**
     * Reserves free ports for the given number of broker groups. More than two groups need several adjacent blocks of
     * ports.
     *
     * @throws ServerStartException if there is no free block
     */
    public static PortBlockReservation take(int groups) {
        for (int base = PORT_RANGE_START; base < PORT_RANGE_END; base += BLOCK_SIZE) {
            PortBlockReservation reservation =
                    new PortBlockReservation(DevPorts.from(base).withGroups(groups));
            // Reserve the block first, and only then test whether its ports are free. The test briefly binds each port.
            // In a block that belongs to another cluster, that could make a restarting replica fail to bind its port.
            if (reservation.tryBindLockPorts() && reservation.ports.areFree()) {
                return reservation;
            }
            reservation.close();
        }
        throw new ServerStartException(
                CANNOT_LISTEN,
                "no block of ports from " + PORT_RANGE_START + " to " + PORT_RANGE_END + " is free: free one");
    }

    private boolean tryBindLockPorts() {
        try {
            for (int block = ports.namesrv(); block <= ports.lastPort(); block += BLOCK_SIZE) {
                lockSockets.add(new ServerSocket(block + LOCK_PORT_OFFSET, 1, InetAddress.getLoopbackAddress()));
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
            for (ServerSocket sign : lockSockets) {
                sign.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release the ports from " + ports.namesrv() + " on", e);
        }
    }
}
