package io.argosy.broker.state.audit;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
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

    /** The number of retained events in the old format, in which all categories share one limit. */
    public static final int EVENTS_MAX = 10_000;

    // The possible last bytes of a key in the stored audit log. The byte tells whether the row holds an event or the
    // event's outcome. It also tells whether the event has a bucket, which is a category with its own retention limit.
    private static final byte EVENT_ROW_TYPE = 0;
    private static final byte OUTCOME_ROW_TYPE = 1;
    private static final byte BUCKETED_EVENT_ROW_TYPE = 2;
    private static final byte BUCKETED_OUTCOME_ROW_TYPE = 3;

    private static final byte[] NO_BUCKET = {};

    /**
     * One audit event.
     *
     * @param details the serialized description of the operator's action
     * @param outcome the serialized outcome of the action; empty if none was reported
     */
    public record AuditEvent(long number, long millis, ByteBuffer details, Optional<ByteBuffer> outcome) {}

    private final StoreWriteBuffer pendingWrites = new StoreWriteBuffer(Family.META);
    /** Oldest first. A bucket is a category of events with its own retention limit. */
    private final Map<String, Deque<Long>> eventNumbersByBucket = new HashMap<>();

    private final Set<Long> bucketedEventNumbers = new HashSet<>();
    private final StateStore store;
    private long lastEventNumber;
    /** The number of the newest audit event in the old format, in which events have no bucket (retention category). */
    private long lastUnbucketedEventNumber;

    public AuditLog(StateStore store) {
        this.store = store;
        reload(store);
    }

    @Override
    public void reload(StateStore from) {

        pendingWrites.clear();
        eventNumbersByBucket.clear();
        bucketedEventNumbers.clear();
        lastEventNumber = 0;
        lastUnbucketedEventNumber = 0;
        from.scan(Family.META, rowKey(0, EVENT_ROW_TYPE), rowKey(Long.MAX_VALUE, EVENT_ROW_TYPE), (key, value) -> {
            lastEventNumber = eventNumberOf(key);
            if (rowTypeOf(key) == EVENT_ROW_TYPE) {
                lastUnbucketedEventNumber = lastEventNumber;
            } else if (rowTypeOf(key) == BUCKETED_EVENT_ROW_TYPE) {
                addToBucket(
                        readBucketName(ByteBuffer.wrap(value, Long.BYTES, value.length - Long.BYTES)), lastEventNumber);
            }
            return true;
        });
    }

    /** Returns all event numbers in the bucket. */
    private Deque<Long> addToBucket(String room, long number) {
        Deque<Long> held = eventNumbersByBucket.computeIfAbsent(room, name -> new ArrayDeque<>());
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
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        RecordAuditEvent details = RecordAuditEvent.decode(payload);
        if (details.eventNumber() != RecordAuditEvent.NEW_EVENT_NUMBER) {
            // Store the outcome of an action only if its audit event is still retained; the event may have been
            // evicted.
            long number = details.eventNumber() == RecordAuditEvent.LATEST_EVENT_NUMBER
                    ? lastEventNumber
                    : details.eventNumber();
            if (bucketedEventNumbers.contains(number)) {
                putEventRow(number, BUCKETED_OUTCOME_ROW_TYPE, entryTimeMillis, NO_BUCKET, details.content());
            } else if (number > lastUnbucketedEventNumber - EVENTS_MAX && number <= lastUnbucketedEventNumber) {
                putEventRow(number, OUTCOME_ROW_TYPE, entryTimeMillis, NO_BUCKET, details.content());
            }
            return number;
        }
        lastEventNumber++;
        if (details.retentionBucket().isEmpty()) {
            lastUnbucketedEventNumber = lastEventNumber;
            putEventRow(lastEventNumber, EVENT_ROW_TYPE, entryTimeMillis, NO_BUCKET, details.content());
            evict(lastEventNumber - EVENTS_MAX, EVENT_ROW_TYPE, OUTCOME_ROW_TYPE);
            return lastEventNumber;
        }
        byte[] name = details.retentionBucket().getBytes(StandardCharsets.UTF_8);
        byte[] room = ByteBuffer.allocate(Short.BYTES + name.length)
                .putShort((short) name.length)
                .put(name)
                .array();
        putEventRow(lastEventNumber, BUCKETED_EVENT_ROW_TYPE, entryTimeMillis, room, details.content());
        Deque<Long> held = addToBucket(details.retentionBucket(), lastEventNumber);
        while (held.size() > details.bucketCapacity()) {
            long oldest = held.remove();
            bucketedEventNumbers.remove(oldest);
            evict(oldest, BUCKETED_EVENT_ROW_TYPE, BUCKETED_OUTCOME_ROW_TYPE);
        }
        return lastEventNumber;
    }

    private void putEventRow(long number, byte part, long millis, byte[] room, ByteBuffer content) {
        byte[] value = ByteBuffer.allocate(Long.BYTES + room.length + content.remaining())
                .putLong(millis)
                .put(room)
                .put(content.duplicate())
                .array();
        pendingWrites.put(rowKey(number, part), value);
    }

    private void evict(long number, byte details, byte outcome) {
        if (number > 0) {
            pendingWrites.delete(rowKey(number, details));
            pendingWrites.delete(rowKey(number, outcome));
        }
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        pendingWrites.drainTo(batch);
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
                rowKey(0, EVENT_ROW_TYPE),
                rowKey(before == 0 ? Long.MAX_VALUE : before, EVENT_ROW_TYPE),
                (key, value) -> {
                    ByteBuffer row = ByteBuffer.wrap(value);
                    long millis = row.getLong();
                    byte part = rowTypeOf(key);
                    if (part == OUTCOME_ROW_TYPE || part == BUCKETED_OUTCOME_ROW_TYPE) {
                        outcome[0] = row.slice().asReadOnlyBuffer();
                        return true;
                    }
                    if (millis < sinceMillis) {
                        return false;
                    }
                    if (part == BUCKETED_EVENT_ROW_TYPE) {
                        readBucketName(row);
                    }
                    ByteBuffer content = row.slice().asReadOnlyBuffer();
                    if (wanted.test(content)) {
                        changes.add(
                                new AuditEvent(eventNumberOf(key), millis, content, Optional.ofNullable(outcome[0])));
                    }
                    outcome[0] = null;
                    return changes.size() < max;
                });
        return changes;
    }

    /** Reads the bucket name, and advances the buffer past it. */
    private static String readBucketName(ByteBuffer row) {
        byte[] room = new byte[row.getShort() & 0xffff];
        row.get(room);
        return new String(room, StandardCharsets.UTF_8);
    }

    private static byte[] rowKey(long number, byte part) {
        return KeyRange.AUDIT_EVENTS
                .newKey(Long.BYTES + 1)
                .putLong(number)
                .put(part)
                .array();
    }

    private static long eventNumberOf(byte[] key) {
        return KeyRange.AUDIT_EVENTS.suffixOf(key).getLong();
    }

    private static byte rowTypeOf(byte[] key) {
        return key[key.length - 1];
    }
}
