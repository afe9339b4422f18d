package io.argosy.broker.leader.publish;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.RecallHandleCodec;
import io.argosy.wire.protocol.NamedProducerFields;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ChosenIdSendTest extends SendFixture {

    ChosenIdSendTest() {
        super(TopicType.NORMAL);
    }

    private List<SendResultEntry> send(String name, SystemProperties.Builder... messages) {
        var response =
                leader.send(NamedProducerFields.setName(request(messages), name).build());
        assertThat(response.getStatus().getCode()).isEqualTo(Code.OK);
        return response.getEntriesList();
    }

    private long offsetOf(String name, String id) {
        return send(name, propertiesWithId(id)).get(0).getOffset();
    }

    @Test
    void duplicateGetsTheQueueAndOffsetOfItsOriginal() {
        assertThat(send("n", propertiesWithId("a"), propertiesWithId("a"), propertiesWithId("b")))
                .extracting(SendResultEntry::getOffset)
                .containsExactly(0L, 0L, 1L);

        var results = send(
                "n",
                propertiesWithId("b").setQueueId(2).setTag("changed"),
                propertiesWithId("c").setQueueId(2));

        assertThat(results)
                .extracting(result -> NamedProducerFields.queueIdOf(result).orElseThrow() + "@" + result.getOffset())
                .containsExactly("0@1", "2@0");
        assertThat(results).extracting(NamedProducerFields::isDuplicate).containsExactly(true, false);
        assertThat(leader.state.publishApplier().chosenIdDuplicates()).isEqualTo(2);
        assertThat(stored(0)).extracting(SystemProperties::getMessageId).containsExactly("a", "b");
        assertThat(stored(2)).extracting(SystemProperties::getMessageId).containsExactly("c");
    }

    @Test
    void usersNamesAndRecreatedTopicsAreSeparate() {
        leader.user = "a";
        assertThat(offsetOf("bc", "id")).isZero();
        assertThat(offsetOf("c", "id")).isEqualTo(1);
        leader.user = "ab";
        assertThat(offsetOf("c", "id")).isEqualTo(2);

        leader.commit(new DeleteTopic(now(), "t"));
        assertThat(offsetOf("c", "id")).isZero();
    }

    @Test
    void idLastsForTheWindowOfItsFirstSendAcrossATrimARestoreAndARestart() {
        offsetOf("n", "a");
        setPolicy(Duration.ZERO, Duration.ofHours(1));
        offsetOf("n", "b");
        TrimFixture.deleteAll(leader);
        leader.commit(new MarkRestored(now(), 1000, Optional.empty()));
        restart();

        leader.nowMillis.addAndGet(599_999);
        assertThat(offsetOf("n", "a")).isZero();
        leader.nowMillis.addAndGet(1);
        assertThat(offsetOf("n", "a")).isEqualTo(2);
        assertThat(offsetOf("n", "a")).isEqualTo(2);
        assertThat(offsetOf("n", "b")).isEqualTo(1);

        // A replica that catches up much later, in one batch, reaches the same result.
        ReplicatedState follower = ReplicatedState.of(new InMemoryStateStore());
        follower.machine().apply(leader.raft.entries());
        assertThat(follower.queues().maxOffset(TOPIC_ID, 0)).isEqualTo(3);
    }

    @Test
    void rejectedSendDoesNotUseUpItsId() {
        var half = request(propertiesWithId("a").setMessageType(MessageType.TRANSACTION));
        assertThat(codeOf(NamedProducerFields.setName(half, "n"))).isEqualTo(Code.UNSUPPORTED);

        offsetOf("n", "a");
        assertThat(stored(0)).hasSize(1);
    }

    @Test
    void delayedDuplicateGetsTheRecallHandleOfItsOriginal() {
        String handle = send("n", delayed("a")).get(0).getRecallHandle();
        var results = send("n", delayed("a"), delayed("b"));

        assertThat(results.get(0).getRecallHandle()).isEqualTo(handle);
        assertThat(leader.pendingTable.find(PendingMessage.ticket(4, 0))).isEmpty();
        assertThat(leader.pendingTable.find(RecallHandleCodec.decodeDelayedMessageTicket(
                        results.get(1).getRecallHandle())))
                .isPresent();
        assertThat(offsetOf("n", "a")).isEqualTo(-1);
        assertThat(stored(0)).isEmpty();
    }

    @Test
    void lowerFeatureLevelRejectsChosenIds() {
        leader = leaderAt(17, TopicType.NORMAL);

        assertThat(codeOf(NamedProducerFields.setName(request(propertiesWithId("a")), "n")))
                .isEqualTo(Code.UNSUPPORTED);
    }
}
