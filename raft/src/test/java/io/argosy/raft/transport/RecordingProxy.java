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

/** Passes on every connection to another address of this machine, and keeps what goes through. */
final class RecordingProxy implements AutoCloseable {

    private final InetSocketAddress target;
    private final ServerSocket listener;
    private final ByteArrayOutputStream recordedBytes = new ByteArrayOutputStream();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    RecordingProxy(InetSocketAddress target) throws IOException {
        InetSocketAddress own = FreePort.address();
        this.target = target;
        this.listener = new ServerSocket(own.getPort(), 50, own.getAddress());
        runInBackground(this::accept);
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
                Socket called;
                try {
                    called = new Socket(target.getAddress(), target.getPort());
                } catch (IOException e) {
                    caller.close();
                    throw e;
                }
                sockets.add(called);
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
