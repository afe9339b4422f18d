package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.proto.v2.Code;
import org.junit.jupiter.api.Test;

/**
 * Whether an attempt of a simple consumer counts whose connection ended: such a consumer may ask with several threads,
 * so its questions prove nothing.
 */
class SimpleConsumersTest extends ConsumersOfAGroup {

    /** Longer than a message is invisible. */
    private static final int OVER_SECONDS = 31;

    @Test
    void anAnswerThatMayBeLostIsNoAttempt() {
        attempts(1, 1);
        publish(1);
        receive(false);
        connectionEnds();
        receive(false);
        pass(OVER_SECONDS);

        assertThat(letters()).isEmpty();
        assertThat(receive(false).attempt(0)).isEqualTo(1);
    }

    @Test
    void theEndOfAConsumerIsOne() {
        attempts(1, 1);
        publish(1);
        receive(false);
        connectionEnds();
        pass(OVER_SECONDS);

        assertThat(letters()).hasSize(1);
    }

    @Test
    void anAnswerThatMayBeLostWithItsLeaderIsNone() {
        attempts(1, 1);
        publish(1);
        receive(false);
        pass(1); // Until the log knows who has it.

        failOver();
        receive(false);
        pass(OVER_SECONDS);

        assertThat(letters()).isEmpty();
    }

    @Test
    void aConsumerThatAsksForMoreTimeHasTheMessage() {
        attempts(1, 1);
        publish(1);
        Sink had = receive(false);
        connectionEnds();
        receive(false);
        pass(1);
        assertThat(refuse(had.messages().get(0), 20, "grpc-java")).isEqualTo(Code.OK);
        pass(OVER_SECONDS);

        assertThat(letters()).hasSize(1);
    }

    private void connectionEnds() {
        whenDisconnected.forEach(listener -> listener.accept("c"));
        loop.settle();
    }
}
