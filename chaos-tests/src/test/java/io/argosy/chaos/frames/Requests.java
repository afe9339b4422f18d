package io.argosy.chaos.frames;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;

/** Builds valid requests, by default for partition 0. */
final class Requests {

    static final long LATEST = -1;
    static final long EARLIEST = -2;
    static final long HIGHEST_TIMESTAMP = -3;
    static final int UNKNOWN_PARTITION = 9;

    /** A timeout that is longer than any scenario waits. */
    static final int NEVER_MILLIS = 600_000;

    private Requests() {}

    /** The highest version that the scenarios use, unless they name one. */
    static int highestVersion(ApiKeys api) {
        return switch (api) {
            case DESCRIBE_CLUSTER, CONSUMER_GROUP_HEARTBEAT, SASL_HANDSHAKE, INCREMENTAL_ALTER_CONFIGS -> 1;
            case CONSUMER_GROUP_DESCRIBE, DESCRIBE_CLIENT_QUOTAS, ALTER_CLIENT_QUOTAS, DESCRIBE_QUORUM -> 1;
            case DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS -> 3;
            case SASL_AUTHENTICATE, ALTER_CONFIGS, DELETE_GROUPS, DELETE_RECORDS, LIST_TRANSACTIONS -> 2;
            case DESCRIBE_SHARE_GROUP_OFFSETS -> 1;
            case ELECT_LEADERS, SHARE_FETCH, SHARE_ACKNOWLEDGE -> 2;
            case CREATE_PARTITIONS -> 3;
            case ADD_PARTITIONS_TO_TXN -> 3;
            case ADD_OFFSETS_TO_TXN -> 4;
            case INIT_PRODUCER_ID, END_TXN, TXN_OFFSET_COMMIT -> 5;
            case API_VERSIONS, FIND_COORDINATOR, HEARTBEAT, DESCRIBE_CONFIGS, DESCRIBE_LOG_DIRS -> 4;
            case OFFSET_FOR_LEADER_EPOCH -> 4;
            case SYNC_GROUP, LEAVE_GROUP, DESCRIBE_GROUPS, LIST_GROUPS -> 5;
            case DELETE_TOPICS -> 6;
            case LIST_OFFSETS -> 9;
            case OFFSET_FETCH, CREATE_TOPICS -> 7;
            case OFFSET_COMMIT -> 8;
            case JOIN_GROUP -> 9;
            case PRODUCE -> 12;
            case METADATA -> 12;
            case FETCH -> 17;
            default -> api.oldestVersion();
        };
    }

    /** Labels requests with the names of their APIs, and keeps their order. */
    static Map<String, ApiMessage> byApi(ApiMessage... requests) {
        Map<String, ApiMessage> labeled = new LinkedHashMap<>();
        Stream.of(requests).forEach(request -> labeled.put(ApiKeys.forId(request.apiKey()).name, request));
        return labeled;
    }

    static SaslHandshakeRequestData saslHandshake(String mechanism) {
        return new SaslHandshakeRequestData().setMechanism(mechanism);
    }

    static SaslAuthenticateRequestData saslToken(String token) {
        return new SaslAuthenticateRequestData().setAuthBytes(Utils.utf8(token));
    }

    static SaslAuthenticateRequestData plainLogin(String user) {
        return saslToken("\0" + user + "\0" + Users.PASSWORD);
    }

    static ApiVersionsRequestData apiVersions() {
        return new ApiVersionsRequestData().setClientSoftwareName("frames").setClientSoftwareVersion("1");
    }

    static MetadataRequestData metadata(String... topics) {
        return new MetadataRequestData()
                .setAllowAutoTopicCreation(false)
                .setTopics(Stream.of(topics)
                        .map(name -> new MetadataRequestTopic().setName(name))
                        .toList());
    }

    static MetadataRequestData metadataById(Uuid id) {
        return metadata()
                .setTopics(List.of(new MetadataRequestTopic().setName(null).setTopicId(id)));
    }

    static FindCoordinatorRequestData findCoordinator(String... keys) {
        return new FindCoordinatorRequestData().setCoordinatorKeys(List.of(keys));
    }

    static InitProducerIdRequestData initProducerId() {
        return new InitProducerIdRequestData().setTransactionalId(null).setTransactionTimeoutMs(NEVER_MILLIS);
    }

    static ProduceRequestData produce(Topic topic, MemoryRecords batch) {
        return produce(topic, List.of(to(0, batch)));
    }

    static ProduceRequestData produce(Topic topic, List<PartitionProduceData> partitions) {
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(NEVER_MILLIS);
        request.topicData().add(new TopicProduceData().setName(topic.name()).setPartitionData(partitions));
        return request;
    }

    static PartitionProduceData to(int partition, MemoryRecords batch) {
        return new PartitionProduceData().setIndex(partition).setRecords(batch);
    }

    /** Does not wait for records. */
    static FetchRequestData fetch(Topic topic, FetchPartition... partitions) {
        return new FetchRequestData()
                .setMinBytes(1)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic.name())
                        .setTopicId(topic.id())
                        .setPartitions(List.of(partitions))));
    }

    static FetchPartition fromOffset(long offset) {
        return new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
    }

    static ListOffsetsRequestData listOffsets(Topic topic, ListOffsetsPartition... partitions) {
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsTopic().setName(topic.name()).setPartitions(List.of(partitions))));
    }

    static ListOffsetsPartition at(long timestamp) {
        return new ListOffsetsPartition().setTimestamp(timestamp);
    }

    /** A commit from outside the consumer group. */
    static OffsetCommitRequestData commit(String group, Topic topic, OffsetCommitRequestPartition... partitions) {
        return new OffsetCommitRequestData()
                .setGroupId(group)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(topic.name())
                        .setTopicId(topic.id())
                        .setPartitions(List.of(partitions))));
    }

    static OffsetCommitRequestPartition offset(long offset) {
        return new OffsetCommitRequestPartition().setCommittedOffset(offset);
    }

    static OffsetFetchRequestData committed(String group, Topic topic) {
        return committed(group, topic, List.of(0));
    }

    static OffsetFetchRequestData committed(String group, Topic topic, List<Integer> partitions) {
        return new OffsetFetchRequestData()
                .setGroupId(group)
                .setTopics(List.of(
                        new OffsetFetchRequestTopic().setName(topic.name()).setPartitionIndexes(partitions)));
    }

    /** Needs version 8 or later. */
    static OffsetFetchRequestData committedOfGroups(OffsetFetchRequestGroup... groups) {
        return new OffsetFetchRequestData().setGroups(List.of(groups));
    }

    static OffsetFetchRequestGroup offsetsOf(String group, Topic topic) {
        return new OffsetFetchRequestGroup()
                .setGroupId(group)
                .setTopics(List.of(
                        new OffsetFetchRequestTopics().setName(topic.name()).setPartitionIndexes(List.of(0))));
    }
}
