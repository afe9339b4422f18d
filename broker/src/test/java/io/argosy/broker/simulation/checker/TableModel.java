package io.argosy.broker.simulation.checker;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** The records of one compacted queue without tombstones, and the space that its current and its replaced values take. */
public final class TableModel {

    /** A compaction job may write this much more than it replaces: a part of its input, and the fixed size of a file. */
    private static final double JOB_OVERHEAD_RATIO = 0.1;

    private static final long JOB_OVERHEAD_BYTES = 512;

    /** @param bytes its share of the log entry */
    private record Row(String key, long logIndex, long millis, double bytes) {}

    private final List<Row> rows = new ArrayList<>();
    private final Map<String, Integer> newestOffsets = new HashMap<>();

    /** By offset, the size of the value that the record has replaced. */
    private final List<Double> freedBytes = new ArrayList<>();

    private int cleanOffset;
    private int movedOffset;
    private long bytesAfterPass;

    TableModel() {}

    public void onStored(List<String> keys, long logIndex, long entryBytes, long millis) {
        for (String key : keys) {
            Integer replaced = newestOffsets.put(key, rows.size());
            freedBytes.add(replaced == null ? 0 : rows.get(replaced).bytes);
            rows.add(new Row(key, logIndex, millis, (double) entryBytes / keys.size()));
        }
    }

    /** A job has written files that hold the queue up to the offset. */
    public void onJob(boolean compacts, long retiredBytes, long writtenBytes, long endOffset) {
        double inputBytes = (double) retiredBytes;
        for (; movedOffset < endOffset; movedOffset++) {
            inputBytes += rows.get(movedOffset).bytes;
        }
        if (compacts && writtenBytes > (1 + JOB_OVERHEAD_RATIO) * inputBytes + JOB_OVERHEAD_BYTES) {
            throw new RuleViolation(
                    Rule.JOB_SPACE, "", "a compaction job turns " + (long) inputBytes + " bytes into " + writtenBytes);
        }
    }

    /** @param fileBytes the size of the files that the pass has left */
    public void onPassFinished(long cleanIndex, long fileBytes) {
        bytesAfterPass = fileBytes;
        while (cleanOffset < rows.size() && rows.get(cleanOffset).logIndex <= cleanIndex) {
            cleanOffset++;
        }
    }

    /** Returns the size of the current values, which compress less well once their neighbors are removed. */
    long currentBytes() {
        return Math.max(bytesAfterPass, (long) newestOffsets.values().stream()
                .mapToDouble(offset -> rows.get(offset).bytes)
                .sum());
    }

    /** Returns the size of the values that were replaced before the time, and that no pass has removed. */
    long replacedBytes(long beforeMillis) {
        return (long) IntStream.range(cleanOffset, rows.size())
                .filter(offset -> rows.get(offset).millis < beforeMillis)
                .mapToDouble(freedBytes::get)
                .sum();
    }

    /** A replica must have each current value, and no value that a finished pass should have removed. */
    public void checkRead(String replica, Map<Long, String> keysByOffset) {
        newestOffsets.forEach((key, offset) -> {
            if (!key.equals(keysByOffset.get((long) offset))) {
                throw new RuleViolation(Rule.COMPACTED, "", "replica " + replica + " lacks " + key + " at " + offset);
            }
        });
        Set<String> laterKeys = new HashSet<>();
        for (int offset = cleanOffset - 1; offset >= 0; offset--) {
            if (!laterKeys.add(rows.get(offset).key) && keysByOffset.containsKey((long) offset)) {
                throw new RuleViolation(
                        Rule.COMPACTION_ENDS, "", "replica " + replica + " has the replaced value at " + offset);
            }
        }
    }
}
