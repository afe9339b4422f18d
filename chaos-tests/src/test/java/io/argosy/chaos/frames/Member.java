package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Requests.NEVER_MILLIS;

import io.argosy.chaos.frames.Scenario.Topic;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.utils.Utils;

/** A member of a consumer group, which remembers its ID and generation. Its name stands for its ID in observations. */
final class Member {

    private final Scenario scenario;
    private final String name;
    private final Topic topic;
    private final FrameConnection connection;
    private final JoinGroupRequestData join;
    private int generation = -1;

    /** Creates the member "a" of a new consumer group. */
    Member(Scenario scenario, Topic topic) {
        this(scenario, topic, scenario.group(), "a");
    }

    private Member(Scenario scenario, Topic topic, String group, String name) {
        this.scenario = scenario;
        this.topic = topic;
        this.name = name;
        connection = scenario.connect();
        join = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(NEVER_MILLIS)
                .setRebalanceTimeoutMs(NEVER_MILLIS);
        offering("range");
    }

    Member peer(String peerName) {
        return new Member(scenario, topic, group(), peerName);
    }

    Member offering(String... protocols) {
        join.protocols().clear();
        for (String protocol : protocols) {
            ByteBuffer subscription = ConsumerProtocol.serializeSubscription(
                    new Subscription(List.of(topic.name()), ByteBuffer.wrap(Utils.utf8(protocol))));
            scenario.alias(subscription, "for-" + protocol);
            join.protocols()
                    .add(new JoinGroupRequestProtocol().setName(protocol).setMetadata(Utils.toArray(subscription)));
        }
        return this;
    }

    Member with(Consumer<JoinGroupRequestData> setting) {
        setting.accept(join);
        return this;
    }

    Member instance(String instanceId) {
        return with(request -> request.setGroupInstanceId(instanceId));
    }

    String group() {
        return join.groupId();
    }

    JoinGroupRequestData joinRequest() {
        return join;
    }

    /** Sends one JoinGroup request, and waits for its response. */
    JoinGroupResponseData joinOnce(int version) {
        connection.send(join, version);
        return awaitJoin();
    }

    /** Gets a member ID if one is needed, and asks to join. */
    Member startJoin() {
        if (join.memberId().isEmpty() && join.groupInstanceId() == null) {
            connection.send(join);
            awaitJoin();
        }
        connection.send(join);
        return this;
    }

    JoinGroupResponseData awaitJoin() {
        JoinGroupResponseData response = (JoinGroupResponseData) connection.receive();
        if (!response.memberId().isEmpty()) {
            join.setMemberId(response.memberId());
            scenario.alias(response.memberId(), name);
        }
        if (response.errorCode() == 0) {
            generation = response.generationId();
        }
        return response;
    }

    JoinGroupResponseData join() {
        return startJoin().awaitJoin();
    }

    /** Completes generation 1 as the only member. */
    Member stable() {
        join();
        scenario.given(sync(this));
        return this;
    }

    /** Completes a rebalance with a second member, and returns that member. */
    Member admit(Member other) {
        other.startJoin();
        awaitRebalance();
        join();
        other.awaitJoin();
        scenario.given(sync(this, other));
        scenario.given(other.sync());
        return other;
    }

    void awaitRebalance() {
        scenario.awaitResponse(heartbeat(), "REBALANCE_IN_PROGRESS");
    }

    /** Assigns partition 0 to the first member and partition 1 to the second. */
    SyncGroupRequestData sync(Member... members) {
        SyncGroupRequestData request = new SyncGroupRequestData()
                .setGroupId(group())
                .setGenerationId(generation)
                .setMemberId(join.memberId())
                .setGroupInstanceId(join.groupInstanceId())
                .setProtocolType(join.protocolType())
                .setProtocolName(join.protocols().iterator().next().name());
        for (int i = 0; i < members.length; i++) {
            ByteBuffer assignment =
                    ConsumerProtocol.serializeAssignment(new Assignment(List.of(new TopicPartition(topic.name(), i))));
            scenario.alias(assignment, "partition-" + i);
            request.assignments()
                    .add(new SyncGroupRequestAssignment()
                            .setMemberId(members[i].join.memberId())
                            .setAssignment(Utils.toArray(assignment)));
        }
        return request;
    }

    HeartbeatRequestData heartbeat() {
        return new HeartbeatRequestData()
                .setGroupId(group())
                .setGenerationId(generation)
                .setMemberId(join.memberId())
                .setGroupInstanceId(join.groupInstanceId());
    }

    OffsetCommitRequestData commit(long offset) {
        return Requests.commit(group(), topic, Requests.offset(offset))
                .setGenerationIdOrMemberEpoch(generation)
                .setMemberId(join.memberId())
                .setGroupInstanceId(join.groupInstanceId());
    }

    MemberIdentity identity() {
        return new MemberIdentity().setMemberId(join.memberId()).setGroupInstanceId(join.groupInstanceId());
    }

    LeaveGroupRequestData leave() {
        return remove(identity());
    }

    LeaveGroupRequestData remove(MemberIdentity... members) {
        return new LeaveGroupRequestData().setGroupId(group()).setMembers(List.of(members));
    }
}
