package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.state.offsetcopy.CopyOrigin;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import io.argosy.wire.route.HistoryTerms;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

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

    /** Returns the topics whose partition maps name the broker group. A name can occur several times. */
    Stream<String> topicsMappedTo(String brokerGroup) {
        Stream<Map.Entry<String, HostedTopic>> own =
                progress.context().topics().all().stream().map(topic -> Map.entry(topic.name(), HostedTopic.of(topic)));
        return Stream.concat(own, cluster.view().peers().stream().flatMap(peer -> peer.topics().entrySet().stream()))
                .filter(topic -> topic.getValue().partitionMap().stream()
                        .anyMatch(map -> map.groups().contains(brokerGroup)))
                .map(Map.Entry::getKey);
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
