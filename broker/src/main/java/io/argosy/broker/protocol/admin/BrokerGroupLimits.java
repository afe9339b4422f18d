package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.topic.HostLimits;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;

/** The limits that this broker group sets for one caller. Use it on the leader; its methods may block on the state store. */
class BrokerGroupLimits implements HostLimits {
    private final AdminDependencies broker;
    private final AdminCaller caller;
    private final TopicReserveAdmission reserves;
    private final RefuseBacklogAdmission backlogs;

    /** Reads the current state. */
    BrokerGroupLimits(AdminDependencies broker, AdminCaller caller) {
        this(broker, caller, new TopicReserveAdmission(broker), new RefuseBacklogAdmission(broker, caller));
    }

    BrokerGroupLimits(
            AdminDependencies broker,
            AdminCaller caller,
            TopicReserveAdmission reserves,
            RefuseBacklogAdmission backlogs) {
        this.broker = broker;
        this.caller = caller;
        this.reserves = reserves;
        this.backlogs = backlogs;
    }

    @Override
    public FeatureLevel features() {
        return broker.state().features();
    }

    @Override
    public boolean allStoreMaps() {
        return broker.leader().brokerGroups().stream()
                .anyMatch(cluster -> cluster.isOnEverywhere(Feature.PARTITION_MAPS));
    }

    @Override
    public boolean isDraining() {
        return broker.leader().brokerGroups().stream()
                .anyMatch(cluster -> cluster.dependencies().ownGroup().get().draining());
    }

    @Override
    public boolean hasRoomForQueues(int more) {
        return broker.topics().hasRoomForQueues(more);
    }

    @Override
    public Optional<String> reserveProblem(String topic, long currentBytes, long bytes) {
        return reserves.insufficientCapacityReason(topic, currentBytes, bytes);
    }

    @Override
    public Optional<String> backlogProblem(TopicView before, TopicView after) {
        return backlogs.checkTopicChange(before, after);
    }

    @Override
    public Optional<String> reasonNotToUnpin(TopicView topic) {
        return new UnreadKafkaRecords(broker, topic, caller).reasonNotToUnpin();
    }

    @Override
    public Optional<String> spaceWarning(TopicView after) {
        return broker.leader().space().warningFor(after);
    }
}
