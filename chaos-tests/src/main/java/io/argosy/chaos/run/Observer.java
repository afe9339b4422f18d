package io.argosy.chaos.run;

import io.argosy.chaos.AckTimes;
import io.argosy.chaos.history.Fact;
import io.argosy.chaos.history.FactReader;
import io.argosy.chaos.history.History;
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
final class Observer implements AutoCloseable {

    private static final long LOOK_MILLIS = 20;

    /** The client library that a process uses. */
    enum Library {
        ARGOSY,
        OFFICIAL
    }

    private record Source(Path file, FactReader facts, Library library) {}

    private final History history = new History(System.nanoTime(), System.currentTimeMillis());
    private final Timeline timeline = new Timeline();
    private final Map<Library, AckTimes> acks = new EnumMap<>(Library.class);
    private final List<Source> sources = new ArrayList<>();
    private final ScheduledExecutorService looking = Executors.newSingleThreadScheduledExecutor();
    private long newestSendAcknowledged;
    private Optional<Throwable> failure = Optional.empty();

    Observer() {
        for (Library library : Library.values()) {
            acks.put(library, new AckTimes());
        }
        var unused = looking.scheduleWithFixedDelay(this::look, 0, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** @param file a history file written by a {@link io.argosy.chaos.history.FactLog} */
    synchronized void follow(Path file, Library library) {
        sources.add(new Source(file, new FactReader(file), library));
    }

    synchronized List<Path> files() {
        return sources.stream().map(Source::file).toList();
    }

    private synchronized void look() {
        try {
            for (Source source : sources) {
                source.facts.readNew(fact -> add(fact, source.library));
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
        look();
    }

    private void add(Fact fact, Library library) {
        history.add(fact);
        if (fact.kind() == Fact.Kind.STORED) {
            acks(library).record(fact.endedNanos());
            long now = history.millis(fact.endedNanos());
            long began = history.beganMillis(fact.id());
            newestSendAcknowledged = Math.max(newestSendAcknowledged, began);
            timeline.acknowledged(library, now, now - began);
        }
    }

    History history() {
        return history;
    }

    Timeline timeline() {
        return timeline;
    }

    AckTimes acks(Library library) {
        return Optional.ofNullable(acks.get(library)).orElseThrow();
    }

    /** Returns the latest start time of any acknowledged send, in milliseconds since the start of the run. */
    synchronized long newestSendAcknowledged() {
        return newestSendAcknowledged;
    }

    /**
     * Returns whether each client library in use has received more than {@code count} acknowledgements since the given
     * time.
     */
    synchronized boolean goesOnSince(long fromNanos, int count) {
        return sources.stream()
                .map(Source::library)
                .distinct()
                .allMatch(library -> acks(library).countSince(fromNanos) > count);
    }

    long acknowledged() {
        return acks.values().stream().mapToLong(AckTimes::count).sum();
    }

    @Override
    public void close() {
        looking.shutdownNow();
        synchronized (this) {
            for (Source source : sources) {
                try {
                    source.facts.close();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }
}
