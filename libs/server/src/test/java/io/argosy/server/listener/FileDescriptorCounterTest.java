package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FileDescriptorCounterTest {

    private long openCount = 690;

    /** Behaves like the JDK when no descriptor is left to list the directory of descriptors. */
    private long simulatedOpenDescriptorCount() {
        if (openCount == 700) {
            throw new InternalError("Unable to open directory /proc/self/fd");
        }
        return openCount;
    }

    @Test
    void lastCountIsKeptWhenDescriptorsAreExhausted() {
        FileDescriptorCounter descriptors = FileDescriptorCounter.of(this::simulatedOpenDescriptorCount, () -> 700);
        assertThat(descriptors.openCount()).isEqualTo(690);

        openCount = 700;
        assertThat(descriptors.openCount()).isEqualTo(690);

        openCount = 20;
        assertThat(descriptors.openCount()).isEqualTo(20);
    }

    @Test
    void descriptorsOfThisProcessAreCounted() {
        assertThat(FileDescriptorCounter.ofProcess().openCount())
                .isBetween(1L, FileDescriptorCounter.ofProcess().max());
    }
}
