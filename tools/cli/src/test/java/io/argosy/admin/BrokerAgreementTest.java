package io.argosy.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.query.MessageTraceFormat;
import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import org.junit.jupiter.api.Test;

/** The admin library does not depend on the broker, so it repeats a limit that must match the broker's. */
final class BrokerAgreementTest {

    @Test
    void cliAndBrokerAgreeOnWhenATransactionHasBeenOpenTooLong() {
        long limitMillis = MessageTraceFormat.TRANSACTION_PARKED_AFTER.toMillis();

        assertThat(TransactionCheckScheduler.hasExhaustedChecks(limitMillis)).isFalse();
        assertThat(TransactionCheckScheduler.hasExhaustedChecks(limitMillis + 1))
                .isTrue();
    }
}
