package io.argosy.admin.health;

import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.GaugeValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reports the replicas that have {@code peer.plaintext}, and the broker groups whose replicas differ in it. */
public final class PlaintextReplication {

    private PlaintextReplication() {}

    public static boolean isAllowed(DescribeReplicaResponse status) {
        return gauge(status, "argosy_raft_plaintext_allowed") > 0;
    }

    /** Returns the number of replicas to which this one is connected without TLS. */
    public static long peerCount(DescribeReplicaResponse status) {
        return gauge(status, "argosy_raft_plaintext_peers");
    }

    /** Returns 0 for a replica of an older version, which always uses TLS. */
    private static long gauge(DescribeReplicaResponse status, String name) {
        return (long) status.getGaugesList().stream()
                .filter(gauge -> gauge.getName().equals(name))
                .mapToDouble(GaugeValue::getValue)
                .sum();
    }

    static List<String> notes(List<ObservedReplica> observed) {
        Map<String, List<ObservedReplica>> replicasByGroup = new LinkedHashMap<>();
        for (ObservedReplica replica : observed) {
            if (replica.status().isPresent()) {
                replicasByGroup
                        .computeIfAbsent(replica.group().name(), first -> new ArrayList<>())
                        .add(replica);
            }
        }
        List<String> notes = new ArrayList<>();
        replicasByGroup.forEach((group, replicas) -> {
            String with = names(replicas, true);
            String without = names(replicas, false);
            if (!with.isEmpty() && without.isEmpty()) {
                notes.add("broker group " + group
                        + " replicates its messages without TLS, because 'peer.plaintext' is set");
            } else if (!with.isEmpty()) {
                notes.add("'peer.plaintext' is set on " + with + " but not on " + without
                        + ", so replication to and from " + without + " still uses TLS; give them the same setting");
            }
        });
        return notes;
    }

    private static String names(List<ObservedReplica> replicas, boolean allowed) {
        return String.join(
                ", ",
                replicas.stream()
                        .filter(replica -> isAllowed(replica.status().orElseThrow()) == allowed)
                        .map(ObservedReplica::name)
                        .toList());
    }
}
