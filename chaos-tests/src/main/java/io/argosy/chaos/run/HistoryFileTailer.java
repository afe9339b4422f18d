package io.argosy.chaos.run;

import io.argosy.chaos.AckTimestampRecorder;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.chaos.history.HistoryEventReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Tails the history files of all clients and feeds their events to the history checker. */
final class HistoryFileTailer implements AutoCloseable {

    private static final long POLL_MILLIS = 20;

    enum ClientLibrary {
        ARGOSY,
        OFFICIAL
    }

    private record Source(Path file, HistoryEventReader reader, ClientLibrary library) {}

    private final ChaosHistoryChecker history = new ChaosHistoryChecker(System.nanoTime(), System.currentTimeMillis());
    private final AckLatencyTimeline timeline = new AckLatencyTimeline();
    private final Map<ClientLibrary, AckTimestampRecorder> acks = new EnumMap<>(ClientLibrary.class);
    private final List<Source> sources = new ArrayList<>();
    private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor();
    private long latestAckedSendStartMillis;
    private Optional<Throwable> failure = Optional.empty();

    HistoryFileTailer() {
        for (ClientLibrary library : ClientLibrary.values()) {
            acks.put(library, new AckTimestampRecorder());
        }
        var _ = poller.scheduleWithFixedDelay(this::poll, 0, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** @param file a history file written by a {@link io.argosy.chaos.history.HistoryEventWriter} */
    synchronized void tailFile(Path file, ClientLibrary library) {
        sources.add(new Source(file, new HistoryEventReader(file), library));
    }

    synchronized List<Path> files() {
        return sources.stream().map(Source::file).toList();
    }

    private synchronized void poll() {
        try {
            for (Source source : sources) {
                source.reader.readNewEvents(event -> add(event, source.library));
            }
        } catch (RuntimeException | Error e) {
            failure = Optional.of(e);
            throw e;
        }
    }

    /** Reads all events that were written before this call. */
    synchronized void catchUp() {
        if (failure.isPresent()) {
            throw new IllegalStateException("the history cannot be followed", failure.get());
        }
        poll();
    }

    private void add(HistoryEvent event, ClientLibrary library) {
        history.add(event);
        if (event.kind() == HistoryEvent.Kind.STORED) {
            acks(library).record(event.endedNanos());
            long now = history.millisSinceRunStart(event.endedNanos());
            long began = history.sendStartMillis(event.id());
            latestAckedSendStartMillis = Math.max(latestAckedSendStartMillis, began);
            timeline.recordAck(library, now, now - began);
        }
    }

    ChaosHistoryChecker history() {
        return history;
    }

    AckLatencyTimeline timeline() {
        return timeline;
    }

    AckTimestampRecorder acks(ClientLibrary library) {
        return Optional.ofNullable(acks.get(library)).orElseThrow();
    }

    /** Returns the latest start time of any acknowledged send, in milliseconds since the start of the run. */
    synchronized long latestAckedSendStartMillis() {
        return latestAckedSendStartMillis;
    }

    /** Returns whether each client library in use has had more than {@code count} acknowledgements since then. */
    synchronized boolean hasAcksSince(long fromNanos, int count) {
        return sources.stream()
                .map(Source::library)
                .distinct()
                .allMatch(library -> acks(library).countSince(fromNanos) > count);
    }

    long ackCount() {
        return acks.values().stream().mapToLong(AckTimestampRecorder::count).sum();
    }

    @Override
    public void close() {
        poller.shutdownNow();
        synchronized (this) {
            for (Source source : sources) {
                try {
                    source.reader.close();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }
}
