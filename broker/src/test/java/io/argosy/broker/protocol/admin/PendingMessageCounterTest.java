package io.argosy.broker.protocol.admin;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.protocol.admin.PendingMessageCounter.Accuracy;
import io.argosy.broker.protocol.admin.PendingMessageCounter.DelayedCount;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SystemProperties;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With a budget of one lookup, a scan visits at most 20 rows. */
final class PendingMessageCounterTest {

    private static final long HOUR_MILLIS = 3_600_000;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final PendingMessageCounter counter = new PendingMessageCounter(leader.pendingTable, 1);

    @ParameterizedTest
    @CsvSource({"1, 1, EXACT", "20, 20, INCLUDES_RECALLED", "25, 20, TRUNCATED"})
    void histogramStopsAtItsRowBudgetAndReportsTruncation(int sent, int expected, Accuracy expectedAccuracy) {
        send(sent, MessageType.DELAY);
        AtomicInteger counted = new AtomicInteger();

        Accuracy accuracy =
                counter.countPerBucket(leader.nowMillis.get(), HOUR_MILLIS, 2, span -> counted.incrementAndGet());

        assertThat(counted).hasValue(expected);
        assertThat(accuracy).isEqualTo(expectedAccuracy);
        assertThat(counter.accuracyWarning(accuracy, counter.countDelayed()).contains("may be too low"))
                .isEqualTo(sent > expected);
    }

    @Test
    void totalIsAnUpperBoundWhenHalfMessagesExceedTheRowBudget() {
        send(3, MessageType.DELAY);
        send(20, MessageType.TRANSACTION);
        assertThat(counter.countDelayed()).isEqualTo(new DelayedCount(3, false));
        assertThat(counter.accuracyWarning(Accuracy.EXACT, counter.countDelayed()))
                .isEmpty();

        send(2, MessageType.TRANSACTION);

        assertThat(counter.countDelayed()).isEqualTo(new DelayedCount(5, true));
        assertThat(counter.accuracyWarning(Accuracy.EXACT, counter.countDelayed()))
                .contains("also includes some transactional messages");
    }

    private void send(int count, MessageType type) {
        for (int i = 0; i < count; i++) {
            SystemProperties.Builder system = propertiesWithId(
                            "message-" + leader.pendingTable.totals().messages())
                    .setMessageType(type);
            if (type == MessageType.DELAY) {
                system.setDeliveryTimestamp(
                        Timestamp.newBuilder().setSeconds((leader.nowMillis.get() + HOUR_MILLIS) / 1000));
            }
            SendMessageRequest request = sendRequest(textMessage("orders", system, "body"));
            assertOk(leader.send(request).getStatus());
        }
    }
}
