package io.argosy.broker.state.audit;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.NoteChange;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.PendingWrites;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.Entry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The audit log: numbers operator actions and retains the newest events of each bucket. The applier thread writes; any
 * thread may read.
 *
 * <p>Events in the first layout have no bucket, and only other such events evict them.
 */
public final class ChangeLog implements CommandApplier {

    /** The number of audit events without a bucket that are retained. */
    public static final int KEPT = 10_000;

    private static final byte[] PREFIX = "change:".getBytes(StandardCharsets.US_ASCII);

    // Row types of an audit event, in key order.
    private static final byte NOTE = 0;
    private static final byte OUTCOME = 1;
    private static final byte NOTE_IN_ROOM = 2;
    private static final byte OUTCOME_IN_ROOM = 3;

    private static final byte[] NO_ROOM = {};

    /**
     * One audit event.
     *
     * @param note the serialized description of the operator's action
     * @param outcome the serialized outcome of the action; empty if none was reported
     */
    public record Change(long number, long millis, ByteBuffer note, Optional<ByteBuffer> outcome) {}

    private final PendingWrites rows = new PendingWrites(Family.META);
    /** The audit event numbers in each bucket, oldest first. */
    private final Map<String, Deque<Long>> rooms = new HashMap<>();

    private final Set<Long> inRooms = new HashSet<>();
    private final StateStore store;
    private long last;
    /** The number of the newest audit event that has no bucket. */
    private long lastWithoutRoom;

    /** Loads the persisted state from the store. */
    public ChangeLog(StateStore store) {
        this.store = store;
        reload(store);
    }

    @Override
    public void reload(StateStore from) {

        rows.clear();
        rooms.clear();
        inRooms.clear();
        last = 0;
        lastWithoutRoom = 0;
        from.scan(Family.META, key(0, NOTE), key(Long.MAX_VALUE, NOTE), (key, value) -> {
            last = numberOf(key);
            if (partOf(key) == NOTE) {
                lastWithoutRoom = last;
            } else if (partOf(key) == NOTE_IN_ROOM) {
                enter(roomOf(ByteBuffer.wrap(value, Long.BYTES, value.length - Long.BYTES)), last);
            }
            return true;
        });
    }

    /** Adds an audit event to a bucket, and returns all event numbers in that bucket. */
    private Deque<Long> enter(String room, long number) {
        Deque<Long> held = rooms.computeIfAbsent(room, name -> new ArrayDeque<>());
        held.add(number);
        inRooms.add(number);
        return held;
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.NOTE_CHANGE);
    }

    /** Records an audit event or its outcome, and returns the event's number. */
    @Override
    public Object sequence(Entry entry, ByteBuffer payload, long entryTimeMillis) {
        NoteChange note = NoteChange.decode(payload);
        if (note.about() != NoteChange.NEW) {
            // An outcome may arrive after its audit event was evicted.
            if (inRooms.contains(note.about())) {
                put(note.about(), OUTCOME_IN_ROOM, entryTimeMillis, NO_ROOM, note.content());
            } else if (note.about() > lastWithoutRoom - KEPT && note.about() <= lastWithoutRoom) {
                put(note.about(), OUTCOME, entryTimeMillis, NO_ROOM, note.content());
            }
            return note.about();
        }
        last++;
        if (note.room().isEmpty()) {
            lastWithoutRoom = last;
            put(last, NOTE, entryTimeMillis, NO_ROOM, note.content());
            forget(last - KEPT, NOTE, OUTCOME);
            return last;
        }
        byte[] name = note.room().getBytes(StandardCharsets.UTF_8);
        byte[] room = ByteBuffer.allocate(Short.BYTES + name.length)
                .putShort((short) name.length)
                .put(name)
                .array();
        put(last, NOTE_IN_ROOM, entryTimeMillis, room, note.content());
        Deque<Long> held = enter(note.room(), last);
        while (held.size() > note.kept()) {
            long oldest = held.remove();
            inRooms.remove(oldest);
            forget(oldest, NOTE_IN_ROOM, OUTCOME_IN_ROOM);
        }
        return last;
    }

    private void put(long number, byte part, long millis, byte[] room, ByteBuffer content) {
        byte[] value = ByteBuffer.allocate(Long.BYTES + room.length + content.remaining())
                .putLong(millis)
                .put(room)
                .put(content.duplicate())
                .array();
        rows.put(key(number, part), value);
    }

    private void forget(long number, byte note, byte outcome) {
        if (number > 0) {
            rows.delete(key(number, note));
            rows.delete(key(number, outcome));
        }
    }

    @Override
    public void index(StateStore.Batch batch) {
        rows.drainTo(batch);
    }

    /** Returns the newest audit events first, without filtering by content. */
    public List<Change> newest(long before, long sinceMillis, int max) {
        return newest(before, sinceMillis, max, note -> true);
    }

    /**
     * Returns matching audit events, newest first.
     *
     * @param before the exclusive upper bound of event numbers; 0 for no bound
     * @param wanted the filter on an event's serialized description
     */
    public List<Change> newest(long before, long sinceMillis, int max, Predicate<ByteBuffer> wanted) {
        List<Change> changes = new ArrayList<>();
        ByteBuffer[] outcome = {null};
        store.scanBackwards(
                Family.META, key(0, NOTE), key(before == 0 ? Long.MAX_VALUE : before, NOTE), (key, value) -> {
                    ByteBuffer row = ByteBuffer.wrap(value);
                    long millis = row.getLong();
                    byte part = partOf(key);
                    if (part == OUTCOME || part == OUTCOME_IN_ROOM) {
                        outcome[0] = row.slice().asReadOnlyBuffer();
                        return true;
                    }
                    if (millis < sinceMillis) {
                        return false;
                    }
                    if (part == NOTE_IN_ROOM) {
                        roomOf(row);
                    }
                    ByteBuffer content = row.slice().asReadOnlyBuffer();
                    if (wanted.test(content)) {
                        changes.add(new Change(numberOf(key), millis, content, Optional.ofNullable(outcome[0])));
                    }
                    outcome[0] = null;
                    return changes.size() < max;
                });
        return changes;
    }

    /** Reads the bucket name from a row and advances the buffer past it. */
    private static String roomOf(ByteBuffer row) {
        byte[] room = new byte[row.getShort() & 0xffff];
        row.get(room);
        return new String(room, StandardCharsets.UTF_8);
    }

    private static byte[] key(long number, byte part) {
        return ByteBuffer.allocate(PREFIX.length + Long.BYTES + 1)
                .put(PREFIX)
                .putLong(number)
                .put(part)
                .array();
    }

    private static long numberOf(byte[] key) {
        return ByteBuffer.wrap(key).getLong(PREFIX.length);
    }

    private static byte partOf(byte[] key) {
        return key[key.length - 1];
    }
}
