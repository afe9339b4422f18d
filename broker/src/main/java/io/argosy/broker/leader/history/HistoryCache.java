package io.argosy.broker.leader.history;

import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.MissingObjects;
import io.argosy.broker.state.history.OffloadedFileCache;
import io.argosy.broker.state.topic.TopicView;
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

    public static final int DOWNLOADS_MAX = 4;

    /** In a cache of fewer files, reading ahead would evict the files that are being read. */
    private static final int READ_AHEAD_FILES_MIN = 4;

    /** The interval at which waiting requests look for space, or for the end of their backoff. */
    private static final long POLL_MILLIS = 50;

    private static final long BACKOFF_NANOS_MIN = Duration.ofMillis(100).toNanos();
    private static final long BACKOFF_NANOS_MAX = Duration.ofSeconds(5).toNanos();

    /** A failure that no reader has retried for this long is no longer reported. */
    private static final long FAILURE_AGE_NANOS_MAX = Duration.ofMinutes(1).toNanos();

    /** One attempt to download a file, which all its readers share. */
    private static final class Request {
        final HistoryFileName name;
        final int topicId;
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        /** False while the file is only read ahead. */
        volatile boolean isAwaited;

        Request(HistoryFileName name, int topicId) {
            this.name = name;
            this.topicId = topicId;
        }
    }

    private record Failure(String cause, long atNanos, long backoffNanos) {}

    private final ReplicatedState state;
    private final HistoryDirectory directory;
    private final OffloadStore store;
    private final ScheduledTaskThread thread;
    private final LongSupplier nanoClock;
    private final CacheEviction eviction;
    private final Map<HistoryFileName, Request> requests = new ConcurrentHashMap<>();
    private final Map<HistoryFileName, Failure> failures = new ConcurrentHashMap<>();
    private final AtomicLong downloadedBytes = new AtomicLong();
    private volatile long limitBytes;

    /** In the order of their arrival. */
    private final List<Request> waiting = new ArrayList<>();

    private final List<Request> running = new ArrayList<>();
    private final Map<Integer, Long> lastTurnByTopicId = new HashMap<>();
    private long turnCount;
    private Runnable cancelPoll = () -> {};

    /** Creates the cache, and lets the state's readers use it. */
    public HistoryCache(ReplicatedState state, OffloadStore store, ScheduledTaskThread thread, LongSupplier nanoClock) {
        this.state = state;
        this.directory = state.localHistory().directory().cache();
        this.store = store;
        this.thread = thread;
        this.nanoClock = nanoClock;
        this.eviction = new CacheEviction(nanoClock);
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
                    name,
                    id -> state.topics()
                            .topicIncludingDeleted(id)
                            .filter(topic -> id == topicId)
                            .map(TopicView::name));
            return new CorruptEntryException("the backup's store has no intact copy of history file " + name + " with "
                    + offsets + "; restore that object, or delete these messages with 'argosy topic truncate'");
        }
        String progress = failures.containsKey(name)
                ? "cannot be downloaded from the backup's store now; 'argosy backup status' shows an operator why"
                : "is being downloaded from the backup's store; try again";
        return new FileNotCachedException("history file " + name + " " + progress, download);
    }

    @Override
    public void readAhead(HistoryFile file, int topicId) {
        if (!directory.hasIntact(file.name())
                && limitBytes / READ_AHEAD_FILES_MIN >= file.name().sizeBytes()) {
            var unused = request(file.name(), topicId, false);
        }
    }

    /** Runs on the reader's thread. */
    private Request request(HistoryFileName name, int topicId, boolean isAwaited) {
        var created = new Request(name, topicId);
        Request earlier = requests.putIfAbsent(name, created);
        Request request = earlier == null ? created : earlier;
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
        if (directory.sizeBytes() > 0) {
            thread.execute(() -> {
                HistoryManifest manifest = state.history().manifest();
                directory.names().stream().filter(manifest::hasDropped).forEach(this::delete);
                var unused = makeRoom(0);
            });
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

    /** Returns why a recent download has failed. */
    public Optional<String> problem() {
        return failures.values().stream()
                .max(Comparator.comparingLong(Failure::atNanos))
                .map(Failure::cause);
    }

    private void startDownloads() {
        cancelPoll.run();
        for (Request request : List.copyOf(waiting)) {
            if (directory.hasIntact(request.name) || !state.history().manifest().isLive(request.name)) {
                failures.remove(request.name);
                end(request);
            }
        }
        while (running.size() < DOWNLOADS_MAX) {
            Request next = nextRequest().orElse(null);
            if (next == null) {
                break;
            } else if (makeRoom(next.name.sizeBytes())) {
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
        long wantedBytes = bytes
                + running.stream()
                        .mapToLong(request -> request.name.sizeBytes())
                        .sum();
        if (directory.sizeBytes() + wantedBytes <= limitBytes) {
            return true;
        }
        // A job still needs its staged files.
        List<HistoryFileName> copies =
                directory.names().stream().filter(name -> !isStaged(name)).toList();
        List<HistoryFileName> evictable = eviction.evictable(copies);
        for (HistoryFileName name : evictable) {
            delete(name);
            if (directory.sizeBytes() + wantedBytes <= limitBytes) {
                return true;
            }
        }
        return running.isEmpty() && evictable.size() == copies.size();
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
        lastTurnByTopicId.put(request.topicId, ++turnCount);
        delete(request.name); // A corrupt copy may be there.
        var unused = store.download(request.name)
                .whenComplete((done, failure) -> thread.execute(() -> {
                    running.remove(request);
                    if (failure == null) {
                        failures.remove(request.name);
                        downloadedBytes.addAndGet(request.name.sizeBytes());
                        eviction.onDownloaded(request.name, request.isAwaited);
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
