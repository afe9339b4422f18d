package io.argosy.broker.protocol.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.queue.CompactBatchApplier;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ProducerIdOwnershipTest {

    private static final long DEDUP_WINDOW_NANOS =
            TimeUnit.MILLISECONDS.toNanos(CompactBatchApplier.DEDUP_WINDOW_MILLIS);

    private long nowNanos;
    private final ProducerIdOwnership owners = new ProducerIdOwnership(() -> nowNanos);

    @Test
    void producerBelongsToTheUserThatStoredItsFirstBatch() {
        assertThat(owners.claim(7, "shop")).isTrue();

        assertThat(owners.isOwnedByOtherUser(7, "shop")).isFalse();
        assertThat(owners.isOwnedByOtherUser(7, "neighbour")).isTrue();
        assertThat(owners.isOwnedByOtherUser(8, "neighbour")).isFalse();
        assertThat(owners.claim(7, "neighbour")).isFalse();
        assertThat(owners.isOwnedByOtherUser(7, "shop")).isFalse();
    }

    @Test
    void clientsWithoutAccessKeysAreNotDistinguished() {
        assertThat(owners.claim(7, "")).isFalse();
        assertThat(owners.isOwnedByOtherUser(7, "shop")).isFalse();

        owners.claim(8, "shop");
        assertThat(owners.isOwnedByOtherUser(8, "")).isFalse();
    }

    @Test
    void ownershipExpiresWithTheDeduplicationWindow() {
        owners.claim(7, "shop");
        owners.claim(7, "shop");
        owners.release(7);
        nowNanos += DEDUP_WINDOW_NANOS;
        owners.claim(1, "another");
        assertThat(owners.isOwnedByOtherUser(7, "neighbour"))
                .as("it has a stream")
                .isTrue();

        owners.release(7);
        nowNanos += DEDUP_WINDOW_NANOS - 1;
        owners.claim(2, "another");
        assertThat(owners.isOwnedByOtherUser(7, "neighbour")).isTrue();

        nowNanos += DEDUP_WINDOW_NANOS;
        owners.claim(3, "another");
        assertThat(owners.isOwnedByOtherUser(7, "neighbour")).isFalse();
    }
}
