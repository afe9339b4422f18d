package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFileWriter;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.MessageHashes;
import io.argosy.broker.state.records.DecompressionBuffer;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes selected ranges to new history files, waits until a majority has them, and makes them live. A job that fails leaves only
 * staged files, which the next check drops. Runs on the thread of its {@link JobSteps}.
 */
public final class HistoryJob {

    private static final Logger log = LoggerFactory.getLogger(HistoryJob.class);

    /** A topic with this many bytes in a job gets files of its own, which can be dropped without a rewrite. */
    private static final long OWN_FILES_BYTES = 4 << 20;

    private final ReplicatedState state;
    private final MessageLog messageLog;
    private final HistoryDirectory directory;
    private final JobSteps steps;
    private final InstantSource clock;
    private final AtomicLong movedBytes = new AtomicLong();

    public HistoryJob(ReplicatedState state, MessageLog messageLog, JobSteps steps, InstantSource clock) {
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
    public CompletableFuture<Void> run(List<SelectedRange> selected, long movedIndex, List<HistoryFile> retired) {
        long trimIndex = state.queues().trimIndex();
        long previousMovedIndex = state.queues().movedIndex();
        var files = new FileSequence(selected);
        return steps.runAfter(0, files::writeAll)
                .whenComplete((names, failure) -> files.close())
                .thenCompose(names -> new QuorumWait(steps, directory, names).await())
                .thenCompose(done -> steps.propose(
                        new CommitHistoryFiles(
                                clock.millis(),
                                trimIndex,
                                previousMovedIndex,
                                movedIndex,
                                files.names.stream().map(HistoryFileName::id).toList(),
                                retired.stream().map(HistoryFile::id).toList()),
                        Boolean.class))
                .thenAccept(committed -> {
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
                });
    }

    /** The files of one job, which are written and staged one after another. */
    private final class FileSequence {

        final List<HistoryFileName> names = new ArrayList<>();
        private final Set<Integer> topicsWithOwnFiles = new HashSet<>();
        private final List<SelectedRange> ranges;
        private final PayloadSorter payloads;
        private final DecompressionBuffer decompressed = new DecompressionBuffer();
        private int position;

        /** The payload at {@link #position}, if it did not fit into the previous file. */
        private @Nullable MessagePayload heldPayload;

        private HistoryDirectory.@Nullable Draft draft;

        FileSequence(List<SelectedRange> selected) {
            Map<Integer, Long> bytesByTopic = new HashMap<>();
            selected.forEach(each -> bytesByTopic.merge(each.topic().topicId(), each.estimatedBytes(), Long::sum));
            bytesByTopic.forEach((topicId, bytes) -> {
                if (bytes >= OWN_FILES_BYTES) {
                    topicsWithOwnFiles.add(topicId);
                }
            });
            ranges = selected.stream()
                    .sorted(Comparator.comparing(this::hasOwnFiles))
                    .toList();
            payloads = new PayloadSorter(ranges, state.queues(), messageLog, directory);
        }

        private boolean hasOwnFiles(SelectedRange range) {
            return topicsWithOwnFiles.contains(range.topic().topicId());
        }

        CompletableFuture<List<HistoryFileName>> writeAll() throws IOException {
            if (payloads.hasUnreadEntries()) {
                payloads.readRun();
                return steps.runAfter(0, this::writeAll);
            }
            if (position == ranges.size()) {
                return CompletableFuture.completedFuture(names);
            }
            HistoryDirectory.Draft file = directory.newDraft();
            draft = file;
            return steps.propose(write(file), HistoryFileName.class)
                    .thenCompose(name -> steps.runAfter(0, () -> {
                        file.publish(name);
                        file.close();
                        draft = null;
                        names.add(name);
                        return writeAll();
                    }));
        }

        private AddHistoryFile write(HistoryDirectory.Draft file) throws IOException {
            var writer = new HistoryFileWriter(file);
            int firstTopicId = ranges.get(position).topic().topicId();
            for (; position < ranges.size(); position++) {
                SelectedRange next = ranges.get(position);
                MessagePayload payload = heldPayload == null ? payloads.payloadAt(position) : heldPayload;
                boolean fits =
                        writer.hasRoomFor(payload) && (next.topic().topicId() == firstTopicId || !hasOwnFiles(next));
                heldPayload = fits ? null : payload;
                if (!fits) {
                    break;
                }
                writer.add(next.topic().topicId(), next.queueId(), next.range(), payload);
                MessageHashes.forEach(MessageEntry.of(payload), decompressed, writer::addSearchHash);
            }
            return writer.finish(clock.millis());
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
