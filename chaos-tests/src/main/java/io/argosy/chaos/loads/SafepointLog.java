package io.argosy.chaos.loads;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Reads a server's JVM pauses from its safepoint log, starting at the time when this object is created. */
final class SafepointLog {

    private static final Pattern PAUSE_PATTERN = Pattern.compile("Total: (\\d+) ns");

    private final Path file;
    private final int startPosition;

    SafepointLog(Path clusterDirectory, long pid) throws IOException {
        file = file(clusterDirectory, Long.toString(pid));
        startPosition = Files.readString(file).length();
    }

    /** Returns the options that make a JVM write the log: asynchronously, so that a slow disk lengthens no pause. */
    static String jvmOptions(Path clusterDirectory) {
        return "-Xlog:async -Xlog:gc,safepoint:file=" + file(clusterDirectory, "%p") + ":time:filecount=0";
    }

    private static Path file(Path clusterDirectory, String pid) {
        return clusterDirectory.toAbsolutePath().resolve("logs/jvm-" + pid + ".log");
    }

    long longestPauseMillis() throws IOException {
        return PAUSE_PATTERN
                .matcher(Files.readString(file).substring(startPosition))
                .results()
                .mapToLong(pause -> Long.parseLong(pause.group(1)) / 1_000_000)
                .max()
                .orElse(0);
    }
}
