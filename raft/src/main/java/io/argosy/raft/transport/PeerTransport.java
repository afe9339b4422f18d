package io.argosy.raft.transport;

import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Sends messages between replicas. No method blocks, and a message that cannot be sent is dropped. */
public interface PeerTransport extends AutoCloseable {

    /** Starts listening and connecting. The listener's methods are called on transport threads. */
    void start(PeerListener listener);

    /**
     * Sends a message. Appends and their responses use the append connection, and all others the control connection.
     */
    void send(ReplicaId to, RaftMessage message);

    /**
     * Opens streams to all members of the group. Called when the store joins a group, and after each membership change;
     * streams to removed replicas close shortly afterwards. Inbound streams are accepted from any store of the group
     * unless its ID belongs to another store (R36), because a new replica may not be in the local log yet.
     */
    void joinGroup(Membership membership);

    /**
     * Sets the address of a replica that is in neither the configuration nor the membership yet.
     *
     * @throws IllegalArgumentException if the address is not host:port
     */
    void setAddress(ReplicaId peer, String address);

    CompletableFuture<StoreDescription> describeStore(ReplicaId peer);

    CompletableFuture<Void> adoptGroup(ReplicaId peer, String groupName, Membership membership);

    /**
     * Requests snapshot or log data from a peer. Fails if the peer is unreachable or does not respond within a minute.
     */
    CompletableFuture<BulkTransferMessages.Response> bulk(ReplicaId peer, BulkTransferMessages.Request request);

    /**
     * Returns whether the local clock differs from the majority's, so that another replica should be the leader (R62).
     */
    default boolean hasWrongClock() {
        return false;
    }

    @Override
    void close();

    /**
     * The identity and group of a replica's store.
     *
     * @param membership empty while the store belongs to no group
     */
    record StoreDescription(RaftMember member, Optional<Membership> membership) {}

    /** Receives transport events. The transport must hold no lock during a call, which may run the event loop. */
    interface PeerListener {

        void received(ReplicaId from, RaftMessage message);

        /** Called when a new append stream to the peer has opened. */
        void peerReset(ReplicaId peer, long session);

        /** Called when the append stream to the peer has broken. */
        void peerUnreachable(ReplicaId peer);

        /** Called when the peer's process has died: its connection was reset and a new one is refused. */
        void peerLost(ReplicaId peer);

        /** Handles a peer's request for snapshot or log data. The response may wait for disk I/O. */
        CompletableFuture<BulkTransferMessages.Response> bulk(ReplicaId from, BulkTransferMessages.Request request);

        StoreDescription describeStore();

        /**
         * Joins this store to the group. The future completes once that is durable.
         *
         * @param recoveryEpoch 0 unless the group was forcibly recovered
         */
        CompletableFuture<Void> adoptGroup(String groupName, Membership membership, long recoveryEpoch);
    }
}
