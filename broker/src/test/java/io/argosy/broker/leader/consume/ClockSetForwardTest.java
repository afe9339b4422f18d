package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumingFixture.pushRequest;
import static io.argosy.broker.leader.consume.ConsumingFixture.receiveRequest;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A clock jump during a lease does not delay the redelivery after the consumer leaves. */
class ClockSetForwardTest {

    private final ConsumingFixture f = new ConsumingFixture();

    @Test
    void messagesOfAClosedConsumerAreRedeliveredImmediately() {
        f.publish(0, 2);
        f.call("c1", pushRequest("g"));
        f.loop.setClockForward(Duration.ofHours(1));

        f.expireClient("c1");
        f.advanceTime(5_000);

        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactly("M0-0", "M0-1");
    }

    /**
     * Time that passes for a test is no jump. The call that waits gets the message by the alarm, which was set again.
     */
    @Test
    void advancingTheClockShortensLeases() {
        f.publish(0, 1);
        f.call("c1", receiveRequest("g").setInvisibleDuration(seconds(3_600)));
        ConsumingFixture.Sink waiting = f.call("c2", receiveRequest("g").setLongPollingTimeout(seconds(20)));
        Duration almost = Duration.ofSeconds(3_599);

        var _ = f.consumeService.advanceTime(almost, () -> f.loop.setClockForward(almost));
        f.advanceTime(900);
        assertThat(waiting.hasResponse()).isFalse();
        f.advanceTime(200);

        assertThat(waiting.ids()).containsExactly("M0-0");
    }

    private static com.google.protobuf.Duration seconds(long count) {
        return com.google.protobuf.Duration.newBuilder().setSeconds(count).build();
    }

    @Test
    void lostResponseIsRedeliveredOnTime() {
        f.publish(0, 2);
        f.call("c1", pushRequest("g"));
        f.loop.setClockForward(Duration.ofHours(1));

        f.disconnectClient("c1");
        f.advanceTime(31_000);

        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactly("M0-0", "M0-1");
    }
}
