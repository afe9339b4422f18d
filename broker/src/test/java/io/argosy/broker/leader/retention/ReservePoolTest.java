package io.argosy.broker.leader.retention;

import static io.argosy.broker.state.command.FullLogPolicy.DELETE_OLDEST;
import static io.argosy.broker.state.command.FullLogPolicy.REFUSE;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.MessagePolicy;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ReservePoolTest {

    private static final long POOL_BYTES = 1000;
    private static final long TRIM_INDEX = 100;
    private static final List<String> NAMESPACE_PREFIXES = List.of("", "a%", "b%");

    private final List<Topic> topics = new ArrayList<>();
    private final Map<String, Long> limitsByNamespace = new HashMap<>();

    /** A topic and its backlog. By default, a trim up to {@link #TRIM_INDEX} reaches the backlog. */
    private final class Topic {
        final int id = topics.size() + 1;
        final String name;
        long unreadBytes;
        long reserveBytes;
        long savedBytes;
        long oldestIndex = TRIM_INDEX;
        FullLogPolicy whenFull = DELETE_OLDEST;
        boolean hasConsumerGroup = true;
        boolean deleted;
        boolean sizeIsLowerBound;

        Topic(String name, long unreadBytes) {
            this.name = name;
            this.unreadBytes = unreadBytes;
            topics.add(this);
        }

        TopicBacklog backlog() {
            TopicView view = new TopicView(
                    name,
                    id,
                    1,
                    Duration.ofDays(3),
                    whenFull,
                    TopicType.NORMAL,
                    TopicPermission.READ_WRITE,
                    0,
                    0,
                    RetentionGracePeriod.NONE,
                    deleted ? 1 : 0,
                    reserveBytes,
                    MessagePolicy.NONE,
                    /* pinned= */ false,
                    RetentionSizeLimit.NONE);
            boolean any = unreadBytes > 0 || sizeIsLowerBound;
            return new TopicBacklog(
                    view,
                    unreadBytes,
                    unreadBytes,
                    Math.max(0, unreadBytes - savedBytes),
                    sizeIsLowerBound,
                    any ? Map.of(0, 0L) : Map.of(),
                    Optional.of("slow").filter(group -> any && hasConsumerGroup),
                    any ? oldestIndex : TopicBacklog.NOTHING_UNREAD);
        }
    }

    private ReserveAllocation allocateReserves() {
        return allocateReserves(POOL_BYTES);
    }

    private ReserveAllocation allocateReserves(long poolBytes) {
        return new ReservePool(poolBytes, new NamespaceReserves(Namespaces.of(List.of("a", "b")), limitsByNamespace))
                .allocate(topics.stream().map(Topic::backlog).toList(), id -> topics.get(id - 1).savedBytes, 0);
    }

    private static List<String> topicNames(List<TopicBacklog> backlogs) {
        return backlogs.stream().map(backlog -> backlog.topic().name()).toList();
    }

    private void forRandomTopics(Consumer<Random> check) {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            topics.clear();
            limitsByNamespace.clear();
            if (random.nextInt(4) == 0) {
                limitsByNamespace.put("a", 1L + random.nextInt(300));
            }
            for (int left = 1 + random.nextInt(20); left > 0; left--) {
                long unread = random.nextBoolean() ? 50L * random.nextInt(4) : random.nextInt(1 << random.nextInt(12));
                Topic topic = new Topic(NAMESPACE_PREFIXES.get(random.nextInt(3)) + "t" + left, unread);
                topic.reserveBytes = random.nextInt(6) == 0 ? random.nextInt(600) : 0;
                topic.whenFull = random.nextInt(4) == 0 ? REFUSE : DELETE_OLDEST;
                topic.oldestIndex = 1L + random.nextInt(2 * (int) TRIM_INDEX);
                topic.savedBytes = topic.oldestIndex < TRIM_INDEX / 2 ? unread / 2 : 0;
                topic.deleted = random.nextInt(20) == 0;
            }
            try {
                check.accept(random);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private List<String> describeTopicsAtRisk(double logUsed) {
        return TopicAtRisk.find(allocateReserves(), logUsed).stream()
                .map(risk -> risk.topic().name() + (risk.isBacklogProtectedFromTrim() ? " protected " : " unprotected ")
                        + risk.consequence() + " "
                        + risk.largestBacklog().topic().name())
                .toList();
    }

    @Test
    void riskOfLosingUnreadMessagesIsReportedOnceTheLogIsHalfFull() {
        Topic payments = new Topic("payments", 799);
        new Topic("clicks", 6 * POOL_BYTES);
        new Topic("idle", 0);
        assertThat(describeTopicsAtRisk(0.7)).containsExactly("clicks unprotected DELETES_UNREAD clicks");

        payments.unreadBytes = 800;
        assertThat(describeTopicsAtRisk(0.7)).startsWith("payments protected DELETES_UNREAD clicks");
        assertThat(describeTopicsAtRisk(0.49)).isEmpty();

        payments.unreadBytes = POOL_BYTES + 1;
        payments.whenFull = REFUSE;
        assertThat(describeTopicsAtRisk(0.5)).startsWith("payments unprotected BLOCKS_TRIM clicks");
    }

    @Test
    void rejectWhenFullTopicIsReportedAtRiskRegardlessOfLogUsage() {
        Topic ledger = new Topic("ledger", 79);
        ledger.whenFull = REFUSE;
        ledger.reserveBytes = 100;
        assertThat(describeTopicsAtRisk(0.01)).isEmpty();

        ledger.unreadBytes = 80;
        assertThat(describeTopicsAtRisk(0.01)).containsExactly("ledger protected REJECTS_SENDS ledger");
    }

    @Test
    void onlyTopicsThatRejectSendsWhenFullMayExceedThePoolSize() {
        forRandomTopics(random -> {
            ReserveAllocation allocation = allocateReserves();
            long excess = 0;
            for (Topic topic : topics) {
                if (topic.backlog().topic().rejectsWhenFull() && allocation.isBacklogProtectedFromTrim(topic.id)) {
                    excess += Math.max(
                            0, topic.unreadBytes - (topic.reserveBytes > 0 ? allocation.poolShareBytes(topic.id) : 0));
                }
            }
            long saved = allocation.planTrim(TRIM_INDEX).backlogsToSaveBeforeTrim().stream()
                    .mapToLong(TopicBacklog::unreadBytes)
                    .sum();

            assertThat(excess).isLessThanOrEqualTo(POOL_BYTES);
            assertThat(allocation.usedBytes() - excess).isLessThanOrEqualTo(POOL_BYTES);
            assertThat(saved - excess).isLessThanOrEqualTo(POOL_BYTES);
        });
    }

    @Test
    void unreadMessagesAreProtectedExactlyUpToTheTopicsShareOfThePool() {
        forRandomTopics(random -> {
            Topic topic = topics.get(random.nextInt(topics.size()));
            topic.whenFull = DELETE_OLDEST;
            topic.deleted = false;
            long share = allocateReserves().poolShareBytes(topic.id);

            for (long unread :
                    new long[] {0, random.nextInt((int) share + 1), share, share + 1, share + 1 + random.nextInt(500)
                    }) {
                topic.unreadBytes = unread;
                assertThat(allocateReserves().isBacklogProtectedFromTrim(topic.id))
                        .as("%d of %d", unread, share)
                        .isEqualTo(unread <= share);
                assertThat(allocateReserves().poolShareBytes(topic.id)).isEqualTo(share);
            }
        });
    }

    @Test
    void trimKeepsUnreadMessagesOfProtectedAndRejectWhenFullTopics() {
        forRandomTopics(random -> {
            ReserveAllocation allocation = allocateReserves();
            TrimPlan plan = allocation.planTrim(TRIM_INDEX);

            for (Topic topic : topics) {
                if (topic.unreadBytes > 0 && topic.oldestIndex <= TRIM_INDEX) {
                    if (allocation.isBacklogProtectedFromTrim(topic.id)) {
                        assertThat(topicNames(plan.backlogsToSaveBeforeTrim())).contains(topic.name);
                    }
                    if (topic.whenFull == REFUSE && !topic.deleted) {
                        assertThat(plan.keepsSavedMessages(topic.id)).isTrue();
                    }
                }
            }
        });
    }

    @Test
    void manySmallTopicsCannotTakeThePoolShareOfAnotherNamespace() {
        forRandomTopics(random -> {
            topics.clear();
            for (int i = random.nextInt(400); i >= 0; i--) {
                var unused = new Topic((random.nextInt(5) == 0 ? "" : "a%") + "t" + i, 1 + random.nextInt(10));
            }
            Topic first = new Topic("b%first", random.nextInt((int) POOL_BYTES / 3));
            Topic second = new Topic("%DLQ%b%group", POOL_BYTES / 3 - first.unreadBytes);

            assertThat(allocateReserves().isBacklogProtectedFromTrim(first.id)).isTrue();
            assertThat(allocateReserves().isBacklogProtectedFromTrim(second.id)).isTrue();
        });
    }

    @Test
    void growingBacklogNeverEvictsASmallerBacklogInTheSameNamespace() {
        forRandomTopics(random -> {
            String prefix = NAMESPACE_PREFIXES.get(random.nextInt(3));
            ReserveAllocation calm = allocateReserves();
            Topic flood = new Topic(prefix + "flood", 0);

            for (flood.unreadBytes = 1; flood.unreadBytes < 8 * POOL_BYTES; flood.unreadBytes *= 2) {
                ReserveAllocation flooded = allocateReserves();
                for (Topic topic : topics) {
                    boolean smaller = topic.name.startsWith(prefix + "t") && topic.unreadBytes <= flood.unreadBytes;
                    if (calm.isBacklogProtectedFromTrim(topic.id) && (smaller || flood.unreadBytes > POOL_BYTES)) {
                        assertThat(flooded.isBacklogProtectedFromTrim(topic.id))
                                .as("%s at %d", topic.name, flood.unreadBytes)
                                .isTrue();
                    }
                }
            }
        });
    }

    @Test
    void backlogNewerThanTheTrimIndexDoesNotEvictOtherTopicsMessages() {
        Topic quiet = new Topic("quiet", 700);
        quiet.savedBytes = 700;
        Topic burst = new Topic("burst", 500);
        burst.oldestIndex = TRIM_INDEX + 1;

        assertThat(allocateReserves().isBacklogProtectedFromTrim(quiet.id)).isFalse();
        assertThat(allocateReserves().planTrim(TRIM_INDEX).keepsSavedMessages(quiet.id))
                .isTrue();
        assertThat(topicNames(allocateReserves().planTrim(TRIM_INDEX + 1).backlogsToSaveBeforeTrim()))
                .containsExactly("burst");
    }

    @Test
    void poolSizeIgnoresSmallDropsInDiskCapacity() {
        Random random = new Random(1);
        long pool = ReservePool.poolBytesWithHysteresis(100_000, 0);

        for (int i = 0; i < 100; i++) {
            pool = ReservePool.poolBytesWithHysteresis(80_000 + random.nextInt(20_000), pool);
            assertThat(pool).isEqualTo(10_000);
        }

        assertThat(ReservePool.poolBytesWithHysteresis(40_000, pool)).isEqualTo(5_000);
        assertThat(ReservePool.poolBytesWithHysteresis(200_000, pool)).isEqualTo(20_000);
        assertThat(ReservePool.poolBytesWithHysteresis(1L << 40, pool)).isEqualTo(16L << 30);
    }

    @Test
    void topicGetsItsFullReservationAndCanAlsoUseUnreservedSpace() {
        Topic payments = new Topic("payments", 0);
        payments.reserveBytes = 600;
        Topic other = new Topic("other", 100);

        assertThat(allocateReserves().poolShareBytes(other.id)).isEqualTo(400);
        assertThat(allocateReserves().poolShareBytes(payments.id)).isEqualTo(900);
    }

    @Test
    void reservesShrinkInProportionToFitTheirNamespaceAndThePool() {
        Topic large = new Topic("a%large", 0);
        large.reserveBytes = 600;
        Topic small = new Topic("a%small", 0);
        small.reserveBytes = 200;
        topics.forEach(topic -> topic.whenFull = REFUSE);

        assertThat(allocateReserves(400).poolShareBytes(large.id)).isEqualTo(300);
        limitsByNamespace.put("a", 100L);
        assertThat(allocateReserves(400).poolShareBytes(small.id)).isEqualTo(25);
    }

    @Test
    void rejectWhenFullTopicBlocksTrimsOnlyFarAboveItsReservedSpace() {
        Topic ledger = new Topic("ledger", 2 * POOL_BYTES - 100);
        ledger.whenFull = REFUSE;
        ledger.reserveBytes = POOL_BYTES - 100;
        Topic quiet = new Topic("quiet", 100);

        assertThat(topicNames(allocateReserves().planTrim(TRIM_INDEX).backlogsToSaveBeforeTrim()))
                .containsExactly("ledger", "quiet");

        ledger.unreadBytes++;
        assertThat(topicNames(allocateReserves().planTrim(TRIM_INDEX).topicsBlockingTrim()))
                .containsExactly("ledger");
        assertThat(allocateReserves().isBacklogProtectedFromTrim(quiet.id)).isTrue();
    }

    @Test
    void topicWithoutConsumersOrReservedSpaceNeverBlocksTrims() {
        Topic ledger = new Topic("ledger", POOL_BYTES);
        ledger.whenFull = REFUSE;
        ledger.hasConsumerGroup = false;
        assertThat(topicNames(allocateReserves().planTrim(TRIM_INDEX).backlogsToSaveBeforeTrim()))
                .containsExactly("ledger");

        ledger.unreadBytes = 3 * POOL_BYTES;
        assertThat(allocateReserves().planTrim(TRIM_INDEX).topicsBlockingTrim()).isEmpty();

        ledger.reserveBytes = 1;
        assertThat(topicNames(allocateReserves().planTrim(TRIM_INDEX).topicsBlockingTrim()))
                .containsExactly("ledger");
    }

    @Test
    void backlogOfUnknownSizeIsChargedByTheBytesSavedFromRetention() {
        Topic old = new Topic("old", 0);
        old.sizeIsLowerBound = true;
        old.savedBytes = POOL_BYTES;
        assertThat(allocateReserves().isBacklogProtectedFromTrim(old.id)).isTrue();

        old.savedBytes++;
        assertThat(allocateReserves().planTrim(TRIM_INDEX).keepsSavedMessages(old.id))
                .isFalse();
    }

    @Test
    void withoutAPoolNoMessageIsSavedAndRejectWhenFullTopicsBlockTrims() {
        Topic ledger = new Topic("ledger", 1);
        ledger.whenFull = REFUSE;
        Topic other = new Topic("other", 1);

        TrimPlan plan = ReserveAllocation.withoutReservePool(List.of(ledger.backlog(), other.backlog()))
                .planTrim(TRIM_INDEX);

        assertThat(plan.backlogsToSaveBeforeTrim()).isEmpty();
        assertThat(topicNames(plan.topicsBlockingTrim())).containsExactly("ledger");
    }

    @Test
    void tenThousandTopicsShareThePool() {
        for (int i = 0; i < 10_000; i++) {
            var unused = new Topic(NAMESPACE_PREFIXES.get(i % 2) + "t" + i, 1000);
        }

        ReserveAllocation allocation = allocateReserves(5_000_000);

        assertThat(allocation.usedBytes()).isEqualTo(5_000_000);
        assertThat(topics)
                .allMatch(topic -> allocation.isBacklogProtectedFromTrim(topic.id)
                        == (allocation.poolShareBytes(topic.id) >= 1000));
    }

    @Test
    void topicBacklogLimitDependsOnReservedSpaceSpareDiskAndFairShare() {
        Topic own = new Topic("own", 700);
        Topic other = new Topic("other", 2100);
        own.whenFull = REFUSE;
        other.whenFull = REFUSE;
        other.reserveBytes = 100;
        List<TopicBacklog> backlogs = List.of(own.backlog(), other.backlog(), new Topic("deletable", 9000).backlog());
        TopicView topic = own.backlog().topic();
        ReservePool pool = new ReservePool(POOL_BYTES, NamespaceReserves.NONE);

        assertThat(pool.backlogBytesSavableFromTrim(topic, 0, backlogs, 8000)).isEqualTo(8000 - POOL_BYTES - 2000);
        assertThat(pool.backlogBytesSavableFromTrim(topic, 300, backlogs, 8000))
                .isEqualTo(300 + 8000 - POOL_BYTES - 2000);
        assertThat(pool.backlogBytesSavableFromTrim(topic, 0, backlogs, 0)).isEqualTo(POOL_BYTES * 3 / 4);
        assertThat(pool.backlogBytesSavableFromTrim(topic, 300, backlogs, 0)).isEqualTo(300);
    }
}
