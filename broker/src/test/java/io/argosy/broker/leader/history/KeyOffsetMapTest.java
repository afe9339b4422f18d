package io.argosy.broker.leader.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyOffsetMapTest {

    @ParameterizedTest
    @CsvSource({"1, 400", "1, 5000", "7, 400", "65536, 2000", "3, 1000000"})
    void everyKeyHasItsNewestOffsetInExactlyOneRound(int queueCount, int bytesMax) {
        var map = new KeyOffsetMap(queueCount, 2000, bytesMax);
        Map<KeyOffsetMap.Key, Long> expected = new HashMap<>();
        Map<KeyOffsetMap.Key, Long> found = new HashMap<>();
        do {
            var random = new Random(1);
            for (long offset = 0; offset < 2000; offset++) {
                int number = random.nextInt(600);
                var key = map.keyOf(
                        number * 31 % queueCount, ByteBuffer.allocate(4).putInt(0, number / 2));
                map.put(key, offset);
                expected.put(key, offset);
            }
            expected.keySet().stream()
                    .filter(map::covers)
                    .forEach(key -> assertThat(found.put(key, map.get(key))).isNull());
        } while (map.startNextRound());

        assertThat(found).isEqualTo(expected);
    }
}
