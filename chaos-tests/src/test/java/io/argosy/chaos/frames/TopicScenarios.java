package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.ONE_DAY;
import static io.argosy.chaos.frames.AdminRequests.RETENTION;
import static io.argosy.chaos.frames.AdminRequests.before;
import static io.argosy.chaos.frames.AdminRequests.createPartitions;
import static io.argosy.chaos.frames.AdminRequests.createTopics;
import static io.argosy.chaos.frames.AdminRequests.deleteRecords;
import static io.argosy.chaos.frames.AdminRequests.deleteTopics;
import static io.argosy.chaos.frames.AdminRequests.deleteTopicsById;
import static io.argosy.chaos.frames.AdminRequests.describeLogDirs;
import static io.argosy.chaos.frames.AdminRequests.newTopic;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Requests.EARLIEST;
import static io.argosy.chaos.frames.Requests.LATEST;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
import static io.argosy.chaos.frames.Requests.at;
import static io.argosy.chaos.frames.Requests.fetch;
import static io.argosy.chaos.frames.Requests.fromOffset;
import static io.argosy.chaos.frames.Requests.listOffsets;
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.Requests.to;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** CreateTopics, DeleteTopics, DeleteRecords, CreatePartitions and DescribeLogDirs. */
final class TopicScenarios {

    private static final int UNKNOWN_NODE = 99;

    private TopicScenarios() {}

    static void creation(Scenario s) {
        s.observeEachVersion(
                ApiKeys.CREATE_TOPICS, version -> created(s, s.call(createTopics(fresh(s, ONE_DAY)), version)));
        CreatableTopic topic = fresh(s, ONE_DAY).setNumPartitions(3);
        create(s, "validate only", createTopics(topic).setValidateOnly(true));
        create(s, "after validating", createTopics(topic));
        s.observe("partitions", partitions(s, topic.name()));
        create(s, "existing", createTopics(topic));
        create(s, "existing, validate only", createTopics(topic).setValidateOnly(true));
        create(s, "existing, other partitions", createTopics(newTopic(topic.name())));
        create(s, "existing and new", createTopics(topic, fresh(s)));
        create(s, "defaults", createTopics(withDefaults(s)));
        s.observe("defaults in version 3", s.call(createTopics(withDefaults(s)), 3));
        create(s, "no topics", createTopics());
        CreatableTopic repeated = fresh(s);
        create(s, "repeated name", createTopics(repeated, repeated));
    }

    static void invalidCreations(Scenario s) {
        for (int count : List.of(0, -2, 5_000, Integer.MAX_VALUE)) {
            create(
                    s,
                    count + " partitions",
                    createTopics(fresh(s).setNumPartitions(count)).setValidateOnly(true));
        }
        for (int factor : List.of(0, -2, 2)) {
            create(s, "replication factor " + factor, createTopics(fresh(s).setReplicationFactor((short) factor)));
        }
        for (String name : List.of("", ".", "..", "a b", "__consumer_offsets", "%DLQ%group")) {
            create(s, "name '" + name + "'", createTopics(newTopic(name)));
        }
        create(s, "name of 250 characters", createTopics(newTopic("n".repeat(250))));
        create(s, "illegal name, validate only", createTopics(newTopic("a b")).setValidateOnly(true));
        s.given(createTopics(newTopic("similar.name")));
        create(s, "underscore instead of a dot", createTopics(newTopic("similar_name")));
        create(s, "assignment", assigned(withDefaults(s), s.nodeId()));
        create(s, "assignment to an unknown node", assigned(withDefaults(s), UNKNOWN_NODE));
        create(s, "assignment and counts", assigned(fresh(s), s.nodeId()));
        for (String setting : List.of("unknown=1", "retention.ms=soon", RETENTION)) {
            create(s, "setting " + setting, createTopics(fresh(s, setting)));
        }
    }

    static void deletion(Scenario s) {
        s.observeEachVersion(ApiKeys.DELETE_TOPICS, version -> {
            DeleteTopicsRequestData request = deleteTopics(s.topic().name());
            return s.call(version < 6 ? request.setTopics(List.of()) : request, version);
        });
        Topic topic = s.topic(batch("a"));
        s.ask("repeated name", deleteTopics(topic.name(), topic.name()));
        s.ask("repeated ID", deleteTopicsById(topic.id(), topic.id()));
        DeleteTopicsRequestData both = deleteTopics(topic.name());
        both.topics().get(0).setTopicId(topic.id());
        s.ask("name and ID", both);
        s.ask("neither name nor ID", deleteTopicsById(Uuid.ZERO_UUID));
        s.ask("by ID", deleteTopicsById(topic.id()));
        s.ask("deleted", deleteTopics(topic.name()));
        create(s, "same name at once", createTopics(newTopic(topic.name())));
        s.ask("by the old ID", deleteTopicsById(topic.id()));
        s.ask("unknown and existing", deleteTopics(s.unknownTopic().name(), topic.name()));
        s.ask("illegal name", deleteTopics("a b"));
        s.ask("no topics", deleteTopics());
    }

    static void morePartitions(Scenario s) {
        Topic topic = s.topic(batch("a"));
        String name = topic.name();
        s.observeEachVersion(
                ApiKeys.CREATE_PARTITIONS, version -> s.call(createPartitions(3 + version, name), version));
        for (int count : List.of(6, 5, 0, -1)) {
            s.ask("from 6 to " + count, createPartitions(count, name));
        }
        for (int count : List.of(6, 7, 5_000)) {
            s.ask(
                    "from 6 to " + count + ", validate only",
                    createPartitions(count, name).setValidateOnly(true));
        }
        s.ask("repeated name", createPartitions(7, name, name));
        s.observe("partitions", partitions(s, name));
        s.ask("send to a new partition", produce(topic, List.of(to(5, batch("b")))));
        s.ask("unknown and existing", createPartitions(7, s.unknownTopic().name(), name));
        s.ask("illegal name", createPartitions(7, "a b"));
        s.ask("no topics", createPartitions(7));
        s.ask("assignment to an unknown node", assigned(createPartitions(8, name), UNKNOWN_NODE));
        s.ask("too few assignments", assigned(createPartitions(9, name), s.nodeId()));
        s.ask("assignment", assigned(createPartitions(8, name), s.nodeId()));
    }

    static void recordDeletion(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c", "d", "e"), batch("f", "g"));
        String name = topic.name();
        s.observeEachVersion(
                ApiKeys.DELETE_RECORDS, version -> s.call(deleteRecords(name, before(1 + version)), version));
        for (long offset : List.of(3L, 1L, 0L, 8L, -2L)) {
            s.ask("from 3 to " + offset, deleteRecords(name, before(offset)));
        }
        s.ask("earliest offset", listOffsets(topic, at(EARLIEST)));
        s.observe("fetch below the start", s.errors(s.call(fetch(topic, fromOffset(2)))));
        s.observe("fetch at the start", s.errors(s.call(fetch(topic, fromOffset(3)))));
        s.ask("repeated partition", deleteRecords(name, before(6), before(4)));
        s.ask("to the end", deleteRecords(name, before(LATEST)));
        s.ask("send afterwards", produce(topic, batch("h")));
        s.ask("empty partition", deleteRecords(name, before(LATEST).setPartitionIndex(1)));
        s.ask(
                "unknown and existing partition",
                deleteRecords(name, before(0).setPartitionIndex(UNKNOWN_PARTITION), before(8)));
        s.ask("unknown topic", deleteRecords(s.unknownTopic().name(), before(0)));
        s.ask("illegal name", deleteRecords("a b", before(0)));
        s.ask("no partitions", deleteRecords(name));
    }

    static void logDirectories(Scenario s) {
        Topic topic = s.topic(batch("a"));
        s.observeEachVersion(ApiKeys.DESCRIBE_LOG_DIRS, version -> s.call(describeLogDirs(topic, 0, 1), version));
        s.ask("one partition", describeLogDirs(topic, 1));
        s.ask("no partitions", describeLogDirs(topic));
        s.ask("unknown partition", describeLogDirs(topic, UNKNOWN_PARTITION));
        s.ask("unknown topic", describeLogDirs(s.unknownTopic(), 0));
        s.ask("no topics", new DescribeLogDirsRequestData());
        var all = (DescribeLogDirsResponseData) s.call(new DescribeLogDirsRequestData().setTopics(null));
        all.results()
                .forEach(directory ->
                        directory.topics().removeIf(each -> !each.name().equals(topic.name())));
        s.observe("null lists all", all);
    }

    private static CreatableTopic fresh(Scenario s, String... settings) {
        return newTopic(s.newName("", "NEW"), settings);
    }

    private static CreatableTopic withDefaults(Scenario s) {
        return fresh(s).setNumPartitions(-1).setReplicationFactor((short) -1);
    }

    private static CreateTopicsRequestData assigned(CreatableTopic topic, int node) {
        topic.assignments().add(new CreatableReplicaAssignment().setBrokerIds(List.of(node)));
        return createTopics(topic);
    }

    private static CreatePartitionsRequestData assigned(CreatePartitionsRequestData request, int node) {
        request.topics()
                .forEach(topic ->
                        topic.setAssignments(List.of(new CreatePartitionsAssignment().setBrokerIds(List.of(node)))));
        return request;
    }

    private static void create(Scenario s, String label, CreateTopicsRequestData request) {
        s.observe(label, created(s, s.call(request)));
    }

    /** Removes the settings that have their default, which {@link ConfigScenarios} compares. */
    private static Object created(Scenario s, Object response) {
        for (var topic : ((CreateTopicsResponseData) response).topics()) {
            s.alias(topic.topicId(), "ID");
            if (topic.configs() != null) {
                topic.configs().removeIf(config -> config.configSource() != ConfigSource.TOPIC_CONFIG.id());
            }
        }
        return response;
    }

    private static int partitions(Scenario s, String topic) {
        s.awaitEarlierChanges();
        return s.describe(topic).partitions().size();
    }
}
