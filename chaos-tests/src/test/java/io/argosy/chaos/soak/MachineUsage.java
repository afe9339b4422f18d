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
        RESIDENT_MIB(1.1, 32),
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
        sample.put(Resource.RESIDENT_MIB, find("RssAnon:\\s+(\\d+)", status) / 1024);
        sample.put(Resource.THREADS, find("Threads:\\s+(\\d+)", status));
        try (Stream<Path> descriptors = Files.list(proc.resolve("fd"))) {
            sample.put(Resource.OPEN_FILES, (double) descriptors.count());
        }
        sample.put(Resource.ROCKSDB_MIB, stateBytes() / MIB);
        sample.put(
                Resource.CPU_MICROS_PER_MESSAGE, (cpuNanos() - lastCpuNanos) / 1e3 / (messageCount - lastMessageCount));
        writeHistogram(histogram);
        sample.put(Resource.LIVE_HEAP_MIB, find("Total\\s+\\d+\\s+(\\d+)", Files.readString(histogram, UTF_8)) / MIB);
        lastCpuNanos = cpuNanos();
        lastMessageCount = messageCount;
        return sample;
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

    private void writeHistogram(Path file) throws IOException, InterruptedException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        int exitCode = new ProcessBuilder(jcmd, Long.toString(process.pid()), "GC.class_histogram")
                .redirectErrorStream(true)
                .redirectOutput(file.toFile())
                .start()
                .waitFor();
        if (exitCode != 0) {
            throw new IOException("jcmd exited with " + exitCode + "; see " + file);
        }
    }

    private static double find(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        if (!matcher.find()) {
            throw new IllegalStateException("nothing matches " + regex + " in " + text);
        }
        return Double.parseDouble(matcher.group(1));
    }
}
