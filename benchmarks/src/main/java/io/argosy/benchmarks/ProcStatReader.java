package io.argosy.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/** Reads CPU time and memory use from Linux's {@code /proc}, which counts CPU time in ticks of 10 ms. */
public final class ProcStatReader {

    private static final double TICKS_PER_SECOND = 100;
    private static final long KTHREADD_PID = 2;
    private static final int IO_WAIT_FIELD = 5;
    private static final int STEAL_FIELD = 8;

    private final Path procDirectory;

    ProcStatReader(Path procDirectory) {
        this.procDirectory = procDirectory;
    }

    public static ProcStatReader ofThisMachine() {
        return new ProcStatReader(Path.of("/proc"));
    }

    /**
     * The machine's cumulative CPU seconds.
     *
     * @param busySeconds the sum of the CPU time of all processes. The kernel's machine-wide total is not used, because it is
     *     sampled at timer ticks and overcounts load that coincides with them. Kernel threads are excluded, because
     *     work such as writeback cannot be attributed to one process
     * @param stealSeconds the steal time, which the host gave to other virtual machines
     */
    public record Machine(double busySeconds, double stealSeconds) {}

    public Machine machineCpu() {
        double busy = cpuOfAllProcesses().stream()
                .filter(process -> process.parentPid != KTHREADD_PID)
                .mapToDouble(Cpu::secondsWithChildren)
                .sum();
        return new Machine(busy, totalCpuSeconds(STEAL_FIELD));
    }

    /** Seconds that all processors have been idle while disk I/O was outstanding, since the machine started. */
    public double ioWaitSeconds() {
        return totalCpuSeconds(IO_WAIT_FIELD);
    }

    private double totalCpuSeconds(int field) {
        try (Stream<String> lines = Files.lines(procDirectory.resolve("stat"))) {
            return Double.parseDouble(lines.findFirst().orElseThrow().split("\\s+", -1)[field]) / TICKS_PER_SECOND;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + procDirectory.resolve("stat"), e);
        }
    }

    /** Returns the CPU seconds of a process, or empty if it has exited. */
    public OptionalDouble processCpuSeconds(long pid) {
        return read(procDirectory.resolve(Long.toString(pid)))
                .map(process -> OptionalDouble.of(process.ownSeconds))
                .orElseGet(OptionalDouble::empty);
    }

    /** Returns the CPU seconds of the running threads of a process whose names begin with one of the prefixes. */
    public double threadCpuSeconds(long pid, List<String> prefixes) throws IOException {
        double seconds = 0;
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(procDirectory.resolve(pid + "/task"))) {
            for (Path thread : threads) {
                try {
                    if (prefixes.stream().anyMatch(Files.readString(thread.resolve("comm"))::startsWith)) {
                        // Unlike stat, this file counts nanoseconds.
                        String nanos =
                                Files.readString(thread.resolve("schedstat")).split(" ", 2)[0];
                        seconds += Long.parseLong(nanos) / 1e9;
                    }
                } catch (IOException e) {
                    if (Files.exists(thread)) {
                        throw e;
                    }
                }
            }
        }
        return seconds;
    }

    /** Returns the resident memory of a process in MiB, or empty if it has exited. */
    public OptionalDouble residentMebibytes(long pid) {
        return readMemoryMebibytes(pid, "VmRSS:");
    }

    /** Returns the highest resident memory that a process has had in MiB, or empty if it has exited. */
    public OptionalDouble peakResidentMebibytes(long pid) {
        return readMemoryMebibytes(pid, "VmHWM:");
    }

    private OptionalDouble readMemoryMebibytes(long pid, String field) {
        try {
            return Files.readString(procDirectory.resolve(Long.toString(pid)).resolve("status"))
                    .lines()
                    .filter(line -> line.startsWith(field))
                    .mapToDouble(line -> Double.parseDouble(line.replaceAll("[^0-9]", "")) / 1024)
                    .findFirst();
        } catch (IOException gone) {
            return OptionalDouble.empty();
        }
    }

    /**
     * The CPU seconds of a process.
     *
     * @param secondsWithChildren the total including its terminated children
     */
    private record Cpu(long parentPid, double ownSeconds, double secondsWithChildren) {}

    private List<Cpu> cpuOfAllProcesses() {
        List<Cpu> processes = new ArrayList<>();
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(procDirectory, "[0-9]*")) {
            directories.forEach(directory -> read(directory).ifPresent(processes::add));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + procDirectory, e);
        }
        return processes;
    }

    /** Reads a process's {@code stat} file, and returns empty if the process has exited. */
    private static Optional<Cpu> read(Path directory) {
        String stat;
        try {
            stat = Files.readString(directory.resolve("stat"));
        } catch (IOException gone) {
            return Optional.empty();
        }
        // The second field is the command name in parentheses, which can contain any character.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        double own = (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
        double children = (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) / TICKS_PER_SECOND;
        return Optional.of(new Cpu(Long.parseLong(fields[1]), own, own + children));
    }
}
