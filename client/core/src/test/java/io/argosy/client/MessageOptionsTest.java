package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Invalid priorities, times to live and IDs are rejected before anything is sent. */
final class MessageOptionsTest extends SimulationFixture {

    private static Message.Builder builder() {
        return Message.builder("t", new byte[1]);
    }

    @Test
    void builderRejectsInvalidValues() {
        assertThatThrownBy(() -> builder().priority(-1)).hasMessageContaining("priority");
        assertThatThrownBy(() -> builder().priority(1).partitionKey("k").build())
                .hasMessageContaining("partition key");
        for (Duration ttl : List.of(Duration.ZERO, Duration.ofNanos(1), Duration.ofSeconds(Long.MAX_VALUE))) {
            assertThatThrownBy(() -> builder().ttl(ttl)).hasMessageContaining("1 ms to 366 days");
        }
        for (String id : List.of(" ", "a\n", "ü".repeat(128), "\ud800")) {
            assertThatThrownBy(() -> builder().id(id)).hasMessageContaining("message ID");
        }
    }

    @Test
    void idNeedsANamedProducerAndAnOrdinarySend() {
        cluster.createBrokerGroup("g1", 1);
        ArgosyClient client = connect("g1-1", 4);
        Producer named = client.producer().name("relay").build();
        Message message = builder().id("a").build();

        assertThatThrownBy(() -> client.producer().build().send(message)).hasMessageContaining("named producer");
        assertThatThrownBy(() -> named.sendInTransaction(message)).hasMessageContaining("transactional");
        assertThatThrownBy(() -> named.atomicSend().add(message)).hasMessageContaining("atomic send");
    }
}
