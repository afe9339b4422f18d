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

    private SystemCheckResult checkFsyncWithLatency(long millis) {
        AtomicLong nanos = new AtomicLong();
        return new DiskChecks(LinuxSystemInfo.withRoot(directory), directory.resolve("not/there/yet"))
                .checkFsyncLatency(Duration.ofMillis(150), () -> nanos.addAndGet(millis * 1_000_000));
    }

    @Test
    void slowFsyncIsAWarningUnlessSlowEnoughToCauseElections() {
        assertThat(checkFsyncWithLatency(10).verdict()).isEqualTo(Verdict.FINE);
        assertThat(checkFsyncWithLatency(149).verdict()).isEqualTo(Verdict.ADVICE);
        assertThat(checkFsyncWithLatency(150).formatLine())
                .startsWith("fsync: p99 of 150.0 ms, and should be p99 of 10 ms at most");
        assertThat(checkFsyncWithLatency(150).verdict()).isEqualTo(Verdict.PROBLEM);
        assertThat(directory).isEmptyDirectory();
    }
}
