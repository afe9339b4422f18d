package io.argosy.raft.transport;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AdoptGroupRequest;
import io.argosy.proto.v1.AdoptGroupResponse;
import io.argosy.proto.v1.BulkRequest;
import io.argosy.proto.v1.BulkResponse;
import io.argosy.proto.v1.DescribeStoreRequest;
import io.argosy.proto.v1.DescribeStoreResponse;
import io.argosy.proto.v1.RaftFrame;
import io.argosy.proto.v1.RaftPeerGrpc;
import io.argosy.proto.v1.RaftPeerGrpc.RaftPeerStub;
import io.argosy.proto.v1.StreamOpen;
import io.argosy.proto.v1.TellTimeRequest;
import io.argosy.proto.v1.TellTimeResponse;
import io.argosy.raft.LogEntry;
import io.argosy.raft.MajorityWallClock;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.transport.RaftFrameCodec.BadFrameException;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.auth.PlaintextAccess;
import io.argosy.wire.grpc.AlignedTasks;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.grpc.GrpcServerStart;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.grpc.PeerEventLoops;
import io.argosy.wire.grpc.UnaryResponseFuture;
import io.argosy.wire.name.HostPortFormat;
import io.grpc.Channel;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC implementation of {@link PeerTransport}. A replica sends all Raft messages, including responses, on streams
 * that it opened itself. The other end only acknowledges the opening, so the two directions between two peers fail
 * independently. Each new stream has a new session ID, by which stale appends and append responses are recognized
 * (R27).
 *
 * <p>Connections are authenticated with the cluster secret. A stream is accepted if the protocol version, group UUID
 * and receiver ID match, and the sender's replica ID is not registered with a different data directory. Otherwise the
 * rejection says what differs.
 */
public final class GrpcPeerTransport implements PeerTransport {

    private static final Logger log = LoggerFactory.getLogger(GrpcPeerTransport.class);

    private static final int VERSION = 1;
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final long CONTROL_QUEUE_BYTES_MAX = 1 << 20;
    private static final long CLOSE_TIMEOUT_MILLIS = 300;
    private static final long CLOCK_CHECK_MILLIS = 1_000;
    /** How long the streams to a removed replica stay open, so that it learns of its removal. */
    private static final long REMOVED_PEER_LINGER_MILLIS = 2_000;

    private final RaftConfig config;
    private final UUID storeUuid;
    private final LongSupplier recoveryEpoch;
    private final HandlerRegistry extraServices;
    private final PeerAuthenticator authenticator;
    private final PeerProver prover;
    private final int inboundBytesMax;
    private final boolean allowsPlaintextAppends;
    private final AtomicLong sessionCounter;
    private final DuplicatePeerDetector duplicateDetector;
    private final LongSupplier nanoClock;
    private final MajorityWallClock clock;
    private final Map<ReplicaId, RaftMessage> waitingVoteRequests = new ConcurrentHashMap<>();

    /** The peers that reject this process's streams, with their reasons. */
    private final Map<ReplicaId, String> rejectionsByPeer = new ConcurrentHashMap<>();

    private final ScheduledThreadPoolExecutor timer;
    private final Map<ReplicaId, BulkPeerConnection> bulkConnections = new LinkedHashMap<>();
    private final OutboundPeerStream.ConnectionContext connectionContext;
    /** The outbound streams to each peer. Modified only while holding this transport's monitor. */
    private final Map<ReplicaId, Map<PeerStreamKind, OutboundPeerStream>> outboundStreams = new ConcurrentHashMap<>();

    private final Map<ReplicaId, InetSocketAddress> learnedAddresses = new ConcurrentHashMap<>();
    private final Map<StreamKey, InboundStream> inboundStreams = new ConcurrentHashMap<>();

    private volatile Optional<Membership> membership = Optional.empty();
    private volatile Optional<Server> server = Optional.empty();
    private volatile Optional<PeerListener> listener = Optional.empty();
    private volatile boolean closed;

    private record StreamKey(ReplicaId from, PeerStreamKind kind) {}

    /**
     * Creates a transport whose authenticated gRPC server can also host services other than Raft.
     *
     * @param recoveryEpoch supplies the number of forced recoveries of the group; peers with a different number are
     *     rejected
     * @param random adds jitter to reconnects, and seeds the stream IDs so that they differ after a restart
     * @param nanoClock a monotonic clock, used to rate-limit log lines
     * @param clock receives the samples of the peers' wall clocks
     * @param extraServices the other services, which may be registered after startup because they depend on the Raft
     *     node
     * @param allowsPlaintextAppends whether the append streams to and from peers that allow it too use no TLS (ADR 120)
     */
    public GrpcPeerTransport(
            RaftConfig config,
            UUID storeUuid,
            LongSupplier recoveryEpoch,
            PeerCredentials credentials,
            SecureRandom random,
            LongSupplier nanoClock,
            MajorityWallClock clock,
            HandlerRegistry extraServices,
            boolean allowsPlaintextAppends) {
        this.config = config;
        this.allowsPlaintextAppends = allowsPlaintextAppends;
        this.storeUuid = storeUuid;
        this.recoveryEpoch = recoveryEpoch;
        this.extraServices = extraServices;
        this.authenticator = new PeerAuthenticator(credentials, random, nanoClock);
        this.prover = new PeerProver(credentials, nameOf(config.self()), random, CALL_TIMEOUT);
        this.inboundBytesMax = config.limits().batchBytesMax() + LogEntry.PAYLOAD_BYTES_MAX + (1 << 16);
        this.sessionCounter = new AtomicLong(random.nextLong() >>> 2);
        this.duplicateDetector = new DuplicatePeerDetector(random.nextLong() | 1);
        this.nanoClock = nanoClock;
        this.clock = clock;
        this.timer = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raft-dialer-" + config.self()));
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.connectionContext = new OutboundPeerStream.ConnectionContext(timer, prover, random, inboundBytesMax);
    }

    private String nameOf(ReplicaId replica) {
        return config.groupName() + "/" + replica;
    }

    @Override
    public void start(PeerListener peerListener) {
        listener = Optional.of(peerListener);
        NettyServerBuilder builder =
                PeerEventLoops.configure(PeerEndpoints.serverBuilder(config.listenAddress(), inboundBytesMax));
        var appends = new PlaintextAccess(
                nameOf(config.self()), RaftPeerGrpc.getAppendMethod().getFullMethodName());
        authenticator.enableTlsAndAuthentication(
                builder, allowsPlaintextAppends ? Optional.of(appends) : Optional.empty());
        builder.addService(MarshallerOverrides.withAliasingMarshaller(new RaftPeerService().bindService()));
        builder.fallbackHandlerRegistry(extraServices);
        try {
            server = Optional.of(GrpcServerStart.start(builder.build()));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot listen for peers at " + config.listenAddress(), e);
        }
        log.info("listening for peers replica={} address={}", config.self(), config.listenAddress());
        AlignedTasks.ofProcess().schedule(timer, Duration.ofMillis(CLOCK_CHECK_MILLIS), this::compareClocks);
    }

    private void compareClocks() {
        clock.compareWithPeers();
        outboundStreams.keySet().stream().filter(clock::needsSample).forEach(this::sampleClock);
    }

    /**
     * Asks the peer for its wall-clock time, to detect clock skew. Peers of older versions do not support the request,
     * so their clocks are not compared.
     */
    private void sampleClock(ReplicaId peer) {
        Optional.ofNullable(outboundStreams.get(peer))
                .map(byKind -> byKind.get(PeerStreamKind.CONTROL))
                .flatMap(OutboundPeerStream::connection)
                .ifPresent(channel -> {
                    long askedNanos = nanoClock.getAsLong();
                    CompletableFuture<TellTimeResponse> told = unaryCall(
                            channel,
                            CLOCK_CHECK_MILLIS,
                            (stub, response) -> stub.tellTime(TellTimeRequest.getDefaultInstance(), response));
                    var _ = told.whenComplete((time, failure) -> {
                        if (failure == null) {
                            clock.recordSample(peer, time.getMillis(), askedNanos, nanoClock.getAsLong());
                        } else if (Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED) {
                            clock.confirm();
                        }
                        sendVoteRequests();
                    });
                });
    }

    /** Sends nothing before the clock is confirmed, so that this replica cannot be elected with a wrong time (R62). */
    private void sendVoteRequests() {
        if (clock.isConfirmed()) {
            waitingVoteRequests.forEach((peer, request) -> {
                if (waitingVoteRequests.remove(peer, request)) {
                    sendNow(peer, request);
                }
            });
        }
    }

    @Override
    public boolean isLocalClockSkewed() {
        return clock.isSkewed();
    }

    @Override
    public synchronized void joinGroup(Membership joined) {
        membership = Optional.of(joined);
        clock.setOnlyVoter(
                joined.voters().size() == 1 && joined.voter(config.self()).isPresent());
        config.peers().keySet().forEach(this::connect);
        joined.members().forEach(member -> connect(member.id()));
        List<ReplicaId> gone =
                outboundStreams.keySet().stream().filter(joined::isRetired).toList();
        if (!gone.isEmpty()) {
            schedule(() -> disconnect(gone), REMOVED_PEER_LINGER_MILLIS);
        }
    }

    /** Connects to a peer that has no streams yet, if its address is known. */
    private synchronized void connect(ReplicaId peer) {
        boolean retired = membership.filter(m -> m.isRetired(peer)).isPresent();
        if (closed
                || retired
                || peer.equals(config.self())
                || outboundStreams.containsKey(peer)
                || listener.isEmpty()) {
            return;
        }
        Optional<InetSocketAddress> address = addressOf(peer);
        if (address.isEmpty()) {
            log.warn("no address is known for peer={}", peer);
            return;
        }
        AtomicBoolean up = new AtomicBoolean();
        Map<PeerStreamKind, OutboundPeerStream> byKind = new LinkedHashMap<>();
        for (PeerStreamKind kind : PeerStreamKind.values()) {
            long queueBytesMax = kind == PeerStreamKind.CONTROL
                    ? CONTROL_QUEUE_BYTES_MAX
                    : 2L * config.limits().inflightBytesMax() + config.limits().batchBytesMax();
            StreamEventHandler events = new StreamEventHandler(peer, kind, up);
            Optional<String> plaintextName = allowsPlaintextAppends && kind == PeerStreamKind.APPEND
                    ? Optional.of(nameOf(peer))
                    : Optional.empty();
            byKind.put(
                    kind,
                    new OutboundPeerStream(
                            peer, address.get(), kind, plaintextName, connectionContext, queueBytesMax, events));
        }
        outboundStreams.put(peer, Map.copyOf(byKind));
        byKind.values().forEach(link -> schedule(link::dial, 0));
    }

    /** Closes the streams to removed replicas, unless a log truncation has reverted the removal. */
    private void disconnect(List<ReplicaId> gone) {
        List<OutboundPeerStream> ended = new ArrayList<>();
        synchronized (this) {
            for (ReplicaId peer : gone) {
                Map<PeerStreamKind, OutboundPeerStream> byKind = outboundStreams.get(peer);
                if (byKind != null && membership.filter(m -> m.isRetired(peer)).isPresent()) {
                    outboundStreams.remove(peer);
                    ended.addAll(byKind.values());
                }
            }
        }
        ended.forEach(OutboundPeerStream::close);
    }

    private void schedule(Runnable task, long delayMillis) {
        try {
            var _ = timer.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            log.debug("not connecting, closing");
        }
    }

    @Override
    public void setAddress(ReplicaId peer, String address) {
        learnedAddresses.put(peer, HostPortFormat.parseUnresolved(address));
    }

    /**
     * Returns a peer's address. Tries the local configuration (D5) first, then the Raft membership, and finally the
     * address that the peer reported when it connected.
     */
    private Optional<InetSocketAddress> addressOf(ReplicaId peer) {
        return Optional.ofNullable(config.peers().get(peer))
                .or(() -> membership
                        .flatMap(m -> m.member(peer))
                        .map(RaftMember::peerAddress)
                        .filter(address -> !address.isEmpty())
                        .map(HostPortFormat::parseUnresolved))
                .or(() -> Optional.ofNullable(learnedAddresses.get(peer)));
    }

    @Override
    public void send(ReplicaId to, RaftMessage message) {
        if (message instanceof RaftMessage.VoteRequest) {
            waitingVoteRequests.put(to, message);
            sendVoteRequests();
        } else {
            sendNow(to, message);
        }
    }

    private void sendNow(ReplicaId to, RaftMessage message) {
        Map<PeerStreamKind, OutboundPeerStream> byKind = outboundStreams.get(to);
        if (byKind == null) {
            log.debug("no link to peer={}, dropped {}", to, message);
            return;
        }
        OutboundPeerStream link = byKind.get(PeerStreamKind.of(message));
        if (link != null) {
            link.send(message);
        }
    }

    @Override
    public CompletableFuture<StoreDescription> describeStore(ReplicaId peer) {
        return requestStoreDescription(peer).thenApply(GrpcPeerTransport::decode);
    }

    private CompletableFuture<DescribeStoreResponse> requestStoreDescription(ReplicaId peer) {
        return callOverTemporaryConnection(
                peer, (stub, response) -> stub.describeStore(DescribeStoreRequest.getDefaultInstance(), response));
    }

    @Override
    public CompletableFuture<Void> requestPeerToJoinGroup(ReplicaId peer, String groupName, Membership adopted) {
        AdoptGroupRequest request = AdoptGroupRequest.newBuilder()
                .setGroupName(groupName)
                .setMembership(encodeMembership(adopted))
                .setRecoveryEpoch(recoveryEpoch.getAsLong())
                .build();
        CompletableFuture<AdoptGroupResponse> done =
                callOverTemporaryConnection(peer, (stub, response) -> stub.adoptGroup(request, response));
        return done.thenApply(response -> null);
    }

    @Override
    public CompletableFuture<BulkTransferMessages.Response> sendBulkRequest(
            ReplicaId peer, BulkTransferMessages.Request request) {
        BulkPeerConnection link;
        synchronized (bulkConnections) {
            Optional<InetSocketAddress> address = addressOf(peer);
            if (closed || address.isEmpty() || membership.isEmpty()) {
                return failedFuture(new IllegalStateException("no connection to replica " + peer));
            }
            link = bulkConnections.computeIfAbsent(
                    peer, p -> new BulkPeerConnection(address.get(), prover, inboundBytesMax));
        }
        return link.call(BulkTransferCodec.encode(buildHandshake(peer, 0), request))
                .thenApply(response -> {
                    try {
                        return BulkTransferCodec.decode(response);
                    } catch (BadFrameException e) {
                        throw new CompletionException(e);
                    }
                });
    }

    private StreamOpen buildHandshake(ReplicaId peer, long session) {
        Membership joined = membership.orElseThrow(() -> new IllegalStateException("dialed before joining a group"));
        return StreamOpen.newBuilder()
                .setVersion(VERSION)
                .setGroupUuid(RaftFrameCodec.encode(joined.groupUuid()))
                .setFromId(config.self().value())
                .setFromStoreUuid(RaftFrameCodec.encode(storeUuid))
                .setToId(peer.value())
                .setSession(session)
                .setRecoveryEpoch(recoveryEpoch.getAsLong())
                .setFromAddress(ownAddress())
                .setIncarnation(duplicateDetector.ownIncarnation())
                .build();
    }

    /** Sent when a stream opens, so that a peer that does not know this replica yet can connect back. */
    private String ownAddress() {
        InetSocketAddress own = Objects.requireNonNull(config.peers().get(config.self()));
        return HostPortFormat.format(own);
    }

    /**
     * Closes the inbound streams that claim to be from the peer but do not come from the process at its address. They
     * come from an earlier process, or from one that runs on a copy of the peer's data directory.
     */
    private void closeStreamsFromOtherIncarnations(ReplicaId peer) {
        for (PeerStreamKind kind : PeerStreamKind.values()) {
            InboundStream stream = inboundStreams.get(new StreamKey(peer, kind));
            if (stream != null && duplicateDetector.hasOtherIncarnation(peer, stream.incarnation)) {
                stream.closeWithError(
                        Status.ABORTED.withDescription("another process responds at the address of replica " + peer));
            }
        }
    }

    private String addressText(ReplicaId peer) {
        return addressOf(peer).map(HostPortFormat::format).orElse("an unknown address");
    }

    /**
     * Opens streams to the address that a connecting peer reported, unless streams to that peer exist. Raft responses
     * can then reach a peer that is in neither the configuration nor the membership.
     */
    private void learnAddress(ReplicaId peer, String address) {
        if (address.isEmpty() || outboundStreams.containsKey(peer)) {
            return;
        }
        try {
            learnedAddresses.put(peer, HostPortFormat.parseUnresolved(address));
            connect(peer);
        } catch (IllegalArgumentException e) {
            log.warn("peer={} reports that it listens at {}", peer, address);
        }
    }

    /** Uses a temporary connection, for rare requests that may be needed before the Raft streams exist. */
    private <T> CompletableFuture<T> callOverTemporaryConnection(
            ReplicaId peer, BiConsumer<RaftPeerStub, StreamObserver<T>> call) {
        Optional<InetSocketAddress> address = addressOf(peer);
        if (address.isEmpty()) {
            return failedFuture(new IllegalArgumentException("no address is known for replica " + peer));
        }
        ManagedChannel channel = prover.connect(address.get(), inboundBytesMax);
        return prover.authenticate(channel)
                .thenCompose(proved -> unaryCall(channel, CALL_TIMEOUT.toMillis(), call))
                .whenComplete((response, failure) -> channel.shutdown());
    }

    /** Makes a unary call with a deadline on an authenticated channel. */
    static <T> CompletableFuture<T> unaryCall(
            Channel channel, long timeoutMillis, BiConsumer<RaftPeerStub, StreamObserver<T>> call) {
        UnaryResponseFuture<T> response = new UnaryResponseFuture<>();
        call.accept(RaftPeerGrpc.newStub(channel).withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS), response);
        return response.future();
    }

    private static StoreDescription decode(DescribeStoreResponse response) {
        try {
            Optional<Membership> group = response.getGroupUuid().isEmpty()
                    ? Optional.empty()
                    : Optional.of(membership(response.getMembership()));
            ReplicaId id = new ReplicaId(response.getReplicaId());
            Optional<Membership> initial = response.getInitialMembership().isEmpty()
                    ? Optional.empty()
                    : Optional.of(membership(response.getInitialMembership()));
            return new StoreDescription(
                    new RaftMember(id, RaftFrameCodec.decodeUuid(response.getStoreUuid())), group, initial);
        } catch (BadFrameException | IllegalArgumentException e) {
            throw Status.INTERNAL.withDescription(e.getMessage()).asRuntimeException();
        }
    }

    private static Membership membership(ByteString encoded) {
        return Membership.decode(encoded.asReadOnlyByteBuffer());
    }

    private static ByteString encodeMembership(Membership membership) {
        return ByteString.copyFrom(membership.encode());
    }

    /** Returns the random ID by which peers tell this process apart from other processes with the same replica ID. */
    public long incarnation() {
        return duplicateDetector.ownIncarnation();
    }

    /**
     * Returns the reason that a peer gave for rejecting this process as a duplicate, meaning that it runs on a copy of
     * a live replica's data directory. Returns empty if no peer does so.
     */
    public Optional<String> duplicateProcessRejectionReason() {
        return duplicateDetector.duplicateRejectionReason();
    }

    /**
     * Returns why a peer rejects this process's streams, or empty if no peer does. Typical reasons are a different
     * cluster secret, Raft group or version.
     */
    public Optional<String> peerRejectionReason() {
        return rejectionsByPeer.entrySet().stream()
                .findFirst()
                .map(peer -> "replica " + peer.getKey() + " rejects connections from this replica: " + peer.getValue());
    }

    /** Returns the number of peers to which this replica has an open stream without TLS. */
    public long plaintextPeerCount() {
        return outboundStreams.values().stream()
                .flatMap(byKind -> byKind.values().stream())
                .filter(OutboundPeerStream::isOpenWithoutTls)
                .count();
    }

    /** Returns the number of processes that this replica has found running on a copy of a peer's store. */
    public long duplicateProcessCount() {
        return duplicateDetector.duplicateCount();
    }

    /**
     * Returns a description, for operators, of each process that recently tried to connect while running on a copy of a
     * peer's data directory.
     */
    public List<String> recentDuplicateProcesses() {
        return duplicateDetector.describeRecentDuplicates(nanoClock.getAsLong());
    }

    @Override
    public void close() {
        List<OutboundPeerStream> all = new ArrayList<>();
        synchronized (this) {
            closed = true;
            outboundStreams.values().forEach(byKind -> all.addAll(byKind.values()));
        }
        timer.shutdownNow();
        all.forEach(OutboundPeerStream::close);
        synchronized (bulkConnections) {
            bulkConnections.values().forEach(BulkPeerConnection::close);
        }
        try {
            for (OutboundPeerStream link : all) {
                link.awaitClosed(CLOSE_TIMEOUT_MILLIS);
            }
            if (server.isPresent()) {
                server.get().shutdownNow();
                server.get().awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            server.ifPresent(Server::shutdownNow);
            Thread.currentThread().interrupt();
        }
    }

    private Optional<Status> validateHandshake(StreamOpen open) throws BadFrameException {
        String us = "replica " + config.self() + " of group " + config.groupName();
        if (open.getVersion() != VERSION) {
            return failedPrecondition(us + " uses protocol version " + VERSION + ", not " + open.getVersion());
        }
        UUID theirs = RaftFrameCodec.decodeUuid(open.getGroupUuid());
        if (membership.isEmpty()) {
            return failedPrecondition(us + " belongs to no group yet, the caller to group UUID " + theirs);
        }
        Membership ours = membership.get();
        if (!ours.groupUuid().equals(theirs)) {
            return permissionDenied(us + " has group UUID " + ours.groupUuid() + ", the caller has " + theirs);
        }
        long epoch = recoveryEpoch.getAsLong();
        if (open.getRecoveryEpoch() != epoch) {
            return permissionDenied(us + " has recovery epoch " + epoch + ", the caller has " + open.getRecoveryEpoch()
                    + ": the group was forcibly recovered, and replicas of the older epoch are permanently excluded");
        }
        if (open.getToId() != config.self().value()) {
            return failedPrecondition(us + " was called as replica " + open.getToId());
        }
        int fromId = open.getFromId();
        if (fromId < 1 || fromId > ReplicaId.MAX || fromId == config.self().value()) {
            return failedPrecondition(us + " was called by a replica " + fromId);
        }
        UUID store = RaftFrameCodec.decodeUuid(open.getFromStoreUuid());
        ReplicaId sender = new ReplicaId(fromId);
        if (ours.isMemberWithDifferentStoreUuid(sender, store)) {
            return permissionDenied("replica " + fromId + " is store "
                    + ours.member(sender).orElseThrow().storeUuid() + " in the group of " + us
                    + ", the caller is store " + store);
        }
        return Optional.empty();
    }

    private static Optional<Status> failedPrecondition(String text) {
        return Optional.of(Status.FAILED_PRECONDITION.withDescription(text));
    }

    private static Optional<Status> permissionDenied(String text) {
        return Optional.of(Status.PERMISSION_DENIED.withDescription(text));
    }

    private static void fail(StreamObserver<?> response, Status status, @Nullable String description) {
        response.onError(status.withDescription(description).asRuntimeException());
    }

    private final class StreamEventHandler implements OutboundPeerStream.StreamListener {
        private final ReplicaId peer;
        private final PeerStreamKind kind;
        /**
         * Whether the peer is considered alive. Set when the peer is seen running, and cleared when its death is
         * reported. All streams to the same peer share this flag.
         */
        private final AtomicBoolean peerAlive;

        private final PeerListener peerListener = listener.orElseThrow();

        StreamEventHandler(ReplicaId peer, PeerStreamKind kind, AtomicBoolean peerAlive) {
            this.peer = peer;
            this.kind = kind;
            this.peerAlive = peerAlive;
        }

        @Override
        public void onOpened(long session, long incarnation) {
            peerAlive.set(true);
            rejectionsByPeer.remove(peer);
            duplicateDetector.onPeerConnected(peer, kind, incarnation);
            closeStreamsFromOtherIncarnations(peer);
            if (kind == PeerStreamKind.APPEND) {
                peerListener.onPeerStreamOpened(peer, session);
            } else {
                // Vote requests may be waiting for this sample.
                sampleClock(peer);
            }
        }

        @Override
        public void onBroken() {
            duplicateDetector.onStreamBroken(peer, kind);
            if (kind == PeerStreamKind.APPEND) {
                peerListener.onPeerUnreachable(peer);
            }
        }

        @Override
        public void onConnectionRejected() {
            if (peerAlive.getAndSet(false)) {
                log.info("peer's process has died peer={}", peer);
                peerListener.onPeerProcessDied(peer);
            }
        }

        @Override
        public void onRejectedAsDuplicate(String reason) {
            if (duplicateDetector.recordRejectionByPeer(peer, reason)) {
                log.error("this process is rejected from its group by peer={} reason={}", peer, reason);
            }
        }

        @Override
        public void onRejected(String reason) {
            rejectionsByPeer.put(peer, reason);
        }

        @Override
        public long nextSession() {
            return sessionCounter.incrementAndGet();
        }

        @Override
        public StreamOpen buildHandshake(long session) {
            return GrpcPeerTransport.this.buildHandshake(peer, session);
        }
    }

    private final class RaftPeerService extends RaftPeerGrpc.RaftPeerImplBase {

        private final PeerListener peerListener = listener.orElseThrow();

        @Override
        public StreamObserver<RaftFrame> control(StreamObserver<RaftFrame> responses) {
            return new InboundStream(PeerStreamKind.CONTROL, responses);
        }

        @Override
        public StreamObserver<RaftFrame> append(StreamObserver<RaftFrame> responses) {
            return new InboundStream(PeerStreamKind.APPEND, responses);
        }

        @Override
        public void bulk(BulkRequest request, StreamObserver<BulkResponse> response) {
            BulkTransferMessages.Request decoded;
            try {
                Optional<Status> rejection = validateHandshake(request.getOpen());
                if (rejection.isPresent()) {
                    response.onError(rejection.get().asRuntimeException());
                    return;
                }
                decoded = BulkTransferCodec.decode(request);
            } catch (BadFrameException e) {
                fail(response, Status.INVALID_ARGUMENT, e.getMessage());
                return;
            }
            var _ = peerListener
                    .onBulkRequest(new ReplicaId(request.getOpen().getFromId()), decoded)
                    .whenComplete((given, failure) -> {
                        if (failure == null) {
                            response.onNext(BulkTransferCodec.encode(given));
                            response.onCompleted();
                        } else {
                            fail(response, Status.UNAVAILABLE.withCause(failure), String.valueOf(failure.getMessage()));
                        }
                    });
        }

        @Override
        public void describeStore(DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> reply) {
            StoreDescription description = peerListener.describeStore();
            DescribeStoreResponse.Builder response = DescribeStoreResponse.newBuilder()
                    .setReplicaId(description.member().id().value())
                    .setStoreUuid(RaftFrameCodec.encode(description.member().storeUuid()))
                    .setGroupName(config.groupName())
                    .setIncarnation(duplicateDetector.ownIncarnation());
            description
                    .membership()
                    .ifPresent(group -> response.setGroupUuid(RaftFrameCodec.encode(group.groupUuid()))
                            .setMembership(encodeMembership(group)));
            description
                    .initialMembership()
                    .map(GrpcPeerTransport::encodeMembership)
                    .ifPresent(response::setInitialMembership);
            reply.onNext(response.build());
            reply.onCompleted();
        }

        @Override
        public void tellTime(TellTimeRequest request, StreamObserver<TellTimeResponse> response) {
            response.onNext(
                    TellTimeResponse.newBuilder().setMillis(clock.localMillis()).build());
            response.onCompleted();
        }

        @Override
        public void adoptGroup(AdoptGroupRequest request, StreamObserver<AdoptGroupResponse> response) {
            Membership adopted;
            try {
                adopted = membership(request.getMembership());
            } catch (IllegalArgumentException e) {
                fail(response, Status.INVALID_ARGUMENT, e.getMessage());
                return;
            }
            var _ = peerListener
                    .onJoinGroupRequest(request.getGroupName(), adopted, request.getRecoveryEpoch())
                    .whenComplete((done, failure) -> {
                        if (failure == null) {
                            response.onNext(AdoptGroupResponse.getDefaultInstance());
                            response.onCompleted();
                        } else {
                            Throwable cause = failure.getCause() == null ? failure : failure.getCause();
                            fail(response, Status.FAILED_PRECONDITION.withCause(cause), cause.getMessage());
                        }
                    });
        }
    }

    /** A stream that a peer opened. gRPC invokes its callbacks from one thread at a time. */
    private final class InboundStream implements StreamObserver<RaftFrame> {

        private final PeerStreamKind kind;
        private final StreamObserver<RaftFrame> responses;
        private final PeerListener peerListener = listener.orElseThrow();
        /**
         * The peer that opened this stream, or empty until the stream is accepted. Volatile because the stream may be
         * accepted on another thread, after an asynchronous check of the peer's identity.
         */
        private volatile Optional<ReplicaId> from = Optional.empty();

        private volatile long incarnation;
        private final @Nullable SocketAddress caller = PeerAuthenticator.REMOTE_ADDRESS.get();
        private volatile boolean done;

        InboundStream(PeerStreamKind kind, StreamObserver<RaftFrame> responses) {
            this.kind = kind;
            this.responses = responses;
        }

        @Override
        public void onNext(RaftFrame frame) {
            if (done) {
                return;
            }
            try {
                if (from.isEmpty()) {
                    handleHandshakeFrame(frame);
                } else {
                    peerListener.onMessage(from.get(), RaftFrameCodec.decode(frame));
                }
            } catch (BadFrameException e) {
                log.warn("bad frame from peer={} kind={} reason={}", from, kind, e.getMessage());
                closeWithError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
            }
        }

        private void handleHandshakeFrame(RaftFrame frame) throws BadFrameException {
            if (!frame.hasOpen()) {
                throw new BadFrameException("a stream begins with StreamOpen, not " + frame.getFrameCase());
            }
            StreamOpen open = frame.getOpen();
            Optional<Status> rejection = validateHandshake(open);
            if (rejection.isPresent()) {
                // Log the rejection only if this replica belongs to a group. Until it does, rejecting each peer's first
                // stream is normal.
                if (membership.isPresent()) {
                    String reason = String.valueOf(rejection.get().getDescription());
                    authenticator.logRejection(PeerAuthenticator.REMOTE_ADDRESS.get(), reason);
                }
                closeWithError(rejection.get());
                return;
            }
            ReplicaId sender = new ReplicaId(open.getFromId());
            incarnation = open.getIncarnation();
            if (!duplicateDetector.hasOtherIncarnation(sender, incarnation)) {
                acceptStream(sender, open);
            } else if (duplicateDetector.isDuplicate(sender, incarnation)) {
                rejectDuplicateProcess(sender, open);
            } else {
                // The sender is not the process last seen at the peer's address, so it is either the restarted peer or
                // a duplicate. Ask the process at that address for its ID. This can be asynchronous, because the sender
                // sends nothing until its stream is accepted.
                var _ = requestStoreDescription(sender).whenComplete((there, failure) -> {
                    if (failure == null && there.getIncarnation() != 0 && there.getIncarnation() != incarnation) {
                        rejectDuplicateProcess(sender, open);
                    } else {
                        acceptStream(sender, open);
                    }
                });
            }
        }

        private void rejectDuplicateProcess(ReplicaId sender, StreamOpen open) {
            String text =
                    "two processes run with the data of replica " + sender + ": the replica, at " + addressText(sender)
                            + ", and a copy, which reports that it listens at " + open.getFromAddress()
                            + " and is rejected. Stop the copy. To make it a separate replica, empty its data directory"
                            + " and add it with another id (argosy raft add)";
            if (duplicateDetector.recordDuplicate(sender, incarnation, text, nanoClock.getAsLong())) {
                log.error("{} caller={}", text, caller);
            }
            Metadata trailers = new Metadata();
            trailers.put(OutboundPeerStream.DUPLICATE_PROCESS_TRAILER, "yes");
            closeWithError(Status.PERMISSION_DENIED.withDescription(text), trailers);
        }

        private void acceptStream(ReplicaId sender, StreamOpen open) {
            from = Optional.of(sender);
            learnAddress(sender, open.getFromAddress());
            InboundStream older = inboundStreams.put(new StreamKey(sender, kind), this);
            if (older != null) {
                older.closeWithError(Status.ABORTED.withDescription("the peer opened a newer stream"));
            }
            synchronized (responses) {
                if (!done) {
                    responses.onNext(RaftFrame.newBuilder()
                            .setOpen(open.toBuilder()
                                    .setFromId(config.self().value())
                                    .setFromStoreUuid(RaftFrameCodec.encode(storeUuid))
                                    .setToId(open.getFromId())
                                    .setIncarnation(duplicateDetector.ownIncarnation()))
                            .build());
                }
            }
        }

        /** May be called on another thread, when the peer opens a stream that replaces this one. */
        private void closeWithError(Status status) {
            closeWithError(status, new Metadata());
        }

        private void closeWithError(Status status, Metadata trailers) {
            synchronized (responses) {
                if (!done) {
                    done = true;
                    responses.onError(status.asRuntimeException(trailers));
                }
            }
            from.ifPresent(sender -> inboundStreams.remove(new StreamKey(sender, kind), this));
        }

        @Override
        public void onError(Throwable failure) {
            done = true;
            from.ifPresent(sender -> inboundStreams.remove(new StreamKey(sender, kind), this));
        }

        @Override
        public void onCompleted() {
            synchronized (responses) {
                if (!done) {
                    done = true;
                    responses.onCompleted();
                }
            }
            from.ifPresent(sender -> inboundStreams.remove(new StreamKey(sender, kind), this));
        }
    }
}
