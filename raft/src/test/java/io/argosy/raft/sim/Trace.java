package io.argosy.raft.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** A hash of all events of a run, and the last events of each node as text. */
public final class Trace {

    private static final int LINES_KEPT_PER_NODE = Integer.getInteger("sim.kept", 200);

    private final EventQueue events;
    private final List<ArrayDeque<Line>> lines = new ArrayList<>();
    private long hash = 1;
    private long sequence;

    /** @param detail its toString is only called when the trace is printed */
    private record Line(long atNanos, long sequence, int node, String eventType, Object detail) {}

    Trace(EventQueue events, int nodes) {
        this.events = events;
        for (int i = 0; i <= nodes; i++) {
            lines.add(new ArrayDeque<>(LINES_KEPT_PER_NODE + 1));
        }
    }

    void addToHash(long value) {
        hash = (hash ^ value) * 0x9E3779B97F4A7C15L;
        hash ^= hash >>> 32;
    }

    /** Adds an event to the hash and to the words; node -1 stands for all nodes. */
    void add(int node, String verb, Object detail, long forHash) {
        addToHash(events.nowNanos());
        addToHash(node * 31L + verb.charAt(0));
        addToHash(forHash);
        ArrayDeque<Line> kept = lines.get(node + 1);
        kept.add(new Line(events.nowNanos(), sequence++, node, verb, detail));
        if (kept.size() > LINES_KEPT_PER_NODE) {
            kept.removeFirst();
        }
    }

    public long hash() {
        return hash;
    }

    /** The last events of all nodes, in order. */
    public String format() {
        List<Line> all = new ArrayList<>();
        lines.forEach(all::addAll);
        all.sort(Comparator.comparingLong(Line::sequence));
        StringBuilder out = new StringBuilder();
        for (Line line : all) {
            out.append(String.format(
                    Locale.ROOT,
                    "%10.6f s  %-3s  %s%n",
                    line.atNanos / 1e9,
                    line.node < 0 ? "all" : "r" + (line.node + 1),
                    (line.eventType + " " + TraceFormatter.formatEvent(line.detail)).strip()));
        }
        return out.toString();
    }
}
