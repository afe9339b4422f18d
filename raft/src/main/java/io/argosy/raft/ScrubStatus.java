package io.argosy.raft;

import java.util.List;

/**
 * The progress of the scrubber, which rereads all stored data to verify its checksums, and the corruption found since
 * the process started.
 *
 * @param running whether a pass over the data is in progress
 * @param completedPasses the number of completed passes
 * @param doneBytes the bytes verified in the current or last pass
 * @param totalBytes the total bytes of that pass
 * @param corruptCount the number of corrupt locations found by the scrubber or by other reads
 * @param repairedCount the number of those locations that were repaired
 * @param openIssues descriptions of the unrepaired corruption, for operators
 */
public record ScrubStatus(
        boolean running,
        long completedPasses,
        long doneBytes,
        long totalBytes,
        long corruptCount,
        long repairedCount,
        List<String> openIssues) {

    public static final ScrubStatus NONE = new ScrubStatus(false, 0, 0, 0, 0, 0, List.of());

    public ScrubStatus {
        openIssues = List.copyOf(openIssues);
    }
}
