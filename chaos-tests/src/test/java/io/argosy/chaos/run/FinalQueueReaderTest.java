package io.argosy.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class FinalQueueReaderTest {

    private final AtomicLong beginningOffset = new AtomicLong(489);
    private final List<Long> reads = new ArrayList<>();

    @Test
    void readThatATrimInterruptsIsRepeatedFromTheNewBeginning() {
        assertThat(FinalQueueReader.readRetained(beginningOffset::get, true, this::readDuringTrim))
                .isEqualTo(523);
        assertThat(reads).containsExactly(489L, 523L);
    }

    @Test
    void trimFailsAScenarioThatExpectsNone() {
        assertThatThrownBy(() -> FinalQueueReader.readRetained(beginningOffset::get, false, this::readDuringTrim))
                .hasMessage("OFFSET_NOT_FOUND");
    }

    @Test
    void failureWithoutATrimIsNotRetried() {
        assertThatThrownBy(() -> FinalQueueReader.readRetained(beginningOffset::get, true, begin -> {
                    throw new IllegalStateException("unreadable");
                }))
                .hasMessage("unreadable");
    }

    private void readDuringTrim(long begin) {
        reads.add(begin);
        beginningOffset.set(523);
        if (begin < 523) {
            throw new IllegalStateException("OFFSET_NOT_FOUND");
        }
    }
}
