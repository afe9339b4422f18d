package io.argosy.raft.sim;

import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.transport.BulkCodecRoundTrip;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.PeerTransport;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The network between nodes. Messages are delayed, and at some seeds lost, doubled or overtaken; links are cut one way
 * or both, or clogged until they burst. Streams open and break as the real transport's do, with a session each.
 */
final class NodeNetwork {

    private static final long MILLI = SeedParameters.MILLI;
    private static final long RPC_TIMEOUT_NANOS = 1_000 * MILLI;

    private final RaftSimulation simulation;
    private final EventQueue events;
    private final SeedParameters parameters;
    private final SplittableRandom random;
    private final int nodeCount;
    private final Link[][] links;
    private final @Nullable Transport[] transports;
    private long sessionCounter;
    private double packetLossRate;
    private boolean crashesResetConnections;

    /** One direction. */
    private static final class Link {
        boolean cut;
        boolean open;
        long stalledUntilNanos;
        long lastArrivalNanos;
        /** The incarnation of the receiver to which the stream was opened. */
        int incarnation;
    }

    NodeNetwork(RaftSimulation simulation, SplittableRandom random, int nodeCount) {
        this.simulation = simulation;
        this.events = simulation.events();
        this.parameters = simulation.parameters();
        this.random = random;
        this.nodeCount = nodeCount;
        this.links = new Link[nodeCount][nodeCount];
        for (Link[] row : links) {
            for (int i = 0; i < nodeCount; i++) {
                row[i] = new Link();
            }
        }
        this.transports = new Transport[nodeCount];
    }

    PeerTransport transport(SimulatedNode node) {
        return new Transport(node);
    }

    // ---------------------------------------------------------------------------------------------------- faults

    void cut(int from, int to) {
        Link link = links[from][to];
        if (from == to || link.cut) {
            return;
        }
        link.cut = true;
        // A connection needs both ways; each side notices in its own time.
        scheduleStreamBreak(from, to);
        scheduleStreamBreak(to, from);
    }

    void isolate(SimulatedNode node) {
        for (int other = 0; other < nodeCount; other++) {
            cut(node.nodeIndex(), other);
            cut(other, node.nodeIndex());
        }
    }

    /** From now on this share of TCP packets is lost. Messages are then delayed, but not lost or reordered. */
    void losePackets(double rate) {
        packetLossRate = rate;
    }

    /** From now on the peers of a node notice each of its crashes within 5 ms. */
    void resetConnectionsOnEveryCrash() {
        crashesResetConnections = true;
    }

    private void scheduleStreamBreak(int from, int to) {
        if (random.nextBoolean()) {
            events.schedule(random.nextLong(3_000 * MILLI), () -> {
                if (links[from][to].cut || links[to][from].cut) {
                    breakStream(from, to);
                }
            });
        }
    }

    /** Both ways. */
    void reconnect(int a, int b) {
        links[a][b].cut = false;
        links[b][a].cut = false;
    }

    void healAll() {
        for (Link[] row : links) {
            for (Link link : row) {
                link.cut = false;
                link.stalledUntilNanos = 0;
            }
        }
    }

    void stall(int from, int to, long spanNanos) {
        links[from][to].stalledUntilNanos = events.nowNanos() + spanNanos;
    }

    /** The stream breaks and opens again soon. */
    void breakStream(int from, int to) {
        Link link = links[from][to];
        Transport transport = transports[from];
        if (link.open && transport != null) {
            link.open = false;
            simulation.trace().add(from, "loses", "stream to r" + (to + 1), to);
            transport.notifyListener(
                    l -> l.onPeerUnreachable(simulation.nodes().get(to).id()));
            connectLater(from, to);
        }
    }

    void onNodeDied(SimulatedNode node) {
        int dead = node.nodeIndex();
        transports[dead] = null;
        for (int other = 0; other < nodeCount; other++) {
            links[dead][other].open = false;
            if (links[other][dead].open && transports[other] != null) {
                int witness = other;
                // A killed process resets its connections; a machine without power says nothing.
                boolean silent = !crashesResetConnections && random.nextInt(4) == 0;
                events.schedule(silent ? random.nextLong(2_000 * MILLI) : random.nextLong(5 * MILLI), () -> {
                    Transport transport = transports[witness];
                    boolean gone = transports[dead] == null || isOfEarlierIncarnation(links[witness][dead], node);
                    if (transport != null && gone && !links[dead][witness].cut) {
                        breakStream(witness, dead);
                        if (!silent) {
                            transport.notifyListener(l -> l.onPeerProcessDied(node.id()));
                        }
                    }
                });
            }
        }
    }

    /**
     * A stream ends with the process that it leads to. Without asynchronous flushes it may also lead to the next
     * process, which has everything that this one confirmed.
     */
    private boolean isOfEarlierIncarnation(Link link, SimulatedNode receiver) {
        return parameters.hasFault(FaultClass.ASYNC) && link.incarnation != receiver.incarnation();
    }

    private void connectLater(int from, int to) {
        Transport transport = transports[from];
        if (transport != null) {
            transport.connecting[to] = true;
        }
        events.schedule(MILLI + random.nextLong(100 * MILLI), () -> {
            if (transport != null) {
                transport.connecting[to] = false;
            }
            if (transports[from] == transport && transport != null && !links[from][to].open) {
                connect(transport, from, to);
            }
        });
    }

    private void connect(Transport transport, int from, int to) {
        Transport peer = transports[to];
        if (transport
                .membership
                .filter(m -> m.member(simulation.nodes().get(to).id()).isEmpty())
                .isPresent()) {
            // Removed; if it ever comes back, the membership says so.
            return;
        }
        if (peer == null || !transport.joined || !peer.joined || links[from][to].cut || links[to][from].cut) {
            connectLater(from, to);
            return;
        }
        links[from][to].open = true;
        links[from][to].incarnation = peer.node.incarnation();
        simulation.trace().add(from, "opens", "stream to r" + (to + 1) + ", session " + (sessionCounter + 1), to);
        long session = ++sessionCounter;
        transport.notifyListener(l -> l.onPeerStreamOpened(peer.node.id(), session));
    }

    // -------------------------------------------------------------------------------------------------- messages

    private void send(SimulatedNode from, ReplicaId to, RaftMessage message) {
        simulation.checks().onSent(from, to, message);
        SimulatedNode receiver = simulation.node(to);
        simulation.trace().add(from.nodeIndex(), "sends", new SentMessage(to, message), hash(message) + to.value());
        Link link = links[from.nodeIndex()][receiver.nodeIndex()];
        boolean onStream = message instanceof AppendRequest;
        if (onStream && !link.open) {
            return;
        }
        simulation.statistics().messages++;
        if (message instanceof RaftMessage.Heartbeat heartbeat && heartbeat.idleDelayNanos() > 0) {
            simulation.statistics().idleHeartbeats++;
        }
        if (link.cut) {
            simulation.statistics().messagesPartitioned++;
            return;
        }
        if (parameters.lossPermille > 0 && random.nextInt(1000) < parameters.lossPermille) {
            simulation.statistics().messagesLost++;
            return;
        }
        deliver(link, from, receiver, message);
        if (parameters.duplicatePermille > 0 && random.nextInt(1000) < parameters.duplicatePermille) {
            simulation.statistics().messagesDuplicated++;
            deliver(link, from, receiver, message);
        }
    }

    private void deliver(Link link, SimulatedNode from, SimulatedNode receiver, RaftMessage message) {
        int incarnation = link.incarnation;
        long at = events.nowNanos() + randomDelayNanos() + retransmissionDelayNanos();
        if (link.stalledUntilNanos > at) {
            at = link.stalledUntilNanos + random.nextLong(MILLI);
        }
        if (parameters.orderedDelivery || packetLossRate > 0) {
            at = Math.max(at, link.lastArrivalNanos);
            link.lastArrivalNanos = at;
        }
        events.schedule(at - events.nowNanos(), () -> {
            Transport transport = transports[receiver.nodeIndex()];
            boolean onStream = message instanceof AppendRequest;
            if (onStream && parameters.hasFault(FaultClass.ASYNC) && incarnation != receiver.incarnation()) {
                if (link.incarnation == incarnation && transport != null) {
                    breakStream(from.nodeIndex(), receiver.nodeIndex());
                }
            } else if (transport != null && !link.cut) {
                transport.notifyListener(l -> l.onMessage(from.id(), message));
            }
        });
    }

    private long randomDelayNanos() {
        return parameters.delayMinNanos + (long) (-Math.log(1 - random.nextDouble()) * parameters.delayMeanNanos);
    }

    /**
     * TCP retransmits a lost packet at once if a later packet reveals the gap. Otherwise it does so after 200 ms, after
     * another 400 ms, and so on. Measured on Linux with 20% loss and 20 messages per second, there is a gap of more
     * than 0.3 s every 2 s, of 0.6 s every 12 s, of 1.2 s every minute, and of 2.4 s every 4 minutes.
     */
    private long retransmissionDelayNanos() {
        long delayNanos = 0;
        if (packetLossRate > 0 && random.nextDouble() < packetLossRate * packetLossRate) {
            do {
                delayNanos = 2 * delayNanos + 200 * MILLI;
            } while (random.nextDouble() < packetLossRate);
        }
        return delayNanos;
    }

    private record SentMessage(ReplicaId to, RaftMessage message) {
        @Override
        public String toString() {
            return "to " + TraceFormatter.formatReplica(to) + ": " + TraceFormatter.formatEvent(message);
        }
    }

    private static long hash(RaftMessage message) {
        long detail = message.getClass().getSimpleName().length();
        if (message instanceof AppendRequest m) {
            detail += m.prevIndex() * 31 + m.entries().size() * 7L + m.commitIndex();
        } else if (message instanceof AppendResponse m) {
            detail += m.index() * 31 + (m.rejected() ? 1 : 0);
        }
        return detail * 1_000_003 + message.term();
    }

    /** One process's end of all its links. */
    private final class Transport implements PeerTransport {
        private final SimulatedNode node;
        private Optional<PeerListener> listener = Optional.empty();
        private boolean joined;
        private Optional<Membership> membership = Optional.empty();
        private final boolean[] connecting = new boolean[nodeCount];

        Transport(SimulatedNode node) {
            this.node = node;
        }

        @Override
        public void start(PeerListener peerListener) {
            listener = Optional.of(peerListener);
            transports[node.nodeIndex()] = this;
        }

        /** As the process finds it: later if it is stopped. */
        private void notifyListener(java.util.function.Consumer<PeerListener> notification) {
            node.runInCurrentProcess(() -> listener.ifPresent(notification));
        }

        @Override
        public void send(ReplicaId to, RaftMessage message) {
            if (transports[node.nodeIndex()] == this) {
                NodeNetwork.this.send(node, to, message);
            }
        }

        @Override
        public void joinGroup(Membership inForce) {
            joined = true;
            membership = Optional.of(inForce);
            for (RaftMember member : inForce.members()) {
                int other = simulation.node(member.id()).nodeIndex();
                if (other != node.nodeIndex() && !links[node.nodeIndex()][other].open && !connecting[other]) {
                    connectLater(node.nodeIndex(), other);
                }
            }
        }

        @Override
        public void setAddress(ReplicaId peer, String address) {
            // Simulated replicas need no addresses.
        }

        @Override
        public CompletableFuture<StoreDescription> describeStore(ReplicaId peer) {
            return sendRequest(peer, l -> CompletableFuture.completedFuture(l.describeStore()));
        }

        @Override
        public CompletableFuture<Void> requestPeerToJoinGroup(ReplicaId peer, String groupName, Membership membership) {
            return sendRequest(peer, l -> l.onJoinGroupRequest(groupName, membership, 0));
        }

        @Override
        public CompletableFuture<BulkTransferMessages.Response> sendBulkRequest(
                ReplicaId peer, BulkTransferMessages.Request request) {
            return sendRequest(
                    peer,
                    l -> l.onBulkRequest(node.id(), request)
                            .thenCompose(response -> deliverBulkResponse(simulation.node(peer), response)));
        }

        private CompletableFuture<BulkTransferMessages.Response> deliverBulkResponse(
                SimulatedNode source, BulkTransferMessages.Response response) {
            if (response instanceof BulkTransferMessages.LogChunk part) {
                simulation.checks().checkServedEntries(source, part);
            }
            boolean garbled = parameters.hasFault(FaultClass.TRANSFER_CORRUPTION)
                    && simulation.isInjectingFaults()
                    && random.nextInt(8) == 0;
            if (garbled) {
                simulation.statistics().chunksCorrupted++;
            }
            try {
                return CompletableFuture.completedFuture(BulkCodecRoundTrip.roundTrip(
                        response, garbled ? OptionalInt.of(random.nextInt(1 << 30)) : OptionalInt.empty()));
            } catch (BulkCodecRoundTrip.CorruptionDetectedException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        private <T> CompletableFuture<T> sendRequest(
                ReplicaId peer, Function<PeerListener, CompletableFuture<T>> request) {
            CompletableFuture<T> response = new CompletableFuture<>();
            int to = simulation.node(peer).nodeIndex();
            int from = node.nodeIndex();
            events.schedule(randomDelayNanos(), () -> {
                Transport asked = transports[to];
                if (asked != null && !links[from][to].cut) {
                    asked.notifyListener(l -> {
                        CompletableFuture<T> _ = request.apply(l)
                                .whenComplete((value, failure) -> events.schedule(
                                        randomDelayNanos(), () -> onResponse(to, response, value, failure)));
                    });
                }
            });
            events.schedule(
                    RPC_TIMEOUT_NANOS,
                    () -> node.runInCurrentProcess(() -> {
                        if (!response.isDone()) {
                            response.completeExceptionally(new IllegalStateException("timed out"));
                        }
                    }));
            return response;
        }

        private <T> void onResponse(
                int from, CompletableFuture<T> response, @Nullable T value, @Nullable Throwable failure) {
            if (links[from][node.nodeIndex()].cut) {
                return;
            }
            node.runInCurrentProcess(() -> {
                if (failure == null) {
                    complete(response, value);
                } else {
                    response.completeExceptionally(failure);
                }
            });
        }

        /** An adoption is answered without a value. */
        @SuppressWarnings("NullAway")
        private static <T> void complete(CompletableFuture<T> response, @Nullable T value) {
            response.complete(value);
        }

        @Override
        public void close() {
            if (transports[node.nodeIndex()] == this) {
                transports[node.nodeIndex()] = null;
            }
        }
    }
}
