package io.argosy.broker.log.search;

import io.argosy.broker.log.search.MessageHistory.Event;
import io.argosy.broker.log.search.MessageHistory.EventType;
import io.argosy.broker.log.search.MessageHistory.QueuePosition;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConditionalEnqueue.AtomicSend;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Collects the events of one message from the log: first the entries that contain the message, then what consumer
 * groups did with it.
 */
final class MessageEventCollector {

    private static final int EVENTS_MAX = 2000;

    /** An estimated commit time more than this long after the entry's timestamp is too imprecise to report. */
    private static final long COMMIT_DELAY_MILLIS_MAX = 1000;

    /** The events after which a consumer group is finished with a message, unless the group's offset is reset. */
    private static final Set<EventType> TERMINAL_EVENTS =
            EnumSet.of(EventType.ACKNOWLEDGED, EventType.PASSED_OVER, EventType.DEAD_LETTER, EventType.EXPIRED);

    private static final Set<EventType> ENQUEUE_EVENTS =
            EnumSet.of(EventType.STORED, EventType.CAME_DUE, EventType.COMMITTED);

    private static final Lease NO_LEASE = new Lease(0, 0, 0, "", 0, false);

    /** A consumer group and one of the message's queue positions, which may include a dead-letter queue. */
    record GroupPosition(String group, QueuePosition position) {}

    private final MessageSearch messages;
    private final IndexedLogScanner scanner;
    private final List<Event> events = new ArrayList<>();
    private final Set<QueuePosition> positions = new HashSet<>();
    private final Map<QueuePosition, String> redriveTargetGroups = new HashMap<>();
    /** The log entries that stored the message as a delayed or uncommitted transactional message, by ticket. */
    private final Map<Long, MessageLogOccurrence> pendingOccurrences = new HashMap<>();

    private final Map<GroupPosition, Lease> leases = new HashMap<>();

    /** The index of the last log entry in which an operator changed the consumer group's offset. */
    private final Map<GroupPosition, Long> lastOffsetResetLogIndexes = new HashMap<>();

    private final ProtoMessageValidator validator = new ProtoMessageValidator();
    private Optional<ByteBuffer> message = Optional.empty();
    private long firstLogIndex = Long.MAX_VALUE;
    private boolean complete = true;
    private boolean hasSkippedOffloaded;

    MessageEventCollector(MessageSearch messages) {
        this.messages = messages;
        this.scanner = messages.newDeadlineScanner();
    }

    Optional<ByteBuffer> message() {
        return message;
    }

    Set<QueuePosition> positions() {
        return positions;
    }

    boolean isComplete() {
        return complete;
    }

    boolean hasSkippedOffloaded() {
        return hasSkippedOffloaded;
    }

    long readBytes() {
        return scanner.reader().bytes();
    }

    /** Returns the events in log order. */
    List<Event> events() {
        return events.stream()
                .sorted(Comparator.comparingLong(Event::logIndex))
                .map(event -> event.group().isEmpty() ? withCommitTime(event) : event)
                .toList();
    }

    /**
     * Estimates when the event's log entry was committed. Two times are known to be after the commit: when this replica
     * applied the entry, and when the message was delivered. The earlier one is the estimate. It is ignored if it is
     * long after the entry's timestamp, because a replica that was down may have applied the entry minutes late.
     */
    private Event withCommitTime(Event event) {
        LongStream deliveryTimes = events.stream()
                .filter(other ->
                        other.logIndex() > event.logIndex() && !other.group().isEmpty())
                .mapToLong(Event::timestampMillis);
        return event.withCommitTime(LongStream.concat(deliveryTimes, event.committedMillis().stream())
                .filter(estimate -> estimate >= event.timestampMillis()
                        && estimate - event.timestampMillis() <= COMMIT_DELAY_MILLIS_MAX)
                .min());
    }

    void collect(MessageHistory.Query query) {
        String id = query.id();
        long last = messages.appliedIndex();
        OffloadedScope scope = OffloadedScope.ofHistory(id);
        // Search from the creation time in the message ID first. If that finds nothing, search the whole log, because
        // the producer's clock may have been wrong.
        var starts = Stream.of(SearchPosition.before(messages.earliestIndex(id)), MessageSearch.LOG_START);
        for (SearchPosition from : starts.distinct().toList()) {
            if (message.isEmpty()) {
                complete = messages.visitMatches(
                                scanner,
                                SearchMatcher.forMessageId(id),
                                scope,
                                from,
                                SearchPosition.after(last),
                                occurrence -> !isSelected(occurrence, query) || onOccurrence(occurrence))
                        .isEmpty();
            }
        }
        hasSkippedOffloaded = scope.hasSkipped();
        if (message.isEmpty()) {
            return;
        }
        Set<Long> hashes = new HashSet<>();
        positions.forEach(position -> {
            hashes.add(SearchIndexHashes.ofPosition(position.topicId(), position.queueId(), position.offset()));
            hashes.add(SearchIndexHashes.ofQueue(position.topicId(), position.queueId()));
        });
        pendingOccurrences.keySet().forEach(ticket -> hashes.add(SearchIndexHashes.ofPendingMessageTicket(ticket)));
        complete &= scanner.visitEntries(
                        Math.max(firstLogIndex, messages.firstIndex()),
                        last,
                        part -> part.mightContainAny(hashes),
                        entry -> {
                            onEntry(entry);
                            return events.size() < EVENTS_MAX;
                        })
                .isEmpty();
        complete &= events.size() < EVENTS_MAX && scanner.reader().corruptCount() == 0;
    }

    private boolean isSelected(MessageLogOccurrence occurrence, MessageHistory.Query query) {
        if (message.isEmpty() && !query.isVisibleTopic().test(occurrence.topicId())) {
            return false;
        }
        if (query.topic().isEmpty()) {
            return true;
        }
        String topic = topicOf(occurrence);
        if (ResourceNames.isDlqTopic(topic)) {
            return query.topic().equals(property(occurrence.bytes(), DeadLetterProperties.ORIGIN_TOPIC));
        }
        // Only the remoting protocol can decode the origin of a retry copy, so all later ones are included.
        return query.topic().equals(topic) || (ResourceNames.isRetryTopic(topic) && message.isPresent());
    }

    /** Returns whether the consumer group receives this copy. A redriven copy may be for a single group. */
    boolean isVisibleToGroup(String group, QueuePosition position) {
        return redriveTargetGroups.getOrDefault(position, group).equals(group);
    }

    // Handles a log entry that contains the message. This is the first of two passes over the log.

    private boolean onOccurrence(MessageLogOccurrence occurrence) {
        boolean repeated = !events.isEmpty()
                && occurrence.cause().filter(AtomicSend.class::isInstance).isPresent();
        if (occurrence.cause().isPresent()
                && !repeated
                && wasEnqueueRejected(
                        occurrence.topicId(),
                        occurrence.queueId(),
                        occurrence.logIndex(),
                        occurrence.ordinalInEntry())) {
            return true;
        }
        if (message.isEmpty()) {
            message = Optional.of(occurrence.bytes());
        }
        firstLogIndex = Math.min(firstLogIndex, occurrence.logIndex());
        if (occurrence.condition().isPresent()) {
            pendingOccurrences.put(occurrence.pendingMessageTicket(), occurrence.withoutBytes());
            if (!(occurrence.condition().get() instanceof PendingReleaseCondition.Time time)) {
                add(occurrence, EventType.WAITS_FOR_COMMIT, QueuePosition.NONE, 0);
            } else if (!isImportedDeadLetter(occurrence)) {
                add(occurrence, EventType.WAITS_FOR_TIME, QueuePosition.NONE, time.millis());
            }
            return events.size() < EVENTS_MAX;
        }
        OptionalLong offset = messages.sources()
                .queues()
                .offsetOf(
                        occurrence.topicId(), occurrence.queueId(), occurrence.logIndex(), occurrence.ordinalInEntry());
        if (offset.isPresent()) {
            QueuePosition position = new QueuePosition(occurrence.topicId(), occurrence.queueId(), offset.getAsLong());
            positions.add(position);
            if (occurrence.cause().orElse(null) instanceof ConditionalEnqueue.RedriveToGroup redrive) {
                redriveTargetGroups.put(position, redrive.targetGroup());
            }
        }
        addEnqueuedEvent(occurrence, offset.orElse(QueuePosition.NONE));
        return events.size() < EVENTS_MAX;
    }

    /**
     * Returns whether a log entry failed to add the message to its queue. That happens if the entry had a precondition
     * that no longer held when it was applied. Also returns false if the answer is unknown because the message may have
     * been deleted since.
     */
    private boolean wasEnqueueRejected(int topicId, int queueId, long logIndex, int ordinal) {
        QueueIndex queues = messages.sources().queues();
        if (messages.sources().topics().topic(topicId).isEmpty()
                || (queues.hasGaps(topicId) && logIndex <= queues.movedIndex(topicId))
                || queues.offsetOf(topicId, queueId, logIndex, ordinal).isPresent()) {
            return false;
        }
        return queues.minOffset(topicId, queueId) == 0
                || queues.rangeBefore(topicId, queueId, queues.firstOffsetFromLogIndex(topicId, queueId, logIndex))
                        .isPresent();
    }

    private boolean wasEnqueueRejected(LogEntry entry, AtomicSend atomic) {
        return atomic.targets().stream()
                .filter(target -> target.messageCount() > 0)
                .findFirst()
                .filter(target -> wasEnqueueRejected(target.topicId(), target.queueId(), entry.index(), 0))
                .isPresent();
    }

    private void addEnqueuedEvent(MessageLogOccurrence occurrence, long offset) {
        ConditionalEnqueue.Cause cause = occurrence.cause().orElse(null);
        if (cause instanceof ConditionalEnqueue.Expired expired) {
            cause = expired.originals().get(occurrence.ordinalInEntry());
        }
        if (cause instanceof ConditionalEnqueue.PendingDue && isImportedDeadLetter(occurrence)) {
            add(occurrence, EventType.STORED, offset, 0);
        } else if (cause instanceof ConditionalEnqueue.PendingDue) {
            boolean timed = validator.scan(occurrence.bytes()) && validator.hasDeliveryTimestamp();
            add(occurrence, timed ? EventType.CAME_DUE : EventType.COMMITTED, offset, 0);
        } else if (cause != null && cause.deadLetteredOrRedrivenMessage().isPresent()) {
            ConditionalEnqueue.LeasedMessage settled =
                    cause.deadLetteredOrRedrivenMessage().get();
            String group = settled.group();
            boolean deadLetter = !group.startsWith(ResourceNames.REDRIVE_PREFIX);
            events.add(new Event(
                    deadLetter ? EventType.DEAD_LETTER : EventType.SENT_BACK,
                    occurrence.timestampMillis(),
                    occurrence.logIndex(),
                    occurrence.term(),
                    new QueuePosition(settled.topicId(), settled.queueId(), settled.offset()),
                    Optional.of(new QueuePosition(occurrence.topicId(), occurrence.queueId(), offset)),
                    deadLetter ? group : group.substring(ResourceNames.REDRIVE_PREFIX.length()),
                    "",
                    0,
                    0,
                    deadLetter ? property(occurrence.bytes(), DeadLetterProperties.REASON) : "",
                    deadLetter ? property(occurrence.bytes(), DeadLetterProperties.FAILURE) : "",
                    false,
                    OptionalLong.empty()));
        } else {
            boolean again = offset == QueuePosition.NONE && !events.isEmpty();
            add(occurrence, again ? EventType.SENT_AGAIN : EventType.STORED, offset, 0);
        }
    }

    /** A migration stores dead letters as pending messages that are due at once. Unlike others, they have no origin offset. */
    private boolean isImportedDeadLetter(MessageLogOccurrence occurrence) {
        return ResourceNames.isDlqTopic(topicOf(occurrence))
                && !property(occurrence.bytes(), DeadLetterProperties.REASON).isEmpty()
                && property(occurrence.bytes(), DeadLetterProperties.ORIGIN_OFFSET)
                        .isEmpty();
    }

    private String topicOf(MessageLogOccurrence occurrence) {
        return messages.sources()
                .topics()
                .topicIncludingDeleted(occurrence.topicId())
                .map(TopicView::name)
                .orElse("");
    }

    private void add(MessageLogOccurrence occurrence, EventType type, long offset, long untilMillis) {
        boolean isCompacted = offset == QueuePosition.NONE
                && ENQUEUE_EVENTS.contains(type)
                && messages.sources()
                        .queues()
                        .isCompacted(
                                occurrence.topicId(),
                                occurrence.queueId(),
                                occurrence.logIndex(),
                                occurrence.ordinalInEntry());
        events.add(new Event(
                type,
                occurrence.timestampMillis(),
                occurrence.logIndex(),
                occurrence.term(),
                new QueuePosition(occurrence.topicId(), occurrence.queueId(), offset),
                Optional.empty(),
                "",
                "",
                0,
                untilMillis,
                isCompacted ? "COMPACTED" : "",
                "",
                false,
                messages.index().commitTimeOf(occurrence.logIndex())));
    }

    private String property(ByteBuffer bytes, String name) {
        String[] found = {""};
        if (validator.scan(bytes)) {
            validator.visitUserProperties((in, keyAt, keyLength, valueAt, valueLength) -> {
                if (decodeText(in, keyAt, keyLength).equals(name)) {
                    found[0] = decodeText(in, valueAt, valueLength);
                }
                return true;
            });
        }
        return found[0];
    }

    private static String decodeText(ByteBuffer bytes, int position, int length) {
        return StandardCharsets.UTF_8.decode(bytes.slice(position, length)).toString();
    }

    // Records any delivery, acknowledgement, recall or rollback of the message in this log entry. This is the second of
    // two passes over the log.

    private void onEntry(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND) {
            return;
        }
        ByteBuffer payload = entry.payload();
        switch (Command.kindOf(payload)) {
            case CONSUME ->
                UpdateConsumerProgress.decode(payload)
                        .changes()
                        .forEach(change -> positions.stream()
                                .filter(position -> position.topicId()
                                                == change.queue().topicId()
                                        && position.queueId() == change.queue().queueId())
                                .forEach(position -> onProgressChange(entry, position, change)));
            case WITHDRAW -> {
                MessageLogOccurrence held = pendingOccurrences.get(
                        CancelPendingMessage.decode(payload).ticket());
                if (held != null) {
                    var position = new QueuePosition(held.topicId(), held.queueId(), QueuePosition.NONE);
                    add(entry, EventType.WITHDRAWN, position, "");
                }
            }
            default -> MessageEntry.allOf(entry).forEach(batch -> addAtomicAcknowledgements(entry, batch));
        }
    }

    private void addAtomicAcknowledgements(LogEntry entry, MessageEntry batch) {
        if (batch.enqueueCauseUnlessCompact().orElse(null) instanceof AtomicSend atomic) {
            for (ConditionalEnqueue.LeasedMessage input : atomic.ackedMessages()) {
                if (positions.contains(positionOf(input)) && !wasEnqueueRejected(entry, atomic)) {
                    add(entry, EventType.ACKNOWLEDGED, positionOf(input), input.group());
                }
            }
        }
    }

    private static QueuePosition positionOf(ConditionalEnqueue.LeasedMessage done) {
        return new QueuePosition(done.topicId(), done.queueId(), done.offset());
    }

    private void onProgressChange(LogEntry entry, QueuePosition position, QueueChange changed) {
        ProgressChange change = changed.change();
        GroupPosition reader = new GroupPosition(changed.queue().group(), position);
        long offset = position.offset();
        if (change instanceof ProgressChange.Leased leased) {
            if (offset >= leased.firstOffset() && offset < leased.firstOffset() + leased.count()) {
                onLeased(entry, reader, leased.lease());
            }
        } else if (change instanceof ProgressChange.Acked acked) {
            if (offset >= acked.firstOffset() && offset < acked.firstOffset() + acked.count()) {
                Lease lease = leases.remove(reader);
                if (acked.expired()) {
                    add(entry, EventType.EXPIRED, position, reader.group);
                    return;
                }
                // This acknowledgement means "skipped", not "processed", in two cases: the message was never delivered
                // because no filter matched it, or this log entry resets the consumer group's offset.
                if (lease == null || lastOffsetResetLogIndexes.getOrDefault(reader, 0L) == entry.index()) {
                    onSkipped(entry, reader);
                } else {
                    add(entry, EventType.ACKNOWLEDGED, position, reader.group);
                }
            }
        } else if (change instanceof ProgressChange.OffsetReset reset) {
            lastOffsetResetLogIndexes.put(reader, entry.index());
            leases.remove(reader);
            if (reset.baseOffset() > offset) {
                onSkipped(entry, reader);
            } else if (offset >= reset.keptEndOffset()
                    && lastEventType(entry, reader)
                            .filter(step -> step != EventType.WENT_BACK)
                            .isPresent()) {
                add(entry, EventType.WENT_BACK, position, reader.group);
            }
        } else if (change instanceof ProgressChange.Skipped skipped) {
            lastOffsetResetLogIndexes.put(reader, entry.index());
            if (skipped.offset() > offset) {
                onSkipped(entry, reader);
            }
        }
    }

    /** Records that the consumer group skipped the message, unless it had already finished with it. */
    private void onSkipped(LogEntry entry, GroupPosition reader) {
        // When an operator moves a consumer group forward in a FIFO queue, the log entry has two steps. It first resets
        // the offset back to the oldest in-flight message, and then moves it forward. The first step is internal, so
        // hide it from the message's history.
        events.removeIf(event -> event.logIndex() == entry.index()
                && event.type() == EventType.WENT_BACK
                && reader.equals(groupPositionOf(event)));
        if (lastEventType(entry, reader).filter(TERMINAL_EVENTS::contains).isEmpty()) {
            // An import resets the offsets to those that the consumer group had committed in RocketMQ.
            EventType type = isDuringImport(entry, reader.position) ? EventType.ACKNOWLEDGED : EventType.PASSED_OVER;
            add(entry, type, reader.position, reader.group);
        }
    }

    private boolean isDuringImport(LogEntry entry, QueuePosition position) {
        return messages.sources()
                .topics()
                .topicIncludingDeleted(position.topicId())
                .filter(topic -> entry.index() < topic.importEndIndex())
                .isPresent();
    }

    /** Returns the consumer group's last event for the message, up to and including the given log entry. */
    private Optional<EventType> lastEventType(LogEntry entry, GroupPosition reader) {
        return events.stream()
                .filter(event -> event.logIndex() <= entry.index() && reader.equals(groupPositionOf(event)))
                .reduce((event, next) -> next.logIndex() >= event.logIndex() ? next : event)
                .map(Event::type);
    }

    private static GroupPosition groupPositionOf(Event event) {
        return new GroupPosition(event.group(), event.position());
    }

    private void onLeased(LogEntry entry, GroupPosition reader, Lease lease) {
        if (lease.isSkipped()) {
            onSkipped(entry, reader);
        }
        Lease before = leases.put(reader, lease);
        boolean unassigned = lease.clientId().isEmpty();
        if (lease.isStaleAfterSeek()
                || (before == null && unassigned && lease.failure().isEmpty())) {
            return; // No consumer holds the message.
        }
        boolean same = before != null
                && before.attempt() == lease.attempt()
                && before.clientId().equals(lease.clientId());
        if (same && (before.visibleAtMillis() == lease.visibleAtMillis() || unassigned)) {
            return; // Not an event: the entry only confirms a delivery, or hides a message during a move.
        }
        if (lease.kind() == Lease.Kind.REJECTED) {
            return; // The move to the dead-letter queue reports the rejection.
        }
        EventType type = unassigned || lease.visibleAtMillis() <= Command.timestampMillisOf(entry.payload())
                ? EventType.RETURNED
                : same ? EventType.EXTENDED : EventType.TAKEN;
        add(entry, type, reader.position, reader.group, lease);
    }

    private void add(LogEntry entry, EventType type, QueuePosition position, String group) {
        add(entry, type, position, group, NO_LEASE);
    }

    private void add(LogEntry entry, EventType type, QueuePosition position, String group, Lease lease) {
        events.add(new Event(
                type,
                Command.timestampMillisOf(entry.payload()),
                entry.index(),
                entry.term(),
                position,
                Optional.empty(),
                group,
                ClientKey.clientId(lease.clientId()),
                lease.attempt(),
                lease.visibleAtMillis(),
                "",
                lease.failure(),
                false,
                OptionalLong.empty()));
    }
}
