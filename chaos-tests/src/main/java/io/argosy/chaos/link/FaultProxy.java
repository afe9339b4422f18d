package io.argosy.chaos.link;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy that injects network faults, separately for each direction. Blocked bytes are delivered when the fault
 * ends, and the connection stays open meanwhile, as in a network partition.
 */
public final class FaultProxy implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 << 10;

    /** The current faults of one direction of traffic, on all of the proxy's connections. */
    public static final class Direction {
        private boolean blocked;
        private boolean closed;
        private long delayNanos;
        /** The bandwidth limit, or 0 for no limit. */
        private long bytesPerSecond;

        private boolean halfOpen;
        private long blockedOrDelayedBytes;

        public synchronized void block() {
            blocked = true;
        }

        /** Clears all faults and delivers the blocked bytes. */
        public synchronized void heal() {
            blocked = false;
            delayNanos = 0;
            bytesPerSecond = 0;
            halfOpen = false;
            blockedOrDelayedBytes = 0;
            notifyAll();
        }

        /** Delays each forwarded chunk by the given time. */
        public synchronized void delay(long millis) {
            delayNanos = TimeUnit.MILLISECONDS.toNanos(millis);
        }

        public synchronized void throttle(long bytesASecond) {
            bytesPerSecond = bytesASecond;
        }

        /** Simulates half-open connections: when one end closes, the other end is not notified. */
        public synchronized void makeHalfOpen() {
            halfOpen = true;
        }

        private synchronized boolean isHalfOpen() {
            return halfOpen;
        }

        private synchronized void awaitHealed() throws InterruptedException {
            while (halfOpen && !closed) {
                blockedOrDelayedBytes++;
                wait();
            }
        }

        /** Returns the bytes that the current fault has blocked or delayed. Zero means that it had no effect. */
        public synchronized long bytesAffectedByFault() {
            return blockedOrDelayedBytes;
        }

        private void forward(int bytes) throws InterruptedException {
            long delay;
            synchronized (this) {
                if (blocked || delayNanos > 0 || bytesPerSecond > 0) {
                    blockedOrDelayedBytes += bytes;
                }
                while (blocked && !closed) {
                    wait();
                }
                delay = delayNanos + (bytesPerSecond > 0 ? bytes * 1_000_000_000L / bytesPerSecond : 0);
            }
            if (delay > 0) {
                LockSupport.parkNanos(delay);
            }
        }

        private synchronized void close() {
            closed = true;
            notifyAll();
        }
    }

    private final ServerSocket server;
    private final InetSocketAddress target;
    private final Direction upstream = new Direction();
    private final Direction downstream = new Direction();
    private final Set<Socket> openSockets = ConcurrentHashMap.newKeySet();
    private volatile boolean rejecting;
    private final AtomicLong rejectedConnections = new AtomicLong();

    /** Starts a proxy on a free loopback port that forwards to {@code targetPort} on loopback. */
    public FaultProxy(int targetPort) {
        this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort);
        try {
            this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException("no port for a proxy", e);
        }
        start(this::accept, "proxy to " + targetPort);
    }

    private static void start(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    public int port() {
        return server.getLocalPort();
    }

    /** Returns the fault controls for traffic from the connecting side to the target port. */
    public Direction upstream() {
        return upstream;
    }

    /** Returns the fault controls for traffic from the target port back to the connecting side. */
    public Direction downstream() {
        return downstream;
    }

    /** Sets whether new connections are closed at once. Returns how many were rejected since the previous call. */
    public long setRejectingConnections(boolean on) {
        rejecting = on;
        return rejectedConnections.getAndSet(0);
    }

    /** Resets all connections and returns their number. */
    public int resetConnections() {
        int count = 0;
        for (Socket socket : openSockets) {
            count++;
            try {
                // Close with a TCP RST instead of a FIN.
                socket.setSoLinger(true, 0);
            } catch (SocketException e) {
                // The socket is already closed.
            }
            close(socket);
        }
        return count / 2;
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket near = server.accept();
                if (rejecting) {
                    rejectedConnections.incrementAndGet();
                    near.close();
                    continue;
                }
                Socket far = new Socket();
                try {
                    far.connect(target);
                } catch (IOException rejected) {
                    near.close();
                    continue;
                }
                near.setTcpNoDelay(true);
                far.setTcpNoDelay(true);
                openSockets.add(near);
                openSockets.add(far);
                start(() -> pump(near, far, upstream, downstream), "proxy there");
                start(() -> pump(far, near, downstream, upstream), "proxy back");
            } catch (IOException ended) {
                // Continue with the next connection. The loop ends if the server socket was closed.
            }
        }
    }

    private void pump(Socket from, Socket to, Direction direction, Direction opposite) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                direction.forward(count);
                try {
                    out.write(buffer, 0, count);
                } catch (IOException gone) {
                    if (!opposite.isHalfOpen()) {
                        throw gone;
                    }
                    // The receiver has closed its socket. To simulate a half-open connection, drop the bytes without
                    // telling the sender.
                }
            }
            direction.awaitHealed();
        } catch (IOException broken) {
            // The connection failed. The finally block closes both sockets.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            close(from);
            close(to);
        }
    }

    private void close(Socket socket) {
        openSockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is unusable whether or not closing succeeded.
        }
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            // The port is released when the process exits.
        }
        upstream.close();
        downstream.close();
        resetConnections();
    }
}
