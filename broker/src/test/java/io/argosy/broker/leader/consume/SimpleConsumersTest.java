package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.proto.v2.Code;
import org.junit.jupiter.api.Test;

/** Attempts of simple consumers that disconnect. They may poll concurrently, so a poll confirms no earlier response. */
class SimpleConsumersTest extends ConsumerGroupFixture {

    /** Longer than a message is invisible. */
    private static final int PAST_EXPIRY_SECONDS = 31;

    @Test
    void possiblyLostResponseUsesNoAttempt() {
        setRetryPolicy(1, 1);
        publish(1);
        receive(false);
        disconnectClient();
        receive(false);
        advanceTime(PAST_EXPIRY_SECONDS);

        assertThat(deadLetters()).isEmpty();
        assertThat(receive(false).attempt(0)).isEqualTo(1);
    }

    @Test
    void consumerExitUsesAnAttempt() {
        setRetryPolicy(1, 1);
        publish(1);
        receive(false);
        disconnectClient();
        advanceTime(PAST_EXPIRY_SECONDS);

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
        advanceTime(PAST_EXPIRY_SECONDS);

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
        advanceTime(PAST_EXPIRY_SECONDS);

        assertThat(deadLetters()).hasSize(1);
    }

    private void disconnectClient() {
        disconnectListeners.forEach(listener -> listener.accept("c"));
        loop.runUntilIdle();
    }
}
