package io.argosy.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.FreePort;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FreePortTest {

    @Test
    void neverGivesTheSamePortToTwo() {
        assertThat(Stream.generate(FreePort::address).limit(400)).doesNotHaveDuplicates();
    }
}
