package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Requests.NEVER_MILLIS;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.jspecify.annotations.Nullable;

/** Builds valid admin requests. A setting has the form {@code name=value}, or {@code name} for a null value. */
final class AdminRequests {

    static final String RETENTION = "retention.ms";
    static final String ONE_DAY = RETENTION + "=86400000";

    private AdminRequests() {}

    static CreatableTopic newTopic(String name, String... settings) {
        CreatableTopic topic =
                new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1);
        forEach(
                settings,
                (key, value) -> topic.configs()
                        .add(new CreatableTopicConfig().setName(key).setValue(value)));
        return topic;
    }

    static CreateTopicsRequestData createTopics(CreatableTopic... topics) {
        var request = new CreateTopicsRequestData().setTimeoutMs(NEVER_MILLIS);
        Stream.of(topics).forEach(topic -> request.topics().add(topic.duplicate()));
        return request;
    }

    static DeleteTopicsRequestData deleteTopics(String... names) {
        return new DeleteTopicsRequestData()
                .setTimeoutMs(NEVER_MILLIS)
                .setTopicNames(List.of(names))
                .setTopics(Stream.of(names)
                        .map(name -> new DeleteTopicState().setName(name))
                        .toList());
    }

    static DeleteRecordsRequestData deleteRecords(String topic, DeleteRecordsPartition... partitions) {
        return new DeleteRecordsRequestData()
                .setTimeoutMs(Requests.NEVER_MILLIS)
                .setTopics(List.of(new DeleteRecordsTopic().setName(topic).setPartitions(List.of(partitions))));
    }

    static DeleteRecordsPartition before(long offset) {
        return new DeleteRecordsPartition().setOffset(offset);
    }

    static DeleteTopicsRequestData deleteTopicsById(Uuid... ids) {
        return deleteTopics()
                .setTopics(Stream.of(ids)
                        .map(id -> new DeleteTopicState().setTopicId(id))
                        .toList());
    }

    static CreatePartitionsRequestData createPartitions(int count, String... topics) {
        var request = new CreatePartitionsRequestData().setTimeoutMs(NEVER_MILLIS);
        for (String topic : topics) {
            request.topics()
                    .add(new CreatePartitionsTopic()
                            .setName(topic)
                            .setCount(count)
                            .setAssignments(null));
        }
        return request;
    }

    static ConfigResource configOf(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    static ConfigResource configOfBroker(Object node) {
        return new ConfigResource(ConfigResource.Type.BROKER, node.toString());
    }

    static DescribeConfigsRequestData describeConfigs(ConfigResource resource, String... keys) {
        var request = new DescribeConfigsRequestData();
        request.resources()
                .add(new DescribeConfigsResource()
                        .setResourceType(resource.type().id())
                        .setResourceName(resource.name())
                        .setConfigurationKeys(List.of(keys)));
        return request;
    }

    static AlterConfigsRequestData replaceConfigs(ConfigResource resource, String... settings) {
        var changes = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(resource.type().id())
                .setResourceName(resource.name());
        forEach(
                settings,
                (key, value) -> changes.configs()
                        .add(new AlterConfigsRequestData.AlterableConfig()
                                .setName(key)
                                .setValue(value)));
        var request = new AlterConfigsRequestData();
        request.resources().add(changes);
        return request;
    }

    static IncrementalAlterConfigsRequestData setConfigs(ConfigResource resource, String... settings) {
        return changeConfigs(resource, OpType.SET.id(), settings);
    }

    static IncrementalAlterConfigsRequestData changeConfigs(
            ConfigResource resource, byte operation, String... settings) {
        var changes = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(resource.type().id())
                .setResourceName(resource.name());
        forEach(
                settings,
                (key, value) -> changes.configs()
                        .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                                .setName(key)
                                .setConfigOperation(operation)
                                .setValue(value)));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(changes);
        return request;
    }

    private static void forEach(String[] settings, BiConsumer<String, @Nullable String> action) {
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            action.accept(parts[0], parts.length == 2 ? parts[1] : null);
        }
    }

    static DescribeLogDirsRequestData describeLogDirs(Topic topic, Integer... partitions) {
        var request = new DescribeLogDirsRequestData();
        request.topics().add(new DescribableLogDirTopic().setTopic(topic.name()).setPartitions(List.of(partitions)));
        return request;
    }

    static DescribeGroupsRequestData describeGroups(String... groups) {
        return new DescribeGroupsRequestData().setGroups(List.of(groups));
    }

    static DeleteGroupsRequestData deleteGroups(String... groups) {
        return new DeleteGroupsRequestData().setGroupsNames(List.of(groups));
    }

    static OffsetDeleteRequestData deleteOffset(String group, Topic topic, int partition) {
        var request = new OffsetDeleteRequestData().setGroupId(group);
        request.topics()
                .add(new OffsetDeleteRequestTopic()
                        .setName(topic.name())
                        .setPartitions(List.of(new OffsetDeleteRequestPartition().setPartitionIndex(partition))));
        return request;
    }

    static AlterShareGroupOffsetsRequestData alterShareOffset(String group, Topic topic, int partition, long offset) {
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics()
                .add(new AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(topic.name())
                        .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition()
                                .setPartitionIndex(partition)
                                .setStartOffset(offset))));
        return request;
    }

    /** Removes all other consumer groups from a ListGroups response. */
    static Object onlyGroup(String group, Object response) {
        ((ListGroupsResponseData) response)
                .groups()
                .removeIf(listed -> !listed.groupId().equals(group));
        return response;
    }
}
