package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FileDescriptorCounterTest {

    private long open = 690;

    /** As the JDK does when there is no descriptor left for the folder that it counts. */
    private long count() {
        if (open == 700) {
            throw new InternalError("Unable to open directory /proc/self/fd");
        }
        return open;
    }

    @Test
    void lastCountIsKeptWhenDescriptorsAreExhausted() {
        FileDescriptorCounter descriptors = FileDescriptorCounter.counted(this::count, () -> 700);
        assertThat(descriptors.open()).isEqualTo(690);

        open = 700;
        assertThat(descriptors.open()).isEqualTo(690);

        open = 20;
        assertThat(descriptors.open()).isEqualTo(20);
    }

    @Test
    void descriptorsOfThisProcessAreCounted() {
        assertThat(FileDescriptorCounter.ofProcess().open())
                .isBetween(1L, FileDescriptorCounter.ofProcess().max());
    }
}
