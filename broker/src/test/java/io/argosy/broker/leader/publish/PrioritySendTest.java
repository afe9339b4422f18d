package io.argosy.broker.leader.publish;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.MessageGroupPartitioner;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

final class PrioritySendTest extends SendFixture {

    PrioritySendTest() {
        super(TopicType.PRIORITY);
    }

    private static SystemProperties.Builder priority(int value) {
        return propertiesWithId("p" + value).setPriority(value).setQueueId(1);
    }

    private static byte[] batch(int queueId, long sequence, int... priorities) {
        return CompactBatches.sealToBytes(builder(priorities), 1, queueId, sequence);
    }

    private static CompactBatchBuilder builder(int... priorities) {
        CompactBatchBuilder batch = new CompactBatchBuilder(new byte[8], "");
        for (int priority : priorities) {
            batch.add(
                    ByteBuffer.allocate(1),
                    Optional.empty(),
                    List.of(),
                    Map.of(),
                    Optional.empty(),
                    OptionalInt.of(priority));
        }
        return batch;
    }

    @Test
    void priorityChoosesTheQueueAndIsStoredUnchanged() {
        var response =
                leader.send(request(priority(0), priority(Integer.MAX_VALUE)).build());
        publish(batch(2, 1, 2, 300), batch(0, 2, 0));

        assertThat(MessageGroupPartitioner.fifoQueueCountOf(response)).isEqualTo(3);
        assertThat(stored(0)).hasSize(2).allMatch(SystemProperties::hasPriority);
        assertThat(stored(2)).extracting(SystemProperties::getPriority).containsExactly(Integer.MAX_VALUE, 2, 300);
        assertThat(stored(2).get(2).getMessageType()).isEqualTo(MessageType.PRIORITY);
    }

    @Test
    void invalidMessagesAndBatchesDoNotEnterTheLog() {
        CompactBatchBuilder mixed = builder(0);
        mixed.add(ByteBuffer.allocate(1));
        CompactBatchBuilder delayed = builder(0);
        delayed.setDueTime(now() + 1000);

        assertThat(codeOf(request(priority(-1)))).isEqualTo(Code.BAD_REQUEST);
        assertThat(codeOf(request(propertiesWithId("a")))).isEqualTo(Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
        assertThat(codeOf(request(
                        delayed("a").setPriority(1),
                        priority(1).setMessageGroup("g"),
                        priority(1).setLiteTopic("l"),
                        priority(1).setMessageType(MessageType.TRANSACTION))))
                .isEqualTo(Code.UNSUPPORTED);
        assertThat(errorOf(batch(0, 1, -1))).isEqualTo(ErrorCode.BAD_REQUEST);
        assertThat(errorOf(CompactBatches.batch(1, 0, 1, "a")))
                .isEqualTo(ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
        assertThat(errorOf(CompactBatches.sealToBytes(mixed, 1, 0, 1))).isEqualTo(ErrorCode.MESSAGE_CORRUPTED);
        assertThat(errorOf(CompactBatches.sealToBytes(delayed, 1, 0, 1))).isEqualTo(ErrorCode.UNSUPPORTED);
        assertThat(leader.raft.entries()).hasSize(1);
    }

    @Test
    void afterLevelsWereAddedARetryIsDeduplicatedAndANewBatchForTheOldLevelIsRejected() {
        publish(batch(2, 1, 9));
        leader.commit(
                new ConfigureTopic(2, "t", TestSettings.topic(Optional.empty(), Optional.empty(), OptionalInt.of(5))));

        assertThat(publish(batch(2, 1, 9))).containsExactly(new Outcome.Done<>(0L));
        assertThat(errorOf(batch(2, 2, 2, 9))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        assertThat(stored(2)).hasSize(1);
    }

    @Test
    void otherTopicsAndLowerFeatureLevelsRejectPriorities() {
        leader = leaderAt(Feature.LEVEL_SUPPORTED, TopicType.NORMAL);
        assertThat(codeOf(request(priority(1)))).isEqualTo(Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
        assertThat(errorOf(batch(1, 1, 1))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);

        leader = leaderAt(17, TopicType.NORMAL);
        assertThat(codeOf(request(priority(1)))).isEqualTo(Code.UNSUPPORTED);
        assertThat(errorOf(batch(1, 1, 1))).isEqualTo(ErrorCode.UNSUPPORTED);
    }

    @Test
    void remotingBatchIsStoredOnlyIfAllItsMessagesHaveOneLevel() {
        var senderId = UnknownFieldSet.newBuilder()
                .addField(1000, UnknownFieldSet.Field.newBuilder().addFixed64(7).build())
                .build();

        assertThat(codeOf(request(priority(2), priority(1)).setUnknownFields(senderId)))
                .isEqualTo(Code.BAD_REQUEST);
        assertThat(codeOf(request(priority(2), propertiesWithId("a")).setUnknownFields(senderId)))
                .isEqualTo(Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
        assertThat(codeOf(request(priority(3), priority(4).setQueueId(7)).setUnknownFields(senderId)))
                .isEqualTo(Code.OK);
        assertThat(stored(2)).extracting(SystemProperties::getPriority).containsExactly(3, 4);
    }
}
