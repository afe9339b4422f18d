package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.cli.migrate.source.PendingItem.Kind;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.cli.migrate.source.SystemTopics;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers that RocketMQ's brokers do not list, and consumers whose offsets cannot be copied. */
final class CutOverConsumersTest extends MigrationFixture {

    private void followAReadTopic() {
        a().create(topic, 2).send(topic, 1, 2);
        a().commit(group, topic, 1, 1);
        follow();
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void consumerBehindAProxyStopsTheCutOverBeforeTheSeal(int queueId) {
        followAReadTopic();
        a().waitingPops.add(Map.entry(group, new SourceQueue(topic, queueId)));

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("consumer group " + group, "gRPC or POP");
        assertThat(a().writeCount).hasValue(0);

        a().waitingPops.clear();
        assertThat(cutOver().record().groups()).containsExactly(group);
    }

    @Test
    void consumerBehindAProxyThatRunsOutOfMessagesAtTheSealFailsTheProof() {
        followAReadTopic();
        source.beforeRequest = request -> {
            if (request.equals("seal")) {
                a().waitingPops.add(Map.entry(group, new SourceQueue(topic, -1)));
            }
        };

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("gRPC or POP", "RocketMQ is unsealed");
    }

    @Test
    void consumerWhoseOffsetRisesAfterThePlanStopsTheCutOverBeforeTheSeal() {
        followAReadTopic();
        var cutOver = new CutOver(migration(), Duration.ofMillis(1), Duration.ZERO, Set.of());

        assertThatThrownBy(() -> cutOver.run(List.of(topic), Set.of(), _ -> a().commit(group, topic, 1, 2)))
                .hasMessageContaining("consumer group " + group + " is still reading");
        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void readerOfDeadLettersBehindAProxyStopsTheCutOverBeforeTheSeal() {
        String reader = topic + "-repair";
        String deadLetters = SystemTopics.deadLetterTopic(group);
        a().commit(reader, deadLetters, 0, 1);
        followAReadTopic();
        var cutOver = new CutOver(migration(), Duration.ofMillis(1), Duration.ZERO, Set.of());

        assertThatThrownBy(() -> cutOver.run(List.of(topic), Set.of(), _ -> a().commit(reader, deadLetters, 0, 2)))
                .hasMessageContaining("consumer group " + reader + " is still reading");
        a().waitingPops.add(Map.entry(reader, new SourceQueue(deadLetters, -1)));
        assertThatThrownBy(this::cutOver).hasMessageContainingAll("consumer group " + reader, "gRPC or POP");
        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void brokerGroupThatHasTheNameOfItsSecondBrokerIsRejected() {
        source = new InMemoryRocketMq(site.clock(), "a", "g1");
        mapping = mappingOf("a,g1=g1");
        a().create(topic, 1);
        source.broker("g1").create(topic, 1);

        assertThatThrownBy(this::follow).hasMessageContainingAll("broadcasting consumers of topic " + topic, "--map");
    }

    @Test
    void readerOfDeadLettersCountsOnABrokerWhereItHasNoOffset() {
        String reader = topic + "-repair";
        String deadLetters = SystemTopics.deadLetterTopic(group);
        a().commit(reader, deadLetters, 0, 1);
        a().commit("ignored", deadLetters, 0, 1);
        followAReadTopic();

        cutOver("ignored");

        assertThat(b().deadLetterReaders).containsEntry(deadLetters, Set.of(reader));
    }

    @Test
    void readerOfDeadLettersThatStartsAtTheLatestMessageGetsTheImportedOnes() {
        String reader = topic + "-repair";
        String deadLetters = SystemTopics.deadLetterTopic(group);
        site.run("group create --from latest", reader).assertSucceeded();
        a().commit(reader, deadLetters, 0, 7);
        a().addPending(Kind.DEAD_LETTER, site.clock().millis(), topic, -1, group, "unrepaired");
        followAReadTopic();

        cutOver();

        awaitEndOffset(deadLetters, "g1", 0, 1);
        assertThat(site.run("consume --count 1 --idle 30s --group", reader, deadLetters)
                        .out())
                .contains("unrepaired");
    }

    @Test
    void readerOfDeadLettersKeepsTheOffsetThatItHasInArgosy() {
        String reader = topic + "-repair";
        String deadLetters = SystemTopics.deadLetterTopic(group);
        a().addPending(Kind.DEAD_LETTER, site.clock().millis(), topic, -1, group, "repaired");
        followAReadTopic();
        cutOver();
        assertThat(site.run("consume --count 1 --idle 30s --group", reader, deadLetters)
                        .out())
                .contains("repaired");
        TargetTopic queue = target.find("g1", deadLetters).orElseThrow();

        assertThat(target.setConsumerOffsets(queue, reader, Map.of(0, 0L))).containsEntry(0, 1L);
    }
}
