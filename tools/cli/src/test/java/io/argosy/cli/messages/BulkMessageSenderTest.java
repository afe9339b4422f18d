package io.argosy.cli.messages;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class BulkMessageSenderTest {

    @Test
    void consecutiveLineNumbersAreMergedIntoRanges() {
        assertThat(BulkMessageSender.toLineRanges(new TreeSet<>(List.of(1L, 3L, 4L, 5L, 9L, 10L))))
                .containsExactly("1", "3-5", "9-10");
        assertThat(BulkMessageSender.toLineRanges(new TreeSet<>())).isEmpty();
    }
}
