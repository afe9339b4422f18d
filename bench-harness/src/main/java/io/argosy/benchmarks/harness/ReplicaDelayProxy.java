package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.NodeControlScript;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Delays new connections between replicas by 1 ms in each direction. {@code systems/delay.sh} redirects them to this
 * proxy, which keeps reading while earlier bytes wait, so that the delay does not limit the bandwidth.
 */
final class ReplicaDelayProxy implements Closeable {

    /** The replication ports of argosy.sh, kafka.sh and rabbitmq.sh. */
    private static final List<Integer> PORTS = List.of(24311, 24321, 24331, 24142, 24143, 24144, 24611, 24612, 24613);

    /** The address on which the proxy listens, and from which it connects. */
    private static final String PROXY_HOST = "127.0.0.2";

    private static final long DELAY_NANOS = 1_000_000;
    private static final int BUFFERS = 32;
    private static final int BUFFER_BYTES = 256 << 10;

    /** Bytes that wait to be forwarded. An empty chunk marks the end of the stream. */
    private record Chunk(ByteBuffer bytes, long dueNanos) {}

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private final NodeControlScript script;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    ReplicaDelayProxy(Path redirectScript) throws IOException, InterruptedException {
        script = new NodeControlScript(redirectScript);
        List<String> arguments = new ArrayList<>(List.of("start", PROXY_HOST));
        PORTS.forEach(port -> arguments.add(port.toString()));
        script.run(arguments.toArray(String[]::new));
        for (int port : PORTS) {
            ServerSocketChannel server = ServerSocketChannel.open();
            start(server, () -> {
                // The start scripts would otherwise find the port in use.
                awaitReplica(port);
                server.bind(new InetSocketAddress(PROXY_HOST, port));
                while (true) {
                    SocketChannel client = server.accept();
                    start(client, () -> connect(client, port));
                }
            });
        }
    }

    private static void awaitReplica(int port) throws IOException, InterruptedException {
        while (true) {
            try {
                connectToReplica(port).close();
                return;
            } catch (ConnectException notStarted) {
                Thread.sleep(100);
            }
        }
    }

    private static SocketChannel connectToReplica(int port) throws IOException {
        SocketChannel channel = SocketChannel.open().bind(new InetSocketAddress(PROXY_HOST, 0));
        channel.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return channel;
    }

    private void connect(SocketChannel client, int port) throws IOException, InterruptedException {
        try (SocketChannel target = connectToReplica(port)) {
            start(client, () -> forward(target, client));
            forward(client, target);
        }
    }

    private void forward(SocketChannel from, SocketChannel to) throws IOException, InterruptedException {
        to.setOption(StandardSocketOptions.TCP_NODELAY, true);
        BlockingQueue<ByteBuffer> free = new LinkedBlockingQueue<>();
        BlockingQueue<Chunk> waiting = new LinkedBlockingQueue<>();
        start(() -> waiting.add(new Chunk(ByteBuffer.allocate(0), 0)), () -> {
            while (true) {
                ByteBuffer buffer = free.isEmpty() && waiting.size() < BUFFERS
                        ? ByteBuffer.allocateDirect(BUFFER_BYTES)
                        : free.take();
                if (from.read(buffer.clear()) < 0) {
                    return;
                }
                waiting.add(new Chunk(buffer.flip(), System.nanoTime() + DELAY_NANOS));
            }
        });
        for (Chunk chunk = waiting.take(); chunk.bytes.hasRemaining(); chunk = waiting.take()) {
            DeadlineSleeper.sleepUntil(chunk.dueNanos);
            while (chunk.bytes.hasRemaining()) {
                to.write(chunk.bytes);
            }
            free.add(chunk.bytes);
        }
    }

    private void start(Closeable closeAfterwards, Task task) {
        threads.execute(() -> {
            try (closeAfterwards) {
                task.run();
            } catch (IOException | InterruptedException stopped) {
                // A replica or the proxy has stopped. Closing the connection reports that to the other replica.
            }
        });
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        try {
            script.run("stop");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while removing the delay between replicas", e);
        }
    }
}
