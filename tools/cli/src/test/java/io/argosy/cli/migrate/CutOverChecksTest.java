package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.source.PendingItem.Kind;
import io.argosy.cli.migrate.source.QueueRead.Gap;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.cli.migrate.source.SystemTopics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A cut-over finds the messages that it cannot move before its point of no return. */
final class CutOverChecksTest extends MigrationFixture {

    private static long inDays(int days) {
        return site.clock().millis() + Duration.ofDays(days).toMillis();
    }

    private void followATopic() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        follow();
    }

    private void addTimer(int days, String body) {
        a().addPending(Kind.TIMER, inDays(days), topic, 0, "", body);
    }

    private static Gap gapOf(Gap.Kind kind) {
        return new Gap(kind, 7, 8, "it is unreadable", ByteString.EMPTY);
    }

    @ParameterizedTest
    @CsvSource({
        "distant, 366 days",
        "large, --max-message-bytes",
        "retry, the body is empty",
        "dead, the body is empty",
        "compressed, cannot be decompressed",
        "damaged, it is unreadable"
    })
    void pendingMessageThatCannotMoveStopsTheCutOverBeforeTheSeal(String kind, String reason) throws IOException {
        site.run("topic create --queues 1 --broker-group g1 --max-message-bytes 1KiB", topic)
                .assertSucceeded();
        followATopic();
        addTimer(1, "valid");
        switch (kind) {
            case "distant" -> addTimer(400, "distant");
            case "large" -> addTimer(2, "x".repeat(2000));
            case "retry" -> a().addPending(Kind.RETRY, inDays(1), topic, -1, group, "");
            case "dead" -> a().addPending(Kind.DEAD_LETTER, 1, topic, -1, group, "");
            case "compressed" ->
                a().addPending(
                                Kind.DELAYED,
                                1,
                                topic,
                                0,
                                "",
                                message -> message.body("plain").systemFlag(1));
            default -> a().pendingGaps.add(gapOf(Gap.Kind.DAMAGED));
        }

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("on broker a", reason, "--skip FILE");
        assertThat(a().writeCount).hasValue(0);
        assertThat(target.describe(List.of(SystemTopics.retryTopic(group), SystemTopics.deadLetterTopic(group))))
                .isEmpty();

        Path file = directory.resolve(topic + ".jsonl");
        skips = skippingTo(file);
        cutOver();
        assertThat(Files.readAllLines(file)).singleElement().asString().contains(reason);
        assertThat(site.run("timer list -o json", topic).items()).hasSize(1);
    }

    @Test
    void delayedMessageWithoutAMessageGroupStopsTheCutOverOfAFifoTopicBeforeTheSeal() {
        a().createFifo(topic, 1);
        addTimer(1, "ungrouped");
        follow();

        assertThatThrownBy(this::cutOver).hasMessageContaining("message group");
        assertThat(a().writeCount).hasValue(0);
    }

    @ParameterizedTest
    @CsvSource({"400, 1, 366 days", "1, 2500000, raft.maxBytes"})
    void timersThatAreSentJustBeforeTheSealAreCheckedToo(int days, int bytes, String reason) {
        followATopic();
        before("seal", () -> {
            addTimer(days, "x".repeat(bytes));
            addTimer(days, "x".repeat(bytes));
        });

        assertThatThrownBy(this::cutOver).hasMessageContainingAll(reason, "RocketMQ is unsealed");
    }

    @Test
    void fileForSkippedMessagesMustBeWritableBeforeTheSeal() {
        followATopic();
        addTimer(400, "distant");
        skips = skippingTo(directory.resolve("absent").resolve("skipped.jsonl"));

        assertThatThrownBy(this::cutOver).hasMessageContaining("skipped.jsonl");
        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void delayedSendThatPassesTheSealIsImported() {
        followATopic();
        before("replicasWithout", () -> addTimer(1, "late"));

        assertThat(cutOver().pendingCount()).isOne();
        assertThat(verify().problems()).isEmpty();
    }

    @Test
    void verifyReportsADelayedMessageThatWasSentToRocketMqAfterTheCutOver() {
        followATopic();
        cutOver();
        addTimer(30, "late");

        assertThat(verify().problems()).singleElement().asString().contains("pending-0", "send it again");
    }

    @Test
    void finishedCutOverAppliesARecallAfterRocketMqHasDeletedOldRecords() throws IOException {
        followATopic();
        long dueMillis = inDays(30);
        a().addPending(Kind.TIMER, dueMillis, topic, 0, "", "recalled");
        cutOver();
        a().pendingGaps.add(gapOf(Gap.Kind.DELETED));
        a().recall(dueMillis);

        cutOver();

        assertThat(site.run("timer list -o json", topic).items()).isEmpty();
        assertThat(verify().problems()).isEmpty();
        assertThat(notes).noneMatch(note -> note.contains("may have a pending message"));
    }

    /** Broker b lacks the topic, but can have retries and dead letters of its consumer group. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void brokerThatAFollowHasSeenMustRunOrBeIgnored(boolean wasDownAtFirst) {
        source.clusterName = topic;
        SourceBroker absent = b();
        if (wasDownAtFirst) {
            source.brokers().remove("b");
            followATopic();
            source.brokers().put("b", absent);
        }
        followATopic();
        source.brokers().remove("b");
        follow();

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("do not list broker b", "--ignore-broker b");
        assertThat(a().writeCount).hasValue(0);

        ignoredBrokers = Set.of("b");
        cutOver();
        assertThat(notes).anyMatch(note -> note.contains("RocketMQ's name servers list 1 broker: a."));
    }

    @Test
    void brokerThatReturnsAfterThePlanIsNotLeftBehind() {
        source.clusterName = topic;
        InMemoryRocketMq.Broker absent = b();
        absent.addPending(Kind.DEAD_LETTER, 1, topic, -1, group, "dead");
        source.brokers().remove("b");
        followATopic();
        before("replicasWithout", () -> source.brokers().put("b", absent));

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("broker b", "RocketMQ is unsealed");
        assertThat(cutOver().pendingCount()).isOne();
    }

    /** A cut-over that cannot reach Argosy leaves this state, in which RocketMQ's applications can continue for days. */
    private void leaveTheRecordOfAnUnsealedCutOver() {
        StoredCutOver stored = new CutOverPlanner(migration())
                .plan(target.state(), List.of(topic), Set.of())
                .stored();
        stored.write(target, stored.record());
    }

    @Test
    void resumedCutOverUsesThePresentSettingsOfAnUnsealedTopic() {
        followATopic();
        leaveTheRecordOfAnUnsealedCutOver();
        var writeOnly = new SourceTopic(topic, SourceTopic.Kind.USER, 1, 1, 2, "SINGLE_TAG", 0, false, Map.of());
        a().create(SystemTopics.retryTopic(group), 1).updateTopic(writeOnly);

        assertThatThrownBy(this::cutOver).hasMessageContaining("in RocketMQ it has write");

        site.run("topic alter --permission write", topic).assertSucceeded();
        cutOver();
        assertThat(a().topics.values()).allMatch(SourceTopic::isSealed);
    }

    @Test
    void resumedCutOverRejectsAConsumerGroupThatHasBegunToReadAnotherTopic() {
        followATopic();
        leaveTheRecordOfAnUnsealedCutOver();
        String other = "z-" + topic;
        a().create(other, 1).commit(group, other, 0, 0);

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("topic " + other, "abandon --keep-copies");
    }

    @Test
    void resumedCutOverRejectsANewReaderOfItsDeadLetters() {
        followATopic();
        leaveTheRecordOfAnUnsealedCutOver();
        a().commit("repair", SystemTopics.deadLetterTopic(group), 0, 0);

        assertThatThrownBy(this::cutOver).hasMessageContaining("--ignore-group repair");
    }

    @Test
    void resumedCutOverDoesNotMoveAnIgnoredConsumerGroup() {
        followATopic();
        leaveTheRecordOfAnUnsealedCutOver();

        assertThatThrownBy(() -> cutOver(group)).hasMessageContainingAll(group, "abandon --keep-copies");
    }
}
