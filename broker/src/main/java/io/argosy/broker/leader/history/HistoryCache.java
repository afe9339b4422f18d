package io.argosy.broker.leader.history;

import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.MissingObjectException;
import io.argosy.broker.state.history.MissingObjects;
import io.argosy.broker.state.history.OffloadedFileCache;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads offloaded files on demand, and keeps copies within a size limit (docs/adr/0150). Each replica has one for its own readers.
 * Topics take turns, so that a wide replay does not starve the readers of other topics. Public methods are callable from any thread,
 * and never wait for the store. The private ones run on one thread that may block on the disk, unless noted.
 */
public final class HistoryCache implements OffloadedFileCache, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(HistoryCache.class);

    /** Readers and reading ahead have their own limits, so that a reader never waits for a file that nobody needs yet. */
    private static final int AWAITED_DOWNLOADS_MAX = 4;

    private static final int READ_AHEAD_DOWNLOADS_MAX = ReadAheadWindows.FILES_MAX;

    public static final int DOWNLOADS_MAX = AWAITED_DOWNLOADS_MAX + READ_AHEAD_DOWNLOADS_MAX;

    /** In a cache of fewer files, reading ahead would evict the files that are being read. */
    private static final int READ_AHEAD_FILES_MIN = 4;

    /** The interval at which waiting requests look for space, or for the end of their backoff. */
    private static final long POLL_MILLIS = 50;

    /** After so long without a read, the readers of a waiting request are woken. Those that still wait then read again. */
    private static final long RENEWAL_NANOS = Duration.ofSeconds(2).toNanos();

    /** After so long without a read, a waiting request ends. Its file would occupy the cache for a reader that has left. */
    private static final long ABANDONED_NANOS = Duration.ofSeconds(10).toNanos();

    private static final int NO_TOPIC = -1;

    private static final long BACKOFF_NANOS_MIN = Duration.ofMillis(100).toNanos();
    private static final long BACKOFF_NANOS_MAX = Duration.ofSeconds(5).toNanos();

    /** A failure that no reader has retried for this long is no longer reported. */
    private static final long FAILURE_AGE_NANOS_MAX = Duration.ofMinutes(1).toNanos();

    /** A download that takes longer counts as failing, because a directory has no timeout of its own. */
    private static final Duration DOWNLOAD_TIME_MAX = Duration.ofMinutes(2);

    private static final long MISSING_CHECK_INTERVAL_NANOS =
            Duration.ofMinutes(1).toNanos();

    /** One attempt to download a file, which all its readers share. */
    private static final class Request {
        final HistoryFileName name;
        final int topicId;
        volatile CompletableFuture<Boolean> ended = new CompletableFuture<>();
        volatile long lastReadNanos;

        /** False while the file is only read ahead. */
        volatile boolean isAwaited;

        boolean startedAsReadAhead;
        long startNanos;

        Request(HistoryFileName name, int topicId) {
            this.name = name;
            this.topicId = topicId;
        }

        /** Makes the readers try again. The request keeps its place. */
        void wakeReaders(boolean hasFailed) {
            CompletableFuture<Boolean> previous = ended;
            ended = new CompletableFuture<>();
            previous.complete(!hasFailed);
        }
    }

    private record Failure(String cause, long atNanos, long backoffNanos) {}

    private final ReplicatedState state;
    private final HistoryDirectory directory;
    private final OffloadStore store;
    private final ScheduledTaskThread thread;
    private final LongSupplier nanoClock;
    private final CacheEviction eviction;
    private final ReadAheadWindows windows;
    private final Map<HistoryFileName, Request> requests = new ConcurrentHashMap<>();
    private final Map<HistoryFileName, Failure> failures = new ConcurrentHashMap<>();
    private final AtomicLong downloadedBytes = new AtomicLong();
    private volatile long limitBytes;

    /** In the order of their arrival. */
    private final List<Request> waiting = new ArrayList<>();

    private final List<Request> running = new ArrayList<>();
    private final Map<Integer, Long> lastTurnByTopicId = new HashMap<>();
    private long turnCount;
    private long lastMissingCheckNanos;
    private Runnable cancelPoll = () -> {};

    /** Creates the cache, and lets the state's readers use it. */
    public HistoryCache(ReplicatedState state, OffloadStore store, ScheduledTaskThread thread, LongSupplier nanoClock) {
        this.state = state;
        this.directory = state.localHistory().directory().cache();
        this.store = store;
        this.thread = thread;
        this.nanoClock = nanoClock;
        this.lastMissingCheckNanos = nanoClock.getAsLong();
        this.eviction = new CacheEviction(nanoClock);
        this.windows = new ReadAheadWindows(nanoClock);
        state.queues().historyReader().setCache(this);
    }

    @Override
    public <T> T read(HistoryFile file, int topicId, Function<HistoryDirectory, T> read) {
        HistoryFileName name = file.name();
        if (directory.hasIntact(name)) {
            eviction.onRead(name);
            try {
                return read.apply(directory);
            } catch (CorruptEntryException e) {
                log.debug("a cached history file was evicted or is corrupt file={} cause={}", name, e.getMessage());
            }
        }
        CompletableFuture<Boolean> download = request(name, topicId, true).ended;
        throw errorOf(name, topicId, download);
    }

    /** Runs on the reader's thread. The text names no other topic, because clients get it. */
    private CorruptEntryException errorOf(HistoryFileName name, int topicId, CompletableFuture<Boolean> download) {
        MissingObjects missing = state.localHistory().missingObjects();
        if (missing.causeOf(name).isPresent()) {
            String offsets = missing.describeOffsets(
                    name, id -> id == topicId ? state.topics().topicIncludingDeleted(id) : Optional.empty());
            return new MissingObjectException("the backup's store has no intact copy of history file " + name + " with "
                    + offsets + "; restore that object, or delete these messages with 'argosy topic truncate'");
        }
        String progress = failures.containsKey(name)
                ? "cannot be downloaded from the backup's store now; 'argosy backup status' shows an operator why"
                : "is being downloaded from the backup's store; try again";
        return new FileNotCachedException("history file " + name + " " + progress, download);
    }

    @Override
    public void readAheadAfter(HistoryFile file, int topicId, IntFunction<List<HistoryFile>> nextFiles) {
        windows.advance(file, nextFiles).forEach(next -> readAhead(next, topicId));
    }

    /** Runs on the reader's thread. */
    void readAhead(HistoryFile file, int topicId) {
        if (!directory.hasIntact(file.name())
                && limitBytes / READ_AHEAD_FILES_MIN >= file.name().sizeBytes()) {
            var _ = request(file.name(), topicId, false);
        }
    }

    @Override
    public void onExtentFinished(HistoryFile file, HistoryExtent extent) {
        eviction.onExtentFinished(file, extent);
    }

    /** Runs on the reader's thread. */
    private Request request(HistoryFileName name, int topicId, boolean isAwaited) {
        var created = new Request(name, topicId);
        Request earlier = requests.putIfAbsent(name, created);
        Request request = earlier == null ? created : earlier;
        request.lastReadNanos = nanoClock.getAsLong();
        if (isAwaited) {
            request.isAwaited = true;
        }
        if (earlier == null) {
            thread.execute(() -> {
                waiting.add(created);
                startDownloads();
            });
        }
        return request;
    }

    /** Sets the size of the cache, and deletes the files that exceed it or are dropped. Call it every few seconds. */
    public void setLimitBytes(long bytes) {
        limitBytes = bytes;
        failures.values().removeIf(failure -> nanoClock.getAsLong() - failure.atNanos > FAILURE_AGE_NANOS_MAX);
        windows.forgetUnused();
        if (!requests.isEmpty()) {
            thread.execute(this::reportOverdueDownloads);
        }
        if (!state.localHistory().missingObjects().names().isEmpty()) {
            thread.execute(this::retryMissingObjectsIfDue);
        }
        if (directory.sizeBytes() > 0) {
            thread.execute(() -> {
                HistoryManifest manifest = state.history().manifest();
                directory.names().stream().filter(manifest::hasDropped).forEach(this::delete);
                var _ = makeRoom(0);
            });
        }
    }

    private void reportOverdueDownloads() {
        for (Request request : List.copyOf(running)) {
            if (nanoClock.getAsLong() - request.startNanos > DOWNLOAD_TIME_MAX.toNanos()) {
                onFailure(
                        request.name,
                        new IOException(
                                "the store has not supplied it in " + DOWNLOAD_TIME_MAX.toMinutes() + " minutes"));
                request.wakeReaders(/* hasFailed= */ true);
            }
        }
    }

    /** Only its own download tells a replica that an object was restored, and it may have no reader that asks again. */
    private void retryMissingObjectsIfDue() {
        if (nanoClock.getAsLong() - lastMissingCheckNanos >= MISSING_CHECK_INTERVAL_NANOS) {
            lastMissingCheckNanos = nanoClock.getAsLong();
            state.localHistory().missingObjects().names().stream()
                    .limit(READ_AHEAD_DOWNLOADS_MAX)
                    .forEach(name -> request(name, NO_TOPIC, false));
        }
    }

    /** Returns the size of the files that this process has downloaded. */
    public long downloadedBytes() {
        return downloadedBytes.get();
    }

    /** Returns the number of files for which readers wait. */
    public long awaitedFileCount() {
        return requests.values().stream().filter(request -> request.isAwaited).count();
    }

    /** Returns why a recent download of a live file has failed, unless its object is missing, which is no failure of the store. */
    public Optional<String> problem() {
        MissingObjects missing = state.localHistory().missingObjects();
        return failures.entrySet().stream()
                .filter(failure -> missing.causeOf(failure.getKey()).isEmpty())
                .filter(failure -> state.history().manifest().isLive(failure.getKey()))
                .map(Map.Entry::getValue)
                .max(Comparator.comparingLong(Failure::atNanos))
                .map(Failure::cause);
    }

    private void startDownloads() {
        cancelPoll.run();
        List.copyOf(waiting).forEach(this::endIfUnneeded);
        while (true) {
            Request next = nextRequest().filter(this::hasFreeSlot).orElse(null);
            if (next == null) {
                break;
            } else if (next.isAwaited ? makeRoom(next.name.sizeBytes()) : makeRoomToReadAhead(next.name)) {
                start(next);
            } else if (next.isAwaited) {
                break;
            } else {
                end(next);
            }
        }
        if (!waiting.isEmpty()) {
            cancelPoll = thread.scheduleAfter(POLL_MILLIS, this::startDownloads);
        } else if (running.isEmpty()) {
            lastTurnByTopicId.clear();
        }
    }

    private void endIfUnneeded(Request request) {
        long idleNanos = nanoClock.getAsLong() - request.lastReadNanos;
        if (directory.hasIntact(request.name) || !state.history().manifest().isLive(request.name)) {
            failures.remove(request.name);
            end(request);
        } else if (idleNanos >= ABANDONED_NANOS) {
            end(request);
        } else if (idleNanos >= RENEWAL_NANOS) {
            request.wakeReaders(/* hasFailed= */ false);
        }
    }

    private boolean hasFreeSlot(Request request) {
        long readAheadCount =
                running.stream().filter(each -> each.startedAsReadAhead).count();
        return request.isAwaited
                ? running.size() - readAheadCount < AWAITED_DOWNLOADS_MAX
                : readAheadCount < READ_AHEAD_DOWNLOADS_MAX;
    }

    /** Returns the oldest request of the topic whose turn it is. A waiting reader precedes all reading ahead. */
    private Optional<Request> nextRequest() {
        Request best = null;
        for (Request request : waiting) {
            Failure failure = failures.get(request.name);
            boolean isDue = failure == null || nanoClock.getAsLong() - failure.atNanos >= failure.backoffNanos;
            if (isDue && (best == null || rankOf(request) < rankOf(best))) {
                best = request;
            }
        }
        return Optional.ofNullable(best);
    }

    private long rankOf(Request request) {
        return request.isAwaited ? lastTurnByTopicId.getOrDefault(request.topicId, 0L) : Long.MAX_VALUE;
    }

    /** Evicts files until so many more bytes fit, and returns whether they do. One file always fits, however small the limit is. */
    private boolean makeRoom(long bytes) {
        if (bytes <= freeBytes()) {
            return true;
        }
        List<HistoryFileName> copies = idleCopies();
        List<HistoryFileName> evictable = eviction.evictable(copies);
        for (HistoryFileName name : evictable) {
            delete(name);
            if (bytes <= freeBytes()) {
                return true;
            }
        }
        return running.isEmpty() && evictable.size() == copies.size();
    }

    /**
     * Like {@link #makeRoom}, but evicts nothing unless there is also space for the next file of a reader. Files that are read ahead take
     * at most half of the cache, and do not displace each other.
     */
    private boolean makeRoomToReadAhead(HistoryFileName name) {
        long aheadBytes = running.stream()
                .filter(request -> !request.isAwaited)
                .mapToLong(request -> request.name.sizeBytes())
                .sum();
        long evictableBytes = 0;
        for (HistoryFileName copy : eviction.evictable(idleCopies())) {
            if (eviction.isAheadOfReader(copy)) {
                aheadBytes += copy.sizeBytes();
            } else {
                evictableBytes += copy.sizeBytes();
            }
        }
        return aheadBytes + name.sizeBytes() <= limitBytes / 2
                && 2L * name.sizeBytes() <= freeBytes() + evictableBytes
                && makeRoom(name.sizeBytes());
    }

    /** Returns the space that is left once the running downloads have ended. The file of one may have arrived already. */
    private long freeBytes() {
        long arrivingBytes = running.stream()
                .filter(request -> !directory.hasIntact(request.name))
                .mapToLong(request -> request.name.sizeBytes())
                .sum();
        return limitBytes - directory.sizeBytes() - arrivingBytes;
    }

    /** Omits the staged files, which a job still needs, and those whose download has not ended, which are not protected yet. */
    private List<HistoryFileName> idleCopies() {
        return directory.names().stream()
                .filter(name -> !isStaged(name) && running.stream().noneMatch(request -> request.name.equals(name)))
                .toList();
    }

    private boolean isStaged(HistoryFileName name) {
        HistoryFile file = state.history().manifest().files().get(name.id());
        return file != null && file.state() == HistoryFile.State.STAGED;
    }

    private void delete(HistoryFileName name) {
        try {
            directory.delete(name);
        } catch (IOException e) {
            log.warn("cannot delete a cached history file; the next start deletes it cause={}", e.toString());
        }
        eviction.forget(name);
    }

    private void start(Request request) {
        waiting.remove(request);
        running.add(request);
        request.startNanos = nanoClock.getAsLong();
        request.startedAsReadAhead = !request.isAwaited;
        lastTurnByTopicId.put(request.topicId, ++turnCount);
        delete(request.name); // A corrupt copy may be there.
        var _ = store.download(request.name)
                .whenComplete((done, failure) -> thread.execute(() -> {
                    running.remove(request);
                    if (failure == null) {
                        failures.remove(request.name);
                        downloadedBytes.addAndGet(request.name.sizeBytes());
                        eviction.onDownloaded(request.name, request.isAwaited);
                        windows.onDownloaded(request.name);
                    } else {
                        onFailure(
                                request.name,
                                failure instanceof CompletionException && failure.getCause() != null
                                        ? failure.getCause()
                                        : failure);
                    }
                    end(request);
                    startDownloads();
                }));
    }

    private void onFailure(HistoryFileName name, Throwable failure) {
        String cause = "cannot download history file " + name + ": " + failure.getMessage();
        if (failures.isEmpty()) {
            log.warn("{}; its readers wait", cause);
        }
        Failure previous = failures.get(name);
        long backoffNanos =
                previous == null ? BACKOFF_NANOS_MIN : Math.min(BACKOFF_NANOS_MAX, 2 * previous.backoffNanos);
        failures.put(name, new Failure(cause, nanoClock.getAsLong(), backoffNanos));
    }

    private void end(Request request) {
        waiting.remove(request);
        requests.remove(request.name);
        request.ended.complete(!failures.containsKey(request.name));
    }

    @Override
    public void close() {
        thread.close();
    }
}
