package io.argosy.broker.leader.history;

import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFile.State;
import io.argosy.broker.state.history.LocalHistory;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads the history files that this replica lacks or has found corrupt, one at a time, from any other member or else from
 * the backup. Staged files come first, because a job waits for them. All work runs on one thread that may block on the disk.
 */
public final class HistoryFetcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(HistoryFetcher.class);

    private static final int CHUNK_BYTES = 1 << 20;
    private static final long RETRY_MILLIS_MIN = 10;
    private static final long RETRY_MILLIS_MAX = 5000;

    /** Installs a live file in the directory, on another thread. */
    @FunctionalInterface
    public interface BackupSource {
        CompletableFuture<Void> download(HistoryFileName name);
    }

    private final RaftNode raft;
    private final Optional<BackupSource> backup;
    private final ReplicatedState state;
    private final LocalHistory local;
    private final HistoryDirectory directory;
    private final ScheduledTaskThread thread;
    private volatile long bytesPerSecond = Long.MAX_VALUE;

    /** The files that no source could supply since the last pause, so that one of them does not hold back the others. */
    private final Set<HistoryFileName> failedFiles = new HashSet<>();

    private boolean downloading;
    private long retryMillis = RETRY_MILLIS_MIN;
    private Runnable cancelRetry = () -> {};
    private String lastProblem = "";

    /** Starts the downloads. Call it once the Raft node runs. */
    public HistoryFetcher(
            RaftNode raft, ReplicatedState state, Optional<BackupSource> backup, ScheduledTaskThread thread) {
        this.raft = raft;
        this.backup = backup;
        this.state = state;
        this.local = state.localHistory();
        this.directory = local.directory();
        this.thread = thread;
        state.history().onChange(this::wake);
        directory.onCorruption(this::wake);
        if (!state.history().manifest().files().isEmpty()) {
            wake();
        }
    }

    /** Limits the rate at which committed files are downloaded. Callable from any thread. */
    public void setBytesPerSecond(long rate) {
        bytesPerSecond = rate;
    }

    private void wake() {
        thread.execute(() -> {
            retryMillis = RETRY_MILLIS_MIN;
            startNext();
        });
    }

    private void startNext() {
        if (downloading) {
            return;
        }
        cancelRetry.run();
        RaftStatus status = raft.status();
        // The leader has its staged files, or is about to drop them.
        List<HistoryFile> staged = status.isLeader() ? List.of() : local.missingFiles(State.STAGED);
        List<HistoryFile> committed = missingCommittedFiles();
        Optional<HistoryFile> next = staged.stream()
                .findFirst()
                .filter(file -> !failedFiles.remove(file.name()))
                .or(() -> committed.stream()
                        .filter(file -> !failedFiles.contains(file.name()))
                        .findFirst());
        if (next.isPresent()) {
            downloading = true;
            new Download(next.get(), sourcesOf(status).iterator()).start();
        } else if (!staged.isEmpty() || !committed.isEmpty()) {
            cancelRetry = thread.scheduleAfter(retryMillis, () -> {
                failedFiles.clear();
                startNext();
            });
            retryMillis = Math.min(2 * retryMillis, RETRY_MILLIS_MAX);
        }
    }

    /** The backup cannot pass the commit of a file without it, even if the file is retired. Any replica can become the leader. */
    private List<HistoryFile> missingCommittedFiles() {
        long archivedIndex = state.backup().current().archivedIndex();
        long trimIndex = state.queues().trimIndex();
        return Stream.concat(
                        local.missingFiles(State.LIVE).stream(),
                        local.missingFiles(State.RETIRED).stream()
                                .filter(file -> !file.isBackedUpOrInGap(archivedIndex, trimIndex)))
                .toList();
    }

    /** Returns the times before which each topic must be truncated if the file is lost. */
    private Map<String, Instant> endTimesByTopic(HistoryFile file) {
        Map<String, Instant> times = new TreeMap<>();
        for (HistoryExtent extent : state.history().extentsOf(file.id())) {
            state.topics()
                    .topic(extent.topicId())
                    .ifPresent(topic -> times.merge(
                            topic.name(),
                            Instant.ofEpochMilli(extent.lastMillis() + 1),
                            BinaryOperator.maxBy(Instant::compareTo)));
        }
        return times;
    }

    private static List<ReplicaId> sourcesOf(RaftStatus status) {
        return status.membership().stream()
                .flatMap(membership -> membership.members().stream())
                .map(RaftMember::id)
                .filter(id -> !id.equals(status.self()))
                .sorted(Comparator.comparing(id -> !status.leader().equals(Optional.of(id))))
                .toList();
    }

    /** Copies one file from the first source that has it intact. */
    private final class Download {

        private final HistoryFile file;
        private final Iterator<ReplicaId> sources;
        private String problem = "no other replica has an intact copy";

        Download(HistoryFile file, Iterator<ReplicaId> sources) {
            this.file = file;
            this.sources = sources;
        }

        void start() {
            // A read can also fail for a reason that has passed, such as a lack of file descriptors.
            if (directory.corruptNames().contains(file.name()) && directory.verify(file.name())) {
                finish(true);
            } else {
                tryNextSource();
            }
        }

        private void tryNextSource() {
            if (sources.hasNext()) {
                request(sources.next(), null);
            } else if (backup.isPresent() && file.state() == State.LIVE) {
                var _ = backup.get()
                        .download(file.name())
                        .whenComplete((done, failure) -> thread.execute(() -> {
                            problem = failure == null ? problem : problem + "; the backup: " + failure.getMessage();
                            finish(failure == null);
                        }));
            } else {
                finish(false);
            }
        }

        private void request(ReplicaId source, HistoryDirectory.@Nullable Draft draft) {
            int position = draft == null ? 0 : draft.sizeBytes();
            int length = Math.min(CHUNK_BYTES, file.name().sizeBytes() - position);
            var _ = raft.readPeerFile(source, file.name().toString(), position, length)
                    .whenComplete((bytes, failure) -> thread.execute(() -> {
                        problem = failure == null ? problem : "replica " + source + ": " + failure;
                        onResponse(source, draft, failure == null ? bytes : Optional.empty());
                    }));
        }

        private void onResponse(
                ReplicaId source, HistoryDirectory.@Nullable Draft earlier, Optional<ByteBuffer> bytes) {
            HistoryDirectory.Draft draft = earlier;
            try {
                if (bytes.filter(ByteBuffer::hasRemaining).isPresent()) {
                    HistoryDirectory.Draft target = draft == null ? directory.newDraft() : draft;
                    draft = target;
                    target.append(bytes.get());
                    if (target.sizeBytes() < file.name().sizeBytes()) {
                        long pauseMillis = file.state() == State.STAGED ? 0 : 1000L * CHUNK_BYTES / bytesPerSecond;
                        var _ = thread.scheduleAfter(pauseMillis, () -> request(source, target));
                        return;
                    }
                    target.publish(file.name());
                }
            } catch (IOException e) {
                problem = e.toString();
            }
            discard(draft);
            if (directory.hasIntact(file.name())) {
                finish(true);
            } else {
                tryNextSource();
            }
        }

        private void discard(HistoryDirectory.@Nullable Draft draft) {
            try {
                if (draft != null) {
                    draft.close();
                }
            } catch (IOException e) {
                problem = e.toString();
            }
        }

        private void finish(boolean done) {
            if (done) {
                retryMillis = RETRY_MILLIS_MIN;
                lastProblem = "";
            } else {
                failedFiles.add(file.name());
                // A staged file is listed a moment before the leader can supply it.
                if (retryMillis >= 1000 && !problem.equals(lastProblem)) {
                    lastProblem = problem;
                    log.warn(
                            "cannot download a history file, retrying file={} holdsMessagesBefore={} cause={}",
                            file.name(),
                            endTimesByTopic(file),
                            problem);
                }
            }
            downloading = false;
            thread.execute(HistoryFetcher.this::startNext);
        }
    }

    @Override
    public void close() {
        thread.close();
    }
}
