package io.argosy.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The memory limit that the start script detects for a machine, container or service, to size the heap. */
final class MemoryLimitTest {

    private static final String SERVICE_CGROUP = "/system.slice/system-argosy\\x2dbroker.slice/argosy-broker@1.service";

    @TempDir
    private Path root;

    @BeforeEach
    void writeMeminfoWithFourGibibytes() throws IOException {
        write("/proc/meminfo", "MemTotal:        4194304 kB\nMemFree:          100000 kB");
    }

    @Test
    void physicalMemoryIsUsedWithoutACgroupLimit() throws Exception {
        write("/proc/self/cgroup", "0::/user.slice");
        write("/sys/fs/cgroup/user.slice/memory.max", "max");

        assertThat(detectedLimitMib()).isEqualTo(4096);
    }

    @Test
    void systemdServiceLimitApplies() throws Exception {
        write("/proc/self/cgroup", "0::" + SERVICE_CGROUP);
        write("/sys/fs/cgroup" + SERVICE_CGROUP + "/memory.max", "1073741824");

        assertThat(detectedLimitMib()).isEqualTo(1024);
    }

    @Test
    void systemdSliceLimitAppliesToItsServices() throws Exception {
        write("/proc/self/cgroup", "0::" + SERVICE_CGROUP);
        write("/sys/fs/cgroup" + SERVICE_CGROUP + "/memory.max", "max");
        write("/sys/fs/cgroup/system.slice/memory.max", "2147483648");

        assertThat(detectedLimitMib()).isEqualTo(2048);
    }

    @Test
    void cgroupV1LimitIsRead() throws Exception {
        write("/proc/self/cgroup", "5:cpu,cpuacct:/\n4:hugetlb,memory:" + SERVICE_CGROUP + "\n0::/");
        write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
        write("/sys/fs/cgroup/memory" + SERVICE_CGROUP + "/memory.limit_in_bytes", "805306368");

        assertThat(detectedLimitMib()).isEqualTo(768);
    }

    /** A container sees its own cgroup as the root, but may be given the cgroup's path on the host. */
    @Test
    void containerLimitIsReadFromTheRootCgroup() throws Exception {
        write("/proc/self/cgroup", "0::/docker/0123abcd");
        write("/sys/fs/cgroup/memory.max", "536870912");

        assertThat(detectedLimitMib()).isEqualTo(512);
    }

    private void write(String file, String text) throws IOException {
        Path path = root.resolve(file.substring(1));
        Files.createDirectories(path.getParent());
        Files.writeString(path, text + "\n");
    }

    private long detectedLimitMib() throws Exception {
        Process shell = new ProcessBuilder(
                        "sh",
                        "-c",
                        ". ../../scripts/jvm.sh; find_memory \"$1\"; echo $memory_mib",
                        "sh",
                        root.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
        return Long.parseLong(output.strip());
    }
}
