package io.argosy.raft.transport;

import io.argosy.proto.v1.RaftFrame;
import io.argosy.proto.v1.StreamOpen;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.grpc.PeerEventLoops;
import io.argosy.wire.grpc.StatusDescription;
import io.argosy.wire.name.HostPortFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains one outbound stream to a peer: connects, authenticates, opens the stream, and reconnects when it breaks.
 * Each attempt uses a new channel, so that the reason for a disconnect is known. gRPC's own reconnection would hide
 * that reason and wait a second.
 *
 * <p>The event loop, the log writer and network threads all send, but a gRPC call allows only one writer at a time. A
 * monitor serializes them, because a queue would add a thread hand-off to each message. The monitor is held only while
 * one message is copied into network buffers, and never while calling {@link StreamListener}.
 */
final class OutboundPeerStream {

    private static final Logger log = LoggerFactory.getLogger(OutboundPeerStream.class);

    private static final long BACKOFF_MIN_MILLIS = 20;
    private static final long BACKOFF_MAX_MILLIS = 500;
    private static final int CONNECT_PROBE_TIMEOUT_MILLIS = 100;
    private static final int ON_READY_THRESHOLD_BYTES = 256 << 10;

    /**
     * The gRPC trailer by which a peer says that it rejects the caller for running on a copy of a live replica's data
     * directory.
     */
    static final Metadata.Key<String> DUPLICATE_PROCESS_TRAILER =
            Metadata.Key.of("argosy-copy", Metadata.ASCII_STRING_MARSHALLER);

    /** Callbacks for the stream's state changes, invoked without holding a lock. */
    interface StreamListener {
        /**
         * Called when the peer has accepted the stream.
         *
         * @param session the unique ID of the new stream
         * @param incarnation the random ID that the peer's process chose at startup, or 0 if it reports none
         */
        void onOpened(long session, long incarnation);

        void onBroken();

        /** Called when a connection is refused, because no process listens at the peer's address. */
        void onConnectionRejected();

        /** Called when the peer rejects this process for running on a copy of a live replica's data directory. */
        void onRejectedAsDuplicate(String reason);

        /**
         * Called when the peer rejects this process because it has a different cluster secret, Raft group or version.
         */
        void onRejected(String reason);

        long nextSession();

        StreamOpen buildHandshake(long session);
    }

    /** The connection resources that all streams of a transport share. */
    record ConnectionContext(
            ScheduledExecutorService timer, PeerProver prover, RandomGenerator random, int inboundBytesMax) {}

    /**
     * The connections of one dial, in order. Behind a proxy, an error does not tell whether the peer is down or plaintext is rejected. A
     * stream therefore falls back to TLS only if plaintext fails both before and after a successful TLS handshake.
     */
    private enum DialStep {
        PLAINTEXT,
        TLS_PROBE,
        PLAINTEXT_AGAIN,
        TLS
    }

    private final ReplicaId peer;
    private final InetSocketAddress address;
    /**
     * The peer's address as host:port, for log messages. {@code address.toString()} would include "unresolved", because
     * the host name is resolved separately for each connection.
     */
    private final String addressText;

    private final PeerStreamKind kind;

    /** The name to which a plaintext connection binds its authentication; empty if this stream always uses TLS. */
    private final Optional<String> plaintextServerName;

    private final MethodDescriptor<OutboundRaftFrame, RaftFrame> method;
    private final ConnectionContext context;
    private final StreamListener listener;
    private final long queueBytesMax;

    private Optional<ConnectionAttempt> currentAttempt = Optional.empty();
    private long backoffMillis;
    private boolean closed;
    private String lastFailureReason = "";
    private String lastPlaintextRejection = "";

    /**
     * Creates a stream that is not connected yet.
     *
     * @param queueBytesMax the limit of the send queue; the stream reconnects when it is exceeded
     */
    OutboundPeerStream(
            ReplicaId peer,
            InetSocketAddress address,
            PeerStreamKind kind,
            Optional<String> plaintextServerName,
            ConnectionContext context,
            long queueBytesMax,
            StreamListener listener) {
        this.peer = peer;
        this.address = address;
        this.addressText = HostPortFormat.format(address);
        this.kind = kind;
        this.plaintextServerName = plaintextServerName;
        this.method = kind.method();
        this.context = context;
        this.queueBytesMax = queueBytesMax;
        this.listener = listener;
    }

    /** Each reconnect tries plaintext again, because the peer may have restarted with another setting. */
    void dial() {
        connect(plaintextServerName.isPresent() ? DialStep.PLAINTEXT : DialStep.TLS);
    }

    private void connect(DialStep step) {
        boolean plaintext = step == DialStep.PLAINTEXT || step == DialStep.PLAINTEXT_AGAIN;
        ConnectionAttempt attempt;
        synchronized (this) {
            if (closed) {
                return;
            }
            NettyChannelBuilder channel = plaintext
                    ? PeerEndpoints.channelBuilder(address, context.inboundBytesMax())
                    : context.prover().channelBuilder(address, context.inboundBytesMax());
            attempt = new ConnectionAttempt(PeerEventLoops.configure(channel).build(), plaintext);
            currentAttempt = Optional.of(attempt);
        }
        CompletableFuture<Void> authenticated = plaintext
                ? context.prover().authenticatePlaintext(attempt.channel, plaintextServerName.orElseThrow())
                : context.prover().authenticate(attempt.channel);
        var _ = authenticated.whenComplete((proved, failure) -> {
            if (failure == null && step == DialStep.TLS_PROBE) {
                replace(attempt, DialStep.PLAINTEXT_AGAIN);
            } else if (failure == null) {
                attempt.open();
            } else if (!plaintext || isConnectionRejected(failure)) {
                attempt.ended(failure);
            } else if (step == DialStep.PLAINTEXT) {
                replace(attempt, DialStep.TLS_PROBE);
            } else {
                logPlaintextRejection(Status.fromThrowable(failure));
                replace(attempt, DialStep.TLS);
            }
        });
    }

    private void replace(ConnectionAttempt attempt, DialStep next) {
        attempt.channel.shutdownNow();
        try {
            context.timer().execute(() -> connect(next));
        } catch (RejectedExecutionException e) {
            log.debug("not redialing, the transport is closed peer={} kind={}", peer, kind);
        }
    }

    private synchronized void logPlaintextRejection(Status status) {
        String reason = status.getCode() + " " + StatusDescription.of(status).orElse("");
        if (!closed && !reason.equals(lastPlaintextRejection)) {
            lastPlaintextRejection = reason;
            log.warn(
                    "peer.plaintext has no effect for a peer that rejects plaintext, so TLS is used; set it on"
                            + " both replicas, and check any proxy between them peer={} address={} reason={}",
                    peer,
                    addressText,
                    reason);
        }
    }

    boolean isOpenWithoutTls() {
        return currentAttempt()
                .filter(attempt -> attempt.plaintext && attempt.isOpen())
                .isPresent();
    }

    /** Sends the message, or drops it if the stream is not open. */
    void send(RaftMessage message) {
        currentAttempt().ifPresent(a -> a.send(message));
    }

    private synchronized Optional<ConnectionAttempt> currentAttempt() {
        return currentAttempt;
    }

    /**
     * Returns this stream's gRPC channel so that other RPCs can share the connection, or empty if the stream is not
     * open. The messages of those RPCs must be no larger than the stream's own messages.
     */
    Optional<ManagedChannel> connection() {
        return currentAttempt().filter(ConnectionAttempt::isOpen).map(a -> a.channel);
    }

    /** Closes the connection after the messages already written have been sent. */
    void close() {
        Optional<ConnectionAttempt> attempt;
        synchronized (this) {
            closed = true;
            attempt = currentAttempt;
        }
        attempt.ifPresent(ConnectionAttempt::closeGracefully);
    }

    void awaitClosed(long timeoutMillis) throws InterruptedException {
        Optional<ConnectionAttempt> attempt = currentAttempt();
        if (attempt.isPresent()) {
            ManagedChannel channel = attempt.get().channel;
            if (!channel.awaitTermination(timeoutMillis, TimeUnit.MILLISECONDS)) {
                channel.shutdownNow();
                channel.awaitTermination(1, TimeUnit.SECONDS);
            }
        }
    }

    private void scheduleReconnect(Status status, boolean wasOpen, Optional<SocketAddress> knockAt) {
        long delayMillis;
        synchronized (this) {
            if (closed) {
                return;
            }
            currentAttempt = Optional.empty();
            if (wasOpen) {
                // Reconnect immediately, to learn quickly whether the peer has died (the connection is refused) or only
                // the stream broke.
                backoffMillis = 0;
                delayMillis = 0;
            } else {
                backoffMillis = Math.min(BACKOFF_MAX_MILLIS, Math.max(BACKOFF_MIN_MILLIS, backoffMillis * 2));
                delayMillis = backoffMillis - context.random().nextLong(backoffMillis / 4 + 1);
            }
            logFailure(status, wasOpen);
        }
        try {
            knockAt.ifPresent(peerAddress -> context.timer().execute(() -> probePeerPort(peerAddress)));
            var _ = context.timer().schedule(this::dial, delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            log.debug("not redialing, the transport is closed peer={} kind={}", peer, kind);
        }
    }

    /**
     * Checks whether a process still listens at the peer's address. Uses a plain socket, because connecting a gRPC
     * channel takes ten times as long.
     */
    private void probePeerPort(SocketAddress peerAddress) {
        try (Socket socket = new Socket()) {
            socket.connect(peerAddress, CONNECT_PROBE_TIMEOUT_MILLIS);
        } catch (IOException e) {
            // Only a refused connection proves that the peer's process is dead. Other errors are left for the next
            // reconnect attempt to report.
            if (isConnectionRejected(e)) {
                listener.onConnectionRejected();
            }
        }
    }

    /** Logs a connection failure only when its reason changes, so that a long outage produces one line. */
    private void logFailure(Status status, boolean wasOpen) {
        String reason = status.getCode() + " " + StatusDescription.of(status).orElse("");
        if (!wasOpen && reason.equals(lastFailureReason)) {
            return;
        }
        lastFailureReason = reason;
        boolean rejected = status.getCode() == Status.Code.UNAUTHENTICATED
                || status.getCode() == Status.Code.PERMISSION_DENIED
                || status.getCode() == Status.Code.UNIMPLEMENTED;
        if (!rejected) {
            log.info(
                    "no stream to peer={} address={} kind={} wasOpen={} reason={}",
                    peer,
                    addressText,
                    kind,
                    wasOpen,
                    reason);
        } else {
            listener.onRejected(reason);
            log.warn(
                    "no stream, this replica or the peer is misconfigured peer={} address={} kind={} reason={}",
                    peer,
                    addressText,
                    kind,
                    reason);
        }
    }

    /**
     * Returns whether the failure means "connection refused". Checks the exception type, because the message is
     * localized. The kernel's connect timeout has the same type, but cannot occur here because this class times out
     * first.
     */
    private static boolean isConnectionRejected(@Nullable Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return !(cause instanceof ConnectTimeoutException);
            }
        }
        return false;
    }

    /** One connection attempt and its stream, from connecting until it ends. */
    private final class ConnectionAttempt extends ClientCall.Listener<RaftFrame> {

        private final ManagedChannel channel;
        private final boolean plaintext;
        private final ArrayDeque<OutboundRaftFrame> queue = new ArrayDeque<>();
        private Optional<ClientCall<OutboundRaftFrame, RaftFrame>> call = Optional.empty();
        private long queueBytes;
        private boolean flushing;
        private boolean open;
        private Optional<SocketAddress> remoteAddress = Optional.empty();
        private boolean ended;
        private long session;

        ConnectionAttempt(ManagedChannel channel, boolean plaintext) {
            this.plaintext = plaintext;
            this.channel = channel;
        }

        synchronized void open() {
            if (ended) {
                return;
            }
            session = listener.nextSession();
            ClientCall<OutboundRaftFrame, RaftFrame> started =
                    channel.newCall(method, CallOptions.DEFAULT.withOnReadyThreshold(ON_READY_THRESHOLD_BYTES));
            call = Optional.of(started);
            started.start(this, new Metadata());
            started.request(1);
            started.sendMessage(OutboundRaftFrame.of(RaftFrame.newBuilder()
                    .setOpen(listener.buildHandshake(session))
                    .build()));
        }

        synchronized boolean isOpen() {
            return open && !ended;
        }

        void send(RaftMessage message) {
            boolean overflow;
            synchronized (this) {
                if (!open || ended) {
                    return;
                }
                OutboundRaftFrame frame = OutboundRaftFrame.of(message);
                overflow = queueBytes > 0 && queueBytes + frame.sizeBytes() > queueBytesMax;
                if (!overflow) {
                    queue.add(frame);
                    queueBytes += frame.sizeBytes();
                    flush();
                }
            }
            if (overflow) {
                ended(Status.RESOURCE_EXHAUSTED
                        .withDescription("more than " + queueBytesMax + " bytes are queued for sending")
                        .asRuntimeException());
            }
        }

        /**
         * Sends the queued frames while the stream is ready. The {@code flushing} flag prevents reentry, because a
         * write may call {@link #onReady} on this thread.
         */
        private void flush() {
            if (flushing || call.isEmpty()) {
                return;
            }
            flushing = true;
            try {
                ClientCall<OutboundRaftFrame, RaftFrame> stream = call.get();
                while (!queue.isEmpty() && stream.isReady()) {
                    OutboundRaftFrame frame = queue.remove();
                    queueBytes -= frame.sizeBytes();
                    stream.sendMessage(frame);
                }
            } finally {
                flushing = false;
            }
        }

        @Override
        public synchronized void onReady() {
            if (open && !ended) {
                flush();
            }
        }

        /** Handles the only message that the peer sends on this stream: the acknowledgement of its opening. */
        @Override
        public void onMessage(RaftFrame frame) {
            synchronized (this) {
                if (open || ended) {
                    return;
                }
                if (frame.hasOpen() && frame.getOpen().getFromId() == peer.value()) {
                    open = true;
                    remoteAddress = call.map(stream -> stream.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
                }
                call.ifPresent(stream -> stream.request(1));
            }
            if (!open) {
                ended(Status.FAILED_PRECONDITION
                        .withDescription("replica " + frame.getOpen().getFromId() + " responds at " + addressText
                                + ", where replica " + peer + " is expected")
                        .asRuntimeException());
                return;
            }
            synchronized (OutboundPeerStream.this) {
                backoffMillis = 0;
                lastFailureReason = "";
                lastPlaintextRejection = "";
            }
            log.info(
                    "stream to peer is open peer={} address={} kind={} session={} tls={}",
                    peer,
                    addressText,
                    kind,
                    session,
                    !plaintext);
            listener.onOpened(session, frame.getOpen().getIncarnation());
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            ended((status.isOk() ? Status.UNAVAILABLE.withDescription("the peer closed the stream") : status)
                    .asRuntimeException(trailers));
        }

        void ended(Throwable failure) {
            boolean wasOpen;
            Optional<SocketAddress> knockAt;
            synchronized (this) {
                if (ended) {
                    return;
                }
                ended = true;
                wasOpen = open;
                knockAt = remoteAddress;
                queue.clear();
                queueBytes = 0;
            }
            channel.shutdownNow();
            Status status = Status.fromThrowable(failure);
            if (wasOpen) {
                listener.onBroken();
            }
            if (isConnectionRejected(status.getCause())) {
                listener.onConnectionRejected();
            }
            Metadata trailers = Status.trailersFromThrowable(failure);
            if (trailers != null && trailers.containsKey(DUPLICATE_PROCESS_TRAILER)) {
                listener.onRejectedAsDuplicate(String.valueOf(status.getDescription()));
            }
            scheduleReconnect(status, wasOpen, knockAt);
        }

        void closeGracefully() {
            synchronized (this) {
                if (!ended) {
                    ended = true;
                    call.ifPresent(ClientCall::halfClose);
                }
            }
            channel.shutdown();
        }
    }
}
