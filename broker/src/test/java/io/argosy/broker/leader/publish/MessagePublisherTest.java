package io.argosy.broker.leader.publish;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.LeaderFixture.Response;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.queue.PublishApplier;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicCatalog.AutoCreate;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class MessagePublisherTest {

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private int nextMessageNumber;

    @Test
    void messageIsStoredVerbatimAndAnsweredWithIdAndOffset() {
        Message message = message("orders").build();

        SendMessageResponse response = send(message);

        assertOk(response.getStatus());
        SendResultEntry entry = response.getEntries(0);
        assertOk(entry.getStatus());
        assertThat(entry.getMessageId()).isEqualTo(message.getSystemProperties().getMessageId());
        assertThat(entry.getTransactionId()).isEqualTo(entry.getMessageId());
        assertThat(entry.getOffset()).isZero();
        assertThat(storedMessages("orders")).containsExactly(message.toByteString());
    }

    @Test
    void queueOffsetsAreContiguous() {
        for (int i = 0; i < 20; i++) {
            SendMessageResponse response = send(messageForQueue("orders", 3));

            assertThat(response.getEntries(0).getOffset()).isEqualTo(i);
        }
        assertThat(leader.queues.maxOffset(topic("orders").topicId(), 3)).isEqualTo(20);
    }

    @Test
    void firstMessageCreatesTheTopic() {
        send(message("fresh").build());

        assertThat(topic("fresh").queueCount()).isEqualTo(8);
        assertThat(leader.raft.entries()).hasSize(2);
    }

    @Test
    void concurrentFirstSendsCreateTheTopicOnce() {
        leader.raft.pauseCommits();
        Response first = startSend(message("fresh").build());
        Response second = startSend(message("fresh").build());

        leader.raft.resumeCommits();

        assertOk(first.response().orElseThrow().getStatus());
        assertOk(second.response().orElseThrow().getStatus());
        assertThat(leader.topics.all()).hasSize(1);
        assertThat(leader.topics.version()).isEqualTo(1);
        assertThat(storedMessages("fresh")).hasSize(2);
    }

    @Test
    void unknownTopicIsRejectedIfAutoCreateIsDisabled() {
        leader.autoCreate = new AutoCreate(false, 8);

        SendMessageResponse response = send(message("fresh").build());

        assertThat(response.getStatus().getCode()).isEqualTo(Code.TOPIC_NOT_FOUND);
        assertThat(response.getStatus().getMessage())
                .contains("CODE: 17  DESC: No topic route info in name server for the topic: fresh");
        assertThat(leader.raft.entries()).isEmpty();
    }

    @Test
    void deadLetterTopicsAreNotCreatedBySending() {
        assertThat(send(message("%DLQ%group").build()).getStatus().getCode()).isEqualTo(Code.TOPIC_NOT_FOUND);
    }

    @ParameterizedTest
    @ValueSource(strings = {"GO", "PYTHON"})
    void sendsWithoutAQueueIdAreSpreadOverAllQueues(String language) {
        leader.language = language;
        for (int i = 0; i < 16; i++) {
            send(message("orders").build());
        }
        assertThat(queueEndOffsets("orders")).containsExactly(2L, 2L, 2L, 2L, 2L, 2L, 2L, 2L);
    }

    @Test
    void queueZeroFromNodeJsClientsMeansAnyQueue() {
        leader.language = "HTTP";
        leader.userAgent = "grpc-node-js/1.9.0";
        for (int i = 0; i < 8; i++) {
            send(messageForQueue("orders", 0));
        }
        assertThat(queueEndOffsets("orders")).containsOnly(1L);
    }

    @Test
    void queueZeroIsHonouredForClientsThatAlwaysSetAQueueId() {
        for (int i = 0; i < 8; i++) {
            send(messageForQueue("orders", 0));
        }
        assertThat(queueEndOffsets("orders")).containsExactly(8L, 0L, 0L, 0L, 0L, 0L, 0L, 0L);
    }

    @Test
    void outOfRangeQueueMeansAnyQueue() {
        assertOk(send(messageForQueue("orders", 8)).getStatus());
        assertOk(send(messageForQueue("orders", -1)).getStatus());
    }

    @Test
    void messagesForOneQueueShareALogEntry() {
        send(message("orders").build());
        int before = leader.raft.entries().size();

        SendMessageResponse response = send(IntStream.range(0, 5)
                .mapToObj(i -> messageForQueue("orders", 2))
                .toArray(Message[]::new));

        assertThat(leader.raft.entries()).hasSize(before + 1);
        assertThat(response.getEntriesList())
                .extracting(SendResultEntry::getOffset)
                .isEqualTo(LongRange.of(
                        leader.queues.maxOffset(topic("orders").topicId(), 2) - 5,
                        leader.queues.maxOffset(topic("orders").topicId(), 2)));
    }

    @Test
    void messagesForSeveralQueuesAreAnsweredInTheirOrder() {
        Message[] messages = IntStream.range(0, 6)
                .mapToObj(i -> messageForQueue("orders", i % 3))
                .toArray(Message[]::new);

        SendMessageResponse response = send(messages);

        assertOk(response.getStatus());
        assertThat(response.getEntriesList())
                .extracting(SendResultEntry::getOffset)
                .containsExactly(0L, 0L, 0L, 1L, 1L, 1L);
        assertThat(response.getEntriesList())
                .extracting(SendResultEntry::getMessageId)
                .containsExactlyElementsOf(Stream.of(messages)
                        .map(message -> message.getSystemProperties().getMessageId())
                        .toList());
    }

    @Test
    void onlyTheInvalidMessageOfSeveralIsRejected() {
        SendMessageResponse response = send(
                messageForQueue("orders", 1),
                messageForQueue("orders", 1).toBuilder().clearBody().build(),
                messageForQueue("orders", 1));

        assertThat(response.getStatus().getCode()).isEqualTo(Code.MULTIPLE_RESULTS);
        assertThat(response.getEntriesList())
                .extracting(entry -> entry.getStatus().getCode())
                .containsExactly(Code.OK, Code.MESSAGE_BODY_EMPTY, Code.OK);
        assertThat(response.getEntries(2).getOffset()).isEqualTo(1);
        assertThat(storedMessages("orders")).hasSize(2);
    }

    @Test
    void repeatedSendGetsTheOffsetOfTheFirst() {
        Message message = messageForQueue("orders", 4);
        send(messageForQueue("orders", 4));
        long offset = send(message).getEntries(0).getOffset();
        send(messageForQueue("orders", 4));

        SendMessageResponse again = send(message.toBuilder()
                .setSystemProperties(message.getSystemProperties().toBuilder().setQueueId(5))
                .build());

        assertOk(again.getStatus());
        assertThat(again.getEntries(0).getOffset()).isEqualTo(offset).isEqualTo(1);
        assertThat(storedMessages("orders")).hasSize(3);
    }

    @Test
    void newMessagesAroundDuplicatesAreStored() {
        Message known = messageForQueue("orders", 1);
        send(known);

        SendMessageResponse response =
                send(messageForQueue("orders", 1), known, messageForQueue("orders", 1), messageForQueue("orders", 1));

        assertThat(response.getEntriesList())
                .extracting(SendResultEntry::getOffset)
                .containsExactly(1L, 0L, 2L, 3L);
        assertThat(storedMessages("orders")).hasSize(4).doesNotHaveDuplicates();
    }

    @Test
    void messageIdExpiresAfterTheDeduplicationWindow() {
        Message message = messageForQueue("orders", 1);
        send(message);
        leader.nowMillis.addAndGet(PublishApplier.DEDUP_WINDOW_MILLIS - 1);
        assertThat(send(message).getEntries(0).getOffset()).isZero();

        leader.nowMillis.addAndGet(1);

        assertThat(send(message).getEntries(0).getOffset()).isEqualTo(1);
    }

    @Test
    void unknownOutcomesAreReturnedToTheRouter() {
        send(message("orders").build());
        leader.raft.rejectProposalsWith(new ProposeResult.Indeterminate(1));
        assertThat(startSend(message("orders").build()).outcomeUnknown).isTrue();

        leader.raft.rejectProposalsWith(new ProposeResult.NotLeader(Optional.empty()));
        assertThat(startSend(message("orders").build()).notLeader).isTrue();
        assertThat(startSend(message("fresh").build()).notLeader).isTrue();
    }

    @Test
    void overloadAsksToRetryLater() {
        send(message("orders").build());
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("too much"));

        SendMessageResponse response = send(message("orders").build());

        assertThat(response.getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(response.getStatus().getMessage())
                .startsWith("TOO_MANY_REQUESTS")
                .contains("too much", "retry-after");
    }

    @Test
    void fullDiskIsReported() {
        leader.gate = () -> Optional.of("disk full");

        SendMessageResponse response = send(message("orders").build());

        assertThat(response.getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(response.getStatus().getMessage()).contains("disk full");
        assertThat(leader.raft.entries()).isEmpty();
    }

    @Test
    void fullTopicRejectsSendsWhileOthersAccept() {
        leader.gate = LeaderFixture.rejectingWriteGate("orders", "group billing is slow");

        SendMessageResponse rejected = send(message("orders").build());
        SendMessageResponse taken = send(message("others").build());

        assertThat(rejected.getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(rejected.getStatus().getMessage()).contains("group billing is slow", "retry-after");
        assertOk(taken.getStatus());
    }

    @Test
    void topicDeletedDuringASendReturnsNotFound() {
        send(message("orders").build());
        leader.raft.pauseCommits();
        leader.raft.propose(
                new DeleteTopic(1, "orders").encode(),
                LogEntry.crcOf(new DeleteTopic(1, "orders").encode()),
                result -> {});
        Response response = startSend(message("orders").build());

        leader.raft.resumeCommits();

        assertThat(response.response().orElseThrow().getStatus().getCode()).isEqualTo(Code.TOPIC_NOT_FOUND);
    }

    @Test
    void unparsableRequestIsRejected() {
        assertThat(rejectionCode(ByteString.copyFromUtf8("garbage"))).isEqualTo(Code.MESSAGE_CORRUPTED);
        assertThat(rejectionCode(ByteString.EMPTY)).isEqualTo(Code.MESSAGE_CORRUPTED);
        assertThat(rejectionCode(ByteString.copyFrom(new byte[] {0x0a, 0x05, 1})))
                .isEqualTo(Code.MESSAGE_CORRUPTED);
        ByteString whole = request(message("orders").build()).toByteString();
        for (int length = 1; length < whole.size(); length++) {
            assertThat(rejectionCode(whole.substring(0, length))).isNotEqualTo(Code.OK);
        }
        assertThat(leader.raft.entries()).isEmpty();
    }

    @Test
    void topicsThatDifferWithinARequestAreRejected() {
        SendMessageResponse response =
                send(message("orders").build(), message("other").build());

        assertThat(response.getStatus().getCode()).isEqualTo(Code.MESSAGE_CORRUPTED);
        assertThat(leader.raft.entries()).isEmpty();
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource
    void eachValidationRuleHasItsErrorCode(Code code, String rule, Consumer<Message.Builder> breakRule) {
        Message.Builder message = message("orders");
        breakRule.accept(message);

        SendMessageResponse response = send(message.build());

        assertThat(response.getStatus().getCode()).isEqualTo(code);
        assertThat(response.getStatus().getMessage()).startsWith(code.name());
        assertThat(leader.raft.entries()).isEmpty();
    }

    static Stream<Arguments> eachValidationRuleHasItsErrorCode() {
        return Stream.of(
                validationCase(Code.ILLEGAL_TOPIC, "blank topic", message -> message.setTopic(resource(" "))),
                validationCase(Code.ILLEGAL_TOPIC, "no topic", Message.Builder::clearTopic),
                validationCase(Code.ILLEGAL_TOPIC, "illegal character", message -> message.setTopic(resource("a b"))),
                validationCase(Code.ILLEGAL_TOPIC, "too long", message -> message.setTopic(resource("x".repeat(128)))),
                validationCase(Code.ILLEGAL_TOPIC, "reserved", message -> message.setTopic(resource("TBW102"))),
                validationCase(
                        Code.ILLEGAL_TOPIC, "reserved prefix", message -> message.setTopic(resource("rmq_sys_x"))),
                validationCase(Code.MESSAGE_BODY_EMPTY, "empty body", Message.Builder::clearBody),
                validationCase(
                        Code.MESSAGE_BODY_TOO_LARGE,
                        "large body",
                        message -> message.setBody(ByteString.copyFrom(new byte[(4 << 20) + 1]))),
                validationCase(Code.MESSAGE_PROPERTIES_TOO_LARGE, "many properties", message -> {
                    for (int i = 0; i < 129; i++) {
                        message.putUserProperties("k" + i, "v");
                    }
                }),
                validationCase(
                        Code.MESSAGE_PROPERTIES_TOO_LARGE,
                        "large properties",
                        message -> message.putUserProperties("k", "v".repeat(16 << 10))),
                validationCase(
                        Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
                        "reserved property",
                        message -> message.putUserProperties("UNIQ_KEY", "v")),
                validationCase(
                        Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
                        "property of timers",
                        message -> message.putUserProperties("TIMER_DELAY_SEC", "v")),
                validationCase(
                        Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
                        "control character",
                        message -> message.putUserProperties("k", "a\u0001")),
                validationCase(Code.ILLEGAL_MESSAGE_TAG, "blank tag", editProperties(system -> system.setTag("  "))),
                validationCase(
                        Code.ILLEGAL_MESSAGE_TAG, "tag with a bar", editProperties(system -> system.setTag("a|b"))),
                validationCase(
                        Code.ILLEGAL_MESSAGE_TAG,
                        "tag with a control character",
                        editProperties(system -> system.setTag("a\n"))),
                validationCase(Code.ILLEGAL_MESSAGE_KEY, "blank key", editProperties(system -> system.addKeys("\t"))),
                validationCase(
                        Code.ILLEGAL_MESSAGE_KEY,
                        "key with a control character",
                        editProperties(system -> system.addKeys("a\0"))),
                validationCase(
                        Code.ILLEGAL_MESSAGE_ID, "no id", editProperties(SystemProperties.Builder::clearMessageId)),
                validationCase(
                        Code.ILLEGAL_MESSAGE_ID, "blank id", editProperties(system -> system.setMessageId(" \u2003"))),
                validationCase(
                        Code.ILLEGAL_MESSAGE_GROUP,
                        "blank group",
                        editProperties(system -> system.setMessageGroup(" ").setMessageType(MessageType.FIFO))),
                validationCase(
                        Code.ILLEGAL_MESSAGE_GROUP,
                        "long group",
                        editProperties(
                                system -> system.setMessageGroup("g".repeat(64)).setMessageType(MessageType.FIFO))),
                validationCase(
                        Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                        "FIFO without group",
                        editProperties(system -> system.setMessageType(MessageType.FIFO))),
                validationCase(
                        Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                        "NORMAL with group",
                        editProperties(system -> system.setMessageGroup("g"))),
                validationCase(
                        Code.UNSUPPORTED,
                        "LITE",
                        editProperties(system -> system.setLiteTopic("l").setMessageType(MessageType.LITE))),
                validationCase(
                        Code.UNSUPPORTED,
                        "FIFO with a priority",
                        editProperties(system ->
                                system.setPriority(0).setMessageGroup("g").setMessageType(MessageType.FIFO))),
                validationCase(
                        Code.UNSUPPORTED,
                        "DELAY with a lite topic",
                        editProperties(system -> system.setLiteTopic("l")
                                .setDeliveryTimestamp(system.getBornTimestamp())
                                .setMessageType(MessageType.DELAY))));
    }

    @Test
    void valuesAtTheLimitsAreAllowed() {
        Message.Builder message = message("t".repeat(127)).setBody(ByteString.copyFrom(new byte[4 << 20]));
        for (int i = 0; i < 128; i++) {
            message.putUserProperties("k" + i, "v".repeat(100));
        }

        assertOk(send(message.build()).getStatus());
    }

    // ---- fixtures ----

    private static Arguments validationCase(Code code, String rule, Consumer<Message.Builder> breakRule) {
        return Arguments.of(code, rule, breakRule);
    }

    private static Consumer<Message.Builder> editProperties(Consumer<SystemProperties.Builder> change) {
        return message -> change.accept(message.getSystemPropertiesBuilder());
    }

    private Message.Builder message(String topic) {
        return textMessage(
                topic,
                propertiesWithId("0123" + nextMessageNumber++).setMessageType(MessageType.NORMAL),
                "body of " + nextMessageNumber);
    }

    private Message messageForQueue(String topic, int queueId) {
        Message.Builder message = message(topic);
        message.getSystemPropertiesBuilder().setQueueId(queueId);
        return message.build();
    }

    private static SendMessageRequest request(Message... messages) {
        return SendMessageRequest.newBuilder().addAllMessages(List.of(messages)).build();
    }

    private SendMessageResponse send(Message... messages) {
        return leader.send(request(messages));
    }

    private Response startSend(Message message) {
        return leader.startSend(request(message).toByteString());
    }

    private Code rejectionCode(ByteString request) {
        return leader.startSend(request).response().orElseThrow().getStatus().getCode();
    }

    private TopicView topic(String name) {
        return leader.topics.topic(name).orElseThrow();
    }

    private List<Long> queueEndOffsets(String topic) {
        List<Long> ends = new ArrayList<>();
        for (int queueId = 0; queueId < topic(topic).queueCount(); queueId++) {
            ends.add(leader.queues.maxOffset(topic(topic).topicId(), queueId));
        }
        return ends;
    }

    private List<ByteString> storedMessages(String topic) {
        List<ByteString> messages = new ArrayList<>();
        for (int queueId = 0; queueId < topic(topic).queueCount(); queueId++) {
            for (StoredMessage message : leader.messages(topic(topic).topicId(), queueId)) {
                messages.add(ByteString.copyFrom(message.bytes()));
            }
        }
        return messages;
    }

    @Test
    void sendUsesAManuallyCreatedTopic() {
        leader.commit(new CreateTopic(1, "orders", 3, Duration.ofHours(1)));

        assertOk(send(messageForQueue("orders", 2)).getStatus());
        assertThat(leader.raft.entries()).hasSize(2);
    }

    private static final class LongRange {
        static List<Long> of(long from, long to) {
            return LongStream.range(from, to).boxed().toList();
        }
    }
}
