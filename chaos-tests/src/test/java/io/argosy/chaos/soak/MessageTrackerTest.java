package io.argosy.chaos.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MessageTrackerTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2 | 1 0 2 3    | 0 | ''
            2 | 0 1 2 0 3  | 1 | ''
            0 | 3 2 1 0    | 0 | ''
            2 | 2 1 0 3    | 0 | t: 1 out of order, first: 0
            2 | 0 1 1 3    | 1 | t: 1 not consumed, 0 still in flight
            2 | 0 1 2 3 4  | 0 | t: 1 corrupt or never sent, first: 4
            2 | 0 1 2 3 -1 | 0 | t: 1 corrupt or never sent, first: -1
            """)
    void duplicateReorderedMissingAndUnknownDeliveriesAreDetected(
            int orderKeys, String deliveries, int duplicates, String violation) {
        MessageTracker tracker = new MessageTracker("t", orderKeys, true);
        for (int i = 0; i < 4; i++) {
            tracker.beginSend();
            tracker.onSendAcked();
        }
        for (String number : deliveries.split(" ", -1)) {
            tracker.onConsumed(Long.parseLong(number));
        }

        assertThat(String.join("\n", tracker.violations())).isEqualTo(violation);
        assertThat(tracker.toString()).endsWith(duplicates + " duplicates");
    }

    @Test
    void failedSendsAndWrongOffsetsAreDetectedWithoutAConsumer() {
        MessageTracker tracker = new MessageTracker("t", 2, false);
        tracker.onSendAcked(tracker.beginSend(), 0);
        assertThat(tracker.violations()).isEmpty();

        tracker.onSendAcked(tracker.beginSend(), 1);
        tracker.onSendFailed(tracker.beginSend(), new IOException("full"));
        tracker.beginSend();

        assertThat(tracker.violations())
                .containsExactly(
                        "t: 1 failed sends, first: java.io.IOException: full",
                        "t: 1 stored at a wrong offset, first: 1",
                        "t: 0 not consumed, 1 still in flight");
    }
}
