package io.argosy.broker.protocol.rocketmq;

import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ClientPortTls;
import io.argosy.server.listener.TestListeners;
import io.argosy.wire.testing.FreePort;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Three toy replicas in one process, without a leader until the test elects one. */
final class FakeBrokerGroup {

    /** For clients that do not retry: on a busy machine, connecting to the leader can outlast the default hold. */
    static final RelayLimits LONG_LEADER_WAIT = limits(
            Duration.ofMinutes(1), RelayLimits.DEFAULT.deadlineMargin(), RelayLimits.DEFAULT.waitingCallBytesMax());

    /** Returns limits that keep the client port open however long a test takes to elect a leader. */
    static RelayLimits limits(Duration holdMax, Duration deadlineMargin, long heldBytesMax) {
        return new RelayLimits(
                holdMax,
                deadlineMargin,
                heldBytesMax,
                RelayLimits.DEFAULT.backoffMin(),
                RelayLimits.DEFAULT.backoffMax(),
                Duration.ofHours(1));
    }

    final FakeStore store = new FakeStore();
    final List<FakeReplica> replicas = new ArrayList<>();
    private long term;

    FakeBrokerGroup(RelayLimits limits) throws Exception {
        ClientPortTls tls = TestListeners.selfSignedTls();
        Map<ReplicaId, InetSocketAddress> peers = new HashMap<>();
        for (int id = 1; id <= 3; id++) {
            peers.put(new ReplicaId(id), FreePort.address());
        }
        for (int id = 1; id <= 3; id++) {
            replicas.add(new FakeReplica(id, peers, store, tls, limits));
        }
        var addresses = replicas.stream().map(FakeReplica::address).toList();
        replicas.forEach(replica -> replica.setReplicas(addresses));
    }

    FakeReplica replica(int id) {
        return replicas.get(id - 1);
    }

    /** Everybody learns of the new leader. */
    void elect(int leader) {
        term++;
        for (FakeReplica replica : replicas) {
            if (replica.id == leader) {
                replica.leadership.becomeLeader(term, leader);
            } else {
                replica.leadership.becomeFollower(term, leader);
            }
        }
    }

    void loseLeader() {
        term++;
        replicas.forEach(replica -> replica.leadership.loseLeader(term));
    }

    /** Isolates the leader. The other replicas have no new leader yet. */
    void partitionLeader(int leader) {
        replica(leader).leadership.loseLeader(term);
    }

    /** As users type it. */
    String endpoints() {
        return String.join(
                ";",
                replicas.stream().map(r -> "127.0.0.1:" + r.clientServer.port()).toList());
    }

    void close() throws Exception {
        for (FakeReplica replica : replicas) {
            replica.close();
        }
    }
}
