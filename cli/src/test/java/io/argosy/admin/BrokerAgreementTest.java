package io.argosy.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.query.LifeWords;
import io.argosy.broker.leader.timer.OrphanChecks;
import org.junit.jupiter.api.Test;

/** The admin library does not depend on the broker, so it repeats a limit that must match the broker's. */
final class BrokerAgreementTest {

    @Test
    void aTransactionIsParkedAtTheSameAgeAsOnTheBroker() {
        long limitMillis = LifeWords.PARKED_AFTER.toMillis();

        assertThat(OrphanChecks.isParked(limitMillis)).isFalse();
        assertThat(OrphanChecks.isParked(limitMillis + 1)).isTrue();
    }
}
