package io.argosy.wire.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FreePortTest {

    @Test
    void allocatorsOf64ProcessesNeverReturnTheSamePort() throws IOException {
        List<FreePort> processes = Stream.generate(FreePort::new).limit(64).toList();
        List<Integer> ports = new ArrayList<>();
        try {
            processes.forEach(process -> ports.add(process.allocate()));
            for (int i = 0; i < 100; i++) {
                ports.add(processes.get(i % 2).allocate());
            }
        } finally {
            for (FreePort process : processes) {
                process.releaseAll();
            }
        }

        assertThat(ports).doesNotHaveDuplicates();
    }
}
