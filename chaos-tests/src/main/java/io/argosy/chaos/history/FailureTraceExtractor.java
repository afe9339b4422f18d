package io.argosy.chaos.history;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Extracts the recorded events of selected messages from the clients' history files, for the failure report. */
public final class FailureTraceExtractor {

    private static final int EVENTS_MAX = 40;

    private FailureTraceExtractor() {}

    /**
     * Returns the formatted events by message ID, in file order.
     *
     * @param baseNanos the start of the run, to which printed times are relative
     */
    public static Map<Long, List<String>> extract(Collection<Long> ids, List<Path> files, long baseNanos) {
        Map<Long, List<String>> found = new TreeMap<>();
        Set<Long> wanted = Set.copyOf(ids);
        for (Path file : files) {
            try (HistoryEventReader facts = new HistoryEventReader(file)) {
                facts.readNewEvents(event -> {
                    if (wanted.contains(event.id()) && isMessageEvent(event.kind())) {
                        List<String> lines = found.computeIfAbsent(event.id(), first -> new ArrayList<>());
                        if (lines.size() < EVENTS_MAX) {
                            lines.add(event.describe(baseNanos));
                        }
                    }
                });
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return found;
    }

    private static boolean isMessageEvent(HistoryEvent.Kind kind) {
        return switch (kind) {
            case BEGINS, POLLED, COMMITTED, RESUMED, BROKEN, NOTHING -> false;
            default -> true;
        };
    }
}
