package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Requests.NEVER_MILLIS;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;

/** A member that uses the consumer protocol of KIP-848, and remembers its epoch and assignment. Its name is its ID. */
final class ReconcilingMember {

    static final int LEAVE = -1;
    static final int LEAVE_TEMPORARILY = -2;

    private final Scenario scenario;
    private final Topic topic;
    private final ConsumerGroupHeartbeatRequestData join;
    private String user = "";
    private int epoch;
    private List<TopicPartitions> assigned = List.of();

    /** Creates the member "a" of a new consumer group. */
    ReconcilingMember(Scenario scenario, Topic topic) {
        this(scenario, topic, scenario.group(), "a");
    }

    ReconcilingMember(Scenario scenario, Topic topic, String group, String name) {
        this.scenario = scenario;
        this.topic = topic;
        join = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(name)
                .setRebalanceTimeoutMs(NEVER_MILLIS)
                .setSubscribedTopicNames(List.of(topic.name()))
                .setTopicPartitions(List.of());
    }

    ReconcilingMember peer(String name) {
        return new ReconcilingMember(scenario, topic, group(), name);
    }

    ReconcilingMember with(Consumer<ConsumerGroupHeartbeatRequestData> setting) {
        setting.accept(join);
        return this;
    }

    ReconcilingMember instance(String instanceId) {
        return with(request -> request.setInstanceId(instanceId));
    }

    ReconcilingMember matching(String pattern) {
        return with(request -> request.setSubscribedTopicNames(List.of()).setSubscribedTopicRegex(pattern));
    }

    ReconcilingMember as(String userName) {
        user = userName;
        return this;
    }

    String group() {
        return join.groupId();
    }

    int epoch() {
        return epoch;
    }

    List<Integer> partitions() {
        return assigned.stream().flatMap(each -> each.partitions().stream()).toList();
    }

    /** Has all fields, and acknowledges the last assignment. A new member joins with it. */
    ConsumerGroupHeartbeatRequestData full() {
        return join.duplicate().setMemberEpoch(epoch).setTopicPartitions(assigned);
    }

    /** Omits the fields that have not changed. */
    ConsumerGroupHeartbeatRequestData brief() {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group())
                .setMemberId(join.memberId())
                .setMemberEpoch(epoch);
    }

    ConsumerGroupHeartbeatRequestData leave(int leaveEpoch) {
        return brief().setInstanceId(join.instanceId()).setMemberEpoch(leaveEpoch);
    }

    OffsetCommitRequestData commit(int partition, long offset) {
        return Requests.commit(group(), topic, Requests.offset(offset).setPartitionIndex(partition))
                .setGenerationIdOrMemberEpoch(epoch)
                .setMemberId(join.memberId())
                .setGroupInstanceId(join.instanceId());
    }

    /** Sends a heartbeat, and adopts the epoch and the assignment of its response. */
    Object send(ConsumerGroupHeartbeatRequestData request) {
        Object response = user.isEmpty() ? scenario.call(request) : scenario.callAs(user, request);
        if (response instanceof ConsumerGroupHeartbeatResponseData data && data.errorCode() == 0) {
            epoch = data.memberEpoch();
            if (data.assignment() != null) {
                assigned = data.assignment().topicPartitions().stream()
                        .map(each ->
                                new TopicPartitions().setTopicId(each.topicId()).setPartitions(each.partitions()))
                        .toList();
            }
        }
        return response;
    }

    /** Sends a heartbeat, and returns its errors and the number of partitions that the member has afterwards. */
    String outcome(ConsumerGroupHeartbeatRequestData request) {
        return scenario.errors(send(request)) + ", partitions: " + partitions().size();
    }

    /** Sends heartbeats until it is assigned this number of partitions, and does not acknowledge them. */
    ReconcilingMember awaitPartitions(int count) {
        scenario.awaitResponse(() -> outcome(full()), ("ok, partitions: " + count)::equals);
        return this;
    }

    /** Acknowledges an assignment of this number of partitions. */
    ReconcilingMember own(int count) {
        scenario.assertSuccess(awaitPartitions(count).send(full()));
        return this;
    }

    /** Joins as the only member. */
    ReconcilingMember stable() {
        return own(FrameSuite.PARTITIONS);
    }

    /** Hands one of two partitions to a second member, and returns that member. */
    ReconcilingMember admit(ReconcilingMember other) {
        other.awaitPartitions(0);
        own(1);
        return other.own(1);
    }
}
