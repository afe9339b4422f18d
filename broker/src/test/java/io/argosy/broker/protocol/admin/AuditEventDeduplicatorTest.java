package io.argosy.broker.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AuditEventDeduplicatorTest {

    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final AuditEventDeduplicator recent = new AuditEventDeduplicator();

    @Test
    void retriesOfAFailedChangeShareItsAuditEventForAMinute() {
        assertThat(recent.begin("anna", "promote 4", 0)).isEmpty();
        recent.allowReuse("anna", "promote 4", List.of(7L), 0);
        assertThat(recent.begin("anna", "promote 4", MINUTE)).containsExactly(7L);

        recent.allowReuse("anna", "promote 4", List.of(7L), 0);
        assertThat(recent.begin("anna", "promote 4", MINUTE + 1)).isEmpty();
    }

    @Test
    void eachSuccessfulChangeGetsItsOwnAuditEvent() {
        recent.allowReuse("anna", "grant", List.of(7L), 0);
        assertThat(recent.begin("anna", "grant", 0)).containsExactly(7L);

        assertThat(recent.begin("anna", "grant", 0))
                .as("the other one was done")
                .isEmpty();
    }

    /** Grant, revoke, and grant again are three changes. */
    @Test
    void anotherChangeOfTheCallerComesInBetween() {
        recent.allowReuse("anna", "grant", List.of(7L), 0);
        assertThat(recent.begin("bob", "revoke", 0)).isEmpty();
        assertThat(recent.begin("anna", "revoke", 0)).isEmpty();

        assertThat(recent.begin("anna", "grant", 0)).isEmpty();
    }

    @Test
    void onlyTheLatestAreRemembered() {
        for (int i = 0; i <= 100; i++) {
            recent.allowReuse("caller " + i, "promote", List.of((long) i), 0);
        }

        assertThat(recent.begin("caller 0", "promote", 0)).isEmpty();
        assertThat(recent.begin("caller 100", "promote", 0)).containsExactly(100L);
    }
}
