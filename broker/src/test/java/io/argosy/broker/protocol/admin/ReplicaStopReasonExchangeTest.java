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
    private final ReplicaStopReasonExchange reports =
            new ReplicaStopReasonExchange(() -> Instant.ofEpochMilli(nowMillis.get()));

    @Test
    void stopReasonIsKeptUntilTheReplicaRespondsAgain() {
        StoppedReplica report = StoppedReplica.newBuilder()
                .setReplicaId(3)
                .setExitCode(65)
                .setReason("damaged")
                .build();

        reports.receive(report);
        nowMillis.set(1_000);
        // The connection of a process that is ending may still stand.
        assertThat(reports.stopReasons(id -> true))
                .containsExactly(report.toBuilder().setAgeMillis(1_000).build());
        nowMillis.set(60_000);
        assertThat(reports.stopReasons(id -> false)).hasSize(1);
        assertThat(reports.stopReasons(id -> true)).isEmpty();
        assertThat(reports.stopReasons(id -> false)).isEmpty();
    }

    @Test
    void peersAreNotifiedAndTheStopContinuesIfNoneResponds() {
        List<StoppedReplica> told = new ArrayList<>();

        assertThatCode(() -> reports.announce(3, 65, "damaged")).doesNotThrowAnyException();
        reports.setSender(report -> {
            told.add(report);
            return CompletableFuture.failedFuture(new IllegalStateException("gone"));
        });
        assertThatCode(() -> reports.announce(3, 65, "damaged")).doesNotThrowAnyException();

        assertThat(told)
                .singleElement()
                .satisfies(report -> assertThat(report.getReason()).isEqualTo("damaged"));
    }
}
