package io.argosy.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v1.AppendRequest;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ClientReportAck;
import io.argosy.proto.v1.RaftFrame;
import io.argosy.proto.v1.RaftPeerGrpc;
import io.argosy.proto.v1.RelayGrpc;
import io.argosy.proto.v1.StreamOpen;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.MajorityWallClock;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.node.TestEnvironments;
import io.argosy.raft.transport.PeerTransport.StoreDescription;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.DeferredServiceRegistry;
import io.argosy.wire.testing.FreePort;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GrpcPeerTransportTest {

    private static final ReplicaId REPLICA_ONE = new ReplicaId(1);
    private static final ReplicaId REPLICA_TWO = new ReplicaId(2);
    private static final ClusterSecret SECRET = secret("a secret for tests only");

    private final Map<ReplicaId, InetSocketAddress> addresses =
            new HashMap<>(Map.of(REPLICA_ONE, FreePort.address(), REPLICA_TWO, FreePort.address()));
    private final Map<ReplicaId, Duration> clockSkews = new HashMap<>();
    private final RaftMember firstMember = new RaftMember(REPLICA_ONE, new UUID(1, 1));
    private final RaftMember secondMember = new RaftMember(REPLICA_TWO, new UUID(2, 2));
    private final Membership group = new Membership(new UUID(7, 7), List.of(firstMember, secondMember));
    private final DeferredServiceRegistry otherServices = new DeferredServiceRegistry();
    private final List<PeerTransport> startedTransports = new ArrayList<>();
    private final RecordingListener firstListener = new RecordingListener(firstMember);
    private final RecordingListener secondListener = new RecordingListener(secondMember);
    private final AtomicLong addedNanos = new AtomicLong();
    private final Set<ReplicaId> allowingPlaintext = new HashSet<>();
    private volatile boolean slowClockSamples;

    @AfterEach
    void close() {
        startedTransports.forEach(PeerTransport::close);
    }

    private static ClusterSecret secret(String text) {
        return ClusterSecret.of(text.getBytes(StandardCharsets.UTF_8));
    }

    private InetSocketAddress address(ReplicaId replica) {
        return Optional.ofNullable(addresses.get(replica)).orElseThrow();
    }

    private GrpcPeerTransport start(RaftMember self, ClusterSecret secret, RecordingListener listener) {
        return start(self, secret, listener, address(self.id()));
    }

    private GrpcPeerTransport start(
            RaftMember self, ClusterSecret secret, RecordingListener listener, InetSocketAddress listen) {
        Map<ReplicaId, InetSocketAddress> known = new HashMap<>(addresses);
        known.put(self.id(), listen);
        RaftConfig config =
                TestEnvironments.config(self.id(), known, Path.of("unused"), RaftConfig.StorageConfig.DEFAULT);
        Duration ahead = clockSkews.getOrDefault(self.id(), Duration.ZERO);
        GrpcPeerTransport transport = new GrpcPeerTransport(
                config,
                self.storeUuid(),
                () -> 0,
                PeerCredentials.of(secret, new SecureRandom()),
                new SecureRandom(),
                () -> System.nanoTime() + (slowClockSamples ? addedNanos.addAndGet(2_000_000_000L) : 0),
                new MajorityWallClock(() -> Instant.now().plus(ahead), System::nanoTime),
                otherServices,
                allowingPlaintext.contains(self.id()));
        transport.start(listener);
        startedTransports.add(transport);
        return transport;
    }

    private static void awaitOpen(RecordingListener listener) {
        await().until(() -> !listener.sessions.isEmpty());
    }

    private static LogEntry entry(long index, String payload) {
        return LogEntry.of(index, 3, EntryType.COMMAND, ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8)));
    }

    private static List<RaftMessage> sampleMessages() {
        return List.of(
                new RaftMessage.VoteRequest(5, 10, 4, true, false, true, false),
                new RaftMessage.VoteResponse(5, false, true, RaftMessage.VoteRejection.LOG_BEHIND),
                new RaftMessage.AppendRequest(5, 0, 0, 0, 99, List.of(), true),
                new RaftMessage.AppendResponse(5, 99, true, 7, 3, 6, 5, true),
                new RaftMessage.Heartbeat(5, 7, 8, 99, 2048, -3),
                new RaftMessage.HeartbeatResponse(5, 8, 99, 7, 6, false, 1),
                new RaftMessage.TimeoutNow(5),
                new RaftMessage.SnapshotOffer(5, 6, 7),
                new RaftMessage.LeaderResigned(5));
    }

    @Test
    void bulkRequestAfterCloseFailsItsFutureInsteadOfTheCaller() {
        GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
        transport.joinGroup(group);
        var request = new BulkTransferMessages.OpenSnapshot();
        await().until(transport.sendBulkRequest(REPLICA_TWO, request)::isDone);

        transport.close();

        assertThat(transport.sendBulkRequest(REPLICA_TWO, request)).isCompletedExceptionally();
    }

    @Test
    @Tag("R62")
    void replicaDetectsItsOwnClockSkew() {
        clockSkews.put(REPLICA_TWO, Duration.ofDays(1));
        RaftMember third = new RaftMember(new ReplicaId(3), UUID.randomUUID());
        addresses.put(third.id(), FreePort.address());
        Membership three = new Membership(group.groupUuid(), List.of(firstMember, secondMember, third));
        List<GrpcPeerTransport> all = three.members().stream()
                .map(member -> start(member, SECRET, new RecordingListener(member)))
                .toList();

        all.forEach(transport -> transport.joinGroup(three));

        await().until(() -> all.get(1).isLocalClockSkewed());
        assertThat(all.get(0).isLocalClockSkewed()).isFalse();
        assertThat(all.get(2).isLocalClockSkewed()).isFalse();
    }

    @Test
    @Tag("R62")
    void voteRequestWaitsUntilTheClockIsConfirmed() {
        slowClockSamples = true;
        GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
        start(secondMember, SECRET, secondListener).joinGroup(group);
        transport.joinGroup(group);
        RaftMessage request = new RaftMessage.VoteRequest(5, 10, 4, true, false, true, false);

        await().until(() -> {
            transport.send(REPLICA_TWO, request);
            transport.send(REPLICA_TWO, new RaftMessage.TimeoutNow(1));
            return secondListener.messages().size() > 1;
        });
        assertThat(secondListener.messages()).doesNotContain(request);

        slowClockSamples = false;
        await().until(() -> secondListener.messages().contains(request));
    }

    @Test
    void everyKindOfMessageArrivesAsItWasSent() {
        GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
        start(secondMember, SECRET, secondListener).joinGroup(group);
        transport.joinGroup(group);
        awaitOpen(firstListener);

        await().until(() -> {
            transport.send(REPLICA_TWO, new RaftMessage.TimeoutNow(1));
            return !secondListener.receivedMessages.isEmpty();
        });
        sampleMessages().forEach(message -> transport.send(REPLICA_TWO, message));

        await().until(() -> secondListener.messages().containsAll(sampleMessages()));
        assertThat(secondListener.receivedMessages)
                .allMatch(from -> from.replica().equals(REPLICA_ONE));
        assertThat(sampleMessages().stream().map(RaftMessage::getClass).distinct())
                .hasSize(RaftMessage.class.getPermittedSubclasses().length);
    }

    @Test
    void appendsUsePlaintextOnlyWhileBothReplicasAllowIt() {
        allowingPlaintext.add(REPLICA_ONE);
        GrpcPeerTransport first = start(firstMember, SECRET, firstListener);
        first.joinGroup(group);

        for (boolean secondAllows : List.of(false, true, false)) {
            allowingPlaintext.remove(REPLICA_TWO);
            if (secondAllows) {
                allowingPlaintext.add(REPLICA_TWO);
            }
            RecordingListener listener = new RecordingListener(secondMember);
            GrpcPeerTransport second = start(secondMember, SECRET, listener);
            second.joinGroup(group);

            awaitOpen(listener);
            await().until(() -> {
                sampleMessages().forEach(message -> first.send(REPLICA_TWO, message));
                return listener.messages().containsAll(sampleMessages());
            });

            assertThat(List.of(first.plaintextPeerCount(), second.plaintextPeerCount()))
                    .containsOnly(secondAllows ? 1L : 0L);
            assertThat(first.peerRejectionReason()).isEmpty();
            second.close();
        }
    }

    @Test
    void appendsUsePlaintextAlthoughAProxyHasClosedTheFirstConnection() throws Exception {
        assertThat(plaintextPeerCountBehind(RecordingProxy::closeNextPlaintextConnection))
                .isOne();
    }

    @Test
    void appendsUseTlsBehindAProxyThatResetsPlaintextConnections() throws Exception {
        assertThat(plaintextPeerCountBehind(RecordingProxy::resetPlaintextConnections))
                .isZero();
    }

    /** Waits until appends pass a proxy between two replicas that both allow plaintext. */
    private long plaintextPeerCountBehind(Consumer<RecordingProxy> configuration) throws Exception {
        allowingPlaintext.addAll(List.of(REPLICA_ONE, REPLICA_TWO));
        InetSocketAddress target = address(REPLICA_TWO);
        try (RecordingProxy proxy = new RecordingProxy(target)) {
            configuration.accept(proxy);
            addresses.put(REPLICA_TWO, proxy.address());
            GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
            start(secondMember, SECRET, secondListener, target).joinGroup(group);
            transport.joinGroup(group);
            await().until(() -> {
                transport.send(
                        REPLICA_TWO, new RaftMessage.AppendRequest(3, 0, 2, 0, 1, List.of(entry(1, "one")), false));
                return !secondListener.receivedMessages.isEmpty();
            });
            return transport.plaintextPeerCount();
        }
    }

    @Test
    void replicaWithAnotherSecretGetsNoPlaintextStream() {
        allowingPlaintext.addAll(List.of(REPLICA_ONE, REPLICA_TWO));
        GrpcPeerTransport transport = start(firstMember, secret("a wrong secret, long enough"), firstListener);
        start(secondMember, SECRET, secondListener).joinGroup(group);
        transport.joinGroup(group);

        await().until(() -> transport.peerRejectionReason().isPresent());

        assertThat(firstListener.sessions).isEmpty();
        assertThat(secondListener.sessions).isEmpty();
    }

    @Test
    void messagesArriveWhileOtherServicesOccupyTheirNetworkThreads() {
        List<Thread> occupied = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        otherServices.add(RelayGrpc.bindService(new RelayGrpc.AsyncService() {
            @Override
            public void reportClients(ClientReport report, StreamObserver<ClientReportAck> response) {
                occupied.add(Thread.currentThread());
                released.join();
            }
        }));
        GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
        start(secondMember, SECRET, secondListener).joinGroup(group);
        PeerProver prover = new PeerProver(SECRET, "test", new SecureRandom(), Duration.ofSeconds(60));
        List<ManagedChannel> relays = new ArrayList<>();
        try {
            for (int i = 0; i < 8; i++) {
                ManagedChannel relay = prover.connect(address(REPLICA_TWO), 1 << 20);
                relays.add(relay);
                prover.authenticate(relay).join();
                var _ = RelayGrpc.newFutureStub(relay).reportClients(ClientReport.getDefaultInstance());
            }
            await().until(() -> occupied.size() == relays.size());

            transport.joinGroup(group);

            await().until(() -> {
                transport.send(REPLICA_TWO, new RaftMessage.TimeoutNow(1));
                return !secondListener.receivedMessages.isEmpty();
            });
        } finally {
            released.complete(null);
            relays.forEach(ManagedChannel::shutdownNow);
        }
    }

    /** Simulates a copy of a replica's data directory that is started with other ports. */
    @Test
    void clonedPeerIsRejectedUntilTheOriginalIsGone() {
        RecordingListener atCopy = new RecordingListener(secondMember);
        GrpcPeerTransport one = start(firstMember, SECRET, firstListener);
        GrpcPeerTransport two = start(secondMember, SECRET, new RecordingListener(secondMember));
        one.joinGroup(group);
        two.joinGroup(group);
        awaitOpen(firstListener);

        GrpcPeerTransport copy = start(secondMember, SECRET, atCopy, FreePort.address());
        copy.joinGroup(group);

        await().until(() -> copy.duplicateProcessRejectionReason().isPresent());
        assertThat(copy.duplicateProcessRejectionReason().orElseThrow())
                .contains("two processes run with the data of replica 2");
        assertThat(atCopy.sessions).isEmpty();
        // One stream may be rejected before the thread of the other has counted the copy.
        await().untilAsserted(() -> assertThat(one.duplicateProcessCount()).isEqualTo(1));
        assertThat(one.recentDuplicateProcesses())
                .containsExactly(copy.duplicateProcessRejectionReason().orElseThrow());
        await().until(() -> {
            two.send(REPLICA_ONE, new RaftMessage.TimeoutNow(1));
            return !firstListener.receivedMessages.isEmpty();
        });
        two.close();
        awaitOpen(atCopy);
        // The control stream may report its last rejection after the append stream has opened.
        await().untilAsserted(
                        () -> assertThat(copy.duplicateProcessRejectionReason()).isEmpty());
    }

    /** Which of the two is dialled first must not matter. */
    @Test
    void clonedPeerIsRejectedOnceTheOriginalReturns() {
        GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
        RecordingListener atCopy = new RecordingListener(secondMember);
        GrpcPeerTransport copy = start(secondMember, SECRET, atCopy, FreePort.address());
        transport.joinGroup(group);
        copy.joinGroup(group);
        awaitOpen(atCopy);

        start(secondMember, SECRET, new RecordingListener(secondMember)).joinGroup(group);

        await().until(() -> copy.duplicateProcessRejectionReason().isPresent());
    }

    @Test
    void entriesArriveWholeAndInOrder() {
        GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
        start(secondMember, SECRET, secondListener).joinGroup(group);
        transport.joinGroup(group);
        awaitOpen(firstListener);
        int appends = 300;

        for (int i = 0; i < appends; i++) {
            long index = i * 2L + 1;
            List<LogEntry> entries = List.of(entry(index, "x".repeat(i * 101)), entry(index + 1, ""));
            transport.send(REPLICA_TWO, new RaftMessage.AppendRequest(3, index - 1, 3, 0, 1, entries, false));
        }

        await().until(() -> secondListener.receivedMessages.size() == appends);
        for (int i = 0; i < appends; i++) {
            RaftMessage.AppendRequest append =
                    (RaftMessage.AppendRequest) secondListener.messages().get(i);
            assertThat(append.prevIndex()).isEqualTo(i * 2L);
            assertThat(append.entries()).hasSize(2);
            assertThat(append.entries().get(0).payload())
                    .isEqualTo(entry(1, "x".repeat(i * 101)).payload());
        }
    }

    @Test
    void messagesAreEncryptedInTransit() throws Exception {
        String text = "a message that is meant for others. ".repeat(100);
        InetSocketAddress target = address(REPLICA_TWO);
        try (RecordingProxy proxy = new RecordingProxy(target)) {
            addresses.put(REPLICA_TWO, proxy.address());
            GrpcPeerTransport transport = start(firstMember, SECRET, new RecordingListener(firstMember));
            start(secondMember, SECRET, secondListener, target).joinGroup(group);
            transport.joinGroup(group);

            await().until(() -> {
                transport.send(
                        REPLICA_TWO, new RaftMessage.AppendRequest(3, 0, 2, 0, 1, List.of(entry(1, text)), false));
                return !secondListener.receivedMessages.isEmpty();
            });

            assertThat(proxy.recordedByteCount()).isGreaterThan(text.length());
            assertThat(proxy.hasSeen("a message")).isFalse();
        }
    }

    @Test
    void entryFramesMatchTheProtobufEncoding() throws Exception {
        RaftMessage.AppendRequest append = new RaftMessage.AppendRequest(
                3, 4, 2, 1, 9, List.of(entry(5, "five"), entry(6, "y".repeat(20_000)), entry(7, "")), true);

        ByteArrayOutputStream written = new ByteArrayOutputStream();
        int size = ((io.grpc.Drainable) new OutboundRaftFrame.OutFrameMarshaller().stream(OutboundRaftFrame.of(append)))
                .drainTo(written);
        byte[] read = new OutboundRaftFrame.OutFrameMarshaller()
                .stream(OutboundRaftFrame.of(append)).readAllBytes();

        assertThat(size)
                .isEqualTo(written.size())
                .isEqualTo(OutboundRaftFrame.of(append).sizeBytes());
        assertThat(read).isEqualTo(written.toByteArray());
        assertThat(RaftFrame.parseFrom(read)).isEqualTo(RaftFrameCodec.encode(append));
    }

    @Test
    void peerWithAWrongSecretIsRejected() {
        GrpcPeerTransport one = start(firstMember, SECRET, firstListener);
        GrpcPeerTransport two = start(secondMember, secret("not the same secret"), secondListener);
        one.joinGroup(group);
        two.joinGroup(group);

        assertThatThrownBy(() -> one.describeStore(REPLICA_TWO).join()).hasMessageContaining("UNAUTHENTICATED");
        assertThatThrownBy(() ->
                        two.requestPeerToJoinGroup(REPLICA_ONE, "g1", group).join())
                .hasMessageContaining("UNAUTHENTICATED");
        assertThat(firstListener.sessions).isEmpty();
        assertThat(secondListener.sessions).isEmpty();
        assertThat(firstListener.joinedMemberships).isEmpty();
        await().until(() -> two.peerRejectionReason().isPresent());
        assertThat(two.peerRejectionReason().orElseThrow()).contains("replica 1", "UNAUTHENTICATED");
    }

    @Test
    void describeStoreAndJoinGroupRpcsReachThePeer() {
        GrpcPeerTransport one = start(firstMember, SECRET, new RecordingListener(firstMember));
        start(secondMember, SECRET, secondListener);

        StoreDescription before = one.describeStore(REPLICA_TWO).join();
        one.requestPeerToJoinGroup(REPLICA_TWO, "g1", group).join();

        assertThat(before).isEqualTo(new StoreDescription(secondMember, Optional.empty(), Optional.empty()));
        assertThat(one.describeStore(REPLICA_TWO).join())
                .isEqualTo(new StoreDescription(secondMember, Optional.of(group), Optional.empty()));
        assertThatThrownBy(() ->
                        one.requestPeerToJoinGroup(REPLICA_TWO, "other", group).join())
                .hasMessageContaining("FAILED_PRECONDITION: not other");
    }

    /** Opens a raw stream, sends the frames, and returns the status with which the stream ends. */
    private Status streamCloseStatus(StreamOpen.Builder open, RaftFrame... more) {
        PeerProver prover = new PeerProver(SECRET, "test", new SecureRandom(), Duration.ofSeconds(60));
        ManagedChannel channel = prover.connect(address(REPLICA_ONE), 1 << 20);
        try {
            prover.authenticate(channel).join();
            CompletableFuture<Status> ended = new CompletableFuture<>();
            StreamObserver<RaftFrame> stream = RaftPeerGrpc.newStub(channel).append(new StreamObserver<>() {
                @Override
                public void onNext(RaftFrame frame) {}

                @Override
                public void onError(Throwable failure) {
                    ended.complete(Status.fromThrowable(failure));
                }

                @Override
                public void onCompleted() {
                    ended.complete(Status.OK);
                }
            });
            stream.onNext(RaftFrame.newBuilder().setOpen(open).build());
            for (RaftFrame frame : more) {
                stream.onNext(frame);
            }
            return ended.join();
        } finally {
            channel.shutdownNow();
        }
    }

    private StreamOpen.Builder streamOpenMessage() {
        return StreamOpen.newBuilder()
                .setVersion(1)
                .setGroupUuid(RaftFrameCodec.encode(group.groupUuid()))
                .setFromId(2)
                .setFromStoreUuid(RaftFrameCodec.encode(secondMember.storeUuid()))
                .setToId(1)
                .setSession(1);
    }

    private String rejectionOf(StreamOpen.Builder open) {
        return streamCloseStatus(open).toString();
    }

    @Test
    void mismatchedStreamHandshakeIsRejectedWithTheReason() {
        GrpcPeerTransport one = start(firstMember, SECRET, firstListener);
        assertThat(rejectionOf(streamOpenMessage())).contains("FAILED_PRECONDITION", "belongs to no group yet");
        one.joinGroup(group);
        UUID other = new UUID(8, 8);

        assertThat(rejectionOf(streamOpenMessage().setGroupUuid(RaftFrameCodec.encode(other))))
                .contains(
                        "PERMISSION_DENIED", other.toString(), group.groupUuid().toString());
        assertThat(rejectionOf(streamOpenMessage().setFromStoreUuid(RaftFrameCodec.encode(other))))
                .contains(
                        "PERMISSION_DENIED",
                        other.toString(),
                        secondMember.storeUuid().toString());
        assertThat(rejectionOf(streamOpenMessage().setVersion(2))).contains("FAILED_PRECONDITION", "version 1, not 2");
        assertThat(rejectionOf(streamOpenMessage().setToId(3))).contains("FAILED_PRECONDITION", "as replica 3");
        assertThat(rejectionOf(streamOpenMessage().setFromId(0))).contains("FAILED_PRECONDITION");
        assertThat(firstListener.receivedMessages).isEmpty();
    }

    @Test
    void corruptEntryClosesTheStreamAndIsNotDelivered() {
        start(firstMember, SECRET, firstListener).joinGroup(group);
        RaftFrame good = RaftFrameCodec.encode(
                new RaftMessage.AppendRequest(3, 0, 0, 0, 1, List.of(entry(1, "payload")), false));
        byte[] entries = good.getAppendRequest().getEntries().toByteArray();
        entries[entries.length - 1] ^= 1;
        RaftFrame damaged = good.toBuilder()
                .setAppendRequest(AppendRequest.newBuilder(good.getAppendRequest())
                        .setEntries(com.google.protobuf.ByteString.copyFrom(entries)))
                .build();

        Status status = streamCloseStatus(streamOpenMessage(), good, damaged);

        assertThat(status.getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        assertThat(status.getDescription()).contains("corrupt");
        assertThat(firstListener.receivedMessages).hasSize(1);
    }

    @Test
    void deadPeerIsReportedLostAndReconnectsWithANewSession() {
        GrpcPeerTransport one = start(firstMember, SECRET, firstListener);
        GrpcPeerTransport two = start(secondMember, SECRET, new RecordingListener(secondMember));
        two.joinGroup(group);
        one.joinGroup(group);
        awaitOpen(firstListener);

        two.close();

        // Different streams report the two events, in either order.
        await().until(() ->
                firstListener.deadPeers.contains(REPLICA_TWO) && firstListener.unreachablePeers.contains(REPLICA_TWO));
        RecordingListener again = new RecordingListener(secondMember);
        start(secondMember, SECRET, again).joinGroup(group);
        await().until(() -> firstListener.sessions.size() == 2);
        assertThat(firstListener.sessions.get(1)).isGreaterThan(firstListener.sessions.get(0));
        // Perhaps twice: one stream may be refused after the other has opened.
        assertThat(firstListener.deadPeers).containsOnly(REPLICA_TWO);
        one.send(REPLICA_TWO, new RaftMessage.AppendResponse(1, 1, false, 1, 0, 0, 0, false));
        await().until(() -> !again.receivedMessages.isEmpty());
    }

    @Test
    void peerThatNeverConnectedIsNotReportedAsLost() {
        GrpcPeerTransport transport = start(firstMember, SECRET, firstListener);
        transport.joinGroup(group);
        start(secondMember, SECRET, secondListener).joinGroup(group);

        awaitOpen(firstListener);

        assertThat(firstListener.deadPeers).isEmpty();
    }
}
