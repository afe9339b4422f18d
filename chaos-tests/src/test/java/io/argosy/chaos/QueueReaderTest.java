package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import apache.rocketmq.v2.Code;
import io.argosy.client.ArgosyException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueueReaderTest {

    private final AtomicLong beginningOffset = new AtomicLong(10);
    private final List<Long> offsets = new ArrayList<>();
    private final List<Long> skips = new ArrayList<>();

    @Test
    void readThatATrimInterruptsContinuesAtTheNewBeginning() {
        assertThat(readDuringTrim(true, 13, Code.OFFSET_NOT_FOUND)).isEqualTo(15);
        assertThat(offsets).containsExactly(10L, 11L, 13L, 14L);
        assertThat(skips).containsExactly(10L, 13L);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            false, 13, OFFSET_NOT_FOUND
            true,  10, OFFSET_NOT_FOUND
            true,  11, OFFSET_NOT_FOUND
            true,  12, OFFSET_NOT_FOUND
            true,  13, FORBIDDEN
            """)
    void failureThatNoToleratedTrimExplainsIsNotRetried(boolean mayBeTrimmed, long trimmedTo, Code code) {
        assertThatThrownBy(() -> readDuringTrim(mayBeTrimmed, trimmedTo, code)).isInstanceOf(ArgosyException.class);
        assertThat(offsets).containsExactly(10L, 11L);
    }

    /** Reads the offsets 10 to 14. The first read of offset 12 fails, while the queue is trimmed. */
    private long readDuringTrim(boolean mayBeTrimmed, long trimmedTo, Code code) {
        AtomicBoolean failed = new AtomicBoolean();
        return QueueReader.readRetained(beginningOffset::get, 0, mayBeTrimmed, skips::add, position -> {
            while (position.get() < 15) {
                if (position.get() == 12 && !failed.getAndSet(true)) {
                    beginningOffset.set(trimmedTo);
                    throw rejection(code);
                }
                offsets.add(position.getAndIncrement());
            }
            return position.get();
        });
    }

    /** Uses reflection, because the client's exceptions have no public constructors. */
    private static ArgosyException rejection(Code code) {
        try {
            var constructor = ArgosyException.Refused.class.getDeclaredConstructor(String.class, int.class);
            constructor.setAccessible(true);
            return constructor.newInstance(code.name(), code.getNumber());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }
}
