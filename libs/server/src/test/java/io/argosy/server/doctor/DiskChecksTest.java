package io.argosy.server.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.doctor.SystemCheckResult.Verdict;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DiskChecksTest {

    @TempDir
    private Path directory;

    private SystemCheckResult fsyncOf(long millis) {
        AtomicLong nanos = new AtomicLong();
        return new DiskChecks(LinuxSystemInfo.at(directory), directory.resolve("not/there/yet"))
                .checkFsyncLatency(Duration.ofMillis(150), () -> nanos.addAndGet(millis * 1_000_000));
    }

    @Test
    void slowFsyncIsAWarningUnlessSlowEnoughToCauseElections() {
        assertThat(fsyncOf(10).verdict()).isEqualTo(Verdict.FINE);
        assertThat(fsyncOf(149).verdict()).isEqualTo(Verdict.ADVICE);
        assertThat(fsyncOf(150).line()).startsWith("fsync: p99 of 150.0 ms, and should be p99 of 10 ms at most");
        assertThat(fsyncOf(150).verdict()).isEqualTo(Verdict.PROBLEM);
        assertThat(directory).isEmptyDirectory();
    }
}
