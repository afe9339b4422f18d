package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_OK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.RecallHandle;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DrainRequest;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.RedriveResponse;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryOffsetPolicy;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RemotingSocket.Stored;
import io.argosy.wire.auth.ClusterSecret;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions, retries, dead-letter messages and offset IDs of remoting clients that are connected to a follower. */
class RemotingMessagesTest {

    private static final String SECRET = "s3cret";

    private static final int SEND_MESSAGE = 10;
    private static final int PULL_MESSAGE = 11;
    private static final int QUERY_MESSAGE = 12;
    private static final int VIEW_MESSAGE = 33;
    private static final int HEARTBEAT = 34;
    private static final int SEND_BACK = 36;
    private static final int END_TRANSACTION = 37;
    private static final int CHECK_TRANSACTION = 39;
    private static final int GET_ROUTE = 105;
    private static final int RECALL = 370;
    private static final int NOT_FOUND = 22;

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static AdminGrpc.AdminBlockingStub admin;
    private static int leaderPort;
    private static int followerPort;
    private static RemotingSocket client;
    private static RemotingSocket leaderSocket;
    private static int messageIdCounter;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 3);
        List<User.Builder> users = List.of(
                User.newBuilder().setName("app").setSuperuser(true),
                User.newBuilder().setName("limited").setSuperuser(true).setBytesIn(1000),
                User.newBuilder().setName("stranger"));
        ClusterSettings.Builder settings = AccessSettings.withUsers(
                        ClusterSecret.load(cluster.secretFile), SECRET, users)
                .addNamespaces("shop");
        new ClusterSettingsFixture(cluster).replace(settings.build());
        int leader = cluster.awaitLeader();
        admin = cluster.admin(leader).withDeadline(null);
        leaderPort = cluster.config(leader).listen().client().port();
        followerPort = cluster.config(leader % 3 + 1).listen().client().port();
        client = new RemotingSocket(followerPort, "app", SECRET);
        leaderSocket = new RemotingSocket(leaderPort, "app", SECRET);
    }

    @AfterAll
    static void stop() throws IOException {
        client.close();
        leaderSocket.close();
        cluster.close();
    }

    // ---- transactions ----

    @Test
    void transactionPropertiesAppearInTransactionChecksButNotInCommittedMessages() throws Exception {
        sendHalfMessage("checked", "slow", Map.of("CHECK_IMMUNITY_TIME_IN_SECONDS", "900"));
        sendHalfMessage("checked", "orphan", Map.of());
        cluster.advanceTime(Duration.ofSeconds(10));
        // Only now: a replica with a producer scans half messages, and pauses in proportion to the time that a scan
        // took.
        try (RemotingSocket producer = new RemotingSocket(followerPort, "app", SECRET)) {
            requireSuccess(producer.call(
                    HEARTBEAT,
                    Map.of(),
                    "{\"clientID\":\"p\",\"producerDataSet\":[{\"groupName\":\"checked\"}],\"consumerDataSet\":[]}"));

            ReceivedFrame check = producer.awaitServerRequest();

            assertThat(check.code()).isEqualTo(CHECK_TRANSACTION);
            assertThat(check.messages().get(0).body()).isEqualTo("orphan");
            assertThat(check.messages().get(0).properties())
                    .containsEntry("TRAN_MSG", "true")
                    .containsEntry("TRANSACTION_CHECK_TIMES", "1");
            requireSuccess(
                    producer.call(END_TRANSACTION, merge(check.fields(), transactionCommitFields("checked")), ""));
        }
        assertThat(pull("checked", 0).properties()).doesNotContainKeys("TRAN_MSG", "TRANSACTION_CHECK_TIMES");
    }

    /** The committer of Apache Flink's sink is such a producer. */
    @Test
    void producerWithoutARouteCommitsThroughTheNameServer() throws Exception {
        ReceivedFrame half = sendHalfMessage("sink", "record", Map.of());
        Map<String, String> commit = merge(
                transactionCommitFields("sink"),
                Map.of(
                        "transactionId", half.field("transactionId"),
                        "tranStateTableOffset", half.field("queueOffset"),
                        "commitLogOffset", Long.toString(positionInOffsetId(half.field("msgId")))));

        assertThat(client.call(END_TRANSACTION, merge(commit, Map.of("bname", "g2")), "")
                        .remark())
                .contains("another broker group");
        try (RemotingSocket committer =
                new RemotingSocket(cluster.namesrv().clientAddress().port(), "app", SECRET)) {
            requireSuccess(committer.call(END_TRANSACTION, merge(commit, Map.of("bname", "g1/2")), ""));
        }

        assertThat(pull("sink", 0).body()).isEqualTo("record");
    }

    @Test
    void signatureCannotBeReplayedForAnotherTransactionOrOutcome() throws Exception {
        ReceivedFrame signed = sendHalfMessage("replayed", "signed", Map.of());
        ReceivedFrame other = sendHalfMessage("replayed", "other", Map.of());
        ManagedChannel channel = Grpc.newChannelBuilderForAddress(
                        "127.0.0.1", leaderPort, InsecureChannelCredentials.create())
                .build();
        try {
            Metadata headers = RemotingSocket.relayedHeaders(
                    "app", SECRET, "appg1" + positionInOffsetId(signed.field("msgId")) + "8");
            var stub = MessagingServiceGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));

            assertThat(stub.endTransaction(endTransactionRequest(other, TransactionResolution.COMMIT))
                            .getStatus()
                            .getCode())
                    .isEqualTo(Code.UNAUTHORIZED);
            assertThat(stub.endTransaction(endTransactionRequest(signed, TransactionResolution.ROLLBACK))
                            .getStatus()
                            .getCode())
                    .isEqualTo(Code.UNAUTHORIZED);
            var request = QueryOffsetRequest.newBuilder()
                    .setMessageQueue(MessageQueue.newBuilder().setTopic(resource("replayed")))
                    .setQueryOffsetPolicy(QueryOffsetPolicy.END)
                    .build();
            assertThat(stub.queryOffset(request).getStatus().getCode()).isEqualTo(Code.UNAUTHORIZED);
            assertOk(stub.endTransaction(endTransactionRequest(signed, TransactionResolution.COMMIT))
                    .getStatus());
        } finally {
            channel.shutdownNow();
        }
    }

    private static EndTransactionRequest endTransactionRequest(ReceivedFrame half, TransactionResolution outcome) {
        int topicId = Integer.parseInt(half.field("queueOffset"));
        long ticket = positionInOffsetId(half.field("msgId")) & ((1L << 58) - 1);
        return EndTransactionRequest.newBuilder()
                .setTransactionId(new RecallHandle("g1", topicId, 0, ticket, "").encode())
                .setResolution(outcome)
                .build();
    }

    // ---- retries and dead-letter messages ----

    @Test
    void redrivenRetryMessageKeepsItsOriginAndHasItsAttemptsReset() throws Exception {
        send("invoices", "good", Map.of());
        // An application has forwarded it after a retry in another topic.
        send("invoices", "bad", Map.of("RETRY_TOPIC", "upstream"));
        requireSuccess(sendBack("payers", pull("invoices", 1), Map.of()));
        Stored retry = awaitRetry("payers", 0);
        assertThat(retry.properties()).containsEntry("RETRY_TOPIC", "invoices");

        requireSuccess(sendBack("payers", retry, Map.of()));

        assertThat(pull("%DLQ%payers", 0).properties())
                .containsEntry("DLQ_ORIGIN_TOPIC", "invoices")
                .containsEntry("DLQ_ORIGIN_OFFSET", "1")
                .containsEntry("DLQ_ATTEMPTS", "2");
        redrive("payers", "DLQ_ORIGIN_TOPIC = 'invoices'", 1);
        Stored redriven = pull("%RETRY%payers", 1);
        assertThat(redriven.reconsumeTimes()).isZero();
        assertThat(redriven.properties())
                .containsEntry("RETRY_TOPIC", "invoices")
                .doesNotContainKey("DLQ_RETRY_TOPIC");
        requireSuccess(sendBack("payers", redriven, Map.of()));
        assertThat(awaitRetry("payers", 2).reconsumeTimes()).isEqualTo(1);
    }

    @Test
    void redriveIgnoresRetryTopicPropertiesSetByTheProducer() throws Exception {
        send("direct", "bad", Map.of("RETRY_TOPIC", "elsewhere", "DLQ_RETRY_TOPIC", "%RETRY%readers"));
        requireSuccess(sendBack("readers", pull("direct", 0), Map.of("delayLevel", "-1")));

        redrive("readers", "", 1);

        Stored deadLetter = pull("%DLQ%readers", 0);
        assertThat(deadLetter.properties()).containsEntry("RETRY_TOPIC", "direct");
        assertThat(deadLetter.reconsumeTimes()).isEqualTo(1);
        assertThat(pull("direct", 1))
                .extracting(Stored::body, Stored::reconsumeTimes)
                .containsExactly("bad", 0);
    }

    @Test
    void forgedOriginTopicCannotRedirectADeadLetterRedrive() throws Exception {
        send("payments", "genuine", Map.of());
        Map<String, String> forged =
                Map.of("RETRY_TOPIC", "payments", "DLQ_ORIGIN_TOPIC", "payments", "DLQ_RETRY_TOPIC", "payments");
        requireSuccess(sendRetryCopy(client, "forgers", "at once", 1, 0, forged));
        redrive("forgers", "", 1);
        assertThat(pull("%RETRY%forgers", 0).body()).isEqualTo("at once");

        requireSuccess(sendRetryCopy(client, "forgers", "through the retry topic", 0, 16, forged));
        requireSuccess(sendBack("forgers", pull("%RETRY%forgers", 1), Map.of("delayLevel", "-1")));
        var request = ListDeadLettersRequest.newBuilder().setGroup("forgers");
        assertThat(admin.listDeadLetters(request.build()).getLettersList())
                .extracting(DeadLetter::getOriginTopic)
                .containsExactly("%RETRY%forgers");
        redrive("forgers", "", 1);

        assertThat(pull("%RETRY%forgers", 2).body()).isEqualTo("through the retry topic");
        assertThat(tryPull("payments", 1).messages()).isEmpty();
    }

    /** The limit is 1 retry. Clients set the delay level to 3 plus the count that the message had in the listener. */
    @Test
    void messageResentByAJavaConsumerIsDeadLetteredOnlyAfterTheLastAttempt() throws Exception {
        requireSuccess(sendRetryCopy(client, "steppers", "concurrent, first attempt", 1, 1, Map.of("DELAY", "3")));
        requireSuccess(
                sendRetryCopy(client, "steppers", "orderly 4.9.8", 1, 1, Map.of("DELAY", "4", "RETRY_TOPIC", "steps")));
        requireSuccess(
                sendRetryCopy(client, "steppers", "orderly 5.3.3", 2, 1, Map.of("DELAY", "4", "RETRY_TOPIC", "steps")));

        assertThat(tryPull("%DLQ%steppers", 0).messages())
                .allSatisfy(deadLetter -> assertThat(deadLetter.properties())
                        .containsEntry("DLQ_ATTEMPTS", "2")
                        .containsEntry("DLQ_ORIGIN_TOPIC", "steps"))
                .extracting(Stored::body)
                .containsExactly("orderly 4.9.8", "orderly 5.3.3");
        assertThat(awaitRetry("steppers", 0).body()).isEqualTo("concurrent, first attempt");
    }

    @Test
    void sendBackWithAnAlteredTopicNeverRetriesTheWrongMessage() throws Exception {
        send("source", "failed", Map.of());
        send("audit", "unrelated", Map.of());
        Stored failed = pull("source", 0);

        ReceivedFrame withOldPosition = sendBack("relays", failed, Map.of("originTopic", "audit", "offset", "0"));
        requireSuccess(sendBack("relays", failed, Map.of("originTopic", "audit")));
        requireSuccess(sendBack("relays", failed, Map.of("offset", "0")));

        assertThat(withOldPosition.code()).isEqualTo(1);
        for (int offset = 0; offset < 2; offset++) {
            Stored retry = awaitRetry("relays", offset);
            assertThat(retry.body()).isEqualTo("failed");
            assertThat(retry.properties()).containsEntry("RETRY_TOPIC", "source");
        }
    }

    @Test
    void followerThatLacksTheTopicCatchesUpBeforeASendBack() throws Exception {
        CompletableFuture<Void> isPaused = new CompletableFuture<>();
        CompletableFuture<Void> mayResume = new CompletableFuture<>();
        cluster.broker(cluster.awaitLeader() % 3 + 1).leader().state().machine().onApplied(_ -> {
            isPaused.complete(null);
            mayResume.join();
        });
        try (RemotingSocket consumer = new RemotingSocket(followerPort, "app", SECRET)) {
            requireSuccess(send(leaderSocket, "before-the-pause", "any", Map.of(), Map.of()));
            await().until(isPaused::isDone);
            requireSuccess(send(leaderSocket, "unapplied", "failed", Map.of(), Map.of()));
            String position = Long.toString(pull("unapplied", 0).commitLogOffset());

            consumer.send(SEND_BACK, Map.of("group", "early", "offset", position, "delayLevel", "1"), ByteString.EMPTY);
            consumer.send(GET_ROUTE, Map.of("topic", "before-the-pause"), ByteString.EMPTY);
            // The second response proves that the follower has read the first request.
            ReceivedFrame first = consumer.nextFrame();
            assertThat(first.opaque()).as(first.remark()).isEqualTo(2);
            mayResume.complete(null);

            requireSuccess(consumer.nextFrame());
        } finally {
            mayResume.complete(null);
        }
        assertThat(awaitRetry("early", 0).body()).isEqualTo("failed");
    }

    @Test
    void consumerOfADeadLetterQueueCanRetryAMessage() throws Exception {
        requireSuccess(sendRetryCopy(client, "first", "bad", 1, 0, Map.of("RETRY_TOPIC", "tasks")));

        requireSuccess(sendBack("repairers", pull("%DLQ%first", 0), Map.of("maxReconsumeTimes", "16")));

        assertThat(awaitRetry("repairers", 0).properties())
                .containsEntry("RETRY_TOPIC", "tasks")
                .containsEntry("DLQ_ORIGIN_TOPIC", "tasks");
    }

    @Test
    void messageFromADeadLetterQueueIsRetriedBeyondTheLastAttempt() throws Exception {
        requireSuccess(sendRetryCopy(client, "loopers", "bad", 1, 0, Map.of("RETRY_TOPIC", "tasks")));

        requireSuccess(sendBack("loopers", pull("%DLQ%loopers", 0), Map.of("maxReconsumeTimes", "0")));
        requireSuccess(sendBack("loopers", awaitRetry("loopers", 0), Map.of("maxReconsumeTimes", "0")));
        awaitRetry("loopers", 1);
        requireSuccess(sendRetryCopy(client, "loopers", "orderly", 5, 0, Map.of("RETRY_TOPIC", "%DLQ%loopers")));

        assertThat(awaitRetry("loopers", 2).body()).isEqualTo("orderly");
        assertThat(tryPull("%DLQ%loopers", 1).messages()).isEmpty();
    }

    @Test
    void deadLetterMessagesCountTowardsTheQuotaForIncomingBytes() throws Exception {
        try (RemotingSocket limited = new RemotingSocket(followerPort, "limited", SECRET)) {
            requireSuccess(sendRetryCopy(limited, "flooders", "x".repeat(500_000), 1, 0, Map.of()));

            assertThat(sendRetryCopy(limited, "flooders", "x", 1, 0, Map.of()).remark())
                    .contains("bytes-in");
        }
    }

    // ---- recalls ----

    @Test
    void recallEnforcesTopicNamespaceAndPermissions() throws Exception {
        Map<String, String> inShop = Map.of("nsd", "true", "ns", "shop");
        String handle = send(client, "alarms", "x", Map.of("DELAY", "18", "UNIQ_KEY", "my id"), inShop)
                .field("recallHandle");
        Map<String, String> recall = merge(inShop, Map.of("topic", "alarms", "recallHandle", handle));

        for (var wrong : List.of(Map.of("topic", "alarm"), Map.of("nsd", "false"), Map.of("recallHandle", "?"))) {
            assertThat(client.call(RECALL, merge(recall, wrong), "").remark()).contains("not from a send to topic");
        }
        try (RemotingSocket stranger = new RemotingSocket(followerPort, "stranger", SECRET)) {
            assertThat(stranger.call(RECALL, recall, "").code()).isEqualTo(16);
        }
        for (RemotingSocket socket : List.of(client, leaderSocket)) {
            assertThat(requireSuccess(socket.call(RECALL, recall, "")).field("msgId"))
                    .isEqualTo("my id");
        }
    }

    @Test
    void recallOfADeliveredMessageFails() throws Exception {
        String handle = send("due", "x", Map.of("DELAY", "3")).field("recallHandle");
        cluster.advanceTime(Duration.ofSeconds(10));
        await().until(() -> !tryPull("due", 0).messages().isEmpty());

        ReceivedFrame response = client.call(RECALL, Map.of("topic", "due", "recallHandle", handle), "");

        assertThat(response.code()).isEqualTo(13);
        assertThat(response.remark()).contains("no longer pending");
    }

    // ---- offset IDs ----

    @Test
    void producersAndConsumersGetTheSameOffsetIdWithTheLeaderAddress() throws Exception {
        String sent = send("hosted", "first", Map.of()).field("msgId");
        awaitViewMessage(sent);

        assertThat(sent).startsWith("7F000001" + HexFormat.of().withUpperCase().toHexDigits(leaderPort));
        assertThat(pull("hosted", 0).offsetMessageId()).isEqualTo(sent);
    }

    @Test
    void lookupByOffsetIdNeverReturnsAnotherMessage() throws Exception {
        String plain = send("reminders", "plain", Map.of()).field("msgId");
        String other = send("receipts", "other", Map.of()).field("msgId");
        List<String> pending = new ArrayList<>();
        pending.add(send("reminders", "late", Map.of("DELAY", "18")).field("msgId"));
        pending.add(send("reminders", "later", Map.of("DELAY", "18")).field("msgId"));
        pending.add(sendHalfMessage("reminders", "half", Map.of()).field("msgId"));

        assertThat(awaitViewMessage(plain))
                .extracting(Stored::topic, Stored::body)
                .containsExactly("reminders", "plain");
        assertThat(awaitViewMessage(other).body()).isEqualTo("other");
        assertThat(search("reminders", plain).messages()).extracting(Stored::id).containsExactly(plain);
        assertThat(search("reminders", other).code()).isEqualTo(NOT_FOUND);
        assertThat(pending).doesNotHaveDuplicates().allSatisfy(id -> {
            assertThat(viewMessage(client, id, Map.of("topic", "reminders")).code())
                    .isEqualTo(NOT_FOUND);
            assertThat(search("reminders", id).code()).isEqualTo(NOT_FOUND);
        });
    }

    @Test
    void lookupByOldOffsetIdFindsNothingInARecreatedTopic() throws Exception {
        String before = send("recreated", "before", Map.of()).field("msgId");
        admin.deleteTopic(DeleteTopicRequest.newBuilder()
                .setName("recreated")
                .setForGood(true)
                .build());
        admin.createTopic(CreateTopicRequest.newBuilder().setName("recreated").build());

        String after = send("recreated", "after", Map.of()).field("msgId");

        assertThat(awaitViewMessage(after).body()).isEqualTo("after");
        assertThat(viewMessage(client, before, Map.of("topic", "recreated")).code())
                .isEqualTo(NOT_FOUND);
    }

    @Test
    void offsetIdOfAnEarlierVersionStillFindsItsMessage() throws Exception {
        send("earlier", "zero", Map.of());
        send("earlier", "one", Map.of());
        String id = "0".repeat(31) + "1";

        assertThat(search("earlier", id).messages()).singleElement().satisfies(found -> {
            assertThat(found.body()).isEqualTo("one");
            assertThat(found.id()).isEqualTo(id);
        });
    }

    @Test
    void lookupByOffsetIdEnforcesNamespaceAndPermissions() throws Exception {
        Map<String, String> inShop = Map.of("nsd", "true", "ns", "shop");
        String secret = send("salaries", "secret", Map.of()).field("msgId");
        String own = requireSuccess(send(client, "salaries", "own", Map.of(), inShop))
                .field("msgId");
        awaitViewMessage(own);

        assertThat(viewMessage(client, own, inShop).messages())
                .extracting(Stored::topic)
                .containsExactly("salaries");
        assertThat(viewMessage(client, secret, inShop).code()).isEqualTo(NOT_FOUND);
        try (RemotingSocket stranger = new RemotingSocket(followerPort, "stranger", SECRET)) {
            ReceivedFrame rejected = viewMessage(stranger, secret, Map.of());
            assertThat(rejected.code()).isEqualTo(NOT_FOUND);
            assertThat(rejected.remark()).doesNotContain("salaries");
        }
    }

    // ---- requests ----

    private static ReceivedFrame requireSuccess(ReceivedFrame reply) {
        assertThat(reply.code()).as(reply.remark()).isZero();
        return reply;
    }

    private static Map<String, String> merge(Map<String, String> first, Map<String, String> second) {
        Map<String, String> both = new HashMap<>(first);
        both.putAll(second);
        return both;
    }

    private static ReceivedFrame send(
            RemotingSocket by, String topic, String body, Map<String, String> properties, Map<String, String> fields)
            throws IOException {
        String all = RemotingSocket.properties(merge(Map.of("UNIQ_KEY", "id-" + ++messageIdCounter), properties));
        return by.call(
                SEND_MESSAGE,
                merge(Map.of("producerGroup", "p", "topic", topic, "queueId", "0", "properties", all), fields),
                body);
    }

    private static ReceivedFrame send(String topic, String body, Map<String, String> properties) throws IOException {
        return requireSuccess(send(client, topic, body, properties, Map.of()));
    }

    /** The producer group has the name of the topic. */
    private static ReceivedFrame sendHalfMessage(String topic, String body, Map<String, String> properties)
            throws IOException {
        return requireSuccess(send(
                client,
                topic,
                body,
                merge(properties, Map.of("TRAN_MSG", "true", "PGROUP", topic)),
                Map.of("producerGroup", topic, "sysFlag", "4")));
    }

    private static Map<String, String> transactionCommitFields(String producerGroup) {
        return Map.of("producerGroup", producerGroup, "commitOrRollback", "8");
    }

    private static ReceivedFrame sendRetryCopy(
            RemotingSocket by, String group, String body, int count, int max, Map<String, String> properties)
            throws IOException {
        return send(
                by,
                "%RETRY%" + group,
                body,
                properties,
                Map.of("reconsumeTimes", Integer.toString(count), "maxReconsumeTimes", Integer.toString(max)));
    }

    /** With a limit of 1 retry. */
    private static ReceivedFrame sendBack(String group, Stored message, Map<String, String> fields) throws IOException {
        Map<String, String> usual = Map.of(
                "group",
                group,
                "offset",
                Long.toString(message.commitLogOffset()),
                "originTopic",
                message.topic(),
                "originMsgId",
                message.id(),
                "delayLevel",
                "1",
                "maxReconsumeTimes",
                "1");
        return client.call(SEND_BACK, merge(usual, fields), "");
    }

    /** At the leader, which knows a topic as soon as a message has created it. */
    private static ReceivedFrame tryPull(String topic, long offset) throws IOException {
        Map<String, String> fields = Map.of(
                "consumerGroup",
                "TOOLS_CONSUMER",
                "topic",
                topic,
                "queueId",
                "0",
                "queueOffset",
                Long.toString(offset));
        return leaderSocket.call(PULL_MESSAGE, fields, "");
    }

    private static Stored pull(String topic, long offset) throws IOException {
        return requireSuccess(tryPull(topic, offset)).messages().get(0);
    }

    private static Stored awaitRetry(String group, long offset) {
        cluster.advanceTime(Duration.ofSeconds(10));
        return await().pollDelay(Duration.ZERO)
                .until(() -> tryPull("%RETRY%" + group, offset).messages(), found -> !found.isEmpty())
                .get(0);
    }

    private static void redrive(String group, String condition, int expected) {
        RedriveResponse response = admin.redrive(
                RedriveRequest.newBuilder().setGroup(group).setSql(condition).build());
        assertThat(response.getStatus().getCode())
                .as(response.getStatus().getMessage())
                .isEqualTo(ADMIN_CODE_OK);
        assertThat(response.getMoved()).isEqualTo(expected);
    }

    private static long positionInOffsetId(String offsetId) {
        return HexFormat.fromHexDigitsToLong(offsetId, 16, 32);
    }

    private static ReceivedFrame viewMessage(RemotingSocket by, String offsetId, Map<String, String> fields)
            throws IOException {
        return by.call(VIEW_MESSAGE, merge(fields, Map.of("offset", Long.toString(positionInOffsetId(offsetId)))), "");
    }

    /** Without a topic, as client 4.9.8 asks. The follower applies a message after the leader. */
    private static Stored awaitViewMessage(String offsetId) {
        return await().pollDelay(Duration.ZERO)
                .until(() -> viewMessage(client, offsetId, Map.of()).messages(), found -> !found.isEmpty())
                .get(0);
    }

    private static ReceivedFrame search(String topic, String id) throws IOException {
        return leaderSocket.call(QUERY_MESSAGE, Map.of("topic", topic, "key", id, "_UNIQUE_KEY_QUERY", "true"), "");
    }

    @Test
    void brokerServedRoutesOmitADrainedFollowerUntilTheDrainIsCancelled() throws Exception {
        int follower = cluster.awaitLeader() % 3 + 1;
        String port = ":" + cluster.config(follower).listen().client().port() + '"';
        for (boolean undo : List.of(false, true)) {
            cluster.admin(follower)
                    .drain(DrainRequest.newBuilder().setUndo(undo).build());

            await().untilAsserted(() -> {
                for (RemotingSocket socket : List.of(client, leaderSocket)) {
                    assertThat(socket.call(GET_ROUTE, Map.of("topic", "routed"), "")
                                    .body()
                                    .toStringUtf8())
                            .contains("/2", "/3")
                            .matches(route -> route.contains(port) == undo);
                }
            });
        }
    }
}
