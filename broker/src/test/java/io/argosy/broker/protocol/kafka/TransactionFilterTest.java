package io.argosy.broker.protocol.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.broker.state.transaction.TransactionalProducer.State;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TransactionFilterTest {

    private static TransactionFilter filter(long durationMillis, String pattern) {
        return new TransactionFilter(new ListTransactions.Request(List.of(), List.of(), durationMillis, pattern), 5000);
    }

    private static TransactionalProducer beganAt4000(String id) {
        return new TransactionalProducer(id, 1, (short) 0, -1, (short) 0, 60_000, 0, 1, State.OPEN, 2, 4000);
    }

    @Test
    void durationSelectsOnlyOlderTransactions() {
        assertThat(filter(999, "").accepts(beganAt4000("a"))).isTrue();
        assertThat(filter(1000, "").accepts(beganAt4000("a"))).isFalse();
        assertThat(filter(Long.MAX_VALUE, "").accepts(beganAt4000("a"))).isFalse();
    }

    @Test
    void patternMustMatchTheWholeId() {
        var uuids = filter(-1, "app-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

        assertThat(uuids.accepts(beganAt4000("app-01234567-0123-0123-0123-0123456789ab")))
                .isTrue();
        assertThat(uuids.accepts(beganAt4000("app-01234567-0123-0123-0123-0123456789ab-1")))
                .isFalse();
    }

    @Test
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void patternCanIgnoreCase() {
        assertThat(filter(-1, "(?i)в").accepts(beganAt4000("В"))).isTrue();
        assertThat(filter(-1, "(?i)a\\pL").accepts(beganAt4000("\u1c80a"))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"(.*a){40}b", "(a?){400}b"})
    void patternThatNeedsBacktrackingIsMatchedQuickly(String pattern) {
        assertThat(filter(-1, pattern).accepts(beganAt4000("a".repeat(1024)))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "(",
                "(?i)\\x{1c80}",
                "(?si:[a-\u2000])",
                "((a{1000}){1000}){1000}",
                "((a{1000,}){0,1000}){1000,}",
                "a{1000}\\Q\\E{1000}\\Q\\E{1000}",
                "a{1000}b{1000}c{1000}"
            })
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void invalidOrHugePatternIsRejected(String pattern) {
        assertThatThrownBy(() -> filter(-1, pattern))
                .hasFieldOrPropertyWithValue("error", KafkaError.INVALID_REGULAR_EXPRESSION);
    }
}
