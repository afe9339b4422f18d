package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.state.offsetcopy.CopyOrigin;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import io.argosy.wire.route.HistoryTerms;
import java.util.concurrent.Executor;

/**
 * What the offset copies of all hosts share.
 *
 * @param coordinator the coordinator's epoch and Raft term
 */
record OffsetCopyContext(
        Stamp coordinator,
        BrokerGroupCluster cluster,
        ProgressLog progress,
        OffsetCopyTable table,
        MemberRemover members) {

    Executor loop() {
        return progress.loop()::execute;
    }

    Executor workers() {
        return progress.context().workers();
    }

    long nanoTime() {
        return progress.loop().nanoTime();
    }

    /** Returns the origin of a copy that this coordinator loads now. */
    CopyOrigin originOf(String hostName, long hostHistory) {
        return new CopyOrigin(hostName, hostHistory, coordinator.epoch(), HistoryTerms.historyOf(coordinator.term()));
    }

    /** Returns whether the coordinator has had the same epoch and history since the copy was begun. */
    boolean isCurrent(CopyOrigin origin) {
        return origin.equals(originOf(origin.hostName(), origin.hostHistory()));
    }
}
