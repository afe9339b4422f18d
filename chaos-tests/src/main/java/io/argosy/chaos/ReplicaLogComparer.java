package io.argosy.chaos;

import io.argosy.raft.LogEntry;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.SegmentDump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Compares the logs of all replicas of a stopped cluster, entry by entry. */
public final class ReplicaLogComparer {

    public static final String EQUAL_LOGS_MESSAGE = "equal logs";

    private ReplicaLogComparer() {}

    /** The term and checksum of every entry in one replica's log, in 8 bytes per entry. */
    private static final class LogDigest {
        private long firstIndex = -1;
        private int count;
        private long[] entryDigests = new long[1024];

        private void add(LogEntry entry) {
            if (firstIndex < 0) {
                firstIndex = entry.index();
            }
            int at = (int) (entry.index() - firstIndex);
            if (at >= entryDigests.length) {
                entryDigests = Arrays.copyOf(entryDigests, 2 * at);
            }
            entryDigests[at] = entry.term() << 32 | (entry.payloadCrc() & 0xffff_ffffL);
            count = Math.max(count, at + 1);
        }

        private void truncate(long fromIndex) {
            count = (int) Math.max(0, Math.min(count, fromIndex - firstIndex));
        }

        private long lastIndex() {
            return firstIndex + count - 1;
        }

        private long digestAt(long index) {
            return entryDigests[(int) (index - firstIndex)];
        }

        private String describeEntry(long index) {
            long entry = digestAt(index);
            return String.format(Locale.ROOT, "term %d, crc %08x", entry >>> 32, (int) entry);
        }
    }

    /**
     * Compares the Raft logs of the replicas with which the cluster was created. Returns {@link #EQUAL_LOGS_MESSAGE} followed by the
     * compared index range, or a description of the first difference.
     */
    static String compare(ProcessCluster cluster) {
        return compare(
                cluster,
                IntStream.rangeClosed(1, cluster.replicaCount()).boxed().toList(),
                0);
    }

    /**
     * Compares the Raft logs of the given replicas, and checks that each log reaches the index {@code committed}.
     * Returns a text that starts with {@link #EQUAL_LOGS_MESSAGE}, or a description of the first problem.
     */
    public static String compare(ProcessCluster cluster, List<Integer> replicas, long committed) {
        List<LogDigest> logs = replicas.stream()
                .map(replica -> readLogDigest(cluster, replica))
                .toList();
        for (int i = 0; i < logs.size(); i++) {
            if (logs.get(i).lastIndex() < committed) {
                return "INCOMPLETE: replica " + replicas.get(i) + " ends at index "
                        + logs.get(i).lastIndex() + ", and " + committed + " was committed";
            }
        }
        long end = logs.stream().mapToLong(LogDigest::lastIndex).min().orElseThrow();
        // Each replica trims its log independently, so the logs can start at different indexes.
        long begin = logs.stream().mapToLong(log -> log.firstIndex).max().orElseThrow();
        for (long index = begin; index <= end; index++) {
            for (int i = 1; i < logs.size(); i++) {
                if (logs.get(i).digestAt(index) != logs.get(0).digestAt(index)) {
                    return "DIFFERENT at index " + index + ": replica " + replicas.get(0) + " holds "
                            + logs.get(0).describeEntry(index) + ", replica " + replicas.get(i) + " holds "
                            + logs.get(i).describeEntry(index);
                }
            }
        }
        return EQUAL_LOGS_MESSAGE + " on " + logs.size() + " replicas, " + Math.max(0, end - begin + 1)
                + " entries up to index " + end;
    }

    /** Returns the last log index of a stopped replica. */
    static long lastIndex(ProcessCluster cluster, int replica) {
        return readLogDigest(cluster, replica).lastIndex();
    }

    private static LogDigest readLogDigest(ProcessCluster cluster, int replica) {
        LogDigest log = new LogDigest();
        try (Stream<Path> files = Files.walk(cluster.replicaDirectory(replica))) {
            for (Path segment : files.filter(
                            file -> file.getFileName().toString().matches("\\d{20}\\.log"))
                    .sorted()
                    .toList()) {
                SegmentDump.read(new FileSystemDisk(), segment.toAbsolutePath(), item -> {
                    if (item instanceof SegmentDump.IntactEntry found) {
                        log.add(found.entry());
                    } else if (item instanceof SegmentDump.Truncation cut) {
                        log.truncate(cut.fromIndex());
                    }
                });
            }
        } catch (IOException e) {
            throw new IllegalStateException("cannot read the log of replica " + replica, e);
        }
        return log;
    }
}
