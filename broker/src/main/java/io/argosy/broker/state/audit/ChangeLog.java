package io.argosy.broker.state.audit;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.NoteChange;
import io.argosy.broker.state.store.CommandApplier;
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
 * Numbers what operators do, and keeps the newest of each room. Written on the applier thread, read by all.
 *
 * <p>Changes of the first layout have no room: they push out each other, and nothing else does.
 */
public final class ChangeLog implements CommandApplier {

    /** How many changes without a room are kept. */
    public static final int KEPT = 10_000;

    private static final byte[] PREFIX = "change:".getBytes(StandardCharsets.US_ASCII);

    // Parts of a change, in the order of their rows.
    private static final byte NOTE = 0;
    private static final byte OUTCOME = 1;
    private static final byte NOTE_IN_ROOM = 2;
    private static final byte OUTCOME_IN_ROOM = 3;

    private static final byte[] NO_ROOM = {};

    /**
     * One change.
     *
     * @param note as it was proposed
     * @param outcome as it was proposed; empty if it was never told
     */
    public record Change(long number, long millis, ByteBuffer note, Optional<ByteBuffer> outcome) {}

    /** @param value empty for a row that is deleted */
    private record Row(long number, byte part, Optional<byte[]> value) {}

    private final List<Row> rows = new ArrayList<>();
    /** Numbers of what each room holds, the oldest first. */
    private final Map<String, Deque<Long>> rooms = new HashMap<>();

    private final Set<Long> inRooms = new HashSet<>();
    private final StateStore store;
    private long last;
    /** Of those without a room. */
    private long lastWithoutRoom;

    /** Loads what the store holds. */
    public ChangeLog(StateStore store) {
        this.store = store;
        load(store);
    }

    @Override
    public void reload(StateStore from) {
        load(from);
    }

    private void load(StateStore from) {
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

    /** @return all that the room holds */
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

    /** The number of the change. */
    @Override
    public Object sequence(Entry entry, ByteBuffer payload, long entryTimeMillis) {
        NoteChange note = NoteChange.decode(payload);
        if (note.about() != NoteChange.NEW) {
            // An outcome may come after its change was forgotten.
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
        rows.add(new Row(number, part, Optional.of(value)));
    }

    private void forget(long number, byte note, byte outcome) {
        if (number > 0) {
            rows.add(new Row(number, note, Optional.empty()));
            rows.add(new Row(number, outcome, Optional.empty()));
        }
    }

    @Override
    public void index(StateStore.Batch batch) {
        for (Row row : rows) {
            byte[] key = key(row.number, row.part);
            row.value.ifPresentOrElse(
                    value -> batch.put(Family.META, key, value), () -> batch.delete(Family.META, key));
        }
        rows.clear();
    }

    /** As below, whatever their notes say. */
    public List<Change> newest(long before, long sinceMillis, int max) {
        return newest(before, sinceMillis, max, note -> true);
    }

    /**
     * The newest first.
     *
     * @param before only those with a lower number; 0 for all
     * @param wanted of their notes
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

    /** Moves on to what follows the room. */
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
