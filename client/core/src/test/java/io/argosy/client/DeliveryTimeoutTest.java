package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedHost;
import io.argosy.proto.v2.Code;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the outcome of sends that get no response, in virtual time. */
final class DeliveryTimeoutTest extends SimulationFixture {

    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(2);

    /** A message that was sent just before its timeout would be stored and still fail. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void timeoutFailsInFlightSendsAsUnknownOutcomeAndQueuedSendsAsNotSent(boolean ordered) {
        SimulatedHost replica = cluster.createBrokerGroup("g1", 1).hosts().get(0);
        Producer producer = connect("g1-1", 1)
                .producer()
                .buffer(1 << 20, Duration.ZERO)
                .deliveryTimeout(DELIVERY_TIMEOUT)
                .build();
        time.await(producer.sendAsync(message("warm", ordered)));

        replica.freeze();
        CompletableFuture<SendReceipt> inFlight = producer.sendAsync(message("x", ordered));
        CompletableFuture<SendReceipt> waiting = producer.sendAsync(message("y", ordered));
        time.advance(DELIVERY_TIMEOUT.plusMillis(200));

        assertThatThrownBy(() -> waiting.getNow(null)).hasCauseInstanceOf(ArgosyException.Busy.class);
        assertThatThrownBy(() -> inFlight.getNow(null))
                .hasCauseInstanceOf(ArgosyException.UnknownOutcome.class)
                .hasMessageContaining("may or may not");
        replica.thaw();
        time.await(producer.sendAsync(message("z", ordered)));
    }

    /** The first attempt may be stored in a topic that is deleted before the retry and later undeleted. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void possiblyStoredSendHasAnUnknownOutcomeEvenIfTheRetryIsRejected(boolean ordered, boolean compact) {
        SimulatedGroup group = cluster.createBrokerGroup("g1", 1);
        if (compact) {
            group.enableBatchVersion2();
            group.sendLog().setFifoQueueCount(1);
        }
        Producer producer = connect("g1-1", 1).producer().build();
        time.await(producer.sendAsync(message("warm", ordered)));

        group.answerSendsWith(Code.PROXY_TIMEOUT, Code.FORBIDDEN);
        CompletableFuture<SendReceipt> unknown = producer.sendAsync(message("x", ordered));
        time.advance(DELIVERY_TIMEOUT);
        assertThatThrownBy(() -> unknown.getNow(null))
                .hasCauseInstanceOf(ArgosyException.UnknownOutcome.class)
                .hasMessageContaining("FORBIDDEN");

        group.answerSendsWith(Code.TOO_MANY_REQUESTS, Code.FORBIDDEN);
        CompletableFuture<SendReceipt> rejected = producer.sendAsync(message("y", ordered));
        time.advance(DELIVERY_TIMEOUT);
        assertThatThrownBy(() -> rejected.getNow(null)).hasCauseInstanceOf(ArgosyException.Refused.class);
    }

    private static Message message(String body, boolean ordered) {
        Message.Builder message = Message.builder("t", body.getBytes(UTF_8));
        return (ordered ? message.messageGroup("order") : message).build();
    }
}
