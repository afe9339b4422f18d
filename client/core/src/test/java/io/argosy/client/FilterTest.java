package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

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

    @Test
    void wildcardInAPlainTagLogsAWarning() {
        Logger logger = (Logger) LoggerFactory.getLogger(Filter.class);
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        logger.addAppender(events);
        logger.setLevel(Level.WARN);
        try {
            List.of(" * ", "a || b", "a.*", "a || b.#", "a || *").forEach(Filter::tags);
        } finally {
            logger.detachAppender(events);
            logger.setLevel(null);
        }
        assertThat(events.list).extracting(event -> event.getArgumentArray()[0]).containsExactly("a.*", "b.#", "*");
    }
}
