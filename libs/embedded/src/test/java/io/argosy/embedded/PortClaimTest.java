package io.argosy.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class PortClaimTest {

    @Test
    void aBlockOnWhichNoServerListensStaysWithItsClaim() {
        try (PortClaim first = PortClaim.take(1);
                PortClaim second = PortClaim.take(1)) {
            assertThat(List.of(first.ports(), second.ports(), DevPorts.free(1))).doesNotHaveDuplicates();
        }
    }

    @Test
    void aClaimForManyGroupsReservesEveryBlockThatItSpans() {
        try (PortClaim wide = PortClaim.take(DevCluster.GROUPS_MAX);
                PortClaim next = PortClaim.take(1)) {
            assertThat(next.ports().namesrv())
                    .matches(
                            port -> port < wide.ports().namesrv()
                                    || port > wide.ports().last(),
                            "outside the wide claim");
        }
    }
}
