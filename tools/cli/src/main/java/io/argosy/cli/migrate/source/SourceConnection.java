package io.argosy.cli.migrate.source;

import com.google.protobuf.UnsafeByteOperations;
import io.argosy.admin.CommandFailure;
import io.argosy.server.remoting.RemotingFrame;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A connection to one RocketMQ server, which threads share. Its first failure closes it permanently. */
final class SourceConnection implements AutoCloseable {

    private static final int RESPONSE_SECONDS = 15;
    private static final int FRAME_BYTES_MAX = 256 << 20;
    private static final int BUFFER_BYTES = 64 << 10;

    private final String address;
    private final Socket socket;
    private final OutputStream out;
    private final Optional<SourceAccess.Credentials> credentials;
    private final Map<Integer, CompletableFuture<RemotingFrame>> awaited = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
    private int nextOpaque;

    private SourceConnection(String address, Socket socket, Optional<SourceAccess.Credentials> credentials)
            throws IOException {
        this.address = address;
        this.socket = socket;
        this.out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
        this.credentials = credentials;
    }

    static SourceConnection open(String address, SourceSockets sockets, Optional<SourceAccess.Credentials> credentials)
            throws IOException {
        SourceConnection connection = new SourceConnection(address, sockets.connect(address), credentials);
        Thread reader = new Thread(connection::readResponses, "rocketmq-" + address);
        reader.setDaemon(true);
        reader.start();
        return connection;
    }

    String address() {
        return address;
    }

    boolean isOpen() {
        return failure.get() == null;
    }

    RemotingFrame call(SourceRequest request) throws IOException {
        return exchange(List.of(request)).get(0);
    }

    /** Sends all requests at once, and returns their responses in the same order. */
    List<RemotingFrame> exchange(List<SourceRequest> requests) throws IOException {
        try {
            List<RemotingFrame> responses = new ArrayList<>(requests.size());
            for (CompletableFuture<RemotingFrame> response : send(requests)) {
                responses.add(response.get(RESPONSE_SECONDS, TimeUnit.SECONDS));
            }
            return responses;
        } catch (IOException e) {
            throw fail(e);
        } catch (ExecutionException e) {
            throw fail(new IOException(e.getCause()));
        } catch (TimeoutException e) {
            throw fail(new IOException("no response within " + RESPONSE_SECONDS + " s", e));
        } catch (InterruptedException e) {
            throw CommandFailure.interrupted();
        }
    }

    private synchronized List<CompletableFuture<RemotingFrame>> send(List<SourceRequest> requests) throws IOException {
        List<CompletableFuture<RemotingFrame>> responses = new ArrayList<>(requests.size());
        for (SourceRequest request : requests) {
            RemotingFrame frame = request.toFrame(nextOpaque++, credentials);
            CompletableFuture<RemotingFrame> response = new CompletableFuture<>();
            awaited.put(frame.opaque(), response);
            responses.add(response);
            out.write(frame.encodePrefixAndHeader());
            frame.body().writeTo(out);
        }
        // A failure closes the socket before it fails the awaited responses, so this fails for any that it missed.
        out.flush();
        return responses;
    }

    private void readResponses() {
        try {
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
            while (true) {
                RemotingFrame frame = readFrame(in);
                CompletableFuture<RemotingFrame> response = frame.isResponse() ? awaited.remove(frame.opaque()) : null;
                if (response != null) {
                    response.complete(frame);
                }
            }
        } catch (EOFException e) {
            closeWith(new IOException("the server closed the connection", e));
        } catch (IOException e) {
            closeWith(e);
        } catch (IllegalArgumentException e) {
            closeWith(new IOException("the response is not in RocketMQ's remoting protocol: " + e.getMessage(), e));
        }
    }

    static RemotingFrame readFrame(DataInputStream in) throws IOException {
        int length = in.readInt();
        int headerWord = in.readInt();
        int headerBytes = RemotingFrame.headerBytes(headerWord);
        if (length > FRAME_BYTES_MAX || length < Integer.BYTES + headerBytes) {
            throw new IllegalArgumentException("a frame declares " + length + " bytes");
        }
        byte[] bytes = new byte[length - Integer.BYTES];
        in.readFully(bytes);
        return RemotingFrame.decode(headerWord, ByteBuffer.wrap(bytes, 0, headerBytes))
                .withBody(UnsafeByteOperations.unsafeWrap(bytes, headerBytes, bytes.length - headerBytes));
    }

    /** Closes the connection, and returns its first failure. */
    private IOException fail(IOException cause) {
        closeWith(cause);
        IOException first = failure.get();
        return first == null ? cause : first;
    }

    private void closeWith(IOException cause) {
        failure.compareAndSet(null, cause);
        try {
            socket.close();
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
        awaited.values().forEach(response -> response.completeExceptionally(cause));
    }

    @Override
    public void close() {
        closeWith(new IOException("the connection was closed"));
    }
}
