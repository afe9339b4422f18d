package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.migrate.source.PendingItem.Kind;
import io.argosy.server.remoting.RemotingProperties;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Argosy and RocketMQ's producers choose different queues for a message group. */
final class FifoMigrationTest extends MigrationFixture {

    private static final int QUEUE_COUNT = 4;

    @Test
    void delayedMessagesPrecedeTheLaterMessagesOfTheirMessageGroup() {
        // Queues that are added later take no message groups.
        site.run("topic create --type fifo --queues 3 --broker-group g1", topic).assertSucceeded();
        a().createFifo(topic, QUEUE_COUNT);
        List<String> keys = List.of("ann", "bob", "cid", "dan", "eve");
        for (String suffix : List.of("-1", "-2")) {
            keys.forEach(key -> a().addPending(
                            Kind.TIMER,
                            site.clock().millis(),
                            topic,
                            QUEUE_COUNT - 1,
                            "",
                            message -> message.body(key + suffix).property(RemotingProperties.ORDER_KEY, key)));
        }
        follow();
        cutOver();
        await().until(() -> storedCount() == 2L * keys.size());

        keys.forEach(key -> site.run("produce --message-group", key, "-m", key + "-3", topic)
                .assertSucceeded());
        cutOver();

        List<List<String>> queues = IntStream.range(0, QUEUE_COUNT)
                .mapToObj(queueId -> bodies(topic, "g1", queueId))
                .toList();
        for (String key : keys) {
            assertThat(queues)
                    .anySatisfy(queue -> assertThat(queue).containsSubsequence(key + "-1", key + "-2", key + "-3"));
        }
        assertThat(storedCount()).isEqualTo(3L * keys.size());
        assertThat(verify().problems()).isEmpty();
    }

    private long storedCount() {
        return part("g1").state().getEndOffsetsList().stream()
                .mapToLong(Long::longValue)
                .sum();
    }
}
