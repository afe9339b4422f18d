package io.argosy.wire.name;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MessageAttributeRulesTest {

    /** As the official server: only the names that it uses are refused, not all that look like one. */
    @Test
    void onlyServerInternalPropertyNamesAreReserved() {
        for (String name : new String[] {"TIMER_ID", "TIMER_", "DLQ_ORIGIN_REGION", "keys", "country"}) {
            assertThat(MessageAttributeRules.checkProperty(name, "v")).as(name).isEmpty();
        }
        for (String name : new String[] {"TIMER_DELIVER_MS", "DLQ_ORIGIN_TOPIC", "KEYS"}) {
            assertThat(MessageAttributeRules.checkProperty(name, "v")).as(name).isPresent();
        }
    }
}
