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
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/** Reads the metrics, the resident memory and the GC log of one replica. */
final class ReplicaSampler {

    private static final Pattern METRIC_SERIES_PATTERN = Pattern.compile(
            "^(argosy_(?:refused|backup|raft_(?:term|first|step|elections)|log_bytes)\\S*) (\\S+)$", Pattern.MULTILINE);
    private static final Pattern ANONYMOUS_MEMORY_PATTERN = Pattern.compile("RssAnon:\\s+(\\d+)");
    private static final Pattern JVM_PAUSE_PATTERN = Pattern.compile("Total: (\\d+) ns");

    /** The heap use before and after a collection. Only ZGC logs the percentage. */
    private static final Pattern GC_HEAP_PATTERN = Pattern.compile("(\\d+)M(?:\\(\\d+%\\))?->(\\d+)M");

    private final ProcessCluster cluster;
    private final int replica;
    private final String pid;
    private final Map<String, Double> metrics = new HashMap<>();
    private long gcLogReadPosition;
    private double heapMib;
    private double peakHeapMib;

    ReplicaSampler(ProcessCluster cluster, int replica) throws IOException {
        this.cluster = cluster;
        this.replica = replica;
        pid = Files.readString(cluster.directory().resolve("broker-" + replica + ".pid"))
                .strip();
    }

    /** Returns the JVM options for the GC log. It is asynchronous, so that a slow disk does not lengthen a pause. */
    static String jvmOptions(Path directory) {
        return "-Xlog:async -Xlog:gc,safepoint:file=" + directory + "/logs/gc-%p.log:utctime:filecount=0";
    }

    /** Takes a sample. A replica that has exited keeps its last metrics. */
    ReplicaSample sample() throws IOException {
        Path status = Path.of("/proc", pid, "status");
        double anonymousMib =
                matchedValues(ANONYMOUS_MEMORY_PATTERN, 1, Files.exists(status) ? Files.readString(status) : "")
                                .sum()
                        / 1024;
        PollingWaiter.await("the metrics of replica " + replica, () -> {
            String text = cluster.metrics(replica);
            METRIC_SERIES_PATTERN
                    .matcher(text)
                    .results()
                    .forEach(result -> metrics.put(result.group(1).intern(), Double.valueOf(result.group(2))));
            return !text.isEmpty() || anonymousMib == 0 || !Files.exists(status);
        });
        String log = readNewGcLogLines();
        heapMib = matchedValues(GC_HEAP_PATTERN, 2, log).min().orElse(heapMib);
        peakHeapMib = matchedValues(GC_HEAP_PATTERN, 1, log).reduce(peakHeapMib, Math::max);
        double pauseMillis = matchedValues(JVM_PAUSE_PATTERN, 1, log).max().orElse(0) / 1e6;
        return new ReplicaSample(Map.copyOf(metrics), anonymousMib, heapMib, peakHeapMib, pauseMillis);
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
        return matchedValues(GC_HEAP_PATTERN, 2, log).min().orElseThrow();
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

    private static DoubleStream matchedValues(Pattern pattern, int group, CharSequence text) {
        return pattern.matcher(text).results().mapToDouble(result -> Double.parseDouble(result.group(group)));
    }
}
