package io.argosy.broker.leader.publish;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.argosy.broker.LeaderFixture.Response;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.protocol.CombinedSends;
import io.argosy.wire.protocol.ProtoTimes;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Requests whose messages were separate sends of a remoting producer. Each gets the result that it would get alone. */
final class CombinedSendTest extends SendFixture {

    CombinedSendTest() {
        super(TopicType.NORMAL);
    }

    private static Message.Builder message(String topic, SystemProperties.Builder system) {
        return textMessage(topic, system, "body");
    }

    private static Message.Builder message(String id, int queueId) {
        return message("t", propertiesWithId(id).setQueueId(queueId));
    }

    private Response startSend(List<ByteString> messages) {
        Field.Builder encoded = Field.newBuilder();
        messages.forEach(encoded::addLengthDelimited);
        return leader.startSend(
                encode(CombinedSends.COUNT_FIELD, Field.newBuilder().addFixed32(messages.size()))
                        .concat(encode(SendMessageRequest.MESSAGES_FIELD_NUMBER, encoded))
                        .concat(encode(1000, Field.newBuilder().addFixed64(7))));
    }

    private Response startSend(Message.Builder... messages) {
        return startSend(Stream.of(messages)
                .map(message -> message.build().toByteString())
                .toList());
    }

    private static ByteString encode(int number, Field.Builder field) {
        return UnknownFieldSet.newBuilder()
                .addField(number, field.build())
                .build()
                .toByteString();
    }

    private static List<SendResultEntry> results(Response response) {
        return response.response().orElseThrow().getEntriesList();
    }

    private static List<Code> codes(Response response) {
        return results(response).stream()
                .map(result -> result.getStatus().getCode())
                .toList();
    }

    @Test
    void invalidMessagesFailAloneAndEachQueueGetsOneEntry() {
        int entriesBefore = leader.raft.entries().size();

        Response response = startSend(
                message("a", 0), message("b", 1).clearBody(), message("c", 1), message("d", 9), message("e", 0));

        assertThat(codes(response)).containsExactly(Code.OK, Code.MESSAGE_BODY_EMPTY, Code.OK, Code.NOT_FOUND, Code.OK);
        assertThat(stored(0)).extracting(SystemProperties::getMessageId).containsExactly("a", "e");
        assertThat(leader.raft.entries()).hasSize(entriesBefore + 2);
    }

    @Test
    void malformedMessageFailsAlone() {
        Response response = startSend(List.of(
                message("a", 0).build().toByteString(),
                ByteString.fromHex("0aff"),
                message("b", 0).build().toByteString()));

        assertThat(codes(response)).containsExactly(Code.OK, Code.MESSAGE_CORRUPTED, Code.OK);
        assertThat(stored(0)).extracting(SystemProperties::getMessageId).containsExactly("a", "b");
    }

    @Test
    void messagesMayHaveDifferentPriorities() {
        leader = leaderAt(Feature.LEVEL_SUPPORTED, TopicType.PRIORITY);

        Response response = startSend(
                message("t", propertiesWithId("a").setPriority(2)),
                message("t", propertiesWithId("b").setPriority(1)));

        assertThat(codes(response)).containsExactly(Code.OK, Code.OK);
        assertThat(List.of(stored(1).size(), stored(2).size())).containsOnly(1);
    }

    @Test
    void firstMessageSelectsTheTypeOfANewTopic() {
        Response response = startSend(
                message("new", propertiesWithId("a")),
                message("new", propertiesWithId("b").setPriority(1)));

        assertThat(codes(response)).containsExactly(Code.OK, Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
    }

    @Test
    void fullCompactedTopicAcceptsATombstoneNextToAValue() {
        leader.fillCompactedTopic("t");
        Message.Builder value = message("t", propertiesWithId("a").addKeys("k"));
        Message.Builder tombstone = message("t", propertiesWithId("b").addKeys("k"))
                .clearBody()
                .putUserProperties(MessageAttributeRules.NULL_PROPERTY, "true");

        assertThat(codes(startSend(value, tombstone))).containsExactly(Code.TOO_MANY_REQUESTS, Code.OK);
    }

    /** Messages with one delivery time must use one lane of the batcher, or a later one could be stored first. */
    @Test
    void delayedMessagesShareAnEntryOnlyIfTheyWouldAlone() {
        SystemProperties.Builder later = propertiesWithId("b")
                .setDeliveryTimestamp(ProtoTimes.toProto(leader.clock.instant().plusSeconds(7_200)));

        Response response = startSend(message("t", delayed("a")), message("t", later), message("t", delayed("c")));

        assertThat(results(response))
                .extracting(SendResultEntry::getRecallHandle)
                .doesNotHaveDuplicates()
                .doesNotContain("");
        assertThat(leader.raft.entries())
                .filteredOn(
                        entry -> entry.payload().hasRemaining() && Command.kindOf(entry.payload()) == Command.Kind.HOLD)
                .hasSize(2);
    }

    @Test
    void partlyStoredRequestHasAnUnknownOutcomeAndItsRetryIsDeduplicated() {
        leader.raft.pauseCommits();
        startSend(message("earlier", 1));
        Response first = startSend(message("a", 0), message("b", 1));
        leader.raft.rejectProposalsWith(new ProposeResult.NotLeader(Optional.empty()));
        leader.raft.resumeCommits();
        leader.raft.acceptAllProposals();

        assertThat(first.outcomeUnknown).isTrue();
        assertThat(results(startSend(message("a", 0), message("b", 1))))
                .extracting(SendResultEntry::getOffset)
                .containsExactly(0L, 1L);
        assertThat(stored(0)).hasSize(1);
    }

    @Test
    void requestForANewTopicIsRetriedAtTheNextLeader() {
        leader.raft.setLeader(false);

        Response response = startSend(message("new", propertiesWithId("a")), message("new", propertiesWithId("b")));

        assertThat(response.notLeader).isTrue();
    }
}
