package io.argosy.chaos.soak;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/** Reads the metrics, the resident memory and the GC log of one replica. */
final class ReplicaSampler {

    private static final Pattern METRIC_SERIES_PATTERN = Pattern.compile(
            "^(argosy_(?:refused|backup|raft_(?:term|first|step|elections)|log_bytes)\\S*) (\\S+)$", Pattern.MULTILINE);
    private static final Pattern JVM_PAUSE_PATTERN = Pattern.compile("Total: (\\d+) ns");

    /** The heap use after a collection. */
    private static final Pattern GC_HEAP_PATTERN = Pattern.compile("->(\\d+)M");
    /** Logged at startup if pointers are compressed. ZGC does not log it, and its heap is not anonymous memory. */
    private static final Pattern HEAP_ADDRESS_PATTERN = Pattern.compile("Heap address: 0x(\\w+), size: (\\d+) MB");
    /** The start address of a mapping in smaps, and its anonymous resident KiB. */
    private static final Pattern MAPPING_PATTERN = Pattern.compile("(?ms)^(\\p{XDigit}+)-.*?^Anonymous:\\s+(\\d+)");

    private final ProcessCluster cluster;
    private final int replica;
    private final String pid;
    private final Map<String, Double> metrics = new HashMap<>();
    private long gcLogReadPosition;
    private double heapMib;
    private long heapStartAddress;
    private long heapEndAddress;

    ReplicaSampler(ProcessCluster cluster, int replica) throws IOException {
        this.cluster = cluster;
        this.replica = replica;
        pid = Files.readString(cluster.directory().resolve("broker-" + replica + ".pid"))
                .strip();
    }

    /** Returns the JVM options for the GC log. It is asynchronous, so that a slow disk does not lengthen a pause. */
    static String jvmOptions(Path directory) {
        return "-Xlog:async -Xlog:gc,gc+heap+coops=debug,safepoint:file=" + directory
                + "/logs/gc-%p.log:utctime:filecount=0";
    }

    /** Takes a sample. A replica that has exited keeps its last metrics. */
    ReplicaSample sample() throws IOException {
        Path smaps = Path.of("/proc", pid, "smaps");
        String mappings = Files.exists(smaps) ? Files.readString(smaps, StandardCharsets.ISO_8859_1) : "";
        double anonymousMib = anonymousMib(mappings, address -> true);
        PollingWaiter.await("the metrics of replica " + replica, () -> {
            String text = cluster.metrics(replica);
            METRIC_SERIES_PATTERN
                    .matcher(text)
                    .results()
                    .forEach(result -> metrics.put(result.group(1).intern(), Double.valueOf(result.group(2))));
            return !text.isEmpty() || anonymousMib == 0 || !Files.exists(smaps);
        });
        String log = readNewGcLogLines();
        heapMib = matchedValues(GC_HEAP_PATTERN, log).min().orElse(heapMib);
        Matcher heap = HEAP_ADDRESS_PATTERN.matcher(log);
        if (heap.find()) {
            heapStartAddress = Long.parseLong(heap.group(1), 16);
            heapEndAddress = heapStartAddress + (Long.parseLong(heap.group(2)) << 20);
        }
        double residentHeapMib =
                anonymousMib(mappings, address -> address >= heapStartAddress && address < heapEndAddress);
        double pauseMillis = matchedValues(JVM_PAUSE_PATTERN, log).max().orElse(0) / 1e6;
        return new ReplicaSample(Map.copyOf(metrics), anonymousMib, heapMib, residentHeapMib, pauseMillis);
    }

    private static double anonymousMib(String mappings, LongPredicate startAddress) {
        return MAPPING_PATTERN
                .matcher(mappings)
                .results()
                .filter(mapping -> startAddress.test(Long.parseUnsignedLong(mapping.group(1), 16)))
                .mapToDouble(mapping -> Long.parseLong(mapping.group(2)) / 1024.0)
                .sum();
    }

    /** Forces a full collection and returns the heap use after it. The pause can cause an election. */
    double liveHeapMib() throws IOException, InterruptedException {
        readNewGcLogLines();
        Process jcmd = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(), pid, "GC.run")
                .redirectErrorStream(true)
                .start();
        String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (jcmd.waitFor() != 0) {
            throw new IOException("jcmd failed for replica " + replica + ": " + output);
        }
        StringBuilder log = new StringBuilder();
        PollingWaiter.await(
                "the GC log of replica " + replica,
                () -> GC_HEAP_PATTERN.matcher(log.append(readNewGcLogLines())).find());
        return matchedValues(GC_HEAP_PATTERN, log).min().orElseThrow();
    }

    private String readNewGcLogLines() throws IOException {
        try (InputStream in = Files.newInputStream(cluster.directory().resolve("logs/gc-" + pid + ".log"))) {
            in.skipNBytes(gcLogReadPosition);
            String text = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
            int end = text.lastIndexOf('\n') + 1;
            gcLogReadPosition += end;
            return text.substring(0, end);
        }
    }

    private static DoubleStream matchedValues(Pattern pattern, CharSequence text) {
        return pattern.matcher(text).results().mapToDouble(result -> Double.parseDouble(result.group(1)));
    }
}
