package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.alterShareOffset;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Requests.produce;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** A member of a share group, which remembers its epochs. Its share session has partition 0 of its topic. */
final class ShareMember {

    // The types of acknowledgement.
    static final int GAP = 0;
    static final int ACCEPT = 1;
    static final int RELEASE = 2;
    static final int REJECT = 3;
    static final int RENEW = 4;

    /** The epoch that leaves a share group, or closes a share session. */
    static final int LAST = -1;

    private static final int SHORT_WAIT_MILLIS = 200;

    final Topic topic;
    final String group;
    private final Scenario scenario;
    private final String id;
    private FrameConnection connection;
    private int memberEpoch;
    private int sessionEpoch;

    /** Creates the first member of a new share group. */
    ShareMember(Scenario scenario, Topic topic) {
        this(scenario, topic, scenario.group(), "a");
    }

    ShareMember(Scenario scenario, Topic topic, String group, String name) {
        this.scenario = scenario;
        this.topic = topic;
        this.group = group;
        id = Uuid.randomUuid().toString();
        scenario.alias(id, name);
        connection = scenario.connect();
    }

    /** Returns a member with an open session, to whose topic one batch of these values was sent afterwards. */
    static ShareMember before(Scenario scenario, String... values) {
        ShareMember member = new ShareMember(scenario, scenario.topic()).start();
        scenario.given(produce(member.topic, batch(values)));
        return member;
    }

    ShareMember peer(String name) {
        return new ShareMember(scenario, topic, group, name);
    }

    ShareMember as(String user) {
        connection = scenario.connectAs(user);
        return this;
    }

    /** Has all fields. A new member joins with it. */
    ShareGroupHeartbeatRequestData full() {
        return brief().setSubscribedTopicNames(List.of(topic.name()));
    }

    ShareGroupHeartbeatRequestData brief() {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setMemberEpoch(memberEpoch);
    }

    ShareGroupHeartbeatRequestData leave() {
        return brief().setMemberEpoch(LAST);
    }

    ShareMember join() {
        return join(FrameSuite.PARTITIONS);
    }

    /** Sends heartbeats until it has this number of partitions. */
    ShareMember join(int partitions) {
        scenario.awaitResponse(
                () -> send(full()) instanceof ShareGroupHeartbeatResponseData data && data.assignment() != null
                        ? data.assignment().topicPartitions().stream()
                                .mapToInt(each -> each.partitions().size())
                                .sum()
                        : 0,
                String.valueOf(partitions)::equals);
        return this;
    }

    /** Joins and opens the session. It sets the start offset first, because Kafka chooses its own at an unknown time. */
    ShareMember start() {
        scenario.awaitSuccess(alterShareOffset(group, topic, 0, 0));
        scenario.assertSuccess(join().send(fetch()));
        return this;
    }

    /** Acknowledges these batches, and waits briefly for records. */
    ShareFetchRequestData fetch(AcknowledgementBatch... batches) {
        var partition = new FetchPartition();
        for (AcknowledgementBatch batch : batches) {
            partition
                    .acknowledgementBatches()
                    .add(new ShareFetchRequestData.AcknowledgementBatch()
                            .setFirstOffset(batch.firstOffset())
                            .setLastOffset(batch.lastOffset())
                            .setAcknowledgeTypes(batch.acknowledgeTypes()));
        }
        var fetched = new FetchTopic().setTopicId(topic.id());
        fetched.partitions().add(partition);
        var request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setShareSessionEpoch(sessionEpoch)
                .setMaxWaitMs(SHORT_WAIT_MILLIS)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setMaxRecords(500)
                .setBatchSize(500);
        request.topics().add(fetched);
        return request;
    }

    ShareAcknowledgeRequestData acknowledge(AcknowledgementBatch... batches) {
        var acknowledged = new AcknowledgeTopic().setTopicId(topic.id());
        acknowledged.partitions().add(new AcknowledgePartition().setAcknowledgementBatches(List.of(batches)));
        var request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setShareSessionEpoch(sessionEpoch);
        request.topics().add(acknowledged);
        return request;
    }

    /** @param types one for all offsets, or one for each */
    static AcknowledgementBatch range(long first, long last, int... types) {
        return new AcknowledgementBatch()
                .setFirstOffset(first)
                .setLastOffset(last)
                .setAcknowledgeTypes(
                        IntStream.of(types).mapToObj(type -> (byte) type).toList());
    }

    DescribeShareGroupOffsetsRequestData offsets(Integer... partitions) {
        var wanted = new DescribeShareGroupOffsetsRequestTopic()
                .setTopicName(topic.name())
                .setPartitions(List.of(partitions));
        return new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group)
                        .setTopics(List.of(wanted))));
    }

    /** Sends a request that waits for records, and returns its response. */
    Object take(ShareFetchRequestData request) {
        return send(request.setMaxWaitMs((int) FrameConnection.TIMEOUT.toMillis() / 2));
    }

    /** Waits for records, and returns their offsets and delivery counts. */
    List<String> acquire() {
        return acquired(take(fetch()));
    }

    /** Lists each offset, because a broker is free to divide the ranges. */
    static List<String> acquired(Object response) {
        return ((ShareFetchResponseData) response)
                .responses().stream()
                        .flatMap(each -> each.partitions().stream())
                        .flatMap(partition -> partition.acquiredRecords().stream())
                        .flatMap(range -> IntStream.rangeClosed((int) range.firstOffset(), (int) range.lastOffset())
                                .mapToObj(offset -> offset + " (delivery " + range.deliveryCount() + ")"))
                        .toList();
    }

    Object send(ApiMessage request) {
        return send(request, Requests.highestVersion(ApiKeys.forId(request.apiKey())));
    }

    /** Uses the connection of the session, and advances the epochs. */
    Object send(ApiMessage request, int version) {
        Object response = connection.send(request, version).receive();
        if (response instanceof ShareGroupHeartbeatResponseData data) {
            memberEpoch = data.errorCode() == 0 ? data.memberEpoch() : memberEpoch;
        } else if (!scenario.format(response).startsWith("{errorCode=")) {
            sessionEpoch = 1
                    + (request instanceof ShareFetchRequestData fetch
                            ? fetch.shareSessionEpoch()
                            : ((ShareAcknowledgeRequestData) request).shareSessionEpoch());
        }
        return response;
    }

    void disconnect() {
        connection.close();
    }
}
