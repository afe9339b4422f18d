package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.proto.v2.Code;
import org.junit.jupiter.api.Test;

/** Attempts of simple consumers that disconnect. They may poll concurrently, so a poll confirms no earlier response. */
class SimpleConsumersTest extends ConsumerGroupFixture {

    /** Longer than a message is invisible. */
    private static final int LONGER_THAN_INVISIBILITY_SECONDS = 31;

    @Test
    void possiblyLostResponseDoesNotCountAsADeliveryAttempt() {
        setRetryPolicy(1, 1);
        publish(1);
        receive(false);
        disconnectClient();
        receive(false);
        advanceTime(LONGER_THAN_INVISIBILITY_SECONDS);

        assertThat(deadLetters()).isEmpty();
        assertThat(receive(false).deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void consumerExitCountsAsADeliveryAttempt() {
        setRetryPolicy(1, 1);
        publish(1);
        receive(false);
        disconnectClient();
        advanceTime(LONGER_THAN_INVISIBILITY_SECONDS);

        assertThat(deadLetters()).hasSize(1);
    }

    @Test
    void responsePossiblyLostInAFailoverUsesNoAttempt() {
        setRetryPolicy(1, 1);
        publish(1);
        receive(false);
        advanceTime(1); // Until the log knows who has it.

        failOver();
        receive(false);
        advanceTime(LONGER_THAN_INVISIBILITY_SECONDS);

        assertThat(deadLetters()).isEmpty();
    }

    @Test
    void leaseExtensionConfirmsTheDelivery() {
        setRetryPolicy(1, 1);
        publish(1);
        Sink had = receive(false);
        disconnectClient();
        receive(false);
        advanceTime(1);
        assertThat(nack(had.messages().get(0), 20, "grpc-java")).isEqualTo(Code.OK);
        advanceTime(LONGER_THAN_INVISIBILITY_SECONDS);

        assertThat(deadLetters()).hasSize(1);
    }

    private void disconnectClient() {
        disconnectListeners.forEach(listener -> listener.accept("c"));
        loop.runUntilIdle();
    }
}
