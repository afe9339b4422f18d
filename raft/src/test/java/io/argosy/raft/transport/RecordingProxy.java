package io.argosy.raft.transport;

import io.argosy.wire.testing.FreePort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/** Passes on every connection to another address of this machine, and keeps what goes through. */
final class RecordingProxy implements AutoCloseable {

    private static final int TLS_HANDSHAKE = 0x16;

    private final InetSocketAddress target;
    private final ServerSocket listener;
    private final ByteArrayOutputStream recordedBytes = new ByteArrayOutputStream();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicBoolean closesNextPlaintextConnection = new AtomicBoolean();
    private volatile boolean resetsPlaintextConnections;

    RecordingProxy(InetSocketAddress target) throws IOException {
        InetSocketAddress own = FreePort.address();
        this.target = target;
        this.listener = new ServerSocket(own.getPort(), 50, own.getAddress());
        runInBackground(this::accept);
    }

    /** Closes the next connection without TLS, as a proxy does while its target is down. */
    void closeNextPlaintextConnection() {
        closesNextPlaintextConnection.set(true);
    }

    /** Resets all connections without TLS, as a proxy does that routes by the server name. */
    void resetPlaintextConnections() {
        resetsPlaintextConnections = true;
    }

    InetSocketAddress address() {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    int recordedByteCount() {
        return recordedBytes.size();
    }

    boolean hasSeen(String text) {
        return recordedBytes.toString(StandardCharsets.ISO_8859_1).contains(text);
    }

    private interface IoTask {
        void run() throws IOException;
    }

    private static void runInBackground(IoTask work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException e) {
                // One of the two sides has closed the connection, or the test is over.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() throws IOException {
        while (true) {
            Socket caller = listener.accept();
            sockets.add(caller);
            runInBackground(() -> {
                int firstByte = caller.getInputStream().read();
                if (firstByte != TLS_HANDSHAKE && resetsPlaintextConnections) {
                    caller.setSoLinger(true, 0);
                    caller.close();
                    return;
                }
                if (firstByte < 0 || (firstByte != TLS_HANDSHAKE && closesNextPlaintextConnection.getAndSet(false))) {
                    caller.shutdownOutput(); // Closing a socket with unread bytes would reset it.
                    return;
                }
                Socket called;
                try {
                    called = new Socket(target.getAddress(), target.getPort());
                } catch (IOException e) {
                    caller.close();
                    throw e;
                }
                sockets.add(called);
                recordedBytes.write(firstByte);
                called.getOutputStream().write(firstByte);
                runInBackground(() -> forward(caller, called));
                forward(called, caller);
            });
        }
    }

    private void forward(Socket from, Socket to) throws IOException {
        try (from;
                to) {
            byte[] bytes = new byte[1 << 14];
            for (int read = from.getInputStream().read(bytes);
                    read > 0;
                    read = from.getInputStream().read(bytes)) {
                recordedBytes.write(bytes, 0, read);
                to.getOutputStream().write(bytes, 0, read);
            }
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
