package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.SourceTopic;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Commands do not report success while messages stay behind in RocketMQ. */
final class IncompleteMigrationTest extends MigrationFixture {

    @Test
    void verifyWarnsOfTransactionsThatRocketMqHasDiscarded() {
        String discarded = "TRANS_CHECK_MAX_TIME_TOPIC";
        a().create(topic, 1).create(discarded, 1);
        for (String sentTo : List.of(topic, "unrelated", topic)) {
            a().send(discarded, 0, message -> message.property("REAL_TOPIC", sentTo));
        }
        follower(topic).catchUp();
        cutOver();
        notes.clear();

        assertThat(verify().problems()).isEmpty();
        assertThat(notes).singleElement().asString().contains("discarded 2 transactions of topic " + topic, discarded);
    }

    @Test
    void verifyReportsABrokerThatWasDownDuringTheMigration() {
        source.clusterName = topic;
        InMemoryRocketMq.Broker absent = b();
        for (InMemoryRocketMq.Broker broker : List.of(a(), absent)) {
            broker.create(topic, 1).send(topic, 0, 2);
            broker.commit(group, topic, 0, 1);
        }
        absent.addPending(PendingItem.Kind.DEAD_LETTER, 1, topic, -1, group, "dead");
        source.brokers().remove("b");
        follow();
        cutOver();
        source.brokers().put("b", absent);

        String problem = "Argosy has none of its messages from broker b";
        assertThat(verify().problems()).singleElement().asString().contains(problem);
        absent.updateTopic(SourceTopic.of(topic, 1).sealed());
        assertThat(verify().problems()).singleElement().asString().contains(problem);
        absent.topics.remove(topic);
        assertThat(verify().problems()).isEmpty();
        assertThat(Verification.groupsWithMessagesLeft(migration(), target.state()))
                .containsExactly(group);
    }

    @Test
    void repeatedCutOverFailsAfterAReturnToRocketMq() {
        a().create(topic, 1).send(topic, 0, 1);
        follow();
        cutOver();
        a().updateTopic(SourceTopic.of(topic, 1));
        a().send(topic, 0, 2);
        notes.clear();

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("no longer sealed on broker a", "topic delete");
        assertThat(notes).isEmpty();

        site.run("topic delete --yes", topic).assertSucceeded();
        follow();
        cutOver();
        assertThat(read(topic, "g1", 0)).hasSize(3);
    }

    @Test
    void resumedCutOverEndsAndThenReportsAMissingSeal() {
        a().create(topic, 1);
        follow();
        cutOver();
        StoredCutOver stored = target.state().cutOverOf(topic).orElseThrow();
        stored.write(target, stored.record().withPhase(CutOverRecord.Phase.OPENING));
        a().updateTopic(SourceTopic.of(topic, 1));

        assertThatThrownBy(this::cutOver).hasMessageContaining("no longer sealed on broker a");
        assertThat(status().state()).isEqualTo("open");
    }

    /** A cut-over that cannot reach Argosy unseals RocketMQ, and leaves its record behind. */
    @Test
    void followAndStatusReportACutOverThatHasUnsealedRocketMqWithoutEnding() {
        a().create(topic, 1).send(topic, 0, 1);
        follow();
        StoredCutOver stored = new CutOverPlanner(migration())
                .plan(target.state(), List.of(topic), Set.of())
                .stored();
        stored.write(target, stored.record());
        a().send(topic, 0, 2);
        String remedy = "abandon --keep-copies " + topic;

        assertThatThrownBy(this::follow).hasMessageContaining(remedy);
        assertThat(status().speed().remaining()).isEqualTo(2);
        assertThat(notes).anyMatch(note -> note.contains("is not sealed in RocketMQ") && note.contains(remedy));

        Rollback.cutOversToCancel(target.state(), List.of(topic)).forEach(new Rollback(migration())::cancel);
        follow();
        assertThat(status().speed().remaining()).isZero();
    }
}
