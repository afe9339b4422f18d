package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFileWriter;
import io.argosy.broker.state.queue.MessageHashes;
import io.argosy.broker.state.queue.SparsePayload;
import io.argosy.broker.state.records.DecompressionBuffer;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes selected ranges to new history files, waits until a majority or the store has them, and makes them live. A job that fails leaves only
 * staged files, which the next check drops. Runs on the thread of its {@link JobSteps}.
 */
public final class HistoryJob {

    private static final Logger log = LoggerFactory.getLogger(HistoryJob.class);

    private final ReplicatedState state;
    private final MessageLog messageLog;
    private final HistoryDirectory directory;
    private final JobSteps steps;
    private final OffloadStore store;
    private final InstantSource clock;
    private final AtomicLong movedBytes = new AtomicLong();
    private long readBytes;

    /** Creates a job that fails while offloading is on. */
    public HistoryJob(ReplicatedState state, MessageLog messageLog, JobSteps steps, InstantSource clock) {
        this(state, messageLog, steps, OffloadStore.NONE, clock);
    }

    public HistoryJob(
            ReplicatedState state, MessageLog messageLog, JobSteps steps, OffloadStore store, InstantSource clock) {
        this.store = store;
        this.state = state;
        this.messageLog = messageLog;
        this.directory = state.localHistory().directory();
        this.steps = steps;
        this.clock = clock;
    }

    /** Returns the size of the files that this process has written and committed. Callable from any thread. */
    public long movedBytes() {
        return movedBytes.get();
    }

    /**
     * Runs a job.
     *
     * @param selected all retained messages of the retired files, or of the entries up to {@code movedIndex} that are not moved
     *     yet, by topic, queue and offset
     */
    public CompletableFuture<?> run(List<SelectedRange> selected, long movedIndex, List<HistoryFile> retired) {
        return run(new FileSequence(selected, Set.of(), List::of), movedIndex, retired, Optional.empty(), () -> {});
    }

    /**
     * Runs a job that filters the rows of one topic and records its progress. Returns the IDs of the new files.
     *
     * @param beforeCommit runs once the new files are durable, and cancels the job by throwing an exception
     */
    CompletableFuture<List<Long>> compact(
            List<SelectedRange> selected,
            List<HistoryFile> retired,
            CompactionProgress progress,
            Function<JobRow, List<JobRow>> filter,
            Runnable beforeCommit) {
        // With files of its own, the topic's next pass does not rewrite other topics.
        return run(
                new FileSequence(selected, Set.of(progress.topicId()), filter),
                state.queues().movedIndex(),
                retired,
                Optional.of(progress),
                beforeCommit);
    }

    /** Returns the size of the messages that jobs and passes have read. */
    public long readBytes() {
        return readBytes;
    }

    PayloadSorter sorterOf(List<SelectedRange> ranges) {
        readBytes += ranges.stream().mapToLong(SelectedRange::estimatedBytes).sum();
        return new PayloadSorter(ranges, state.queues(), messageLog, directory);
    }

    private CompletableFuture<List<Long>> run(
            FileSequence files,
            long movedIndex,
            List<HistoryFile> retired,
            Optional<CompactionProgress> compaction,
            Runnable beforeCommit) {
        long trimIndex = state.queues().trimIndex();
        long previousMovedIndex = state.queues().movedIndex();
        return steps.runAfter(0, files::writeAll)
                .whenComplete((names, failure) -> files.close())
                .thenCompose(localNames -> new QuorumWait(steps, directory, localNames).await())
                .thenCompose(done -> files.awaitUploads())
                .thenRun(beforeCommit)
                .thenCompose(done -> steps.propose(
                        new CommitHistoryFiles(
                                clock.millis(),
                                trimIndex,
                                previousMovedIndex,
                                movedIndex,
                                files.ids(),
                                retired.stream().map(HistoryFile::id).toList(),
                                compaction),
                        Boolean.class))
                .thenApply(committed -> {
                    if (!committed) {
                        throw new JobSteps.InterruptedJobException("the state has changed during the job");
                    }
                    long bytes = files.names.stream()
                            .mapToLong(HistoryFileName::sizeBytes)
                            .sum();
                    if (bytes > 0) {
                        movedBytes.addAndGet(bytes);
                        log.info(
                                "wrote history files files={} bytes={} retiredFiles={} movedIndex={}",
                                files.names.size(),
                                bytes,
                                retired.size(),
                                movedIndex);
                    }
                    return files.ids();
                });
    }

    /** The files of one job, which are written and staged one after another. */
    private final class FileSequence {

        final List<HistoryFileName> names = new ArrayList<>();
        private final List<HistoryFileName> localNames = new ArrayList<>();
        private final List<CompletableFuture<Void>> uploads = new ArrayList<>();
        private final FileGrouping grouping;

        private final PayloadSorter payloads;
        private final DecompressionBuffer decompressed = new DecompressionBuffer();
        private final JobRows rows;

        private HistoryDirectory.@Nullable Draft draft;

        FileSequence(
                List<SelectedRange> selected, Set<Integer> separateTopicIds, Function<JobRow, List<JobRow>> filter) {
            grouping = new FileGrouping(selected, separateTopicIds, FileGrouping.offloadsNewFiles(state));
            List<SelectedRange> ranges = grouping.sort(selected);
            payloads = sorterOf(ranges);
            rows = new JobRows(ranges, payloads, filter);
        }

        List<Long> ids() {
            return names.stream().map(HistoryFileName::id).toList();
        }

        CompletableFuture<Void> awaitUploads() {
            if (uploads.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            return steps.await(done -> {
                var _ = CompletableFuture.allOf(uploads.toArray(CompletableFuture[]::new))
                        .whenComplete((all, failure) -> {
                            if (failure == null) {
                                done.complete(null);
                            } else {
                                // The store has logged the cause, and reports it.
                                done.completeExceptionally(
                                        new JobSteps.InterruptedJobException("an upload has failed"));
                            }
                        });
            });
        }

        /** Returns the local files. Each offloaded one is uploaded while the next is written. */
        CompletableFuture<List<HistoryFileName>> writeAll() throws IOException {
            if (payloads.hasUnreadEntries()) {
                payloads.readRun();
                return steps.runAfter(0, this::writeAll);
            }
            JobRow first = rows.peek();
            if (first == null) {
                return CompletableFuture.completedFuture(localNames);
            }
            FileGrouping.Group group = grouping.groupOf(first.selected().topic());
            HistoryDirectory.Draft file = (group.offloaded() ? directory.cache() : directory).newDraft();
            draft = file;
            return steps.propose(write(file, group), HistoryFileName.class)
                    .thenCompose(name -> steps.runAfter(0, () -> {
                        file.publish(name);
                        file.close();
                        draft = null;
                        names.add(name);
                        if (group.offloaded()) {
                            uploads.add(store.upload(name));
                        } else {
                            localNames.add(name);
                        }
                        return writeAll();
                    }));
        }

        private AddHistoryFile write(HistoryDirectory.Draft file, FileGrouping.Group group) throws IOException {
            var writer = new HistoryFileWriter(file, state.restores().points().logIndexes());
            SelectedRange previous = null;
            long queueBytes = 0;
            for (JobRow row = rows.peek(); row != null; row = rows.peek()) {
                SelectedRange next = row.selected();
                if (previous != null && !previous.isInQueueOf(next)) {
                    if (group.offloaded() && queueBytes >= FileGrouping.OFFLOADED_QUEUE_BYTES) {
                        break;
                    }
                    queueBytes = 0;
                }
                previous = next;
                queueBytes += row.payload().sizeBytes();
                if (!writer.hasRoomFor(row.payload())
                        || !grouping.groupOf(next.topic()).equals(group)) {
                    break;
                }
                writer.add(next.topic().topicId(), next.queueId(), next.range(), row.payload());
                if (!row.isGap()) {
                    MessageHashes.forEach(SparsePayload.batchOf(row.payload()), decompressed, writer::addSearchHash);
                }
                rows.remove();
            }
            return writer.finish(clock.millis(), group.offloaded());
        }

        void close() {
            try (payloads) {
                if (draft != null) {
                    draft.close();
                }
            } catch (IOException e) {
                log.warn("cannot delete a temporary history file; the next start deletes it cause={}", e.toString());
            }
        }
    }
}
