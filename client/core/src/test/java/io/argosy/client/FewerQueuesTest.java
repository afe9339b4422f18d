package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.sim.SimulatedGroup;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A topic is replaced by one with fewer queues, as by an undelete, while a producer knows the old route. */
final class FewerQueuesTest extends SimulationFixture {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final SimulatedGroup group = cluster.createBrokerGroup("g1", 1);
    private final ArgosyClient client = connect("g1-1", 8);
    private final Producer producer = client.producer().build();

    @BeforeEach
    void reduceQueueCount() {
        group.limitAcceptedQueueCount(2);
    }

    @Test
    void noSendFailsDespiteAStaleRoute() {
        for (int i = 0; i < 16; i++) {
            SendReceipt receipt = time.await(producer.sendAsync(Message.of("t", new byte[1])));

            assertThat(receipt.queue().queueId()).isLessThan(2);
        }
        assertThat(group.log().queueMessages("t", 0).size()
                        + group.log().queueMessages("t", 1).size())
                .isEqualTo(16);
    }

    @Test
    void routeIsRefreshedImmediately() {
        cluster.createTopic("t", 2);

        time.await(producer.sendAsync(Message.of("t", new byte[1])));
        time.advance(Duration.ofMillis(100));

        assertThat(time.await(client.link().route("t", TIMEOUT)).writableQueues())
                .hasSize(2);
    }

    @Test
    void messageWithAnExplicitQueueIsNotRerouted() {
        Message message = Message.builder("t", new byte[1]).queueIndex(5).build();

        assertThatThrownBy(() -> time.await(producer.sendAsync(message)))
                .hasRootCauseInstanceOf(ArgosyException.Refused.class);
    }
}
