package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.ONE_DAY;
import static io.argosy.chaos.frames.AdminRequests.RETENTION;
import static io.argosy.chaos.frames.AdminRequests.before;
import static io.argosy.chaos.frames.AdminRequests.configOf;
import static io.argosy.chaos.frames.AdminRequests.configOfBroker;
import static io.argosy.chaos.frames.AdminRequests.createPartitions;
import static io.argosy.chaos.frames.AdminRequests.createTopics;
import static io.argosy.chaos.frames.AdminRequests.deleteGroups;
import static io.argosy.chaos.frames.AdminRequests.deleteOffset;
import static io.argosy.chaos.frames.AdminRequests.deleteRecords;
import static io.argosy.chaos.frames.AdminRequests.deleteTopics;
import static io.argosy.chaos.frames.AdminRequests.deleteTopicsById;
import static io.argosy.chaos.frames.AdminRequests.describeConfigs;
import static io.argosy.chaos.frames.AdminRequests.describeGroups;
import static io.argosy.chaos.frames.AdminRequests.describeLogDirs;
import static io.argosy.chaos.frames.AdminRequests.newTopic;
import static io.argosy.chaos.frames.AdminRequests.onlyGroup;
import static io.argosy.chaos.frames.AdminRequests.replaceConfigs;
import static io.argosy.chaos.frames.AdminRequests.setConfigs;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Requests.LATEST;
import static io.argosy.chaos.frames.Requests.NEVER_MILLIS;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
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
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.Requests.to;
import static io.argosy.chaos.frames.Users.APPLICATION;
import static io.argosy.chaos.frames.Users.GUEST;
import static io.argosy.chaos.frames.Users.OPERATOR;

import io.argosy.chaos.frames.Scenario.Topic;
import io.argosy.chaos.frames.Users.Permission;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Every request, sent by {@link Users} that lack some or all of its permissions. */
final class PermissionScenarios {

    private static final String NONE = "none";
    private static final String SUBSCRIBE = "subscribe";
    private static final String MANAGE = "manage";

    private PermissionScenarios() {}

    static void forbiddenTransactionalId(Scenario s) {
        Topic topic = topic(s, "publish");
        var producer = new TransactionalProducer(s, topic, true).init();
        Requests.byApi(
                        producer.initRequest(),
                        producer.addPartitions(0),
                        producer.addOffsets(),
                        producer.offsets(1),
                        producer.send("a"),
                        producer.end(true))
                .forEach((label, request) -> s.observe(label, s.errors(call(s, request))));
    }

    static void forbiddenTopic(Scenario s) {
        Topic topic = topic(s, NONE);
        topicRequests(s, topic).forEach((label, request) -> s.observe(label, call(s, request)));
        s.observe("listed", isListed(s, topic));
        s.observe(
                "Fetch by name",
                s.connectAs(APPLICATION).send(fetch(topic, fromOffset(0)), 12).receive());
        s.observe("Fetch does not wait", call(s, fetch(topic, fromOffset(1)).setMaxWaitMs(NEVER_MILLIS)));
        s.observe("Metadata by ID", call(s, metadataById(topic.id())));
        s.observe("DeleteTopics by ID", call(s, deleteTopicsById(topic.id())));
        s.observe("unknown partition", call(s, produce(topic, List.of(to(UNKNOWN_PARTITION, batch("b"))))));
        s.observe(
                "acks=0",
                s.connectAs(APPLICATION)
                        .send(produce(topic, batch("b")).setAcks((short) 0))
                        .receive());
        s.ask("afterwards", fetch(topic, fromOffset(0)));
    }

    /** The errors must not tell whether a topic exists. */
    static void forbiddenUnknownTopic(Scenario s) {
        Topic topic = new Topic(s.newName(NONE, "UNKNOWN"), new Uuid(7, 7));
        topicRequests(s, topic).forEach((label, request) -> observeErrors(s, label, request));
        s.observe(
                "Fetch by name",
                s.errors(s.connectAs(APPLICATION)
                        .send(fetch(topic, fromOffset(0)), 12)
                        .receive()));
    }

    static void onTopics(Scenario s) {
        for (Permission each : Users.PERMISSIONS) {
            String permission = each.name();
            Topic topic = topic(s, permission);
            s.observe(permission + ", listed", isListed(s, topic));
            topicRequests(s, topic).forEach((label, request) -> observeErrors(s, permission + ", " + label, request));
            observeErrors(s, permission + ", new topic", createTopics(newTopic(s.newName(permission, "NEW"))));
            observeErrors(
                    s,
                    permission + ", new topic with a retention",
                    createTopics(newTopic(s.newName(permission, "NEW"), ONE_DAY)));
            observeErrors(s, permission + ", unknown topic", metadata(s.newName(permission, "NEW")));
            observeErrors(
                    s,
                    permission + ", auto-creation",
                    metadata(s.newName(permission, "NEW")).setAllowAutoTopicCreation(true));
        }
    }

    private static Map<String, ApiMessage> topicRequests(Scenario s, Topic topic) {
        String name = topic.name();
        String group = s.newName(SUBSCRIBE, "GROUP");
        return byApi(
                metadata(name).setAllowAutoTopicCreation(true),
                produce(topic, batch("b")),
                fetch(topic, fromOffset(0)),
                listOffsets(topic, at(LATEST)),
                commit(group, topic, offset(1)),
                committed(group, topic),
                deleteOffset(group(s, MANAGE, s.topic()), topic, 0),
                describeConfigs(configOf(name), RETENTION),
                replaceConfigs(configOf(name)),
                setConfigs(configOf(name), ONE_DAY).setValidateOnly(true),
                createTopics(newTopic(name)),
                createPartitions(3, name),
                deleteRecords(name, before(0)),
                deleteTopics(name));
    }

    static void forbiddenGroup(Scenario s) {
        Topic topic = topic(s, SUBSCRIBE);
        String group = group(s, NONE, topic);
        groupRequests(s, group, topic).forEach((label, request) -> s.observe(label, call(s, request)));
        s.observe("listed", onlyGroup(group, call(s, new ListGroupsRequestData())));
        s.observe(
                "OffsetFetch in version 1",
                s.connectAs(APPLICATION).send(committed(group, topic), 1).receive());
        s.observe(
                "FindCoordinator in version 3",
                s.connectAs(APPLICATION)
                        .send(findCoordinator().setKey(group), 3)
                        .receive());
        s.ask("afterwards", committed(group, topic));
        groupRequests(s, s.newName(NONE, "UNKNOWN"), topic)
                .forEach((label, request) -> observeErrors(s, "unknown, " + label, request));
    }

    static void onGroups(Scenario s) {
        Topic topic = topic(s, SUBSCRIBE);
        for (String permission : List.of(SUBSCRIBE, "describe", MANAGE)) {
            String group = group(s, permission, topic);
            s.observe(permission + ", listed", onlyGroup(group, call(s, new ListGroupsRequestData())));
            groupRequests(s, group, topic)
                    .forEach((label, request) -> observeErrors(s, permission + ", " + label, request));
        }
    }

    private static Map<String, ApiMessage> groupRequests(Scenario s, String group, Topic topic) {
        Member unknown =
                new Member(s, topic).with(join -> join.setGroupId(group).setMemberId("unknown-member"));
        return byApi(
                findCoordinator(group),
                unknown.joinRequest(),
                unknown.sync(),
                unknown.heartbeat(),
                unknown.leave(),
                commit(group, topic, offset(1)),
                committed(group, topic),
                describeGroups(group),
                deleteOffset(group, topic, 0),
                deleteGroups(group));
    }

    static void onTheCluster(Scenario s) {
        Topic topic = topic(s, NONE);
        String group = group(s, NONE, topic);
        ConfigResource broker = configOfBroker(s.nodeId());
        for (String user : List.of(GUEST, OPERATOR)) {
            byApi(
                            metadata(),
                            new DescribeClusterRequestData(),
                            initProducerId(),
                            describeLogDirs(topic, 0),
                            describeConfigs(broker, "unknown"),
                            replaceConfigs(broker),
                            setConfigs(broker, "log." + ONE_DAY))
                    .forEach((label, request) -> s.observe(user + ", " + label, s.callAs(user, request)));
            s.observe(user + ", listed", onlyGroup(group, s.callAs(user, new ListGroupsRequestData())));
        }
        s.observe("producer ID of a publisher", call(s, initProducerId()));
    }

    static void partlyAllowedRequests(Scenario s) {
        Topic forbidden = s.createTopic(s.newName(NONE, "FORBIDDEN"));
        Topic readable = topic(s, SUBSCRIBE);
        String group = group(s, SUBSCRIBE, forbidden);
        ProduceRequestData produce = produce(forbidden, batch("b"));
        produce(topic(s, "publish"), batch("b"))
                .topicData()
                .forEach(data -> produce.topicData().add(data.duplicate()));
        FetchRequestData fetch = fetch(forbidden, fromOffset(0));
        fetch.setTopics(List.of(
                fetch.topics().get(0), fetch(readable, fromOffset(0)).topics().get(0)));
        OffsetCommitRequestData commit = commit(group, forbidden, offset(0));
        commit.setTopics(List.of(
                commit.topics().get(0),
                commit(group, readable, offset(1)).topics().get(0)));
        byApi(
                        metadata(forbidden.name(), readable.name()),
                        produce,
                        fetch,
                        commit,
                        committed(group, readable).setTopics(null),
                        findCoordinator(NONE, group),
                        describeGroups(NONE, group),
                        deleteGroups(NONE, group(s, MANAGE, readable)),
                        deleteTopics(forbidden.name(), topic(s, MANAGE).name()))
                .forEach((label, request) -> s.observe(label, call(s, request)));
        new Member(s, forbidden).with(join -> join.setGroupId(group)).stable();
        s.observe("member of a forbidden topic", call(s, describeGroups(group)));
        observeErrors(
                s,
                "subscription to a forbidden topic",
                new Member(s, forbidden).instance("first").joinRequest().setGroupId(s.newName(SUBSCRIBE, "GROUP")));
    }

    private static Topic topic(Scenario s, String permission) {
        Topic topic = s.createTopic(s.newName(permission, "TOPIC"));
        s.given(produce(topic, batch("a")));
        return topic;
    }

    private static String group(Scenario s, String permission, Topic topic) {
        String group = s.newName(permission, "GROUP");
        s.given(commit(group, topic, offset(0)));
        return group;
    }

    private static boolean isListed(Scenario s, Topic topic) {
        return ((MetadataResponseData) call(s, metadata().setTopics(null)))
                        .topics()
                        .find(topic.name())
                != null;
    }

    private static Object call(Scenario s, ApiMessage request) {
        return s.callAs(APPLICATION, request);
    }

    private static void observeErrors(Scenario s, String label, ApiMessage request) {
        s.observe(label, s.errors(call(s, request)));
    }
}
