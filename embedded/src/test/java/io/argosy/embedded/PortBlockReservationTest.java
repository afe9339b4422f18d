package io.argosy.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class PortBlockReservationTest {

    @Test
    void blockStaysReservedWithoutAListeningServer() {
        try (PortBlockReservation first = PortBlockReservation.take(1);
                PortBlockReservation second = PortBlockReservation.take(1)) {
            assertThat(List.of(first.ports(), second.ports(), DevPorts.free(1))).doesNotHaveDuplicates();
        }
    }

    @Test
    void multiGroupReservationCoversAllItsPortBlocks() {
        try (PortBlockReservation wide = PortBlockReservation.take(DevCluster.GROUPS_MAX);
                PortBlockReservation next = PortBlockReservation.take(1)) {
            assertThat(next.ports().namesrv())
                    .matches(
                            port -> port < wide.ports().namesrv()
                                    || port > wide.ports().lastPort(),
                            "outside the wide claim");
        }
    }
}
