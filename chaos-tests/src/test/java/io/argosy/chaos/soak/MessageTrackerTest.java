package io.argosy.chaos.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MessageTrackerTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | 1 0 2 3    | 0 | ''
            true  | 0 1 2 0 3  | 1 | ''
            false | 3 2 1 0    | 0 | ''
            true  | 2 1 0 3    | 0 | t: 1 out of order in consumer group g, first: 0
            true  | 0 1 1 3    | 1 | t: 1 not consumed in consumer group g
            true  | 0 1 2 3 4  | 0 | t: 1 corrupt or never sent in consumer group g, first: 4
            true  | 0 1 2 3 -1 | 0 | t: 1 corrupt or never sent in consumer group g, first: -1
            """)
    void duplicateReorderedMissingAndUnknownDeliveriesAreDetected(
            boolean ordered, String deliveries, int duplicates, String violation) {
        MessageTracker tracker = new MessageTracker("t", 2);
        LongConsumer consumed = tracker.addConsumerGroup("g", ordered);
        for (int i = 0; i < 4; i++) {
            tracker.beginSend();
            tracker.onSendAcked();
        }
        for (String number : deliveries.split(" ", -1)) {
            consumed.accept(Long.parseLong(number));
        }

        assertThat(String.join("\n", tracker.violations())).isEqualTo(violation);
        assertThat(tracker.toString()).endsWith(duplicates + " duplicates");
    }

    @Test
    void consumerGroupsAreCheckedSeparatelyAndAFailedSendIsReportedOnce() {
        MessageTracker tracker = new MessageTracker("t", 1);
        LongConsumer pulled = tracker.addConsumerGroup("pull", true);
        tracker.addConsumerGroup("push", false);
        tracker.onSendAcked(tracker.beginSend(), 0);
        tracker.onSendFailed(tracker.beginSend(), new IOException("full"));
        pulled.accept(0);

        assertThat(tracker.completedMessageCounts()).isEqualTo(Map.of("pull", 1L, "push", 0L));
        assertThat(tracker.violations())
                .containsExactly(
                        "t: 1 failed sends, first: java.io.IOException: full",
                        "t: 1 not consumed in consumer group push");
    }

    @Test
    void failedSendsAndWrongOffsetsAreDetectedWithoutAConsumer() {
        MessageTracker tracker = new MessageTracker("t", 2);
        tracker.onSendAcked(tracker.beginSend(), 0);
        assertThat(tracker.violations()).isEmpty();

        tracker.onSendAcked(tracker.beginSend(), 1);
        tracker.onSendFailed(tracker.beginSend(), new IOException("full"));
        tracker.beginSend();

        assertThat(tracker.violations())
                .containsExactly(
                        "t: 1 failed sends, first: java.io.IOException: full",
                        "t: 1 stored at a wrong offset, first: 1",
                        "t: 1 still in flight");
    }
}
