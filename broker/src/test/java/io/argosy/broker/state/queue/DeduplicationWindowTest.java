package io.argosy.broker.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.testing.LongRun;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeduplicationWindowTest {

    private static final long WINDOW_MILLIS = 1000;

    /** What the ids should be, the plain way. */
    private static final class Model {
        @SuppressWarnings("ArrayRecordComponent") // a model in one test
        private record WindowEntry(long timeMillis, int messageCount, long[] ids) {}

        private final int idsMax;
        private final ArrayDeque<WindowEntry> entries = new ArrayDeque<>();
        private final Map<Long, Long> offsets = new HashMap<>();
        private int messageCount;

        Model(int idsMax) {
            this.idsMax = idsMax;
        }

        void expire(long now) {
            while (!entries.isEmpty() && entries.getFirst().timeMillis + WINDOW_MILLIS <= now) {
                evictOldest();
            }
        }

        void addEntryAndEvict(long time, int count, long[] ids) {
            entries.add(new WindowEntry(time, count, ids));
            messageCount += count;
            while (messageCount > idsMax) {
                evictOldest();
            }
        }

        private void evictOldest() {
            WindowEntry first = entries.removeFirst();
            messageCount -= first.messageCount;
            for (long id : first.ids) {
                offsets.remove(id);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void matchesTheReferenceModel(long seed) {
        Random random = new Random(seed);
        int idsMax = 50 + random.nextInt(20_000);
        DeduplicationWindow recent = new DeduplicationWindow(WINDOW_MILLIS, idsMax);
        Model model = new Model(idsMax);
        long now = 0;
        for (int step = 0; step < 20_000; step++) {
            now += random.nextInt(100) == 0 ? random.nextInt(3000) : random.nextInt(3);
            recent.expire(now);
            model.expire(now);
            int count = 1 + random.nextInt(random.nextInt(50) == 0 ? 40 : 3);
            long[] added = new long[count];
            int addedCount = 0;
            for (int i = 0; i < count; i++) {
                // Few distinct low halves: collisions in the table must not confuse.
                long id = random.nextInt(5000);
                boolean known = recent.find(id, id % 64);
                assertThat(known).isEqualTo(model.offsets.containsKey(id));
                if (known) {
                    assertThat(recent.lastMatchOffset()).isEqualTo(model.offsets.get(id));
                    assertThat(recent.lastMatchQueueId()).isEqualTo((int) (id % 7));
                } else {
                    recent.add(id, id % 64, (int) (id % 7), step);
                    model.offsets.put(id, (long) step);
                    added[addedCount++] = id;
                }
            }
            recent.finishLogEntry(now, count, addedCount);
            model.addEntryAndEvict(now, count, Arrays.copyOf(added, addedCount));
            assertThat(recent.size()).isEqualTo(model.offsets.size());
        }
    }

    @Test
    void idsAreFoundAfterTheRecordNumbersWrapAround() {
        DeduplicationWindow recent = new DeduplicationWindow(WINDOW_MILLIS, 3_000);
        int count = (1 << 23) + 1_500;
        for (int i = 0; i < count; i++) {
            recent.add(i, BytesHash.mix(i), 1, i);
            recent.finishLogEntry(0, 1, 1);
        }

        for (int i = count - 3_000; i < count; i++) {
            assertThat(recent.find(i, BytesHash.mix(i))).isTrue();
            assertThat(recent.lastMatchOffset()).isEqualTo(i);
        }
        assertThat(recent.find(count - 3_001, BytesHash.mix(count - 3_001))).isFalse();
    }

    @Test
    @LongRun
    void holdsAndExpiresMillionsOfIds() {
        DeduplicationWindow recent = new DeduplicationWindow(WINDOW_MILLIS, 1_000_000);
        for (int round = 0; round < 3; round++) {
            long now = round * 10_000L;
            recent.expire(now);
            assertThat(recent.size()).isZero();
            for (int i = 0; i < 1_200_000; i++) {
                long id = BytesHash.mix(i + round * 10_000_000L);
                recent.add(id, ~id, 1, i);
                recent.finishLogEntry(now, 1, 1);
            }
            assertThat(recent.size()).isEqualTo(1_000_000);
            long last = BytesHash.mix(1_199_999 + round * 10_000_000L);
            assertThat(recent.find(last, ~last)).isTrue();
            long first = BytesHash.mix(round * 10_000_000L);
            assertThat(recent.find(first, ~first)).isFalse();
        }
    }
}
