package io.argosy.broker.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.argosy.proto.v1.StoppedReplica;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ReplicaStopReasonExchangeTest {

    private final AtomicLong nowMillis = new AtomicLong();
    private final ReplicaStopReasonExchange exchange =
            new ReplicaStopReasonExchange(() -> Instant.ofEpochMilli(nowMillis.get()));

    @Test
    void stopReasonIsKeptUntilTheReplicaRespondsAgain() {
        StoppedReplica report = StoppedReplica.newBuilder()
                .setReplicaId(3)
                .setExitCode(65)
                .setReason("damaged")
                .build();

        exchange.receive(report);
        nowMillis.set(1_000);
        // The connection of an exiting process may still be open.
        assertThat(exchange.stopReasons(id -> true))
                .containsExactly(report.toBuilder().setAgeMillis(1_000).build());
        nowMillis.set(60_000);
        assertThat(exchange.stopReasons(id -> false)).hasSize(1);
        assertThat(exchange.stopReasons(id -> true)).isEmpty();
        assertThat(exchange.stopReasons(id -> false)).isEmpty();
    }

    @Test
    void peersAreNotifiedAndTheStopContinuesIfNoneResponds() {
        List<StoppedReplica> told = new ArrayList<>();

        assertThatCode(() -> exchange.announceStopReason(3, 65, "damaged")).doesNotThrowAnyException();
        exchange.setBroadcaster(report -> {
            told.add(report);
            return CompletableFuture.failedFuture(new IllegalStateException("gone"));
        });
        assertThatCode(() -> exchange.announceStopReason(3, 65, "damaged")).doesNotThrowAnyException();

        assertThat(told)
                .singleElement()
                .satisfies(report -> assertThat(report.getReason()).isEqualTo("damaged"));
    }
}
