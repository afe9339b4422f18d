package io.argosy.admin.health;

import io.argosy.admin.format.Words;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.GaugeValue;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.DoubleStream;

/**
 * Detects that a running replica is slow or close to a resource limit, using the same metrics as the Prometheus alerts.
 */
record Strain(SeenReplica each, DescribeReplicaResponse own) {

    private static final String HELD = "argosy_working_memory_bytes";

    List<Trouble> troubles(List<SeenReplica> seen) {
        List<Trouble> troubles = new ArrayList<>();
        if (own.getDiskState().equals("SLOW")) {
            troubles.add(each.trouble(TroubleKind.DISK_SLOW, " has an unresponsive disk: check its machine"));
        }
        if (!own.getDiskState().equals("FULL")
                && own.getDiskFreeBytes() < Limit.DISK_FREE_SHARE.value() * own.getDiskBytes()) {
            long percent = 100 * own.getDiskFreeBytes() / own.getDiskBytes();
            troubles.add(each.trouble(
                            TroubleKind.DISK_NEARLY_FULL,
                            " has " + percent
                                    + " % of its disk left: free up disk space, or set a smaller raft.maxBytes")
                    .with("percent", (double) percent));
        }
        if (isFull("argosy_client_connections", Limit.CONNECTIONS_SHARE)) {
            troubles.add(each.trouble(
                    TroubleKind.CONNECTIONS_FULL,
                    " is close to its connection limit: check for clients that reconnect repeatedly, or raise the limit"
                            + " of open files"));
        }
        if (isFull("argosy_client_request_bytes", Limit.REQUEST_MEMORY_SHARE)
                || isFull("argosy_client_answer_bytes", Limit.ANSWER_MEMORY_SHARE)) {
            troubles.add(each.trouble(
                    TroubleKind.CLIENT_MEMORY_FULL,
                    " has no memory left for requests or responses, so requests are waiting. Increase its"
                            + " heap, or look for clients that read slowly or send faster than the disks can write"));
        }
        double heldMax = values(own, HELD + "_max").sum();
        if (isFull(HELD, Limit.HELD_MEMORY_SHARE)
                || values(own, HELD).anyMatch(bytes -> bytes > Limit.HELD_MEMORY_USE_SHARE.value() * heldMax)) {
            troubles.add(each.trouble(
                    TroubleKind.HELD_MEMORY_FULL,
                    " has no memory left to track in-flight messages, so consumers receive fewer messages: start more"
                            + " consumers, or increase its heap"));
        }
        double lag = lagSeconds(seen);
        if (lag > Limit.REPLICA_LAG_SECONDS.value() && each.silence(seen).isEmpty()) {
            troubles.add(each.trouble(
                            TroubleKind.REPLICA_LAGS,
                            " has not replicated what its leader wrote in the last " + Words.span(lag)
                                    + ". Check its disk and network. Do not restart another replica until this replica catches up")
                    .with("seconds", lag));
        }
        double overdue = values(own, "argosy_waiting_overdue_seconds").sum();
        if (overdue > Limit.OVERDUE_SECONDS.value()) {
            troubles.add(new Trouble(
                            TroubleKind.DELAYED_LATE,
                            each.group().name(),
                            "delayed messages in broker group " + each.group().name() + " are " + Words.span(overdue)
                                    + " overdue. Either the broker group cannot write to its log, or too many messages are due at once")
                    .with("seconds", overdue));
        }
        return troubles;
    }

    /** Returns the replica's replication lag, as measured by its leader. */
    private double lagSeconds(List<SeenReplica> seen) {
        String id = Integer.toString(each.replica().replicaId());
        return SeenReplica.leaderOf(each.group(), seen).stream()
                .flatMap(leader -> leader.getGaugesList().stream())
                .filter(gauge -> gauge.getName().equals("argosy_raft_follower_lag_seconds")
                        && gauge.getLabel().equals(id))
                .mapToDouble(GaugeValue::getValue)
                .sum();
    }

    private boolean isFull(String gauge, Limit share) {
        return values(own, gauge).sum()
                > share.value() * values(own, gauge + "_max").sum();
    }

    private static DoubleStream values(DescribeReplicaResponse own, String name) {
        return own.getGaugesList().stream()
                .filter(gauge -> gauge.getName().equals(name))
                .mapToDouble(GaugeValue::getValue);
    }
}
