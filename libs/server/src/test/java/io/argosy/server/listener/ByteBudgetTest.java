package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.listener.ByteBudget.PendingReservation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ByteBudgetTest {

    private static final int SMALL_BYTES = ByteBudget.SMALL_RESERVATION_BYTES_MAX;
    private static final int LARGE_BYTES = SMALL_BYTES + 1;

    @Test
    void quarterOfTheBudgetIsReservedForSmallRequests() {
        ByteBudget budget = new ByteBudget(8 * LARGE_BYTES, 10);

        int large = 0;
        while (budget.tryReserve(LARGE_BYTES)) {
            large++;
        }
        int small = 0;
        while (budget.tryReserve(SMALL_BYTES)) {
            small++;
        }

        assertThat(large).isEqualTo(6);
        assertThat(small).isEqualTo(2);
        assertThat(budget.usedBytes()).isLessThanOrEqualTo(budget.capacityBytes());
    }

    @Test
    void oversizedRequestIsAdmittedOnlyWhenTheBudgetIsUnused() {
        ByteBudget budget = new ByteBudget(1000, 10);

        assertThat(budget.tryReserve(5000)).isTrue();
        assertThat(budget.tryReserve(1)).isFalse();
        budget.release(5000);
        assertThat(budget.tryReserve(1)).isTrue();
        assertThat(budget.tryReserve(5000)).isFalse();
    }

    @Test
    void waitingRequestsThatFitAreAdmittedInArrivalOrder() {
        ByteBudget budget = new ByteBudget(1000, 10);
        List<String> admitted = new ArrayList<>();
        budget.forceReserve(1000);

        budget.reserveAsync(600, () -> admitted.add("600"));
        budget.reserveAsync(300, () -> admitted.add("300"));
        budget.reserveAsync(200, () -> admitted.add("200"));
        assertThat(admitted).isEmpty();

        budget.release(500);
        assertThat(admitted).containsExactly("300", "200");
        budget.release(500);
        assertThat(admitted).containsExactly("300", "200");
        budget.release(300);
        assertThat(admitted).containsExactly("300", "200", "600");
        assertThat(budget.usedBytes()).isEqualTo(800);
    }

    @Test
    void cancelledWaiterReservesNothing() {
        ByteBudget budget = new ByteBudget(1000, 10);
        List<String> admitted = new ArrayList<>();
        budget.forceReserve(1000);
        PendingReservation first =
                budget.reserveAsync(1000, () -> admitted.add("first")).orElseThrow();
        PendingReservation second =
                budget.reserveAsync(1000, () -> admitted.add("second")).orElseThrow();

        assertThat(first.cancel()).isTrue();
        budget.release(1000);

        assertThat(admitted).containsExactly("second");
        assertThat(second.cancel()).isFalse();
        assertThat(budget.usedBytes()).isEqualTo(1000);
    }

    @Test
    void waiterCountIsLimited() {
        ByteBudget budget = new ByteBudget(1000, 2);
        budget.forceReserve(1000);

        assertThat(budget.reserveAsync(1, () -> {})).isPresent();
        assertThat(budget.reserveAsync(1, () -> {})).isPresent();
        assertThat(budget.reserveAsync(1, () -> {})).isEmpty();
    }

    @Test
    void userHoldingMoreThanTheFreeSpaceGetsOnlySmallReservations() {
        ByteBudget budget = new ByteBudget(100L * LARGE_BYTES, 10);

        assertThat(reserveUntilFull(budget.forUser("a"), LARGE_BYTES)).isEqualTo(50);
        budget.forUser("b").forceReserve(20L * LARGE_BYTES);

        assertThat(budget.forUser("a").tryReserve(LARGE_BYTES)).isFalse();
        assertThat(budget.forUser("a").tryReserve(100)).isTrue();
    }

    @Test
    void smallReservationsOfOneCallerLeaveSpaceForOthers() {
        ByteBudget budget = new ByteBudget(1600, 10);

        assertThat(reserveUntilFull(budget.forUser("a"), 1)).isEqualTo(900);
        assertThat(reserveUntilFull(budget.forUser("b"), 1)).isEqualTo(550);
        assertThat(budget.forUser("a").isFull()).isTrue();
        assertThat(budget.forUser("c").isFull()).isFalse();

        budget.forUser("a").release(900);
        assertThat(budget.forUser("b").tryReserve(1)).isTrue();
    }

    @Test
    void oneCallerCannotFillTheWaitQueue() {
        ByteBudget budget = new ByteBudget(1000, 4);
        budget.forceReserve(1000);

        assertThat(budget.forUser("a").reserveAsync(1, () -> {})).isPresent();
        ByteBudget.PendingReservation second =
                budget.forUser("a").reserveAsync(1, () -> {}).orElseThrow();
        assertThat(budget.forUser("a").reserveAsync(1, () -> {})).isEmpty();
        assertThat(budget.forUser("b").reserveAsync(1, () -> {})).isPresent();

        second.cancel();
        assertThat(budget.forUser("a").reserveAsync(1, () -> {})).isPresent();
    }

    private static int reserveUntilFull(ByteBudget share, long bytes) {
        int taken = 0;
        while (share.tryReserve(bytes)) {
            taken++;
        }
        return taken;
    }
}
