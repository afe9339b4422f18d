package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

class FilterTest {

    @Test
    void invalidTagPatternIsRejectedBeforeAnyRequest() {
        assertThatIllegalArgumentException().isThrownBy(Filter::tagPattern);
        for (String pattern : List.of("", "ord*", "a.#b", "**", "a.* ")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Filter.tagPattern("a.#", pattern))
                    .withMessageContaining("'" + pattern + "'");
        }
    }
}
