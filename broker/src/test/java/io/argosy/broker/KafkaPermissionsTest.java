package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.protocol.kafka.RandomKafkaMessages;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.User;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.access.Quota;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.testing.LongRun;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the permissions and quotas of Kafka clients against a broker. Each user owns the namespace with its name. */
final class KafkaPermissionsTest {
    private static final String SECRET = "a-secret-of-all-users";

    /** A user that may not open a share session gets {@code SHARE_SESSION_NOT_FOUND} (122) for its acknowledgements. */
    private static final String DENIED = ".*errorCode=(29|30|122).*";

    /** The APIs whose responses do not depend on any topic or consumer group. */
    private static final Set<ApiMessageType> APIS_WITHOUT_RESOURCES = EnumSet.of(
            ApiMessageType.API_VERSIONS,
            ApiMessageType.SASL_HANDSHAKE,
            ApiMessageType.SASL_AUTHENTICATE,
            ApiMessageType.DESCRIBE_CLUSTER,
            ApiMessageType.FIND_COORDINATOR,
            ApiMessageType.LIST_TRANSACTIONS,
            ApiMessageType.LIST_PARTITION_REASSIGNMENTS,
            ApiMessageType.DESCRIBE_QUORUM,
            ApiMessageType.ADD_RAFT_VOTER,
            ApiMessageType.REMOVE_RAFT_VOTER,
            ApiMessageType.CONSUMER_GROUP_HEARTBEAT);

    @TempDir
    private static Path directory;

    private static FileConfiguredBroker server;
    private static ClusterSettings.Builder settings;
    private static long settingsVersion;

    @BeforeAll
    static void start() throws Exception {
        server = new FileConfiguredBroker(directory);
        settings = AccessSettings.withUsers(
                server.secret, SECRET, List.of(User.newBuilder().setName("root").setSuperuser(true)));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /**
     * Sends every version of every advertised API before and after another team has begun to work. The responses must be
     * equal. A superuser must get other responses, which shows that the requests of each API do reach those resources.
     */
    @Test
    void noResponseDependsOnAnotherNamespace() {
        try (var alice = owner("alice", user -> {});
                var bob = owner("bob", user -> {});
                var root = connect("root")) {
            Uuid own = KafkaFrameFuzzer.createTopic(alice, "alice%t");
            Uuid foreign = new Uuid(own.getMostSignificantBits(), own.getLeastSignificantBits() + 1);
            assertSucceeds(Target.of("alice").call(alice, ApiMessageType.OFFSET_COMMIT, 8));
            List<Target> targets = List.of(
                    Target.of("bob"),
                    new Target("bob%t", foreign, "bob%g", false),
                    new Target("bob%t", Uuid.ZERO_UUID, "bob%g", true),
                    new Target("%DLQ%bob%g", Uuid.ZERO_UUID, "bob%g", false),
                    new Target("bob%t", Uuid.ZERO_UUID, "alice%g", false),
                    new Target("bob%t", Uuid.ZERO_UUID, "alice%g", true),
                    new Target("bob%t", foreign, "alice%g", false),
                    new Target("bob%t", foreign, "alice%shared", false),
                    new Target("bob%t", foreign, "alice%shared", true));
            assertSucceeds(new Target("alice%t", own, "alice%shared", false)
                    .call(alice, ApiMessageType.ALTER_SHARE_GROUP_OFFSETS, 0));
            Map<ApiMessageType, List<String>> before = callAll(alice, targets, LongRun.ENABLED);

            assertThat(KafkaFrameFuzzer.createTopic(bob, "bob%t")).isEqualTo(foreign);
            KafkaFrameFuzzer.createTopic(bob, "bob%unnamed");
            Target bobs = Target.of("bob");
            assertSucceeds(bobs.call(bob, ApiMessageType.PRODUCE, 11));
            assertSucceeds(bobs.call(bob, ApiMessageType.OFFSET_COMMIT, 8));
            assertSucceeds(bobs.call(bob, ApiMessageType.JOIN_GROUP, 3));
            assertSucceeds(targets.get(4).call(root, ApiMessageType.OFFSET_COMMIT, 8));
            assertSucceeds(targets.get(7).call(root, ApiMessageType.ALTER_SHARE_GROUP_OFFSETS, 0));

            callAll(alice, targets, LongRun.ENABLED)
                    .forEach((api, after) -> assertThat(after).as(api.name).isEqualTo(before.get(api)));
            assertThat(bobs.call(bob, ApiMessageType.FETCH, 12)).contains("highWatermark=1,");
            assertThat(bobs.call(bob, ApiMessageType.OFFSET_FETCH, 7)).contains("committedOffset=0,");

            Map<ApiMessageType, List<String>> uninformative = callAll(root, targets.subList(0, 3), false);
            uninformative
                    .entrySet()
                    .removeIf(api ->
                            !Objects.requireNonNull(before.get(api.getKey())).containsAll(api.getValue()));
            assertThat(uninformative.keySet()).containsExactlyInAnyOrderElementsOf(APIS_WITHOUT_RESOURCES);
        }
    }

    private static Map<ApiMessageType, List<String>> callAll(
            KafkaTestClient client, List<Target> targets, boolean allVersions) {
        Map<ApiMessageType, List<String>> responses = new EnumMap<>(ApiMessageType.class);
        for (var range : client.<ApiVersionsResponseData>call(new ApiVersionsRequestData(), 0)
                .apiKeys()) {
            ApiMessageType api = ApiMessageType.fromApiKey(range.apiKey());
            int first = allVersions ? Math.max(range.minVersion(), api.lowestSupportedVersion()) : range.maxVersion();
            responses.put(
                    api,
                    targets.stream()
                            // The own consumer groups are used only in the requests that also name topics.
                            .filter(target -> switch (target.group) {
                                case "alice%g" -> api.name.startsWith("Offset");
                                case "alice%shared" -> api.name.contains("Share");
                                default -> true;
                            })
                            .flatMap(target -> IntStream.rangeClosed(first, range.maxVersion())
                                    .mapToObj(version -> target.call(client, api, version)))
                            .map(response -> response.replaceAll("producerId=\\d+", ""))
                            .toList());
        }
        return responses;
    }

    @Test
    void partitionOfAnotherBrokerGroupDoesNotRevealItsTopic() {
        try (var client = owner("curious", user -> {})) {
            Target target = Target.of("mapped");
            var apis = List.of(
                    ApiMessageType.PRODUCE,
                    ApiMessageType.FETCH,
                    ApiMessageType.LIST_OFFSETS,
                    ApiMessageType.OFFSET_FOR_LEADER_EPOCH);
            var before = apis.stream().map(api -> target.call(client, api, 4)).toList();

            KafkaPartitionMapTest.createPart(
                    server.broker, "g1", "mapped%t", PartitionMap.of(new UUID(1, 1), List.of("other", "g1")));

            assertThat(apis).map(api -> target.call(client, api, 4)).isEqualTo(before);
            try (var root = connect("root")) {
                assertThat(apis)
                        .map(api -> target.call(root, api, 4))
                        .allMatch(response ->
                                response.contains("errorCode=" + Errors.NOT_LEADER_OR_FOLLOWER.code() + ","));
            }
        }
    }

    @Test
    void revokedPermissionEndsAWaitingFetchAndIsListedAsMissing() {
        try (var client = owner("revoked", user -> {})) {
            KafkaFrameFuzzer.createTopic(client, "revoked%t");
            Target target = Target.of("revoked");
            assertSucceeds(target.call(client, ApiMessageType.PRODUCE, 11));
            client.send(((FetchRequestData) target.request(ApiMessageType.FETCH, 12)).setMaxWaitMs(60_000), 12);
            settings.clearGrants();
            applySettings();
            var partition = client.<FetchResponseData>receive()
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
            assertThat(partition.errorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            assertThat(partition.records().sizeInBytes()).isZero();
            Target.of("wanted").call(client, ApiMessageType.METADATA, 12);
            assertThat(missingPermissions()).contains("revoked topic:revoked%t", "revoked topic:wanted%t");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic", "group"})
    void revokedPermissionEndsAWaitingShareFetchAndItsAcknowledgements(String resource) {
        String name = "share-" + resource;
        try (var client = owner(name, user -> {});
                var root = connect("root");
                var session = new ShareTestSession(
                        connect(name), name + "%g", "a", KafkaFrameFuzzer.createTopic(client, name + "%t"))) {
            assertSucceeds(Target.of(name).call(root, ApiMessageType.PRODUCE, 11));
            assertThat(session.acquire(1)).containsExactly("0-0#1");
            session.client.send(session.fetchRequest(1, 60_000), 2);

            var kept = settings.getGrantsList().stream()
                    .filter(grant -> grant.getAction() != GrantedAction.GRANTED_ACTION_SUBSCRIBE
                            || !grant.getResource().equals(resource + ":" + name + "%*"))
                    .toList();
            settings.clearGrants().addAllGrants(kept);
            applySettings();
            assertSucceeds(Target.of(name).call(root, ApiMessageType.PRODUCE, 11));

            assertThat(ShareTestSession.partitionsOf(session.client.receive()))
                    .singleElement()
                    .satisfies(partition -> {
                        assertThat(partition.errorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
                        assertThat(partition.records().sizeInBytes()).isZero();
                    });
            assertThat(session.acknowledge(0, 0, ShareTestSession.ACCEPT)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
            assertThat(missingPermissions()).anyMatch(missing -> missing.startsWith(name + " " + resource + ":"));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SHARE_GROUP_HEARTBEAT", "SHARE_FETCH", "ALTER_SHARE_GROUP_OFFSETS"})
    void shareGroupCountsAgainstTheQuotaOfConsumerGroups(ApiMessageType api) {
        String name = "counted" + api.apiKey();
        int version = api.highestSupportedVersion(false);
        try (var client = owner(name, user -> user.setGroups(1))) {
            Uuid id = KafkaFrameFuzzer.createTopic(client, name + "%t");
            assertThat(new Target(name + "%t", id, name + "%first", false).call(client, api, version))
                    .doesNotContainPattern("errorCode=[^0]");

            assertThat(new Target(name + "%t", id, name + "%second", false).call(client, api, version))
                    .contains("errorCode=" + Errors.GROUP_AUTHORIZATION_FAILED.code(), "quota");
            assertThat(server.broker.leader().state().consumerGroups().exists(name + "%second"))
                    .isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"BYTES_OUT", "MESSAGES_OUT"})
    void exhaustedQuotaShortensShareFetches(Quota quota) {
        String name = "share-" + quota.label();
        try (var client = owner(name, user -> quota.setLimit(user, 1));
                var session = new ShareTestSession(
                        connect(name), name + "%g", "a", KafkaFrameFuzzer.createTopic(client, name + "%t"))) {
            for (int i = 0; i < 100; i++) {
                assertSucceeds(Target.of(name).call(client, ApiMessageType.PRODUCE, 11));
            }
            assertThat(session.acquire(100)).containsExactly("0-0#1");

            ShareFetchResponseData throttled = await().pollInSameThread()
                    .until(
                            () -> session.fetch(100, 0),
                            response -> ShareTestSession.rangesOf(response).isEmpty());

            assertThat(throttled.throttleTimeMs()).isPositive();
        }
    }

    @Test
    void patternOmitsAForbiddenTopicSilentlyAndItsNameIsRejected() {
        try (var client = owner("matching", user -> {});
                var other = owner("unmatched", user -> {})) {
            Uuid own = KafkaFrameFuzzer.createTopic(client, "matching%t");
            KafkaFrameFuzzer.createTopic(other, "unmatched%t");
            var join = new ConsumerGroupHeartbeatRequestData()
                    .setGroupId("matching%g")
                    .setMemberId("a")
                    .setRebalanceTimeoutMs(60_000)
                    .setSubscribedTopicRegex(".*")
                    .setTopicPartitions(List.of());
            await().untilAsserted(() -> assertThat(client.<ConsumerGroupHeartbeatResponseData>call(join, 1)
                            .assignment()
                            .topicPartitions())
                    .extracting(topic -> topic.topicId())
                    .containsExactly(own));
            assertThat(missingPermissions()).noneMatch(missing -> missing.startsWith("matching "));

            join.setSubscribedTopicNames(List.of("unmatched%t"));
            assertThat(client.<ConsumerGroupHeartbeatResponseData>call(join, 1).errorCode())
                    .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            assertThat(missingPermissions()).contains("matching topic:unmatched%t");
        }
    }

    private static List<String> missingPermissions() {
        return server
                .adminChannel()
                .listMissingRights(ListMissingRightsRequest.getDefaultInstance())
                .getRightsList()
                .stream()
                .map(missing -> missing.getUser() + " " + missing.getResource())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "GRANTED_ACTION_PUBLISH, Metadata Produce",
        "GRANTED_ACTION_SUBSCRIBE, Metadata Fetch ListOffsets OffsetForLeaderEpoch OffsetFetch OffsetCommit Heartbeat"
                + " ShareGroupDescribe DescribeShareGroupOffsets AlterShareGroupOffsets ShareFetch ShareAcknowledge ShareGroupHeartbeat",
        "GRANTED_ACTION_DESCRIBE, Metadata ListOffsets OffsetForLeaderEpoch OffsetFetch ShareGroupDescribe DescribeShareGroupOffsets",
        "GRANTED_ACTION_MANAGE, Metadata ListOffsets OffsetForLeaderEpoch OffsetFetch ShareGroupDescribe DescribeShareGroupOffsets"
                + " DeleteShareGroupOffsets"
    })
    void eachPermissionAllowsOnlyItsRequests(GrantedAction action, String allowed) {
        String name = "only" + action.getNumber();
        try (var client = owner(name, user -> {})) {
            var target = new Target(name + "%t", KafkaFrameFuzzer.createTopic(client, name + "%t"), name + "%g", false);
            settings.clearGrants();
            grant(name, action);
            applySettings();
            assertThat(Stream.of(
                                    ApiMessageType.METADATA,
                                    ApiMessageType.PRODUCE,
                                    ApiMessageType.FETCH,
                                    ApiMessageType.LIST_OFFSETS,
                                    ApiMessageType.OFFSET_FOR_LEADER_EPOCH,
                                    ApiMessageType.OFFSET_FETCH,
                                    ApiMessageType.OFFSET_COMMIT,
                                    ApiMessageType.HEARTBEAT,
                                    ApiMessageType.SHARE_GROUP_DESCRIBE,
                                    ApiMessageType.DESCRIBE_SHARE_GROUP_OFFSETS,
                                    ApiMessageType.ALTER_SHARE_GROUP_OFFSETS,
                                    ApiMessageType.DELETE_SHARE_GROUP_OFFSETS,
                                    ApiMessageType.SHARE_FETCH,
                                    ApiMessageType.SHARE_ACKNOWLEDGE,
                                    ApiMessageType.SHARE_GROUP_HEARTBEAT)
                            .filter(api -> !target.call(client, api, Math.min(4, api.highestSupportedVersion(false)))
                                    .matches(DENIED))
                            .map(api -> api.name))
                    .containsExactly(allowed.split(" ", -1));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"BYTES_IN", "MESSAGES_IN", "BYTES_OUT", "MESSAGES_OUT"})
    void exhaustedQuotaSetsTheThrottleTimeAndShortensFetches(Quota quota) {
        String name = quota.label();
        try (var client = owner(name, user -> quota.setLimit(user, 1));
                var root = connect("root")) {
            KafkaFrameFuzzer.createTopic(client, name + "%t");
            var produce = (ProduceRequestData) Target.of(name).request(ApiMessageType.PRODUCE, 11);
            ByteBuffer batch = TestRecordBatch.of("a", "b", "c").bytes();
            produce.topicData()
                    .iterator()
                    .next()
                    .partitionData()
                    .get(0)
                    .setRecords(MemoryRecords.readableRecords(batch));
            root.call(produce, 11);
            ProduceResponseData produced = client.call(produce, 11);
            FetchResponseData fetched = client.call(Target.of(name).request(ApiMessageType.FETCH, 12), 12);
            boolean inbound = name.endsWith("-in");
            assertThat(List.of(produced.throttleTimeMs() > 0, fetched.throttleTimeMs() > 0))
                    .containsExactly(inbound, !inbound);
            assertThat(fetched.responses().get(0).partitions().get(0).records().sizeInBytes())
                    .isEqualTo((inbound ? 2 : 1) * batch.remaining());
            if (quota == Quota.BYTES_OUT) {
                FetchResponseData throttled = client.call(Target.of(name).request(ApiMessageType.FETCH, 12), 12);
                var partition = throttled.responses().get(0).partitions().get(0);
                assertThat(throttled.throttleTimeMs()).isPositive();
                assertThat(partition.highWatermark()).isEqualTo(6);
                assertThat(partition.records().sizeInBytes()).isZero();
            }
        }
    }

    @Test
    void producerIsListedWithItsUserAndTopicsUntilItCloses() {
        try (var client = owner("listed", user -> {}).clientId("app\u00a7root")) {
            KafkaFrameFuzzer.createTopic(client, "listed%t");
            Target.of("denied").call(client, ApiMessageType.PRODUCE, 11);
            Target.of("listed").call(client, ApiMessageType.PRODUCE, 11);
            assertThat(listedClient().getClientId()).startsWith("app_root@");
            assertThat(listedClient().getClientType()).isEqualTo(ClientKind.PRODUCER.number());
            assertThat(listedClient().getTopicsList()).containsExactly("listed%t");
            assertThat(listedClient().getEndValue()).isZero();
        }
        await().until(() -> listedClient().getEndValue() > 0);
    }

    private static ClientInfo listedClient() {
        return await().until(
                        () ->
                                server
                                        .adminChannel()
                                        .listClients(ListClientsRequest.getDefaultInstance())
                                        .getClientsList()
                                        .stream()
                                        .filter(client -> client.getUser().equals("listed"))
                                        .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    /**
     * Fills the request of any API from Kafka's schema.
     *
     * @param everything whether lists are null where that asks for all resources
     */
    record Target(String topic, Uuid topicId, String group, boolean everything) {
        static Target of(String namespace) {
            return new Target(namespace + "%t", Uuid.ZERO_UUID, namespace + "%g", false);
        }

        /** Opens a share session first if the request needs one. */
        String call(KafkaTestClient client, ApiMessageType api, int version) {
            if (api == ApiMessageType.SHARE_ACKNOWLEDGE) {
                call(client, ApiMessageType.SHARE_FETCH, version);
            }
            return client.call(request(api, version), version).toString();
        }

        ApiMessage request(ApiMessageType api, int version) {
            return new RandomKafkaMessages(
                            new Random(1),
                            (field, type) -> api.name.startsWith("Share")
                                    ? shareValueOf(api, field, type)
                                    : valueOf(field, type))
                    .request(api, version);
        }

        private @Nullable Object shareValueOf(ApiMessageType api, String field, Type type) {
            return switch (field) {
                case "member_id" -> "member";
                case "subscribed_topic_names" -> type.isArray() ? (Object) 1 : topic;
                case "max_records" -> 1;
                case "is_renew_ack" -> false;
                case "share_session_epoch", "acknowledgement_batches" ->
                    api == ApiMessageType.SHARE_ACKNOWLEDGE ? 1 : 0;
                case "acknowledge_types" -> type.isArray() ? (Object) 1 : (Object) ShareTestSession.ACCEPT;
                default -> valueOf(field, type);
            };
        }

        private @Nullable Object valueOf(String field, Type type) {
            if (type.isArray()) {
                if (type.isNullable() && (everything || !field.equals("topics"))) {
                    return RandomKafkaMessages.Overrides.NULL;
                }
                return field.matches(".*_filter|configs|assignments|forgotten_topics_data") ? 0 : 1;
            }
            return switch (field) {
                case "name", "topic", "topic_names", "resource_name" ->
                    type.isNullable() && !topicId.equals(Uuid.ZERO_UUID) ? RandomKafkaMessages.Overrides.NULL : topic;
                case "topic_name" -> topic;
                case "topic_id" -> topicId;
                case "group_id", "group_ids", "groups", "groups_names", "key", "coordinator_keys", "transactional_id" ->
                    group;
                case "records" ->
                    MemoryRecords.readableRecords(TestRecordBatch.of("value").bytes());
                case "member_id" -> "";
                case "resource_type" -> (byte) 2;
                case "endpoint_type" -> (byte) 1;
                case "count" -> 20;
                case "validate_only", "include_cluster_authorized_operations" -> false;
                case "acks", "replication_factor" -> (short) -1;
                case "current_leader_epoch",
                        "last_fetched_epoch",
                        "replica_id",
                        "generation_id",
                        "generation_id_or_member_epoch",
                        "num_partitions" -> -1;
                default -> type.isNullable() ? RandomKafkaMessages.Overrides.NULL : defaultOf(field, type);
            };
        }

        private static @Nullable Object defaultOf(String field, Type type) {
            return switch (type.toString()) {
                case "BOOLEAN" -> true;
                case "INT8" -> (byte) 0;
                case "INT16" -> (short) 0;
                case "INT32" -> field.matches(".*(timeout_ms|_bytes)") ? 300_000 : 0;
                case "INT64" -> 0L;
                case "STRING", "COMPACT_STRING" -> "text";
                default -> null;
            };
        }
    }

    private static void assertSucceeds(String response) {
        assertThat(response).contains("errorCode=0").doesNotContainPattern("errorCode=[^0]");
    }

    /** Creates a user with all permissions in its namespace, and logs in. */
    private static KafkaTestClient owner(String name, Consumer<User.Builder> quotas) {
        quotas.accept(settings.addNamespaces(name)
                .addUsersBuilder()
                .setName(name)
                .addSecrets(settings.getUsers(0).getSecrets(0)));
        grant(name, GrantedAction.GRANTED_ACTION_PUBLISH);
        grant(name, GrantedAction.GRANTED_ACTION_SUBSCRIBE);
        grant(name, GrantedAction.GRANTED_ACTION_MANAGE);
        applySettings();
        return connect(name);
    }

    private static void grant(String user, GrantedAction action) {
        settings.addGrantsBuilder().setUser(user).setAction(action).setResource("topic:" + user + "%*");
        if (action != GrantedAction.GRANTED_ACTION_PUBLISH) {
            settings.addGrantsBuilder().setUser(user).setAction(action).setResource("group:" + user + "%*");
        }
    }

    private static void applySettings() {
        assertOk(server.adminChannel()
                .replaceSettings(AccessSettings.replaceRequest(settings.build(), ++settingsVersion))
                .getStatus());
    }

    private static KafkaTestClient connect(String user) {
        return new KafkaTestClient(server.broker.clientAddress().port()).logIn(user, SECRET);
    }
}
