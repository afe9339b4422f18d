package io.argosy.chaos.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures the resources of the process that runs a machine's replicas. */
final class MachineUsage {

    /** A resource, with the growth that counts as noise: a factor, or an absolute amount if that is larger. */
    enum Resource {
        LIVE_HEAP_MIB(1.1, 8),
        NATIVE_MIB(1.1, 64),
        THREADS(1.1, 0),
        OPEN_FILES(1.1, 0),
        ROCKSDB_MIB(1.25, 8),
        CPU_MICROS_PER_MESSAGE(1.25, 0);

        private final double factor;
        private final double amount;

        Resource(double factor, double amount) {
            this.factor = factor;
            this.amount = amount;
        }

        double limitAfter(double earlier) {
            return Math.max(earlier * factor, earlier + amount);
        }
    }

    private static final double MIB = 1 << 20;
    private static final Pattern MAPPING_START = Pattern.compile("(\\p{XDigit}+)-");

    private final ProcessHandle process;
    private final List<Path> stateDirectories;
    private long lastCpuNanos;
    private long lastMessageCount;

    MachineUsage(ProcessHandle process, List<Path> stateDirectories) {
        this.process = process;
        this.stateDirectories = stateDirectories;
    }

    /**
     * Forces a full collection. The CPU time is that since the previous sample.
     *
     * @param histogram receives the live objects by class, which identify a leak
     */
    Map<Resource, Double> sample(long messageCount, Path histogram) throws IOException, InterruptedException {
        Path proc = Path.of("/proc", Long.toString(process.pid()));
        String status = Files.readString(proc.resolve("status"));
        Map<Resource, Double> sample = new EnumMap<>(Resource.class);
        sample.put(Resource.NATIVE_MIB, nativeKibibytes(proc.resolve("smaps")) / 1024);
        sample.put(Resource.THREADS, find("Threads:\\s+(\\d+)", status));
        try (Stream<Path> descriptors = Files.list(proc.resolve("fd"))) {
            sample.put(Resource.OPEN_FILES, (double) descriptors.count());
        }
        sample.put(Resource.ROCKSDB_MIB, stateBytes() / MIB);
        sample.put(
                Resource.CPU_MICROS_PER_MESSAGE, (cpuNanos() - lastCpuNanos) / 1e3 / (messageCount - lastMessageCount));
        String liveObjects = jcmd("GC.class_histogram");
        Files.writeString(histogram, liveObjects);
        sample.put(Resource.LIVE_HEAP_MIB, find("Total\\s+\\d+\\s+(\\d+)", liveObjects) / MIB);
        lastCpuNanos = cpuNanos();
        lastMessageCount = messageCount;
        return sample;
    }

    /** Returns the anonymous resident memory outside the Java heap, whose own share varies with the collector's decisions. */
    private double nativeKibibytes(Path smaps) throws IOException, InterruptedException {
        Matcher heap = match("\\[0x(\\p{XDigit}+), 0x(\\p{XDigit}+)\\)", jcmd("GC.heap_info"));
        long heapStart = Long.parseUnsignedLong(heap.group(1), 16);
        long heapEnd = Long.parseUnsignedLong(heap.group(2), 16);
        double kibibytes = 0;
        boolean isHeap = false;
        for (String line : Files.readAllLines(smaps)) {
            Matcher mapping = MAPPING_START.matcher(line);
            if (mapping.lookingAt()) {
                long start = Long.parseUnsignedLong(mapping.group(1), 16);
                isHeap = start >= heapStart && start < heapEnd;
            } else if (!isHeap && line.startsWith("Anonymous:")) {
                kibibytes += find("(\\d+) kB", line);
            }
        }
        return kibibytes;
    }

    private long cpuNanos() {
        return process.info().totalCpuDuration().orElseThrow().toNanos();
    }

    /** A file that RocksDB deletes meanwhile counts as empty. */
    private long stateBytes() throws IOException {
        long bytes = 0;
        for (Path directory : stateDirectories) {
            try (Stream<Path> files = Files.list(directory)) {
                bytes += files.map(Path::toFile).mapToLong(File::length).sum();
            }
        }
        return bytes;
    }

    private String jcmd(String command) throws IOException, InterruptedException {
        String program = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process jcmd = new ProcessBuilder(program, Long.toString(process.pid()), command)
                .redirectErrorStream(true)
                .start();
        String output = new String(jcmd.getInputStream().readAllBytes(), UTF_8);
        int exitCode = jcmd.waitFor();
        if (exitCode != 0) {
            throw new IOException("jcmd " + command + " exited with " + exitCode + ": " + output);
        }
        return output;
    }

    private static double find(String regex, String text) {
        return Double.parseDouble(match(regex, text).group(1));
    }

    private static Matcher match(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        if (!matcher.find()) {
            throw new IllegalStateException("nothing matches " + regex + " in " + text);
        }
        return matcher;
    }
}
