package io.argosy.raft.sim;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.core.RestoredRaftState;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** The data that survives a replica's crash. Trimmed entries are kept so that checks can compare them. */
final class SimulatedDisk {

    private final ArrayList<LogEntry> entries = new ArrayList<>();
    private HardState hardState = HardState.INITIAL;
    private long firstIndex = 1;
    private long flushedAppliedIndex = 1;

    SimulatedDisk(Membership membership) {
        entries.add(LogEntry.of(1, 0, EntryType.CONFIG, membership.encode()));
    }

    HardState hardState() {
        return hardState;
    }

    long lastIndex() {
        return entries.size();
    }

    long firstIndex() {
        return firstIndex;
    }

    LogEntry get(long index) {
        return entries.get((int) index - 1);
    }

    boolean hasEntry(long index, long term) {
        return index <= lastIndex() && get(index).term() == term;
    }

    List<LogEntry> copyOfEntries() {
        return new ArrayList<>(entries);
    }

    void write(PersistRequest persist) {
        persist.hardState().ifPresent(state -> hardState = state);
        persist.truncateFrom().ifPresent(this::truncate);
        entries.addAll(persist.entries());
    }

    /** A crash in the middle: parts of a request may have reached the disk, in its order. */
    void writeTorn(PersistRequest persist, RandomGenerator random) {
        if (random.nextInt(4) == 0) {
            return;
        }
        persist.hardState().ifPresent(state -> hardState = state);
        if (random.nextInt(4) == 0) {
            return;
        }
        persist.truncateFrom().ifPresent(this::truncate);
        entries.addAll(
                persist.entries().subList(0, random.nextInt(persist.entries().size() + 1)));
    }

    private void truncate(long index) {
        if (index < firstIndex || index > lastIndex()) {
            throw new AssertionError("truncation from " + index + " of [" + firstIndex + ", " + lastIndex() + "]");
        }
        entries.subList((int) index - 1, entries.size()).clear();
    }

    void trim(long newFirstIndex) {
        firstIndex = Math.max(firstIndex, newFirstIndex);
    }

    /** The state machine's checkpoint. */
    void flushAppliedIndex(long index) {
        flushedAppliedIndex = index;
    }

    long flushedAppliedIndex() {
        return flushedAppliedIndex;
    }

    List<LogEntry> read(long fromIndex, int bytesMax) {
        List<LogEntry> read = new ArrayList<>();
        long bytes = 0;
        for (long i = fromIndex; i <= lastIndex() && i >= firstIndex; i++) {
            bytes += get(i).frameBytes();
            if (!read.isEmpty() && bytes > bytesMax) {
                break;
            }
            read.add(get(i));
        }
        return read;
    }

    RestoredRaftState restore(boolean electable) {
        List<IndexedMembership> memberships = new ArrayList<>();
        for (LogEntry entry : entries) {
            if (entry.type() == EntryType.CONFIG) {
                memberships.add(new IndexedMembership(entry.index(), Membership.decode(entry.payload())));
            }
        }
        List<TermStart> terms = new ArrayList<>();
        long before = firstIndex - 1;
        terms.add(new TermStart(before, before == 0 ? 0 : get(before).term()));
        for (long i = firstIndex; i <= lastIndex(); i++) {
            if (get(i).term() != terms.get(terms.size() - 1).term()) {
                terms.add(new TermStart(i, get(i).term()));
            }
        }
        return new RestoredRaftState(
                hardState, memberships, firstIndex, lastIndex(), terms, flushedAppliedIndex, electable);
    }
}
