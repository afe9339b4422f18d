package io.argosy.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@ArgosyTest
class OrdersTest {
    @Test
    void firstMessage(ArgosyCluster cluster, ArgosyClient client) {
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("orders", "one".getBytes(UTF_8)));
        }
        assertThat(cluster.bodies("orders")).containsExactly("one");
    }

    @Test
    void leaderDiesInTheMiddle(ArgosyCluster cluster, ArgosyClient client) {
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("payments", "before".getBytes(UTF_8)));
            cluster.killLeader();
            producer.send(Message.of("payments", "after".getBytes(UTF_8)));
        }
        assertThat(cluster.bodies("payments")).containsExactlyInAnyOrder("before", "after");
    }

    @Test
    void reminderComesAfterTwoHours(ArgosyCluster cluster, ArgosyClient client) {
        try (Producer producer = client.producer().build()) {
            producer.send(Message.builder("reminders", "pay".getBytes(UTF_8))
                    .deliverAfter(Duration.ofHours(2))
                    .build());
        }
        assertThat(cluster.bodies("reminders")).isEmpty();
        cluster.advanceTime(Duration.ofHours(2));
        assertThat(cluster.bodies("reminders")).containsExactly("pay");
    }
}
