package io.argosy.broker.leader.group.kafka;

import static io.argosy.broker.api.GroupCoordinatorApi.ID_PREFIX_CHARS_MAX;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KafkaMembershipTest {

    @Test
    void idPrefixIsPrintableAndBounded() {
        assertThat(KafkaMembership.idPrefixOf("a ~\n\177" + Character.toString(0x1F600)))
                .isEqualTo("a ~___-");
        assertThat(KafkaMembership.idPrefixOf("x".repeat(ID_PREFIX_CHARS_MAX + 1)))
                .isEqualTo("x".repeat(ID_PREFIX_CHARS_MAX) + "-");
    }
}
