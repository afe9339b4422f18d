package io.argosy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcStatReaderTest {

    @TempDir
    Path procDirectory;

    @BeforeEach
    void createFakeProcDirectory() throws IOException {
        Files.writeString(procDirectory.resolve("stat"), """
                cpu  1000 20 300 90000 500 60 70 80 0 0
                cpu0 500 10 150 45000 250 30 35 40 0 0
                """);
        addFakeProcess(17, "(java (a) b)", 1, 250, 150, 7);
        addFakeProcess(5, "(kworker/0:1)", 2, 30, 70, 0);
        Files.writeString(
                procDirectory.resolve("17/status"),
                "Name:\tjava\nVmHWM:\t  307200 kB\nVmRSS:\t  204800 kB\nRssAnon:\t 1 kB\n");
    }

    private void addFakeProcess(long pid, String name, long parent, long user, long system, long ofEndedChildren)
            throws IOException {
        Files.createDirectories(procDirectory.resolve(Long.toString(pid)));
        Files.writeString(
                procDirectory.resolve(pid + "/stat"),
                pid + " " + name + " S " + parent + " 17 17 0 -1 0 0 0 0 0 " + user + " " + system + " 0 "
                        + ofEndedChildren + " 20 0 44\n");
    }

    @Test
    void busyTimeSumsAllProcessesAndTheirExitedChildren() {
        ProcStatReader.Machine machine = new ProcStatReader(procDirectory).machineCpu();

        assertThat(machine.busySeconds()).isEqualTo(4.07);
        assertThat(machine.stealSeconds()).isEqualTo(0.8);
    }

    @Test
    void ioWaitIsSummedOverAllProcessors() {
        assertThat(new ProcStatReader(procDirectory).ioWaitSeconds()).isEqualTo(5.0);
    }

    @Test
    void processCpuIsUserPlusSystemTimeForAnyProcessName() {
        assertThat(new ProcStatReader(procDirectory).processCpuSeconds(17)).hasValue(4.0);
    }

    @Test
    void exitedProcessesHaveNoStatistics() {
        assertThat(new ProcStatReader(procDirectory).processCpuSeconds(99)).isEmpty();
        assertThat(new ProcStatReader(procDirectory).residentMebibytes(99)).isEmpty();
    }

    @Test
    void residentMemoryIsReadInMebibytes() {
        assertThat(new ProcStatReader(procDirectory).residentMebibytes(17)).hasValue(200);
        assertThat(new ProcStatReader(procDirectory).peakResidentMebibytes(17)).hasValue(300);
    }
}
