package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Waits until a majority of the voters has fsynced some staged files. It then waits briefly for the other voters that are running,
 * because a replica that lacks a live file cannot take over as the leader. Runs on the thread of its {@link JobSteps}.
 */
final class QuorumWait {

    private static final long POLL_MILLIS = 10;

    /** The polls without a new download after which the job fails, or stops waiting for a minority. */
    private static final int MAJORITY_POLLS_MAX = 3000;

    private static final int MINORITY_POLLS_MAX = 100;

    private final JobSteps steps;
    private final HistoryDirectory directory;
    private final List<HistoryFileName> names;

    // Responses update these two on other threads.
    private final Map<ReplicaId, Integer> confirmedCounts = new ConcurrentHashMap<>();
    private final Set<ReplicaId> askedPeers = ConcurrentHashMap.newKeySet();

    private final CompletableFuture<Void> result = new CompletableFuture<>();
    private int confirmedTotal;
    private int idlePolls;

    QuorumWait(JobSteps steps, HistoryDirectory directory, List<HistoryFileName> names) {
        this.steps = steps;
        this.directory = directory;
        this.names = names;
    }

    CompletableFuture<Void> await() {
        if (names.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        pollAfter(0);
        return result;
    }

    private void pollAfter(long millis) {
        var _ = steps.runAfter(millis, () -> CompletableFuture.completedFuture(poll()))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else if (done) {
                        result.complete(null);
                    } else {
                        pollAfter(POLL_MILLIS);
                    }
                });
    }

    private boolean poll() throws IOException {
        RaftStatus status = steps.raft().status();
        List<ReplicaId> voters = status.membership().orElseThrow().voters().stream()
                .map(RaftMember::id)
                .toList();
        confirmedCounts.put(status.self(), names.stream().allMatch(directory::hasIntact) ? names.size() : 0);
        int total =
                confirmedCounts.values().stream().mapToInt(Integer::intValue).sum();
        idlePolls = total == confirmedTotal ? idlePolls + 1 : 0;
        confirmedTotal = total;
        List<ReplicaId> lacking = voters.stream()
                .filter(id -> confirmedCounts.getOrDefault(id, 0) < names.size())
                .toList();
        boolean hasMajority = voters.size() - lacking.size() > voters.size() / 2;
        boolean awaitsMinority = status.peers().stream()
                .anyMatch(peer -> lacking.contains(peer.id()) && !peer.unresponsive() && !peer.backfilling());
        if (hasMajority && (!awaitsMinority || idlePolls >= MINORITY_POLLS_MAX)) {
            return true;
        }
        if (idlePolls >= MAJORITY_POLLS_MAX) {
            throw new IOException("replicas " + lacking + " have not downloaded the new history files; see their logs");
        }
        lacking.stream()
                .filter(id -> !id.equals(status.self()) && askedPeers.add(id))
                .forEach(this::ask);
        return false;
    }

    private void ask(ReplicaId peer) {
        int count = confirmedCounts.getOrDefault(peer, 0);
        if (count == names.size()) {
            return;
        }
        // A peer that cannot be reached counts like one that lacks the file, and the next poll asks it again.
        var _ = steps.raft()
                .readPeerFile(peer, names.get(count).toString(), 0, 0)
                .whenComplete((bytes, failure) -> {
                    if (failure == null && bytes.isPresent()) {
                        confirmedCounts.put(peer, count + 1);
                        ask(peer);
                    } else {
                        askedPeers.remove(peer);
                    }
                });
    }
}
