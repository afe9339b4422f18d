package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpacePolicyTest extends SpaceFixture {

    private static final long BUDGET_BYTES = LIMIT_BYTES * 7 / 10;

    private SpacePolicy policy() {
        return new SpacePolicy(limits(), backlogs());
    }

    private List<Long> keptBytes() {
        Map<Integer, Long> kept = policy().bytesToKeep(Map.of());
        return topics.stream()
                .map(topic -> Objects.requireNonNull(kept.get(topic.id)))
                .toList();
    }

    private boolean isProtected(Topic topic) {
        return policy().isBacklogProtected(topic.backlog());
    }

    private List<String> topicsAtRisk(double usedRatio) {
        return TopicAtRisk.find(policy(), usedRatio).stream()
                .map(risk -> risk.topic().name()
                        + (risk.isBacklogProtected() ? " protected " : " unprotected ")
                        + risk.consequence())
                .toList();
    }

    @Test
    void topicsAreCutOnlyAsFarAsNeededAndNeverBelowTheirFloors() {
        forRandomTopics(random -> {
            SpacePolicy policy = policy();
            List<Long> kept = keptBytes();
            long floors = 0;
            for (Topic topic : topics) {
                long floor = Math.max(
                        topic.backlog().undeletableBytes(), Math.min(topic.bytes(), policy.reserveOf(topic.backlog())));
                floors += floor;
                assertThat(kept.get(topic.id - 1))
                        .isBetween(policy.retainedBytes() <= BUDGET_BYTES ? topic.bytes() : floor, topic.bytes());
            }
            assertThat(kept.stream().mapToLong(Long::longValue).sum())
                    .isBetween(
                            Math.min(policy.retainedBytes(), BUDGET_BYTES - 1000 - 2L * topics.size()),
                            Math.max(BUDGET_BYTES + 500, floors + LIMIT_BYTES / 20));
        });
    }

    @Test
    void marginTakesNothingFromATopicThatFitsItsPart() {
        Topic orders = new Topic("orders", BUDGET_BYTES / 2, 0);
        Topic flood = new Topic("flood", BUDGET_BYTES, 0);

        assertThat(policy().bytesToKeep(Map.of()))
                .isEqualTo(Map.of(orders.id, BUDGET_BYTES / 2, flood.id, BUDGET_BYTES / 2 - 500));
    }

    @Test
    void marginTakesNoUnreadMessageOfAProtectedBacklog() {
        Topic clicks = new Topic("clicks", 1000, BUDGET_BYTES - 100);

        assertThat(policy().bytesToKeep(Map.of())).isEqualTo(Map.of(clicks.id, BUDGET_BYTES - 100));
    }

    @Test
    void cutBeginsBeyondThreeQuartersAndHasAMarginOnlyForReadMessages() {
        Topic clicks = new Topic("clicks", 7500, 0);
        assertThat(keptBytes()).containsExactly(7500L);
        clicks.readBytes++;
        assertThat(keptBytes()).containsExactly(6000L);
        clicks.unreadBytes = 7500;
        assertThat(keptBytes()).containsExactly(7500L);
        clicks.unreadBytes++;
        assertThat(keptBytes()).containsExactly(BUDGET_BYTES);
    }

    @Test
    void unreadMessagesAreCutOnlyAfterAllReadOnesOutsideReserves() {
        forRandomTopics(random -> {
            List<Long> kept = keptBytes();
            if (topics.stream().anyMatch(topic -> !topic.deleted && kept.get(topic.id - 1) < topic.unreadBytes)) {
                topics.forEach(topic -> assertThat(kept.get(topic.id - 1))
                        .isLessThanOrEqualTo(
                                topic.deleted
                                        ? 0
                                        : topic.forever
                                                ? topic.bytes()
                                                : Math.max(topic.unreadBytes, topic.reserveBytes)));
            }
        });
    }

    @Test
    void largestTopicOfTheLargestNamespaceIsCutFirst() {
        var _ = List.of(new Topic("a%large", 0, 2700), new Topic("a%small", 0, 2000), new Topic("b%only", 0, 2900));

        assertThat(keptBytes()).containsExactly(2100L, 2000L, 2900L);
    }

    @Test
    void deletedTopicsKeepOnlyWhatTheOthersLeave() {
        Topic live = new Topic("live", 5600, 0);
        Topic gone = new Topic("gone", 0, 2000);
        gone.forever = true;
        gone.deleted = true;
        assertThat(keptBytes()).containsExactly(5600L, 400L);

        live.readBytes = 8000;
        assertThat(keptBytes()).containsExactly(6000L, 0L);
    }

    @Test
    void topicAboveItsShareLeavesOthersOnlyTheSpaceThatExists() {
        new Topic("ledger", 7000, 0).forever = true;
        Topic audit = new Topic("audit", 0, 0);
        audit.forever = true;

        assertThat(policy().shareBytes(audit.backlog())).isEqualTo(1000);
    }

    @Test
    void deletableTopicsKeepATwentiethBesideUndeletableOnes() {
        new Topic("ledger", 7500, 0).forever = true;
        var _ = new Topic("clicks", 900, 0);

        assertThat(keptBytes()).containsExactly(7500L, 500L);
    }

    @Test
    void storageLimitOfANamespaceCutsOnlyItsDeletableTopicsEvenWithFreeSpace() {
        storageLimits.put("a", 1000L);
        new Topic("a%ledger", 800, 0).forever = true;
        var _ = List.of(new Topic("a%clicks", 0, 500), new Topic("b%clicks", 3000, 0));

        assertThat(policy().bytesToKeep(Map.of())).isEqualTo(Map.of(1, 800L, 2, 200L, 3, 3000L));
    }

    @Test
    void backlogThatWasProtectedBeforeTheUpgradeStaysProtected() {
        forRandomTopics(random -> {
            // Before the upgrade, no topic is kept forever, and refuse topics stay within the pool.
            topics.forEach(topic -> {
                topic.forever = false;
                topic.unreadBytes = topic.refuses ? topic.unreadBytes % 50 : topic.unreadBytes;
            });
            hasHistoryFiles = false;
            List<Topic> before = topics.stream().filter(this::isProtected).toList();

            hasHistoryFiles = true;
            Map<Integer, Long> kept = policy().bytesToKeep(Map.of());

            before.forEach(topic -> assertThat(kept.get(topic.id)).isGreaterThanOrEqualTo(topic.unreadBytes));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void backlogsThatFitThePoolTogetherAreProtectedFromAnyFlood(boolean withHistoryFiles) {
        hasHistoryFiles = withHistoryFiles;
        List<Topic> quiet = List.of(new Topic("quiet", 0, 900), new Topic("tiny", 0, 100));
        IntStream.range(0, 50)
                .mapToObj(i -> new Topic("flood" + i, 0, 5000))
                .toList()
                .forEach(flood -> assertThat(isProtected(flood)).isFalse());

        assertThat(quiet).allMatch(this::isProtected);
        assertThat(policy().usedPoolBytes()).isEqualTo(POOL_BYTES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void manySmallTopicsCannotTakeTheProtectionOfAnotherNamespace(boolean withHistoryFiles) {
        hasHistoryFiles = withHistoryFiles;
        forRandomTopics(random -> {
            topics.clear();
            for (int i = random.nextInt(200); i >= 0; i--) {
                var _ = new Topic((random.nextInt(5) == 0 ? "" : "a%") + "t" + i, 100, 1 + random.nextInt(20));
            }
            Topic first = new Topic("b%first", 0, random.nextInt((int) POOL_BYTES / 3));
            Topic second = new Topic("%DLQ%b%group", 0, POOL_BYTES / 3 - first.unreadBytes);

            assertThat(List.of(first, second)).allMatch(this::isProtected);
        });
    }

    @Test
    void topicCanUseItsReserveAndTheUnreservedPartOfThePool() {
        hasHistoryFiles = false;
        Topic payments = new Topic("payments", 0, 0);
        payments.reserveBytes = 600;
        Topic other = new Topic("other", 0, 100);

        assertThat(policy().shareBytes(other.backlog())).isEqualTo(400);
        assertThat(policy().shareBytes(payments.backlog())).isEqualTo(900);
    }

    @Test
    void topicsAreReportedBeforeTheyLoseMessagesOrRejectSends() {
        Topic clicks = new Topic("clicks", 5000, 0);
        Topic ledger = new Topic("ledger", 0, 79);
        ledger.refuses = true;
        ledger.reserveBytes = 100;
        assertThat(topicsAtRisk(0.5)).isEmpty();

        clicks.readBytes = 6000;
        ledger.unreadBytes = 80;
        assertThat(topicsAtRisk(0.6))
                .containsExactly("ledger protected REJECTS_SENDS", "clicks protected SHORTENS_RETENTION");

        clicks.unreadBytes = 7000;
        assertThat(topicsAtRisk(0.8)).endsWith("clicks unprotected DELETES_UNREAD");
    }

    @Test
    void withoutHistoryFilesRisksAreReportedOnceTheLogIsHalfFull() {
        hasHistoryFiles = false;
        var _ = List.of(new Topic("payments", 0, 800), new Topic("clicks", 0, 6000), new Topic("idle", 0, 0));

        assertThat(topicsAtRisk(0.49)).isEmpty();
        assertThat(topicsAtRisk(0.5))
                .containsExactly("payments protected DELETES_UNREAD", "clicks unprotected DELETES_UNREAD");
    }

    @Test
    void poolIgnoresSmallDropsOfTheDiskCapacity() {
        AtomicLong capacity = new AtomicLong();
        var leader = new LeaderFixture(new InMemoryStateStore());
        SpaceMonitor monitor = leader.spaceMonitor((log, spare) -> capacity.get(), group -> false);

        assertThat(List.of(100_000L, 80_000L, 40_000L, 200_000L, 1L << 40))
                .map(bytes -> {
                    capacity.set(bytes);
                    var _ = monitor.limits();
                    leader.nowMillis.addAndGet(Duration.ofHours(2).toMillis());
                    return monitor.limits().poolBytes();
                })
                .containsExactly(10_000L, 10_000L, 5000L, 20_000L, 16L << 30);
    }

    @Test
    void tenThousandTopicsShareTheBudget() {
        IntStream.range(0, 10_000).forEach(i -> {
            var _ = new Topic(NAMESPACE_PREFIXES.get(i % 2) + "t" + i, 0, 1000);
        });

        var policy = new SpacePolicy(new StorageLimits(10_000_000, 0, limits().namespaces(), true), backlogs());

        assertThat(policy.bytesToKeep(Map.of()).values()).containsOnly(700L);
    }

    @Test
    void tracesChangeNothingForOtherTopics() {
        storageLimits.put("a", 3000L);
        forRandomTopics(random -> {
            var without = new SpacePolicy(limits(), backlogs());
            NAMESPACE_PREFIXES.forEach(
                    prefix -> new Topic(prefix + ResourceNames.TRACE_TOPIC, random.nextInt(9000), 0));
            var with = new SpacePolicy(limits(), backlogs());

            assertThat(with.bytesToKeep(Map.of())).containsAllEntriesOf(without.bytesToKeep(Map.of()));
            assertThat(TopicAtRisk.find(with, 0.8))
                    .map(TopicAtRisk::topic)
                    .isEqualTo(TopicAtRisk.find(without, 0.8).stream()
                            .map(TopicAtRisk::topic)
                            .toList());
        });
    }
}
