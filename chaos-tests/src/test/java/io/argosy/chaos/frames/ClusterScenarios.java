package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.ONE_DAY;
import static io.argosy.chaos.frames.AdminRequests.configOf;
import static io.argosy.chaos.frames.AdminRequests.configOfBroker;
import static io.argosy.chaos.frames.AdminRequests.createPartitions;
import static io.argosy.chaos.frames.AdminRequests.createTopics;
import static io.argosy.chaos.frames.AdminRequests.deleteGroups;
import static io.argosy.chaos.frames.AdminRequests.deleteOffset;
import static io.argosy.chaos.frames.AdminRequests.deleteTopics;
import static io.argosy.chaos.frames.AdminRequests.describeConfigs;
import static io.argosy.chaos.frames.AdminRequests.describeGroups;
import static io.argosy.chaos.frames.AdminRequests.describeLogDirs;
import static io.argosy.chaos.frames.AdminRequests.newTopic;
import static io.argosy.chaos.frames.AdminRequests.replaceConfigs;
import static io.argosy.chaos.frames.AdminRequests.setConfigs;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Batches.fetched;
import static io.argosy.chaos.frames.Batches.sequenced;
import static io.argosy.chaos.frames.Requests.LATEST;
import static io.argosy.chaos.frames.Requests.apiVersions;
import static io.argosy.chaos.frames.Requests.at;
import static io.argosy.chaos.frames.Requests.byApi;
import static io.argosy.chaos.frames.Requests.commit;
import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.fetch;
import static io.argosy.chaos.frames.Requests.findCoordinator;
import static io.argosy.chaos.frames.Requests.fromOffset;
import static io.argosy.chaos.frames.Requests.initProducerId;
import static io.argosy.chaos.frames.Requests.listOffsets;
import static io.argosy.chaos.frames.Requests.metadata;
import static io.argosy.chaos.frames.Requests.metadataById;
import static io.argosy.chaos.frames.Requests.offset;
import static io.argosy.chaos.frames.Requests.plainLogin;
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.Requests.saslHandshake;
import static io.argosy.chaos.frames.Users.GUEST;

import io.argosy.chaos.frames.Scenario.Topic;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopicCollection;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/** Frames, ApiVersions, Metadata, DescribeCluster and FindCoordinator. */
final class ClusterScenarios {

    // Positions in a request header.
    private static final int API_KEY = 0;
    private static final int API_VERSION = 2;
    private static final int CLIENT_ID = 8;

    private ClusterScenarios() {}

    static void versionNegotiation(Scenario s) {
        s.observeEachVersion(ApiKeys.API_VERSIONS, version -> ownVersions(s.call(apiVersions(), version)));
        FrameConnection connection = s.connect();
        s.observe(
                "newer version", ownVersions(connection.send(apiVersions(), 99).receive()));
        s.observe(
                "second attempt", ownVersions(connection.send(apiVersions(), 0).receive()));
        s.observe("illegal software name", ownVersions(s.call(apiVersions().setClientSoftwareName("a b"))));
        var advertised = ((ApiVersionsResponseData) s.call(apiVersions())).apiKeys();
        s.observe(
                "lowest version of Produce", advertised.find(ApiKeys.PRODUCE.id).minVersion());
        for (ApiKeys api : List.of(
                ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                ApiKeys.END_TXN,
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                ApiKeys.SHARE_FETCH,
                ApiKeys.STREAMS_GROUP_HEARTBEAT,
                ApiKeys.CREATE_ACLS)) {
            s.observe("offers " + api.name(), advertised.find(api.id) != null);
        }
    }

    static void features(Scenario s) {
        var versions = (ApiVersionsResponseData) s.call(apiVersions());
        for (String name : List.of("metadata.version", "transaction.version", "share.version")) {
            short level = versions.finalizedFeatures().find(name).maxVersionLevel();
            var supported = versions.supportedFeatures().find(name);
            s.observe(name, level);
            s.observe(name + " is supported", supported.minVersion() <= level && level <= supported.maxVersion());
        }
    }

    static void newConsumerProtocol(Scenario s) {
        var heartbeat = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(s.group())
                .setMemberId("unknown")
                .setMemberEpoch(1);
        s.observeEachVersion(ApiKeys.CONSUMER_GROUP_HEARTBEAT, version -> s.call(heartbeat, version));
    }

    private static String ownVersions(Object response) {
        ApiVersionsResponseData versions = (ApiVersionsResponseData) response;
        return "errorCode=" + Errors.forCode(versions.errorCode()).name() + " "
                + versions.apiKeys().find(ApiKeys.API_VERSIONS.id);
    }

    static void unusualFrames(Scenario s) {
        s.observe("unknown API", edit(s, bytes -> bytes.putShort(API_KEY, (short) 200)));
        s.observe("unknown version", edit(s, bytes -> bytes.putShort(API_VERSION, (short) 99)));
        s.observe("negative version", edit(s, bytes -> bytes.putShort(API_VERSION, (short) -1)));
        s.observe("truncated body", edit(s, bytes -> bytes.limit(bytes.limit() - 2)));
        s.observe("empty frame", edit(s, bytes -> bytes.limit(0)));
        s.observe(
                "bytes after the body",
                edit(
                        s,
                        bytes -> ByteBuffer.allocate(bytes.limit() + 3)
                                .put(bytes)
                                .rewind()));
        s.observe("null client ID", edit(s, bytes -> bytes.putShort(CLIENT_ID, (short) -1)));
        s.observe("client ID beyond the frame", edit(s, bytes -> bytes.putShort(CLIENT_ID, Short.MAX_VALUE)));
        for (int size : List.of(-1, Integer.MAX_VALUE)) {
            s.observe(
                    "size " + size,
                    negotiated(s)
                            .write(ByteBuffer.allocate(Integer.BYTES).putInt(size))
                            .receive());
        }
        MetadataRequestData tagged = metadata();
        tagged.unknownTaggedFields().add(new RawTaggedField(77, new byte[3]));
        s.ask("unknown tagged field", tagged);
        s.ask("OffsetForLeaderEpoch", new OffsetForLeaderEpochRequestData());
    }

    private static Object edit(Scenario s, UnaryOperator<ByteBuffer> edit) {
        return negotiated(s).send(metadata(), 12, edit).receive();
    }

    private static FrameConnection negotiated(Scenario s) {
        FrameConnection connection = s.connectAnonymously("");
        connection.send(apiVersions()).receive();
        return connection;
    }

    static void topicMetadata(Scenario s) {
        Topic topic = s.topic();
        s.observeEachVersion(
                ApiKeys.METADATA, version -> s.call(metadata(topic.name()).setAllowAutoTopicCreation(true), version));
        s.observe("no topics", topics(s.call(metadata())));
        s.observe("null lists all", topics(s.call(metadata().setTopics(null))).find(topic.name()) != null);
        s.observe(
                "empty lists all in version 0",
                topics(s.call(new MetadataRequestData(), 0)).find(topic.name()) != null);
        s.observe(
                "entries for a repeated name",
                topics(s.call(metadata(topic.name(), topic.name()))).size());
        s.observe("unknown topic", s.describe(s.unknownTopic().name()));
        s.observe("by ID", topics(s.call(metadataById(topic.id()))));
        MetadataRequestData emptyName = metadataById(topic.id());
        emptyName.topics().get(0).setName("");
        s.observe("by ID with an empty name", topics(s.call(emptyName)));
        s.observe("unknown ID", topics(s.call(metadataById(new Uuid(7, 7)))));
        s.observe("by ID in version 11", topics(s.call(metadataById(topic.id()), 11)));
        s.observe(
                "authorized operations",
                topics(s.call(metadata(topic.name()).setIncludeTopicAuthorizedOperations(true)))
                        .find(topic.name())
                        .topicAuthorizedOperations());
    }

    static void topicCreation(Scenario s) {
        s.observe(
                "first response",
                topics(s.call(metadata(s.unknownTopic().name()).setAllowAutoTopicCreation(true), 9)));
        for (String name : List.of("", ".", "..", "a b", "a/b", "a|b", "n".repeat(200), "n".repeat(250))) {
            s.observe(
                    "name '" + name.replaceAll("n+", name.length() + " characters") + "'",
                    topics(s.call(metadata(name).setAllowAutoTopicCreation(true), 9)));
        }
        s.observe("illegal name without creation", s.describe("a b"));
        s.ask("name with dots", produce(s.createTopic("shop.clicks.v1"), batch("a")));
        s.observe("offsets topic", topics(s.call(metadata("__consumer_offsets").setAllowAutoTopicCreation(true), 9)));
    }

    static void withoutAccessControl(Scenario s) {
        Topic topic = s.topic();
        ConfigResource config = configOf(topic.name());
        String group = s.group();
        s.given(commit(group, topic, offset(0)));
        byApi(
                        saslHandshake("PLAIN"),
                        plainLogin(GUEST),
                        createTopics(newTopic(s.unknownTopic().name())),
                        describeConfigs(config),
                        describeLogDirs(topic, 0),
                        new ListGroupsRequestData(),
                        describeGroups(group),
                        replaceConfigs(config, ONE_DAY),
                        setConfigs(config, ONE_DAY),
                        createPartitions(3, topic.name()),
                        deleteOffset(group, topic, 0),
                        deleteGroups(group),
                        deleteTopics(topic.name()))
                .forEach((label, request) -> s.observe(label, s.errors(s.call(request))));
        s.observe("broker settings", s.errors(s.call(describeConfigs(configOfBroker(s.nodeId())))));
    }

    static void description(Scenario s) {
        s.observeEachVersion(ApiKeys.DESCRIBE_CLUSTER, version -> s.call(new DescribeClusterRequestData(), version));
        s.ask("controllers", new DescribeClusterRequestData().setEndpointType((byte) 2));
        s.ask("unknown endpoint type", new DescribeClusterRequestData().setEndpointType((byte) 9));
    }

    static void coordinator(Scenario s) {
        String group = s.group();
        s.observeEachVersion(
                ApiKeys.FIND_COORDINATOR,
                version -> s.call(version < 4 ? findCoordinator().setKey(group) : findCoordinator(group), version));
        s.ask("several keys", findCoordinator("a", "b.c"));
        s.ask("no keys", findCoordinator());
        s.ask("empty key", findCoordinator(""));
        s.ask("key with a space", findCoordinator("a b"));
        s.ask("share group", findCoordinator(group).setKeyType((byte) 2));
        s.ask("unknown key type", findCoordinator(group).setKeyType((byte) 9));
    }

    static void transactions(Scenario s) {
        for (String software : List.of("apache-kafka-java", "librdkafka")) {
            FrameConnection connection = s.connect();
            connection.send(apiVersions().setClientSoftwareName(software)).receive();
            for (ApiMessage request : List.of(
                    findCoordinator(software).setKeyType((byte) 1),
                    initProducerId().setTransactionalId(software))) {
                s.observe(
                        ApiKeys.forId(request.apiKey()).name() + " of " + software,
                        s.awaitResponse(
                                () -> connection.send(request).receive(), text -> !text.contains("COORDINATOR")));
            }
        }
    }

    static void leaderEpochs(Scenario s) {
        Topic topic = s.topic(batch("a"));
        int epoch = s.describe(topic.name()).partitions().get(0).leaderEpoch();
        IntFunction<String> relative = value -> value == epoch ? "current" : String.valueOf(value);
        s.observe("in Metadata", epoch >= 0);
        s.observe(
                "in a batch",
                relative.apply(fetched(s.call(fetch(topic, fromOffset(0))))
                        .firstBatch()
                        .partitionLeaderEpoch()));
        var listed = (ListOffsetsResponseData) s.call(listOffsets(topic, at(LATEST)));
        s.observe(
                "in ListOffsets",
                relative.apply(listed.topics().get(0).partitions().get(0).leaderEpoch()));
        s.ask("Fetch, current", fetch(topic, fromOffset(0).setCurrentLeaderEpoch(epoch)));
        s.ask("Fetch, newer", fetch(topic, fromOffset(0).setCurrentLeaderEpoch(epoch + 1)));
        s.ask("ListOffsets, current", listOffsets(topic, at(LATEST).setCurrentLeaderEpoch(epoch)));
        s.ask("ListOffsets, newer", listOffsets(topic, at(LATEST).setCurrentLeaderEpoch(epoch + 1)));
        // One node of Kafka stays in epoch 0. Only its ListOffsets treats -2 as an older epoch.
        s.ask("ListOffsets, older", listOffsets(topic, at(LATEST).setCurrentLeaderEpoch(epoch > 0 ? epoch - 1 : -2)));
        s.observeEachVersion(
                ApiKeys.OFFSET_FOR_LEADER_EPOCH, version -> s.call(endOfEpoch(topic, 0, epoch, epoch), version));
        s.ask("OffsetForLeaderEpoch, newer leader", endOfEpoch(topic, 0, epoch + 1, epoch));
        s.ask("OffsetForLeaderEpoch, unknown epoch", endOfEpoch(topic, 0, epoch, epoch + 1));
        s.ask("OffsetForLeaderEpoch, unknown partition", endOfEpoch(topic, 99, epoch, epoch));
    }

    private static OffsetForLeaderEpochRequestData endOfEpoch(Topic topic, int partition, int current, int wanted) {
        var query = new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition()
                .setPartition(partition)
                .setCurrentLeaderEpoch(current)
                .setLeaderEpoch(wanted);
        var request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                        .setTopic(topic.name())
                        .setPartitions(List.of(query)));
        return request;
    }

    static void recreatedTopic(Scenario s) {
        Topic old = s.topic(sequenced(1, 0, 0, "a", "b", "c"));
        String group = s.group();
        s.given(commit(group, old, offset(3)));
        s.delete(old);
        s.ask("deleted, produce", produce(old, batch("d")));
        s.ask("deleted, fetch by ID", fetch(old, fromOffset(0)));
        s.observe("deleted, fetch by name", s.call(fetch(old, fromOffset(0)), 12));
        s.ask("deleted, commit", commit(group, old, offset(2)));
        s.awaitResponse(committed(group, old), "committedOffset=-1");
        Topic topic = s.createTopic(old.name());
        s.observe("same ID", topic.id().equals(old.id()));
        s.observe("metadata by old ID", topics(s.call(metadataById(old.id()))));
        s.ask("fetch by old ID", fetch(old, fromOffset(0)));
        s.observe("fetch at the old offset", s.call(fetch(topic, fromOffset(3)), 12));
        s.ask("committed", committed(group, topic));
        s.ask("next sequence", produce(topic, sequenced(1, 0, 3, "d")));
        s.given(produce(topic, sequenced(1, 1, 0, "e")));
        s.given(commit(group, topic, offset(1)));
        s.ask("committed again", committed(group, topic));
    }

    private static MetadataResponseTopicCollection topics(Object response) {
        return ((MetadataResponseData) response).topics();
    }
}
