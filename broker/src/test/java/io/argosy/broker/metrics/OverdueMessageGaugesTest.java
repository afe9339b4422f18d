package io.argosy.broker.metrics;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** What was sent waits for ever here: nothing delivers it, and no producer is asked. */
final class OverdueMessageGaugesTest {

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final OverdueMessageGauges gauges = new OverdueMessageGauges(leader.pendingTable, leader.clock);

    @Test
    void nothingIsOverdueWithoutPendingMessages() {
        assertThat(gauges.overdueSeconds()).isZero();
        assertThat(gauges.countTransactionsNoLongerChecked()).isZero();
    }

    @Test
    void delayedMessageIsOverdueAfterItsDeliveryTime() {
        long dueSeconds = leader.nowMillis.get() / 1000 + 60;
        send(propertiesWithId("later")
                .setMessageType(MessageType.DELAY)
                .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(dueSeconds)));

        assertThat(gauges.overdueSeconds()).isZero();
        leader.nowMillis.set(dueSeconds * 1000 + 90_000);
        assertThat(gauges.overdueSeconds()).isEqualTo(90);
        assertThat(gauges.countTransactionsNoLongerChecked()).isZero();
    }

    @Test
    void transactionCountsAsParkedOnceItsCheckPeriodHasElapsed() {
        send(propertiesWithId("half").setMessageType(MessageType.TRANSACTION));

        leader.nowMillis.addAndGet(Duration.ofMinutes(7).toMillis());
        assertThat(gauges.countTransactionsNoLongerChecked()).isZero();
        leader.nowMillis.addAndGet(Duration.ofMinutes(1).toMillis());
        assertThat(gauges.countTransactionsNoLongerChecked()).isEqualTo(1);
        assertThat(gauges.overdueSeconds()).isZero();
    }

    private void send(SystemProperties.Builder properties) {
        assertThat(leader.send(sendRequest(textMessage("bills", properties, "a bill")))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.OK);
    }
}
