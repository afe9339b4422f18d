package io.argosy.broker.leader.quota;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CreationQuotaCounterTest {

    private final CreationQuotaCounter counter = new CreationQuotaCounter();
    private final Set<String> existingNames = new HashSet<>();
    private int listCallCount;

    private boolean reserve(String name, long nowNanos) {
        return counter.reserve(
                name,
                2,
                () -> {
                    listCallCount++;
                    return Set.copyOf(existingNames);
                },
                nowNanos);
    }

    @Test
    void inFlightCreationsCountTowardTheQuotaWithoutRelistingResources() {
        assertThat(reserve("a", 0)).isTrue();
        assertThat(reserve("b", 1)).isTrue();

        assertThat(reserve("c", 2)).isFalse();
        assertThat(reserve("a", 3)).isTrue();
        assertThat(listCallCount).isEqualTo(1);
    }

    @Test
    void nameStaysReservedUntilAllOfItsRequestsAreCanceled() {
        assertThat(reserve("a", 0)).isTrue();
        assertThat(reserve("a", 0)).isTrue();
        assertThat(reserve("b", 0)).isTrue();

        counter.cancel("a");
        assertThat(reserve("c", CreationQuotaCounter.RECOUNT_NANOS)).isFalse();
        counter.cancel("a");
        assertThat(reserve("c", CreationQuotaCounter.RECOUNT_NANOS)).isTrue();
    }

    @Test
    void createdResourceCountsOnceAndItsDeletionFreesQuota() {
        assertThat(reserve("a", 0)).isTrue();
        existingNames.add("a");

        assertThat(reserve("b", CreationQuotaCounter.RECOUNT_NANOS)).isTrue();
        assertThat(reserve("c", CreationQuotaCounter.RECOUNT_NANOS)).isFalse();
        existingNames.remove("a");
        assertThat(reserve("c", 2 * CreationQuotaCounter.RECOUNT_NANOS)).isTrue();
    }

    @Test
    void releasingAResourceOrReservationFreesQuotaImmediately() {
        existingNames.add("listed");
        assertThat(reserve("reserved", 0)).isTrue();

        existingNames.clear();
        counter.release("listed");
        counter.release("reserved");

        assertThat(reserve("a", 1)).isTrue();
        assertThat(reserve("b", 2)).isTrue();
        assertThat(reserve("c", 3)).isFalse();
    }

    @Test
    void quotaReservationExpiresUnlessRenewed() {
        assertThat(reserve("failed", 0)).isTrue();
        assertThat(reserve("in use", 0)).isTrue();
        assertThat(reserve("in use", 1)).isTrue();

        assertThat(reserve("c", CreationQuotaCounter.RESERVATION_NANOS)).isTrue();
        assertThat(reserve("d", CreationQuotaCounter.RESERVATION_NANOS)).isFalse();
    }

    @Test
    void resourceGrowthIsNotChargedTwiceAfterARecount() {
        long later = CreationQuotaCounter.RECOUNT_NANOS;

        assertThat(counter.reserve("a", 2, 4, 10, () -> Map.of("a", 2L), 0)).isTrue();
        assertThat(counter.reserve("a", 4, 8, 10, () -> Map.of("a", 4L), 1)).isTrue();
        assertThat(counter.reserve("b", 0, 3, 10, () -> Map.of("a", 4L), 2)).isFalse();
        assertThat(counter.reserve("b", 0, 3, 10, () -> Map.of("a", 4L), later)).isFalse();
        assertThat(counter.reserve("b", 0, 2, 10, () -> Map.of("a", 4L), later)).isTrue();
    }
}
