package io.argosy.broker.restore;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.proto.v1.LostEntries;
import io.argosy.proto.v1.SyncStandbyResponse;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log entries and history files that a salvage has lost, and the retained messages in them.
 *
 * @param queueLossDescriptions a description of the lost messages of each affected queue
 */
record SalvageLoss(List<LostEntries> lostEntries, List<HistoryFile> lostFiles, List<String> queueLossDescriptions) {

    static final SalvageLoss NONE = new SalvageLoss(List.of(), List.of(), List.of());

    private static final Logger log = LoggerFactory.getLogger(SalvageLoss.class);

    /** Looks up the messages of the lost entries and files in the state, and logs them. */
    static SalvageLoss of(List<LostEntries> entries, List<HistoryFile> files, ReplicatedState state) {
        if (entries.isEmpty() && files.isEmpty()) {
            return NONE;
        }
        List<String> queues = LostMessages.describeByQueue(entries, files, state);
        queues.forEach(queue -> log.warn("the salvage loses messages of {}", queue));
        return new SalvageLoss(entries, files, queues);
    }

    /** Returns the text for the operator, given the ID of the replica that has logged the list. */
    String describe(int replica) {
        return "damaged objects held these messages: " + LostMessages.join(queueLossDescriptions, replica);
    }

    /** Returns why another replica prevents the promotion of this one, whose last entry is {@code endIndex}. */
    Optional<String> promotionConflictWith(SyncStandbyResponse other, int self, long endIndex) {
        String replica = "replica " + other.getReplicaId();
        if (!lostEntries.isEmpty() && !other.getInfo().getChecksPromotion()) {
            return Optional.of(replica + " runs an older version, which cannot read a salvaged log: upgrade it");
        }
        if (lostFiles.stream()
                .anyMatch(file -> file.commitIndex() <= other.getInfo().getReplayedIndex()
                        && !other.getRecord().getLostFilesList().contains(file.id()))) {
            return Optional.of(replica + " has history files that replica " + self + " has lost. Stop replica " + self
                    + " until the promotion is done");
        }
        // The promotion discards the data of a replica with other losses, so that data must hold nothing that this
        // replica lacks.
        List<LostEntries> others = other.getRecord().getLostList();
        long lacksFrom = lostEntries.stream()
                .filter(range -> !others.contains(range))
                .mapToLong(LostEntries::getFirstIndex)
                .findFirst()
                .orElse(endIndex + 1);
        return others.equals(lostEntries) || other.getInfo().getReplayedIndex() < lacksFrom
                ? Optional.empty()
                : Optional.of(
                        "the replicas have lost different entries: " + countEntries(lostEntries) + " at replica " + self
                                + ", and "
                                + countEntries(others) + " at " + replica
                                + ". Stop the replica that has lost more until the promotion is done, or empty its data directory");
    }

    private static long countEntries(List<LostEntries> ranges) {
        return ranges.stream()
                .mapToLong(range -> range.getLastIndex() - range.getFirstIndex() + 1)
                .sum();
    }
}
