package io.argosy.broker.state.audit;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.raft.LogEntry;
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
 * The audit log, which numbers and stores operator actions. Events are grouped into categories called buckets. Each
 * bucket retains only its newest events, so that one kind of event cannot evict another. The applier thread writes; any
 * thread may read.
 *
 * <p>Events written before buckets were introduced share a separate retention limit.
 */
public final class AuditLog implements CommandApplier {

    /**
     * The number of retained audit events in the old format, in which all events share one retention limit instead of
     * having one per category.
     */
    public static final int EVENTS_MAX = 10_000;

    private static final byte[] PREFIX = "change:".getBytes(StandardCharsets.US_ASCII);

    // The possible last bytes of a key in the stored audit log. The byte tells whether the row holds an event or the
    // event's outcome. It also tells whether the event has a bucket, which is a category with its own retention limit.
    private static final byte EVENT_PART = 0;
    private static final byte OUTCOME_PART = 1;
    private static final byte EVENT_IN_BUCKET = 2;
    private static final byte OUTCOME_IN_BUCKET = 3;

    private static final byte[] NO_BUCKET = {};

    /**
     * One audit event.
     *
     * @param details the serialized description of the operator's action
     * @param outcome the serialized outcome of the action; empty if none was reported
     */
    public record AuditEvent(long number, long millis, ByteBuffer details, Optional<ByteBuffer> outcome) {}

    private final StoreWriteBuffer rows = new StoreWriteBuffer(Family.META);
    /**
     * The audit event numbers in each bucket, oldest first. A bucket is a category of events with its own retention
     * limit.
     */
    private final Map<String, Deque<Long>> buckets = new HashMap<>();

    private final Set<Long> bucketedEventNumbers = new HashSet<>();
    private final StateStore store;
    private long lastEventNumber;
    /** The number of the newest audit event in the old format, in which events have no bucket (retention category). */
    private long lastUnbucketed;

    public AuditLog(StateStore store) {
        this.store = store;
        reload(store);
    }

    @Override
    public void reload(StateStore from) {

        rows.clear();
        buckets.clear();
        bucketedEventNumbers.clear();
        lastEventNumber = 0;
        lastUnbucketed = 0;
        from.scan(Family.META, key(0, EVENT_PART), key(Long.MAX_VALUE, EVENT_PART), (key, value) -> {
            lastEventNumber = numberOf(key);
            if (partOf(key) == EVENT_PART) {
                lastUnbucketed = lastEventNumber;
            } else if (partOf(key) == EVENT_IN_BUCKET) {
                addToBucket(readBucket(ByteBuffer.wrap(value, Long.BYTES, value.length - Long.BYTES)), lastEventNumber);
            }
            return true;
        });
    }

    /**
     * Adds an audit event to a bucket (a category with its own retention limit), and returns all event numbers in that
     * bucket.
     */
    private Deque<Long> addToBucket(String room, long number) {
        Deque<Long> held = buckets.computeIfAbsent(room, name -> new ArrayDeque<>());
        held.add(number);
        bucketedEventNumbers.add(number);
        return held;
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.NOTE_CHANGE);
    }

    /** Records an audit event or its outcome, and returns the event's number. */
    @Override
    public Object sequence(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        RecordAuditEvent details = RecordAuditEvent.decode(payload);
        if (details.eventNumber() != RecordAuditEvent.NEW_EVENT) {
            // Store the outcome of an action only if its audit event is still retained; the event may have been
            // evicted.
            long number =
                    details.eventNumber() == RecordAuditEvent.LATEST_EVENT ? lastEventNumber : details.eventNumber();
            if (bucketedEventNumbers.contains(number)) {
                put(number, OUTCOME_IN_BUCKET, entryTimeMillis, NO_BUCKET, details.content());
            } else if (number > lastUnbucketed - EVENTS_MAX && number <= lastUnbucketed) {
                put(number, OUTCOME_PART, entryTimeMillis, NO_BUCKET, details.content());
            }
            return number;
        }
        lastEventNumber++;
        if (details.bucket().isEmpty()) {
            lastUnbucketed = lastEventNumber;
            put(lastEventNumber, EVENT_PART, entryTimeMillis, NO_BUCKET, details.content());
            evict(lastEventNumber - EVENTS_MAX, EVENT_PART, OUTCOME_PART);
            return lastEventNumber;
        }
        byte[] name = details.bucket().getBytes(StandardCharsets.UTF_8);
        byte[] room = ByteBuffer.allocate(Short.BYTES + name.length)
                .putShort((short) name.length)
                .put(name)
                .array();
        put(lastEventNumber, EVENT_IN_BUCKET, entryTimeMillis, room, details.content());
        Deque<Long> held = addToBucket(details.bucket(), lastEventNumber);
        while (held.size() > details.capacity()) {
            long oldest = held.remove();
            bucketedEventNumbers.remove(oldest);
            evict(oldest, EVENT_IN_BUCKET, OUTCOME_IN_BUCKET);
        }
        return lastEventNumber;
    }

    private void put(long number, byte part, long millis, byte[] room, ByteBuffer content) {
        byte[] value = ByteBuffer.allocate(Long.BYTES + room.length + content.remaining())
                .putLong(millis)
                .put(room)
                .put(content.duplicate())
                .array();
        rows.put(key(number, part), value);
    }

    private void evict(long number, byte details, byte outcome) {
        if (number > 0) {
            rows.delete(key(number, details));
            rows.delete(key(number, outcome));
        }
    }

    @Override
    public void index(StateStore.Batch batch) {
        rows.drainTo(batch);
    }

    /** Returns the newest audit events first, without filtering by content. */
    public List<AuditEvent> newestEvents(long before, long sinceMillis, int max) {
        return newestEvents(before, sinceMillis, max, details -> true);
    }

    /**
     * Returns matching audit events, newest first.
     *
     * @param before the exclusive upper bound of event numbers; 0 for no bound
     * @param wanted the filter on an event's serialized description
     */
    public List<AuditEvent> newestEvents(long before, long sinceMillis, int max, Predicate<ByteBuffer> wanted) {
        List<AuditEvent> changes = new ArrayList<>();
        ByteBuffer[] outcome = {null};
        store.scanBackwards(
                Family.META,
                key(0, EVENT_PART),
                key(before == 0 ? Long.MAX_VALUE : before, EVENT_PART),
                (key, value) -> {
                    ByteBuffer row = ByteBuffer.wrap(value);
                    long millis = row.getLong();
                    byte part = partOf(key);
                    if (part == OUTCOME_PART || part == OUTCOME_IN_BUCKET) {
                        outcome[0] = row.slice().asReadOnlyBuffer();
                        return true;
                    }
                    if (millis < sinceMillis) {
                        return false;
                    }
                    if (part == EVENT_IN_BUCKET) {
                        readBucket(row);
                    }
                    ByteBuffer content = row.slice().asReadOnlyBuffer();
                    if (wanted.test(content)) {
                        changes.add(new AuditEvent(numberOf(key), millis, content, Optional.ofNullable(outcome[0])));
                    }
                    outcome[0] = null;
                    return changes.size() < max;
                });
        return changes;
    }

    /**
     * Reads the name of an audit event's bucket (retention category) from a stored row, and advances the buffer past
     * the name.
     */
    private static String readBucket(ByteBuffer row) {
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
