package io.argosy.raft.node;

import io.argosy.raft.Membership;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.PeerTransport;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Peers in one process: messages arrive at once, on the sender's thread, unless the pair is cut. */
final class MemoryNetwork {

    private final Map<ReplicaId, MemoryTransport> transports = new ConcurrentHashMap<>();
    private final Set<ReplicaId> isolatedReplicas = ConcurrentHashMap.newKeySet();
    private final Set<ReplicaId> replicasUnableToJoin = ConcurrentHashMap.newKeySet();
    private final Set<ReplicaId> replicasWithClockSkew = ConcurrentHashMap.newKeySet();
    private final AtomicLong sessionCounter = new AtomicLong();

    /** Whether the replica can be asked to adopt a group. */
    void allowJoins(ReplicaId replica, boolean possible) {
        if (possible) {
            replicasUnableToJoin.remove(replica);
        } else {
            replicasUnableToJoin.add(replica);
        }
    }

    PeerTransport transport(ReplicaId self) {
        return new MemoryTransport(self);
    }

    /** This replica reports that its clock differs from the others. */
    void reportClockSkew(ReplicaId replica) {
        replicasWithClockSkew.add(replica);
    }

    /** Nothing reaches the replica or comes from it. */
    void isolate(ReplicaId replica) {
        isolatedReplicas.add(replica);
        transports.values().forEach(peer -> peer.unlink(replica));
        Optional.ofNullable(transports.get(replica))
                .ifPresent(self -> transports.keySet().forEach(self::unlink));
    }

    void heal(ReplicaId replica) {
        isolatedReplicas.remove(replica);
        linkAll();
    }

    private synchronized void linkAll() {
        for (MemoryTransport from : transports.values()) {
            for (MemoryTransport to : transports.values()) {
                if (from != to
                        && from.joinedMembership.isPresent()
                        && to.joinedMembership.isPresent()
                        && from.joinedMembership
                                .get()
                                .groupUuid()
                                .equals(to.joinedMembership.get().groupUuid())
                        && !isolatedReplicas.contains(from.self)
                        && !isolatedReplicas.contains(to.self)) {
                    from.link(to.self);
                }
            }
        }
    }

    private final class MemoryTransport implements PeerTransport {
        private final ReplicaId self;
        private final Set<ReplicaId> connectedPeers = ConcurrentHashMap.newKeySet();
        private volatile Optional<PeerListener> listener = Optional.empty();
        private volatile Optional<Membership> joinedMembership = Optional.empty();

        MemoryTransport(ReplicaId self) {
            this.self = self;
        }

        @Override
        public void start(PeerListener peerListener) {
            listener = Optional.of(peerListener);
            transports.put(self, this);
        }

        private void link(ReplicaId peer) {
            if (connectedPeers.add(peer)) {
                listener.ifPresent(l -> l.onPeerStreamOpened(peer, sessionCounter.incrementAndGet()));
            }
        }

        private void unlink(ReplicaId peer) {
            if (connectedPeers.remove(peer)) {
                listener.ifPresent(l -> l.onPeerUnreachable(peer));
            }
        }

        @Override
        public void send(ReplicaId to, RaftMessage message) {
            MemoryTransport peer = transports.get(to);
            if (peer != null && connectedPeers.contains(to)) {
                peer.listener.ifPresent(l -> l.onMessage(self, message));
            }
        }

        @Override
        public boolean isLocalClockSkewed() {
            return replicasWithClockSkew.contains(self);
        }

        @Override
        public void joinGroup(Membership membership) {
            joinedMembership = Optional.of(membership);
            linkAll();
        }

        @Override
        public CompletableFuture<BulkTransferMessages.Response> sendBulkRequest(
                ReplicaId peer, BulkTransferMessages.Request request) {
            return listenerOf(peer)
                    .map(l -> l.onBulkRequest(self, request))
                    .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("unreachable")));
        }

        @Override
        public void setAddress(ReplicaId peer, String address) {
            // In one process, replicas need no addresses.
        }

        @Override
        public CompletableFuture<StoreDescription> describeStore(ReplicaId peer) {
            return listenerOf(peer)
                    .map(l -> CompletableFuture.completedFuture(l.describeStore()))
                    .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("unreachable")));
        }

        @Override
        public CompletableFuture<Void> requestPeerToJoinGroup(ReplicaId peer, String groupName, Membership membership) {
            return listenerOf(peer)
                    .filter(l -> !replicasUnableToJoin.contains(peer))
                    .map(l -> l.onJoinGroupRequest(groupName, membership, 0))
                    .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("unreachable")));
        }

        private Optional<PeerListener> listenerOf(ReplicaId peer) {
            return Optional.ofNullable(transports.get(peer))
                    .filter(t -> !isolatedReplicas.contains(peer) && !isolatedReplicas.contains(self))
                    .flatMap(t -> t.listener);
        }

        @Override
        public void close() {
            if (transports.remove(self, this)) {
                for (MemoryTransport peer : new HashSet<>(transports.values())) {
                    peer.unlink(self);
                    peer.listener.ifPresent(l -> l.onPeerProcessDied(self));
                }
            }
        }
    }
}
