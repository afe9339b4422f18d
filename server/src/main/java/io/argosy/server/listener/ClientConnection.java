package io.argosy.server.listener;

import io.argosy.wire.grpc.LargeFrames;
import io.argosy.wire.name.Addresses;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** One connection of a client, from the end of its handshake to its end; compared by identity. */
public final class ClientConnection {

    static final Attributes.Key<ClientConnection> KEY = Attributes.Key.create("argosy-client-connection");

    /** Longer than the handler of any stream takes to tell an unauthenticated caller why it is rejected. */
    private static final Duration UNAUTHENTICATED_STREAM_MAX = Duration.ofSeconds(40);

    private final ClientLimits limits;
    /** This connection's share of each budget. */
    private final Map<ByteBudget, ByteBudget> shares = new ConcurrentHashMap<>();

    private final UnreadResponses unread;
    private final @Nullable RequestGate gate;
    private final List<Runnable> whenClosed = new ArrayList<>();
    private final Runnable enableLargeFrames;
    private boolean hasLargeFrames;
    private boolean closed;
    private volatile String address = "";
    private volatile boolean elsewhere = true;
    private volatile String user = "";
    private volatile long userSinceMillis;
    private volatile boolean server;
    private volatile boolean maybeServer;
    private volatile boolean encrypted;

    /** @param gate null without HTTP/2: then requests are counted before they become calls */
    ClientConnection(ClientLimits limits, @Nullable RequestGate gate) {
        this(limits, gate, () -> {});
    }

    ClientConnection(ClientLimits limits, @Nullable RequestGate gate, Runnable enableLargeFrames) {
        this.enableLargeFrames = enableLargeFrames;
        this.limits = limits;
        this.unread = new UnreadResponses(limits.endedStreams());
        this.gate = gate;
        if (gate != null) {
            shares.put(limits.requests(), gate.connectionShare());
        }
    }

    /**
     * The connection that a call came on.
     *
     * @throws IllegalStateException if the listener was not made by {@link ClientPort}
     */
    public static ClientConnection of(ServerCall<?, ?> call) {
        ClientConnection connection = call.getAttributes().get(KEY);
        if (connection == null) {
            throw new IllegalStateException("the listener does not track its connections");
        }
        return connection;
    }

    /** Where it comes from, {@code host:port}. */
    public String address() {
        return address;
    }

    /** Whether it comes from another machine. */
    public boolean isFromElsewhere() {
        return elsewhere;
    }

    /** A program that connects to an address of its own machine comes from that address. */
    static boolean isElsewhere(@Nullable SocketAddress client, @Nullable SocketAddress server) {
        return !(client instanceof InetSocketAddress from
                && server instanceof InetSocketAddress to
                && (from.getAddress().isLoopbackAddress() || from.getAddress().equals(to.getAddress())));
    }

    /** For calls that come another way than over HTTP/2. */
    public Attributes attributes(SocketAddress client) {
        return Attributes.newBuilder()
                .set(KEY, this)
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, client)
                .build();
    }

    /** The user that its certificate stands for; empty if it has shown none. */
    public String user() {
        return user;
    }

    /** When that certificate was made. */
    public long userSinceMillis() {
        return userSinceMillis;
    }

    /** Whether another server of the cluster passes on calls of its clients. */
    boolean isServer() {
        return server;
    }

    /**
     * The same; also if servers cannot be told from clients that speak TLS, because this port asks for no certificates.
     */
    boolean isMaybeServer() {
        return maybeServer;
    }

    /** Whether the client speaks TLS. */
    public boolean encrypted() {
        return encrypted;
    }

    /** Returns whether a call arrived over TLS, on any port and in either protocol. */
    public static boolean isEncrypted(ServerCall<?, ?> call) {
        ClientConnection connection = call.getAttributes().get(KEY);
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null
                || (connection != null && connection.encrypted);
    }

    /** Of a client that speaks TLS. */
    void identify(String whose, long sinceMillis, boolean isServer, boolean isMaybeServer) {
        encrypted = true;
        user = whose;
        userSinceMillis = sinceMillis;
        server = isServer;
        maybeServer = isMaybeServer;
    }

    /** Of all clients of the server. */
    public ClientLimits limits() {
        return limits;
    }

    /**
     * Only while a call begins: if its one request is large, it comes when it is let in.
     *
     * @return the call's stream, for {@link #reset}
     */
    public int expect(LargeRequest request) {
        return gate == null ? 0 : gate.expect(request);
    }

    /** Returns whether the connection speaks gRPC, and not the remoting protocol. */
    public boolean isGrpc() {
        return gate != null;
    }

    /** Only while a call begins: its gzip requests can expand beyond 64 KiB, at the expense of that user. */
    public void allowDecompression(String caller) {
        GzipRequests.admit(caller, this);
    }

    public UnreadResponses unreadResponses() {
        return unread;
    }

    /** Returns the share of a budget that a user has, or that this connection has if the user is empty. */
    public ByteBudget shareOf(ByteBudget budget, String caller) {
        return caller.isEmpty() ? shares.computeIfAbsent(budget, ByteBudget::newShare) : budget.of(caller);
    }

    /** Only while a stream begins: its incomplete messages count towards the share of that user. */
    public void chargeTo(String caller) {
        allowDecompression(caller);
        if (gate != null) {
            gate.chargeTo(shareOf(limits.requests(), caller));
        }
    }

    /** Only while a stream begins: it may last, but is {@link #putOnProbation on probation} while a message is incomplete. */
    public void expectPromptMessages() {
        allowDecompression("");
        if (gate != null) {
            gate.expectPromptMessages();
        }
    }

    /**
     * Only while a stream begins: its caller is unauthenticated, so that no message may exceed one flow-control window,
     * and the stream is {@link #putOnProbation on probation}.
     */
    public void keepSmall() {
        if (gate != null) {
            gate.keepSmall(UNAUTHENTICATED_STREAM_MAX);
        }
    }

    /**
     * Has a call aborted after the given time, or earlier if too many calls are on probation.
     *
     * @param stream as {@link #expect} returned it
     * @return ends the probation. Both this method and the result run on the connection's thread
     */
    public Runnable putOnProbation(int stream, Duration time) {
        return gate == null ? () -> {} : gate.putOnProbation(stream, time);
    }

    /** Breaks a call off, however much of it is still on its way; nothing happens if it is over. */
    public void reset(int stream) {
        if (gate != null) {
            gate.reset(stream);
        }
    }

    /**
     * Only while a call begins: it is a long stream and bounds by itself what it reads.
     *
     * @param windowBytes what its client may send ahead
     */
    public void widen(int windowBytes) {
        if (gate == null) {
            throw new IllegalStateException("a connection without HTTP/2 has no windows");
        }
        try {
            gate.widen(windowBytes);
        } catch (Http2Exception e) {
            throw new IllegalArgumentException("a window of " + windowBytes + " bytes is not possible", e);
        }
    }

    /**
     * Notes that a message of an authenticated caller has arrived. From the first large one on, the connection has
     * {@link LargeFrames}, if the caller's share of the memory for them allows it. Runs on the connection's thread.
     */
    public void received(String caller, int sizeBytes) {
        if (hasLargeFrames || sizeBytes <= RequestGate.WINDOW_BYTES) {
            return;
        }
        ByteBudget share = shareOf(limits.largeFrames(), caller);
        if (share.take(LargeFrames.RETAINED_BYTES_MAX)) {
            hasLargeFrames = true;
            onClosed(() -> share.giveBack(LargeFrames.RETAINED_BYTES_MAX));
            enableLargeFrames.run();
        }
    }

    /** Runs the action once when the connection has ended; at once if it has. */
    public void onClosed(Runnable action) {
        synchronized (whenClosed) {
            if (!closed) {
                whenClosed.add(action);
                return;
            }
        }
        action.run();
    }

    void ready(@Nullable SocketAddress client, @Nullable SocketAddress here) {
        address = client instanceof InetSocketAddress from ? Addresses.text(from) : "";
        elsewhere = isElsewhere(client, here);
        if (gate == null) {
            return;
        }
        try {
            gate.open();
        } catch (Http2Exception e) {
            throw new IllegalStateException("a new connection has no window", e);
        }
    }

    void close() {
        List<Runnable> actions;
        synchronized (whenClosed) {
            closed = true;
            actions = List.copyOf(whenClosed);
            whenClosed.clear();
        }
        actions.forEach(Runnable::run);
    }
}
