package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.testing.LongRun;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Only a lasting shortage on a majority of the voters deletes messages. */
class StorageLimitTest extends HistoryFixture {

    private static final long HALF = LIMIT_BYTES / 2;

    private long diskBytes = LIMIT_BYTES;
    private final LogSizeLimit maxBytes = new LogSizeLimit(0, (used, spare) -> diskBytes);
    private final Map<ReplicaId, ByteBuffer> reports = new HashMap<>();
    private int ledger;

    @BeforeEach
    void storeLedger() {
        startRetention();
        ledger = createTopic("ledger", 1, THREE_DAYS);
        store(ledger, 250);
    }

    private void startRetention() {
        retention = leader.retention(maxBytes, LIMIT_BYTES / 32, group -> false, beforeDeletion, leader.clock);
    }

    private void setVoters(int count) {
        leader.raft.setMembers(new Membership(
                new UUID(1, 1),
                IntStream.rangeClosed(1, count)
                        .mapToObj(id -> new RaftMember(new ReplicaId(id), new UUID(2, id)))
                        .toList()));
        leader.raft.setPeerFiles((peer, name) -> Optional.ofNullable(reports.get(peer)));
    }

    private void report(int id, long currentBytes, long peakBytes) {
        reports.put(
                new ReplicaId(id),
                ByteBuffer.allocate(16).putLong(currentBytes).putLong(peakBytes).flip());
    }

    /** Reports a replica that has lowered its {@code raft.maxBytes} to half. */
    private void reportLowered(int id, boolean isInGracePeriod) {
        long bytes = isInGracePeriod ? LIMIT_BYTES : HALF;
        reports.put(
                new ReplicaId(id),
                ByteBuffer.allocate(24)
                        .putLong(bytes)
                        .putLong(HALF)
                        .putLong(bytes)
                        .flip());
    }

    private void assertLimitAfter(int minutes, long bytes) {
        settle();
        settleAfter(Duration.ofMinutes(minutes));
        assertThat(leader.state.history().storageLimitBytes()).isEqualTo(bytes);
        assertThat(startOffset(ledger) > 0).as("messages were deleted").isEqualTo(bytes == HALF);
    }

    @Test
    void fullDiskRejectsSendsWithTheCauseAndLowersTheLimitAfterAnHour() {
        assertLimitAfter(120, LIMIT_BYTES);
        diskBytes = HALF;

        assertLimitAfter(58, LIMIT_BYTES);
        assertThat(retention.gate().rejectionReason().orElseThrow()).contains("disk full", "for an hour");

        assertLimitAfter(4, HALF);
        assertThat(retention.gate().rejectionReason()).isEmpty();
    }

    @Test
    void shortagesDoNotAddUpAndARestartDoesNotShortenTheHour() {
        for (int i = 0; i < 3; i++) {
            diskBytes = LIMIT_BYTES;
            assertLimitAfter(1, LIMIT_BYTES);
            diskBytes = HALF;
            assertLimitAfter(40, LIMIT_BYTES);
        }
        restart();
        startRetention();

        assertLimitAfter(10, LIMIT_BYTES);
    }

    @Test
    void lowerSettingThatCutsOnlyReadMessagesAppliesAtOnce() {
        consumeUpTo(ledger, 200);
        assertLimitAfter(120, LIMIT_BYTES);
        maxBytes.set(HALF);

        assertLimitAfter(0, HALF);
        assertThat(startOffset(ledger)).isLessThanOrEqualTo(200);
        assertThat(retention.gate().rejectionReason()).isEmpty();
        assertThat(retention.status().deferredLimitBytes()).isZero();
    }

    @Test
    void lowerSettingThatCutsUnreadMessagesAppliesAfterAnHourInWhichSendsContinue() {
        AtomicLong logLimitBytes = new AtomicLong();
        retention.setMaxBytesListener(logLimitBytes::set);
        assertLimitAfter(120, LIMIT_BYTES);
        maxBytes.set(HALF);

        assertLimitAfter(58, LIMIT_BYTES);
        send(ledger, 5);
        assertThat(logLimitBytes).hasValue(LIMIT_BYTES);
        assertThat(retention.status().deferredLimitBytes()).isEqualTo(HALF);

        assertLimitAfter(4, HALF);
        assertThat(logLimitBytes).hasValue(HALF);
        assertThat(retention.status().deferredLimitBytes()).isZero();
        assertThat(retention.gate().rejectionReason()).isEmpty();
    }

    @Test
    void lowerSettingIsReportedWhileRetentionDoesNotRun() {
        assertLimitAfter(120, LIMIT_BYTES);
        maxBytes.set(HALF);
        SpaceMonitor space = leader.spaceMonitor(maxBytes, group -> false);

        space.refreshIfDue(/* leading= */ true, 0);

        assertThat(space.deferredLimitBytes()).isEqualTo(HALF);
    }

    @Test
    void lowerSettingAtARestartGetsTheHourToo() {
        assertLimitAfter(120, LIMIT_BYTES);
        restart();
        maxBytes.set(HALF);
        startRetention();

        assertLimitAfter(58, LIMIT_BYTES);
        assertThat(retention.gate().rejectionReason()).isEmpty();
        assertLimitAfter(4, HALF);
    }

    @Test
    void raisingTheSettingWithinTheHourUndoesTheChange() {
        assertLimitAfter(120, LIMIT_BYTES);
        maxBytes.set(HALF);
        assertLimitAfter(58, LIMIT_BYTES);

        maxBytes.set(LIMIT_BYTES);

        assertLimitAfter(120, LIMIT_BYTES);
        assertThat(retention.status().deferredLimitBytes()).isZero();
    }

    @Test
    void hourEndsEarlyOnceTheMessagesAreRead() {
        assertLimitAfter(120, LIMIT_BYTES);
        maxBytes.set(HALF);
        assertLimitAfter(10, LIMIT_BYTES);

        consumeUpTo(ledger, 250);

        assertLimitAfter(0, HALF);
    }

    @Test
    void secondReductionGetsItsOwnHour() {
        assertLimitAfter(120, LIMIT_BYTES);
        maxBytes.set(HALF);
        assertLimitAfter(50, LIMIT_BYTES);
        maxBytes.set(HALF / 2);
        settle();

        settleAfter(Duration.ofMinutes(12));

        assertThat(leader.state.history().storageLimitBytes()).isEqualTo(HALF);
    }

    @Test
    void lowerSettingThatUndeletableMessagesWouldFillKeepsSendsWorkingForTheHour() {
        truncate(ledger, 0, 250);
        store(createTopic("audit", 1, FOREVER), 240);
        settle();
        maxBytes.set(HALF);

        settleAfter(Duration.ofMinutes(58));

        assertThat(retention.status().deferredLimitBytes()).isEqualTo(HALF);
        assertThat(retention.gate().rejectionReason()).isEmpty();
    }

    /** The hour is in the reports of the replicas, so it does not matter which of them leads. */
    @Test
    void newLeaderWhoseOwnHourHasEndedWaitsForThatOfTheMajority() {
        setVoters(3);
        report(2, LIMIT_BYTES, LIMIT_BYTES);
        report(3, LIMIT_BYTES, LIMIT_BYTES);
        assertLimitAfter(120, LIMIT_BYTES);
        leader.raft.setLeader(false);
        maxBytes.set(HALF);
        assertLimitAfter(120, LIMIT_BYTES);
        reportLowered(2, true);
        reportLowered(3, true);

        leader.raft.setLeader(true);
        assertLimitAfter(1, LIMIT_BYTES);
        reports.remove(new ReplicaId(3));
        assertLimitAfter(1, LIMIT_BYTES);

        reportLowered(2, false);
        assertLimitAfter(0, HALF);
    }

    @Test
    void oldReportsDoNotRaiseALimitThatWasLoweredEarly() {
        assertLimitAfter(120, LIMIT_BYTES);
        consumeUpTo(ledger, 250);
        setVoters(3);
        reportLowered(2, true);
        reportLowered(3, true);

        assertLimitAfter(0, HALF);
    }

    @Test
    void configuredLimitAboveTheDiskIsReportedAndThenLowered() {
        maxBytes.set(LIMIT_BYTES);
        diskBytes = HALF;

        assertLimitAfter(30, LIMIT_BYTES);
        assertThat(retention.status().capacity().orElseThrow().canHoldLimit()).isFalse();
        assertLimitAfter(32, HALF);
    }

    @Test
    void leaderWithTheOnlySmallDiskDeletesNothing() {
        setVoters(3);
        diskBytes = HALF;
        assertLimitAfter(120, 0);

        report(2, LIMIT_BYTES, LIMIT_BYTES);
        report(3, 2 * LIMIT_BYTES, 2 * LIMIT_BYTES);
        assertLimitAfter(120, LIMIT_BYTES);
        assertThat(retention.gate().rejectionReason()).isPresent();
        assertThat(retention.status().capacity().orElseThrow().canHoldLimit()).isFalse();

        reports.remove(new ReplicaId(3));
        assertLimitAfter(120, LIMIT_BYTES);

        setVoters(2);
        assertLimitAfter(120, LIMIT_BYTES);
    }

    @Test
    void leaderWithTheOnlyLargeDiskFollowsTheMajority() {
        setVoters(3);
        report(2, HALF, LIMIT_BYTES);
        report(3, HALF, HALF);
        assertLimitAfter(0, LIMIT_BYTES);
        assertThat(retention.gate().rejectionReason().orElseThrow()).contains("other replicas");

        report(2, HALF, HALF);
        assertLimitAfter(0, HALF);
    }

    /** Any mix of policies, deleted data and disk sizes ends below the threshold or with a named obstacle. */
    @Test
    void fullStorageYieldsProgressOrANamedObstacle() {
        Set<RetentionObstacle> seen = EnumSet.noneOf(RetentionObstacle.class);
        for (int seed = 0; seed < (LongRun.ENABLED ? 1000 : 40); seed++) {
            var random = new SplittableRandom(seed);
            leader = new LeaderFixture(new InMemoryStateStore());
            leader.raft.trimOnlyWholeSegments();
            diskBytes = HALF;
            startRetention();
            settle();
            if (random.nextInt(3) == 0) {
                leader.commit(new ConfigureBackup(now(), ConfigureBackup.Action.ENABLE, Duration.ZERO));
            }
            int topics = 1 + random.nextInt(4);
            for (int i = 0; i < topics; i++) {
                createTopic("t" + i, 1, random.nextInt(3) == 0 ? FOREVER : THREE_DAYS);
            }
            while (usedBytes() < HALF * 0.92) {
                int topicId = 1 + random.nextInt(topics);
                store(topicId, 1 + random.nextInt(15));
                long offset = random.nextLong(leader.queues.maxOffset(topicId, 0));
                switch (random.nextInt(20)) {
                    case 0 -> truncate(topicId, 0, offset);
                    case 1 -> consumeUpTo(topicId, offset);
                    case 2 -> TrimFixture.moveAndTrimWholeLog(leader);
                    default -> {}
                }
            }
            diskBytes = random.nextInt(3) == 0 ? random.nextLong(HALF / 2, HALF) : HALF;

            settle();

            seen.add(retention.status().obstacle());
            if (retention.gate().rejectionReason().isPresent()) {
                assertThat(retention.status().obstacle())
                        .as("seed %d", seed)
                        .isIn(RetentionObstacle.UNDELETABLE_MESSAGES, RetentionObstacle.DISK_SPACE);
            }
        }
        assertThat(seen)
                .contains(RetentionObstacle.NONE, RetentionObstacle.UNDELETABLE_MESSAGES, RetentionObstacle.DISK_SPACE);
    }
}
