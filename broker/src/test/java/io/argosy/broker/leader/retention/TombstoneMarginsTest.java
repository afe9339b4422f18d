package io.argosy.broker.leader.retention;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.SendMessageRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Sends through the real gate to a compacted topic that is full of current values. */
final class TombstoneMarginsTest extends HistoryFixture {
    private static final int KEY_BYTES = 500;

    private StorageLimits limits = limits(LIMIT_BYTES / 4);
    private final TopicSpaceGate gate = new TopicSpaceGate(
            leader.state,
            new TopicBacklogs(leader.state, group -> false, leader.clock, () -> 0),
            () -> limits,
            retention.gate(),
            new ManualTimers(),
            () -> true);
    private int messageCount;
    private String lastError = "";

    private static StorageLimits limits(long bytes) {
        return new StorageLimits(bytes, bytes / 10, NamespaceReserves.NONE, true);
    }

    private int fill(long reserveBytes) {
        leader.machine.onApplied(gate::onApplied);
        leader.gate = gate;
        ReservedTopics.create(leader, "t", FullLogPolicy.REFUSE, reserveBytes);
        leader.commit(new ConfigureTopic(
                now(),
                "t",
                TestSettings.topic(Optional.empty(), Optional.empty(), OptionalInt.empty())
                        .withCompaction(CompactionPolicy.of(
                                CleanupPolicy.COMPACT, Duration.ofDays(1).toMillis(), 0, 1, 0.5))));
        int keys = send(0, 1000, "v".repeat(MESSAGE_BYTES));
        compactAfter(Duration.ofHours(2));
        keys += send(keys, 1000, "v".repeat(MESSAGE_BYTES));
        assertThat(gate.fullTopics()).hasSize(1);
        return keys;
    }

    /** Returns how many keys were accepted. An empty value is a tombstone; the property does not make another value one. */
    private int send(int firstKey, int endKey, String value) {
        for (int key = firstKey; key < endKey; key++) {
            var message = textMessage(
                            "t", propertiesWithId("M" + ++messageCount).addKeys(key + "k".repeat(KEY_BYTES)), value)
                    .putUserProperties("kafka.null", "true");
            var status = leader.send(
                            SendMessageRequest.newBuilder().addMessages(message).build())
                    .getStatus();
            if (status.getCode() != Code.OK) {
                assertThat(status.getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
                lastError = status.getMessage();
                return key - firstKey;
            }
        }
        return endKey - firstKey;
    }

    private void compactAfter(Duration time) {
        settleAfter(time);
        gate.recheckBlockedTopics();
    }

    @Test
    void errorAdvisesTombstonesAndNoTruncation() {
        fill(0);
        assertThat(lastError).contains("tombstones").doesNotContain("truncate", "dirty");
    }

    @Test
    void fullReserveAcceptsTombstones() {
        fill(20_000);
        assertThat(lastError).contains("reserve");
        assertThat(send(0, 3, "")).isEqualTo(3);
    }

    @Test
    void fullStorageAcceptsTombstonesUpToTheSpaceForJobs() {
        fill(0);
        long bytes = 100 << 20;
        var capacity = new StorageCapacity(bytes, true, bytes, bytes, bytes);

        retention.gate().onLogMeasured(92 << 20, capacity);
        assertThat(send(0, 3, "")).isEqualTo(3);
        assertThat(send(0, 1, "v")).isZero();
        assertThat(lastError).contains("log full");

        retention.gate().onLogMeasured(96 << 20, capacity);
        assertThat(send(3, 4, "")).isZero();
    }

    @Test
    void topicFarAboveItsShareShrinksWhileItsTombstonesAreRetained() {
        int keys = fill(0);
        limits = limits(LIMIT_BYTES / 16);
        gate.recheckBlockedTopics();
        int deleted = send(0, keys, "");
        assertThat(deleted).isBetween(10, 20);
        compactAfter(Duration.ofMinutes(1));
        assertThat(send(0, 1, "v")).isZero();
        assertThat(send(deleted, keys, "")).isEqualTo(keys - deleted);
        compactAfter(Duration.ofMinutes(1));
        assertThat(send(0, 1, "v")).isOne();
    }

    @Test
    void tombstonesOfUnknownKeysFillTheMarginUntilTheyExpire() {
        fill(0);
        assertThat(send(1000, 2000, "")).isBetween(10, 20);
        assertThat(lastError).contains("margin", "--delete-retention");
        compactAfter(Duration.ofHours(1));
        assertThat(send(2000, 3000, "")).isLessThan(3);
        compactAfter(Duration.ofDays(1));
        assertThat(send(3000, 4000, "")).isBetween(10, 20);
    }

    @Test
    void valuesThatWereAlreadyAcceptedDoNotFillTheMarginPermanently() {
        fill(0);
        assertThat(send(0, 1, "")).isOne();
        store(1, 10);
        assertThat(send(1, 2, "")).isZero();
        compactAfter(Duration.ofMinutes(1));
        compactAfter(Duration.ofDays(1));
        assertThat(send(1, 2, "")).isOne();
    }

    @Test
    void marginsOfManySmallTopicsShareAHundredthOfTheLimit() {
        var margins = new TombstoneMargins(leader.queues);
        assertThat(margins.admits(1, 100, 1_000_000, 100)).isTrue();
        assertThat(margins.admits(1, 200, 1_000_000, 100)).isTrue();
        assertThat(margins.admits(1, 201, 1_000_000, 100)).isFalse();
        assertThat(margins.admits(2, 201, 1_000_000, 100)).isTrue();
    }
}
