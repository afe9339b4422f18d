package io.argosy.broker.leader.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.TopicType;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Batches that the Argosy client would not send to a compacted topic, in requests whose batches share a log entry. */
final class CompactedTopicBatchesTest extends SendFixture {

    CompactedTopicBatchesTest() {
        super(TopicType.NORMAL);
        leader.commit(new ConfigureTopic(
                now(),
                "t",
                TestSettings.topic(Optional.empty(), Optional.empty(), OptionalInt.empty())
                        .withCompaction(BrokerFixtures.cleanupPolicy(CleanupPolicy.COMPACT))));
    }

    /** Returns a batch of a valid message, followed by the given one. */
    private static byte[] batchEndingWith(int bodyBytes, List<String> keys, Map<String, String> properties) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "there");
        builder.add(ByteBuffer.allocate(1), Optional.empty(), List.of("first"), Map.of());
        builder.add(ByteBuffer.allocate(bodyBytes), Optional.empty(), keys, properties);
        return CompactBatches.sealToBytes(builder, 1, 0, 1);
    }

    @Test
    void eachMessageNeedsAKeyAndNoTimeToLive() {
        assertThat(errorOf(CompactBatches.batch(1, 0, 1, "a"))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_KEY);
        assertThat(errorOf(batchEndingWith(1, List.of(), Map.of()))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_KEY);
        assertThat(errorOf(batchEndingWith(1, List.of("k"), Map.of("ARGOSY_TTL_MS", "5"))))
                .isEqualTo(ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
        assertThat(stored(0)).isEmpty();
    }

    @Test
    void fullTopicAcceptsOnlyBatchesOfTombstones() {
        leader.fillCompactedTopic("t");
        assertThat(errorOf(batchEndingWith(0, List.of("k"), Map.of("kafka.null", "true"))))
                .isEqualTo(ErrorCode.TOO_MANY_REQUESTS);
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "there");
        builder.add(ByteBuffer.allocate(0), Optional.empty(), List.of("k"), Map.of("kafka.null", "true"));
        publish(CompactBatches.sealToBytes(builder, 1, 0, 2));
        assertThat(stored(0)).hasSize(1);
    }

    @Test
    void onlyATombstoneMayHaveAnEmptyBody() {
        assertThat(errorOf(batchEndingWith(0, List.of(), Map.of()))).isEqualTo(ErrorCode.MESSAGE_BODY_EMPTY);
        assertThat(errorOf(batchEndingWith(0, List.of("k"), Map.of("kafka.null", "false"))))
                .isEqualTo(ErrorCode.MESSAGE_BODY_EMPTY);

        publish(batchEndingWith(0, List.of("k"), Map.of("kafka.null", "true")));

        assertThat(stored(0)).hasSize(2);
    }
}
