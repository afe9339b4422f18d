package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A pull consumer reaches a restored broker group before a leader lookup has returned the group's new UUID. */
final class PullAfterRestoreTest extends LoopbackFixture {

    private static final QueueRef QUEUE = new QueueRef("t", "g1", 0);

    @BeforeEach
    void start() throws IOException {
        startClusterAndClient(1);
        cluster.createTopic("t", 1);
    }

    /** Reads ten messages and commits six of them. Then restores the broker group, which gets five more. */
    private void consumeThenRestoreBrokerGroup(PullConsumer consumer, boolean forcedRecovery) {
        LongStream.range(0, 10).forEach(i -> cluster.publish("t", "m" + i));
        consumer.assign(QUEUE, 0);
        assertThat(client.link().fetchGroupUuid("g1").join()).isNotEmpty();
        assertThat(pollOffsets(consumer, 10)).hasSize(10);
        consumer.commit(QUEUE, 6);
        cluster.simulateRestore(forcedRecovery);
        LongStream.range(10, 15).forEach(i -> cluster.publish("t", "m" + i));
        assertThat(consumer.endOffset(QUEUE)).isEqualTo(15);
    }

    private static List<Long> pollOffsets(PullConsumer consumer, int count) {
        List<Long> offsets = new ArrayList<>();
        await().until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(message -> offsets.add(message.queueOffset()));
            return offsets.size() >= count;
        });
        return offsets;
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void preRestorePositionIsNotUsedForReading(boolean filtered, boolean forcedRecovery) {
        Filter filter = filtered ? Filter.tags("a") : Filter.ALL;
        try (PullConsumer consumer = client.pullConsumer("g").filter(filter).build()) {
            consumeThenRestoreBrokerGroup(consumer, forcedRecovery);

            assertThat(consumer.poll(Duration.ofMillis(400))).isEmpty();
            cluster.advertiseNewGroupUuid();

            assertThat(pollOffsets(consumer, 9)).containsExactly(6L, 7L, 8L, 9L, 10L, 11L, 12L, 13L, 14L);
            consumer.commit();
            assertThat(cluster.committedOffset("g", "t", 0)).isEqualTo(15);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void preRestorePositionIsNotCommitted(boolean forcedRecovery) {
        try (PullConsumer consumer = client.pullConsumer("g").build()) {
            consumeThenRestoreBrokerGroup(consumer, forcedRecovery);

            assertThatThrownBy(consumer::commit)
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("was restored");
            cluster.advertiseNewGroupUuid();
            assertThat(client.link().fetchGroupUuid("g1").join()).isNotEmpty();
            assertThatThrownBy(() -> consumer.commit(QUEUE, 10)).hasMessageContaining("was restored");

            assertThat(cluster.committedOffset("g", "t", 0)).isEqualTo(6);
        }
    }
}
