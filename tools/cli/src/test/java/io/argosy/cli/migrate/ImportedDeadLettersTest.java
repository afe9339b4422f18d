package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.migrate.source.PendingItem.Kind;
import io.argosy.cli.migrate.source.SystemTopics;
import io.argosy.client.QueueRef;
import io.argosy.server.remoting.RemotingProperties;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The redrive of the dead letters and unacknowledged POP messages that a cut-over has imported. */
final class ImportedDeadLettersTest extends MigrationFixture {

    private void addPending(Kind kind, String origin, String body) {
        a().addPending(kind, site.clock().millis(), origin, -1, group, body);
    }

    private void awaitDeadLetters(String brokerGroup, int count) {
        awaitEndOffset(SystemTopics.deadLetterTopic(group), brokerGroup, 0, count);
    }

    private List<String> redriven(String name, String brokerGroup, int queueId) {
        return bodiesOf(read(site, new QueueRef(name, brokerGroup, queueId), group));
    }

    @Test
    void unacknowledgedMessagesAreRedrivenWithoutTheDeadLetters() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        addPending(Kind.POP_UNACKNOWLEDGED, topic, "received");
        addPending(Kind.POP_RETRY, topic, "retried");
        addPending(Kind.DEAD_LETTER, topic, "dead");
        follow();
        cutOver();
        awaitDeadLetters("g1", 3);

        String condition = "DLQ_REASON = 'unacknowledged in RocketMQ'";
        site.run("dlq redrive --only-this-group --where", condition, group).assertSucceeded();

        assertThat(bodies(SystemTopics.deadLetterTopic(group), "g1", 0)).hasSize(3);
        assertThat(site.run("consume --until-end --group", group, topic).out())
                .contains("received", "retried")
                .doesNotContain("dead");
        assertThat(notes)
                .anyMatch(note -> note.contains("2 unacknowledged messages")
                        && note.endsWith(
                                "argosy dlq redrive --only-this-group --where \"" + condition + "\" " + group));
    }

    @Test
    void plainRedriveReachesNoOtherConsumerGroup() {
        String other = topic + "-audit";
        a().create(topic, 1).commit(group, topic, 0, 0);
        a().commit(other, topic, 0, 0);
        addPending(Kind.POP_UNACKNOWLEDGED, topic, "received");
        addPending(Kind.DEAD_LETTER, topic, "dead");
        follow();
        cutOver();
        awaitDeadLetters("g1", 2);

        String summary = site.run("dlq redrive", group).assertSucceeded().out();
        site.run("produce -m last", topic).assertSucceeded();

        site.run("consume --count 1 --group", other, topic).assertOutContains("last");
        assertThat(site.run("consume --count 3 --group", group, topic).out()).contains("received", "dead", "last");
        assertThat(summary).doesNotContain(other);
    }

    @Test
    void deadLetterIsStoredInTheBrokerGroupOfItsTopic() {
        String other = "z-" + topic;
        a().create(topic, 1).commit(group, topic, 0, 0);
        a().create(other, 1).commit(group, other, 0, 0);
        addPending(Kind.DEAD_LETTER, topic, "first");
        addPending(Kind.POP_RETRY, other, "retried");
        addPending(Kind.DEAD_LETTER, other, "dead");
        follower(topic).catchUp();
        mapping = mappingOf("a=g2");
        follower(other).catchUp();
        cutOver();
        awaitDeadLetters("g1", 1);
        awaitDeadLetters("g2", 2);

        site.run("dlq redrive", group).assertSucceeded();

        assertThat(redriven(topic, "g1", 0)).containsExactly("first");
        assertThat(redriven(other, "g2", 0)).containsExactly("retried", "dead");
        site.run("topic delete --permanent --yes", other).assertSucceeded();
        assertThat(verify().problems()).isEmpty();
    }

    @Test
    void deletedDeadLettersAndRetriesAreNotImportedAgain() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        addPending(Kind.DEAD_LETTER, topic, "dead");
        addPending(Kind.RETRY, topic, "retried");
        follow();
        cutOver();
        List<String> deleted = List.of(SystemTopics.deadLetterTopic(group), SystemTopics.retryTopic(group));

        site.run("topic delete --yes", deleted.get(0)).assertSucceeded();
        site.run("group delete --yes", group).assertSucceeded();

        assertThat(verify().problems()).isEmpty();
        assertThat(deleted)
                .allSatisfy(name -> assertThat(notes).anyMatch(note -> note.startsWith("warning: topic " + name)));
        cutOver();
        assertThat(target.describe(deleted)).isEmpty();
    }

    @Test
    void secondMigrationImportsOnlyTheDeadLettersThatArgosyLacks() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        a().addPending(
                        Kind.DEAD_LETTER,
                        2,
                        topic,
                        -1,
                        group,
                        message -> message.id("same").body("first"));
        follow();
        cutOver();
        awaitDeadLetters("g1", 1);
        a().create(topic, 1);
        a().addPending(
                        Kind.DEAD_LETTER,
                        1,
                        topic,
                        -1,
                        group,
                        message -> message.id("same").body("older"));
        a().addPending(Kind.DEAD_LETTER, 3, topic, -1, group, "newer");
        site.run("topic delete --yes", topic).assertSucceeded();

        follow();
        cutOver();

        assertThat(verify().problems()).isEmpty();
        String deadLetters = SystemTopics.deadLetterTopic(group);
        await().until(() -> bodies(deadLetters, "g1", 0).contains("newer"));
        assertThat(bodies(deadLetters, "g1", 0)).containsExactly("first", "older", "newer");
    }

    @Test
    void deadLetterOfAFifoTopicReturnsToItsMessageGroup() {
        a().createFifo(topic, 4).commit(group, topic, 0, 0);
        List<String> keys = List.of("ann", "bob", "cid", "dan");
        keys.forEach(key -> a().addPending(
                        Kind.DEAD_LETTER,
                        site.clock().millis(),
                        topic,
                        -1,
                        group,
                        message -> message.body(key + "-old").property(RemotingProperties.ORDER_KEY, key)));
        follow();
        cutOver();
        awaitDeadLetters("g1", keys.size());

        site.run("dlq redrive", group).assertSucceeded();
        keys.forEach(key -> site.run("produce --message-group", key, "-m", key + "-new", topic)
                .assertSucceeded());

        List<List<String>> queues = IntStream.range(0, 4)
                .mapToObj(queueId -> redriven(topic, "g1", queueId))
                .toList();
        for (String key : keys) {
            assertThat(queues).anySatisfy(queue -> assertThat(queue).containsSubsequence(key + "-old", key + "-new"));
        }
        assertThat(site.run("consume --until-end -o jsonl --group", group, topic)
                        .out()
                        .lines())
                .hasSize(2 * keys.size())
                .allMatch(line -> line.contains("\"messageGroup\""));
    }

    /** An orderly consumer removes its namespace from the topic that it records in a dead letter. */
    @Test
    void deadLetterWithoutItsNamespaceReturnsToTheTopicOfThatNamespace() {
        String unrelated = topic;
        site.run("topic create --queues 1 --broker-group g1", unrelated).assertSucceeded();
        topic = "shop%" + topic;
        group = "shop%" + group;
        a().create(topic, 1).commit(group, topic, 0, 0);
        addPending(Kind.DEAD_LETTER, unrelated, "orderly");
        addPending(Kind.DEAD_LETTER, topic, "concurrent");
        follow();
        cutOver();
        awaitDeadLetters("g1", 2);

        site.run("dlq redrive", group).assertSucceeded();

        assertThat(redriven(topic, "g1", 0)).containsExactly("orderly", "concurrent");
        assertThat(redriven(unrelated, "g1", 0)).isEmpty();
    }

    /** A forwarded message keeps the topic in which it has failed before. */
    @Test
    void deadLetterThatNamesAnUnrelatedTopicReturnsToTheRetryTopic() {
        String unrelated = "other-" + topic;
        site.run("topic create --queues 1 --broker-group g1", unrelated).assertSucceeded();
        site.run("topic create --queues 1 --broker-group g1", SystemTopics.retryTopic(group))
                .assertSucceeded();
        a().create(topic, 1).commit(group, topic, 0, 0);
        addPending(Kind.DEAD_LETTER, unrelated, "forwarded");
        follow();
        cutOver();
        awaitDeadLetters("g1", 1);

        site.run("dlq redrive", group).assertSucceeded();

        assertThat(redriven(SystemTopics.retryTopic(group), "g1", 0)).containsExactly("forwarded");
        assertThat(redriven(unrelated, "g1", 0)).isEmpty();
    }

    @Test
    void historyOfADeadLetterShowsNeitherADelayNorATransaction() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        List<Kind> kinds = List.of(Kind.POP_UNACKNOWLEDGED, Kind.DEAD_LETTER);
        kinds.forEach(kind ->
                a().addPending(kind, site.clock().millis(), topic, -1, group, message -> message.id(topic + kind)));
        follow();
        cutOver();
        awaitDeadLetters("g1", 2);

        for (Kind kind : kinds) {
            assertThat(site.run("message explain", topic + kind)
                            .assertSucceeded()
                            .out())
                    .contains("stored in " + SystemTopics.deadLetterTopic(group))
                    .doesNotContain("transaction", "scheduled");
        }
    }
}
