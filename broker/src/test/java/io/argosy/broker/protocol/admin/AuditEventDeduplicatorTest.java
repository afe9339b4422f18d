package io.argosy.broker.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AuditEventDeduplicatorTest {

    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final AuditEventDeduplicator deduplicator = new AuditEventDeduplicator();

    @Test
    void retriesOfAFailedChangeShareItsAuditEventForAMinute() {
        assertThat(deduplicator.onChangeStarted("anna", "promote 4", 0)).isEmpty();
        deduplicator.allowEventReuse("anna", "promote 4", List.of(7L), 0);
        assertThat(deduplicator.onChangeStarted("anna", "promote 4", MINUTE)).containsExactly(7L);

        deduplicator.allowEventReuse("anna", "promote 4", List.of(7L), 0);
        assertThat(deduplicator.onChangeStarted("anna", "promote 4", MINUTE + 1))
                .isEmpty();
    }

    @Test
    void eachSuccessfulChangeGetsItsOwnAuditEvent() {
        deduplicator.allowEventReuse("anna", "grant", List.of(7L), 0);
        assertThat(deduplicator.onChangeStarted("anna", "grant", 0)).containsExactly(7L);

        assertThat(deduplicator.onChangeStarted("anna", "grant", 0))
                .as("the other one was done")
                .isEmpty();
    }

    /** Grant, revoke, and grant again are three changes. */
    @Test
    void interveningChangeEndsDeduplication() {
        deduplicator.allowEventReuse("anna", "grant", List.of(7L), 0);
        assertThat(deduplicator.onChangeStarted("bob", "revoke", 0)).isEmpty();
        assertThat(deduplicator.onChangeStarted("anna", "revoke", 0)).isEmpty();

        assertThat(deduplicator.onChangeStarted("anna", "grant", 0)).isEmpty();
    }

    @Test
    void onlyRecentEventsAreKeptForDeduplication() {
        for (int i = 0; i <= 100; i++) {
            deduplicator.allowEventReuse("caller " + i, "promote", List.of((long) i), 0);
        }

        assertThat(deduplicator.onChangeStarted("caller 0", "promote", 0)).isEmpty();
        assertThat(deduplicator.onChangeStarted("caller 100", "promote", 0)).containsExactly(100L);
    }
}
