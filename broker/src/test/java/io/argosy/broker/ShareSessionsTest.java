package io.argosy.broker;

import static io.argosy.broker.KafkaFetchTest.commit;
import static io.argosy.broker.KafkaFetchTest.createTopic;
import static io.argosy.broker.KafkaFetchTest.publish;
import static io.argosy.broker.ShareTestSession.ACCEPT;
import static io.argosy.broker.ShareTestSession.GAP;
import static io.argosy.broker.ShareTestSession.REJECT;
import static io.argosy.broker.ShareTestSession.RELEASE;
import static io.argosy.broker.ShareTestSession.RENEW;
import static io.argosy.broker.ShareTestSession.partitionsOf;
import static io.argosy.broker.ShareTestSession.rangesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** ShareFetch and ShareAcknowledge, request by request. Each test has a topic and a share group of the same name. */
final class ShareSessionsTest {

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;

    private String name = "";
    private Uuid topic = Uuid.ZERO_UUID;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 3);
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void createTopicAndGroup(TestInfo test) {
        name = test.getTestMethod().orElseThrow().getName();
        topic = createTopic(leader(), name);
        configure(3, Duration.ZERO);
    }

    @Test
    void mixedDecisionsApplyToTheirOwnOffsets() {
        store(6);
        try (var session = open("a")) {
            assertThat(session.acquire(5)).containsExactly("0-4#1");

            assertThat(session.acknowledge(0, 4, ACCEPT, RELEASE, REJECT, GAP, ACCEPT))
                    .isEqualTo(Errors.NONE);

            assertThat(session.acquire(10)).containsExactly("1-1#2", "3-3#2", "5-5#1");
            await().until(() -> deadLetterCount() == 1);
        }
    }

    @Test
    void releaseWaitsForTheRetryDelay() {
        configure(3, Duration.ofMinutes(5));
        store(1);
        try (var session = open("a")) {
            session.acquire(1);
            session.acknowledge(0, 0, RELEASE);
            assertThat(session.acquireNow(1)).isEmpty();

            cluster.advanceTime(Duration.ofMinutes(5));

            assertThat(session.acquire(1)).containsExactly("0-0#2");
        }
    }

    @Test
    void expiredLockSpendsAnAttemptUnlessItWasRenewed() {
        store(2);
        try (var slow = open("slow");
                var other = open("other")) {
            assertThat(slow.fetch(2, 20_000).acquisitionLockTimeoutMs()).isEqualTo(30_000);
            cluster.advanceTime(Duration.ofSeconds(15));
            assertThat(slow.acknowledge(1, 1, RENEW)).isEqualTo(Errors.NONE);
            cluster.advanceTime(Duration.ofSeconds(15));

            assertThat(other.acquire(2)).containsExactly("0-0#2");
            assertThat(slow.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(slow.acknowledge(1, 1, ACCEPT)).isEqualTo(Errors.NONE);
        }
    }

    @Test
    void lastRequestIsAppliedBeforeClosingSpendsAnAttemptOfTheOtherRecords() {
        store(3);
        try (var closing = open("a");
                var next = open("b")) {
            closing.acquire(3);

            assertThat(closing.closing().acknowledge(0, 1, ACCEPT)).isEqualTo(Errors.NONE);

            assertThat(next.acquire(3)).containsExactly("2-2#2");
            assertThat(closing.closing().acknowledge(2, 2, ACCEPT)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
        }
    }

    @Test
    void probesOfABackoffPassARecordAtItsLastAttempt() {
        var settings = new ConsumerGroupSettings(
                        Optional.of(2),
                        Optional.of(List.of(Duration.ofSeconds(35))),
                        Optional.empty(),
                        Optional.empty())
                .withAllFailPolicy(Optional.of(ConsumerGroupSettings.AllFailPolicy.WAIT));
        commit(leader(), new ConfigureConsumerGroup(0, name, settings));
        store(6);
        try (var session = open("a")) {
            assertThat(session.acquire(5)).containsExactly("0-4#1");
            session.acknowledge(0, 4, RELEASE);
            cluster.advanceTime(Duration.ofSeconds(31));
            assertThat(session.acquire(1)).containsExactly("5-5#1");
            session.acknowledge(5, 5, RELEASE);

            Set<String> probes = new HashSet<>();
            for (int i = 0; i < 3; i++) {
                cluster.advanceTime(Duration.ofSeconds(40));
                String probe = session.acquire(5).getFirst();
                probes.add(probe);
                int offset = probe.charAt(0) - '0';
                session.acknowledge(offset, offset, RELEASE);
            }

            assertThat(probes).hasSize(3);
            assertThat(deadLetterCount()).isZero();
        }
    }

    @Test
    void lastAttemptIsDeliveredAloneAndThenDeadLettered() {
        configure(2, Duration.ZERO);
        store(3);
        try (var crashing = open("a")) {
            crashing.acquire(2);
            crashing.acknowledge(0, 1, RELEASE);
            assertThat(crashing.acquire(10)).containsExactly("0-0#2");
            assertThat(crashing.acquireNow(10)).isEmpty();
        }
        await().until(() -> deadLetterCount() == 1);
        try (var next = open("b")) {
            assertThat(next.acquire(10)).containsExactly("1-1#2");
            next.acknowledge(1, 1, ACCEPT);
            assertThat(next.acquire(10)).containsExactly("2-2#1");
        }
    }

    @Test
    void onlyAttemptIsDeliveredAlone() {
        configure(1, Duration.ZERO);
        store(3);
        try (var session = open("a")) {
            assertThat(session.acquire(10)).containsExactly("0-0#1");
            assertThat(session.acquireNow(10)).isEmpty();
            session.acknowledge(0, 0, ACCEPT);
            assertThat(session.acquire(10)).containsExactly("1-1#1");
        }
    }

    @Test
    void changedLimitDecidesWhichWaitingRecordsHaveTheirLastAttempt() {
        store(3);
        try (var session = open("a")) {
            session.acquire(3);
            session.acknowledge(0, 2, RELEASE);
            assertThat(session.acquire(1)).containsExactly("0-0#2");
            session.acknowledge(0, 0, ACCEPT);

            configure(2, Duration.ZERO);
            assertThat(session.acquire(10)).containsExactly("1-1#2");

            configure(3, Duration.ZERO);
            session.acknowledge(1, 1, ACCEPT);
            store(1);
            assertThat(session.acquire(10)).containsExactly("2-2#2", "3-3#1");
        }
    }

    @Test
    void leaderThatShutsDownSpendsNoAttempt() {
        store(1);
        int former = cluster.awaitLeader();
        try (var before = open("a")) {
            before.acquire(1);
            before.acknowledge(0, 0, RENEW); // Commits the lease.

            cluster.stopBroker(former);
            cluster.startBroker(former);
        }
        try (var after = open("a")) {
            assertThat(after.acquire(1)).containsExactly("0-0#1");
        }
    }

    @Test
    void connectionIsNotIdleDuringALongLock(@TempDir Path own) throws Exception {

        try (var single = LocalCluster.start(own, 1);
                var idle = KafkaFetchTest.connect(single.broker(1))) {
            Broker broker = single.broker(1);
            idle.call(new ApiVersionsRequestData(), 0);
            Uuid jobs = createTopic(broker, "jobs");
            var longLock = ConsumerGroupSettings.NONE.ackTimeout(Optional.of(Duration.ofHours(1)));
            commit(broker, new ConfigureConsumerGroup(0, "workers", longLock));
            publish(broker, "jobs", 0, TestRecordBatch.of("job"));
            try (var busy = new ShareTestSession(broker, "workers", "a", jobs)) {
                assertThat(busy.acquire(1)).containsExactly("0-0#1");

                single.advanceMonotonicClock(Duration.ofMinutes(11));

                assertThat(idle.isClosedByBroker()).isTrue();
                assertThat(busy.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.NONE);
            }
        }
    }

    @Test
    void consumerStaysListedDuringALongLockWhoseExpirySpendsAnAttempt(@TempDir Path own) throws Exception {
        try (var single = LocalCluster.start(own, 1)) {
            Broker broker = single.broker(1);
            ClientRegistry clients = broker.leader().clients();
            Uuid jobs = createTopic(broker, "jobs");
            var longLock = ConsumerGroupSettings.NONE.ackTimeout(Optional.of(Duration.ofMinutes(5)));
            commit(broker, new ConfigureConsumerGroup(0, "workers", longLock));
            publish(broker, "jobs", 0, TestRecordBatch.of("first", "second"));
            try (var stuck = new ShareTestSession(broker, "workers", "stuck", jobs);
                    var next = new ShareTestSession(broker, "workers", "next", jobs)) {
                assertThat(stuck.acquire(2)).containsExactly("0-1#1");

                single.advanceMonotonicClock(Duration.ofMinutes(4));
                clients.expire();
                assertThat(clients.clientsOf("workers")).hasSize(1);

                single.advanceMonotonicClock(Duration.ofMinutes(4));
                clients.expire();
                assertThat(clients.clientsOf("workers")).isEmpty();

                single.advanceTime(Duration.ofMinutes(8));
                assertThat(next.acquire(2)).containsExactly("0-1#2");
            }
        }
    }

    @Test
    void waitingSessionThatMayNotTakeARecordDoesNotBlockTheNextOne() {
        configure(2, Duration.ZERO);
        store(1);
        try (var isolated = open("a");
                var free = open("b")) {
            isolated.acquire(1);
            isolated.acknowledge(0, 0, RELEASE);
            isolated.acquire(1);
            isolated.client.send(isolated.fetchRequest(1, 25_000), 2);
            free.client.send(free.fetchRequest(1, 25_000), 2);

            store(1);

            assertThat(rangesOf(free.client.receive())).containsExactly("1-1#1");
        }
    }

    @Test
    void acknowledgementDoesNotCrossSessionsOfOneMember() {
        store(1);
        try (var old = open("a");
                var reconnected = open("a")) {
            old.acquire(1);
            reconnected.acquireNow(0);

            assertThat(reconnected.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(reconnected.acquire(1)).containsExactly("0-0#2");
        }
    }

    @Test
    void newLeaderKeepsDecisionsAndReturnsTheOtherRecordsWithoutSpendingAnAttempt() throws Exception {
        store(3);
        int former = cluster.awaitLeader();
        try (var before = open("a")) {
            before.acquire(3);
            before.acknowledge(0, 1, ACCEPT, REJECT);

            cluster.transferLeadership(former % 3 + 1);

            assertThat(before.acknowledge(2, 2, ACCEPT)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
            assertThat(errorsOf(before.fetch(1, 20_000))).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER);
            try (var after = open("a")) {
                assertThat(after.acquire(3)).containsExactly("2-2#1");
                await().until(() -> deadLetterCount() == 1);
            }
        }
    }

    @Test
    void singleRecordIsCutOutOfItsBatch() {
        for (RecordCodec codec : List.of(RecordCodec.NONE, RecordCodec.GZIP)) {
            publish(leader(), name, 0, TestRecordBatch.of(values(100)).codec(codec));
        }
        try (var session = open("a")) {
            for (int offset = 0; offset < 200; offset++) {
                ShareFetchResponseData response = session.fetch(1, 20_000);

                assertThat(rangesOf(response)).containsExactly(offset + "-" + offset + "#1");
                assertThat(response.size(new ObjectSerializationCache(), (short) 2))
                        .isLessThan(3 * 100);
            }
        }
    }

    @Test
    void recordsThatDoNotFitSpendNoAttempt() {
        store(10);
        store(10);
        try (var session = open("a")) {
            assertThat(rangesOf(
                            session.client.call(session.fetchRequest(20, 20_000).setMaxBytes(1500), 2)))
                    .containsExactly("0-9#1");
            assertThat(session.acquire(20)).containsExactly("10-19#1");
        }
    }

    @Test
    void renewingFetchNeitherWaitsNorAcquires() {
        store(1);
        try (var session = open("a")) {
            assertThat(rangesOf(session.client.call(
                            session.fetchRequest(10, 600_000).setIsRenewAck(true), 2)))
                    .isEmpty();
            assertThat(rangesOf(session.fetch(0, 600_000))).isEmpty();
            assertThat(session.acquire(1)).containsExactly("0-0#1");
        }
    }

    @Test
    void invalidRequestsChangeNothing() {
        store(2);
        try (var session = open("a")) {
            assertThat(session.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);
            assertThat(session.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
            session.epoch = 0;
            session.acquire(1);

            assertThat(session.acknowledge(1, 0, ACCEPT)).isEqualTo(Errors.INVALID_REQUEST);
            assertThat(session.acknowledge(-1, 0, ACCEPT)).isEqualTo(Errors.INVALID_REQUEST);
            assertThat(session.acknowledge(0, Long.MAX_VALUE, ACCEPT)).isEqualTo(Errors.INVALID_REQUEST);
            assertThat(session.acknowledge(0, 2, ACCEPT, ACCEPT)).isEqualTo(Errors.INVALID_REQUEST);
            assertThat(session.acknowledge(0, 0, (byte) 5)).isEqualTo(Errors.INVALID_REQUEST);
            assertThat(session.acknowledge(1, Long.MAX_VALUE - 1, ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
            session.epoch++;
            assertThat(session.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);
            session.epoch -= 2;

            assertThat(session.acknowledge(0, 0, RELEASE)).isEqualTo(Errors.NONE);
            assertThat(session.acquire(2)).containsExactly("0-0#2", "1-1#1");
        }
    }

    @Test
    void deletionOfTheTopicEndsTheWait() {
        try (var session = open("a")) {
            session.acquireNow(1);
            session.client.send(session.fetchRequest(1, 25_000), 2);

            commit(leader(), new DeleteTopic(0, name));

            assertThat(errorsOf(session.client.receive())).containsExactly(Errors.UNKNOWN_TOPIC_ID);
        }
    }

    @Test
    void sessionWithTooManyPartitionsIsClosed() {
        try (var session = open("a")) {
            Errors error = Errors.NONE;
            for (int round = 0; round < 10 && error == Errors.NONE; round++) {
                var partitions = new ShareFetchRequestData.FetchPartitionCollection();
                for (int index = 0; index < 5000; index++) {
                    partitions.add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(index));
                }
                ShareFetchRequestData request = session.fetchRequest(0, 0);
                request.topics()
                        .add(new ShareFetchRequestData.FetchTopic()
                                .setTopicId(new Uuid(7, round))
                                .setPartitions(partitions));
                error = Errors.forCode(
                        session.client.<ShareFetchResponseData>call(request, 2).errorCode());
            }

            assertThat(error).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);
            session.epoch = 0;
            assertThat(session.acquireNow(1)).isEmpty();
        }
    }

    @Test
    void brokerGroupAtAnEarlierLevelRejectsShareConsumersAndStoresNothing(@TempDir Path held) throws Exception {
        try (var old = LocalCluster.startAtFeatureLevel(held, Feature.SHARE_GROUPS.level() - 1);
                var client = KafkaFetchTest.connect(old.broker(1))) {
            Broker broker = old.broker(1);
            var target = new KafkaPermissionsTest.Target("jobs", createTopic(broker, "jobs"), "workers", false);
            publish(broker, "jobs", 0, TestRecordBatch.of("job"));

            for (var api : List.of(
                    ApiMessageType.SHARE_GROUP_HEARTBEAT,
                    ApiMessageType.SHARE_FETCH,
                    ApiMessageType.ALTER_SHARE_GROUP_OFFSETS)) {
                await().untilAsserted(() -> assertThat(target.call(client, api, api.highestSupportedVersion(false)))
                        .contains("errorCode=" + Errors.UNSUPPORTED_VERSION.code(), "feature level 23"));
            }

            assertThat(client.<ApiVersionsResponseData>call(
                                    new ApiVersionsRequestData()
                                            .setClientSoftwareName("test")
                                            .setClientSoftwareVersion("1"),
                                    3)
                            .finalizedFeatures())
                    .extracting(feature -> feature.name())
                    .contains("metadata.version")
                    .doesNotContain("share.version");
            assertThat(broker.leader().state().consumerGroups().exists("workers"))
                    .isFalse();
        }
    }

    private static Broker leader() {
        return cluster.broker(cluster.awaitLeader());
    }

    private ShareTestSession open(String member) {
        return new ShareTestSession(leader(), name, member, topic);
    }

    private void configure(int attempts, Duration retryDelay) {
        var settings = new ConsumerGroupSettings(
                Optional.of(attempts), Optional.of(List.of(retryDelay)), Optional.empty(), Optional.empty());
        commit(leader(), new ConfigureConsumerGroup(0, name, settings));
    }

    private void store(int count) {
        publish(leader(), name, 0, TestRecordBatch.of(values(count)));
    }

    /** Returns values of 100 bytes that do not compress to nothing. */
    private static String[] values(int count) {
        var random = new Random(count);
        return IntStream.range(0, count)
                .mapToObj(index ->
                        random.ints(100, 'a', 'z').mapToObj(Character::toString).collect(Collectors.joining()))
                .toArray(String[]::new);
    }

    private static List<Errors> errorsOf(ShareFetchResponseData response) {
        return partitionsOf(response).stream()
                .map(partition -> Errors.forCode(partition.errorCode()))
                .toList();
    }

    private long deadLetterCount() {
        ReplicatedState state = leader().leader().state();
        return state.topics()
                .topic("%DLQ%" + name)
                .map(queue -> state.queues().maxOffset(queue.topicId(), 0))
                .orElse(0L);
    }
}
