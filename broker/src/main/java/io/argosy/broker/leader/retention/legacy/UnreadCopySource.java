package io.argosy.broker.leader.retention.legacy;

import io.argosy.broker.leader.retention.CopySource;
import io.argosy.broker.leader.retention.PreTrimCopier;
import io.argosy.broker.leader.retention.TopicBacklog;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Builds the SAVE commands for one trim. It merges the indexes of the queues to save in log order, so that it reads
 * only their entries, and so that a trim can follow every command. Not thread-safe.
 */
public final class UnreadCopySource implements CopySource {

    private static final int READ_BUFFER_BYTES = 1 << 20;

    /** The number of message ranges whose entries are requested from the log at once. */
    private static final int RANGES_PER_READ = 1024;

    /**
     * The bytes of log that one command may read, as a multiple of its size limit. Small entries that lie far apart
     * take much more reading than they have bytes.
     */
    private static final int READ_AMPLIFICATION_MAX = 64;

    /** The number of message ranges that all queues together look up in advance. */
    private static final int LOOKAHEAD_RANGES = 1 << 16;

    /**
     * The next thing to do for a queue.
     *
     * @param range the messages to save; empty if the queue's {@link SavedQueue#nextLogIndex} is too low and only needs
     *     to be raised
     */
    private record Item(QueueCursor queue, long logIndex, long offset, Optional<ConsecutiveMessageRange> range) {}

    private final QueueIndex queues;
    private final MessageLog log;
    private final InstantSource clock;
    private final long plannedTrimIndex;

    /** The queues that have unsaved messages up to {@link #plannedTrimIndex}, ordered by the first of these. */
    private final PriorityQueue<QueueCursor> cursors =
            new PriorityQueue<>(Comparator.comparingLong((QueueCursor cursor) -> cursor.trimBarrierIndex)
                    .thenComparingInt(cursor -> cursor.topic.topicId())
                    .thenComparingInt(cursor -> cursor.queueId));

    /** The items that were taken from {@link #cursors} and are not in a command yet, in log order. */
    private final Deque<Item> bufferedItems = new ArrayDeque<>();

    private ByteBuffer readBuffer = ByteBuffer.allocate(0);

    /**
     * Finds the queues to save. May block on the state store.
     *
     * @param toSave the topics whose unread messages must survive. Queues that have saved messages always do
     */
    public UnreadCopySource(
            ReplicatedState state, MessageLog log, List<TopicBacklog> toSave, long upToIndex, InstantSource clock) {
        this.queues = state.queues();
        this.log = log;
        this.clock = clock;
        this.plannedTrimIndex = upToIndex;
        for (SavedQueue saved : state.savedMessages().queues()) {
            if (saved.nextLogIndex() <= upToIndex) {
                state.topics().topicIncludingDeleted(saved.topicId()).ifPresent(topic -> {
                    QueueCursor cursor = new QueueCursor(topic, saved.queueId(), saved.endOffset());
                    cursor.trimBarrierIndex = saved.nextLogIndex();
                    cursors.add(cursor);
                });
            }
        }
        for (TopicBacklog backlog : toSave) {
            backlog.firstUnreadOffsets().forEach((queueId, offset) -> addQueue(backlog.topic(), queueId, offset));
        }
    }

    /** Adds a queue that has no saved messages yet. Messages that the trim expires are not saved. */
    private void addQueue(TopicView topic, int queueId, long firstUnread) {
        int topicId = topic.topicId();
        if (queues.savedMessages().find(topicId, queueId).isEmpty()) {
            long first = Math.max(firstUnread, queues.minOffsetAfterTrim(topicId, queueId, 0, clock.millis()));
            queues.firstMessageAtOrAfter(topicId, queueId, first)
                    .filter(position -> position.logIndex() <= plannedTrimIndex)
                    .flatMap(position -> queues.rangeAt(topicId, queueId, position.offset()))
                    .ifPresent(range -> cursors.add(new QueueCursor(topic, queueId, range.baseOffset())));
        }
    }

    @Override
    public Step nextCopyStep(long fromIndex, long upToIndex, long bytesMax) {
        long clearBefore = copiedUpToIndex(upToIndex);
        CommandBuilder command = new CommandBuilder();
        Optional<String> problem = Optional.empty();
        try {
            while (command.bytes < bytesMax
                    && command.readBytes < READ_AMPLIFICATION_MAX * bytesMax
                    && fillBuffer(upToIndex)) {
                command.addNext(upToIndex, bytesMax);
            }
        } catch (StoreClosedException e) {
            throw e;
        } catch (RuntimeException e) {
            if (bufferedItems.isEmpty()) {
                throw e;
            }
            problem = Optional.of(trimBlockedText(bufferedItems.getFirst(), e));
        }
        return new Step(command.build(), command.bytes, clearBefore, copiedUpToIndex(upToIndex), problem);
    }

    private static String trimBlockedText(Item item, RuntimeException cause) {
        return "the log cannot be trimmed past entry " + item.logIndex + ", because this replica cannot read it, and"
                + " it holds unread messages of the protected topic " + item.queue.topic.name() + " (queue "
                + item.queue.queueId
                + item.range
                        .map(range -> ", offsets below " + range.endOffset())
                        .orElse("")
                + "). Trimming resumes once the entry is fetched from another replica. If no replica has it, move the"
                + " topic's consumer groups past these offsets with 'argosy group seek', shorten the topic's"
                + " retention, or purge the topic. Cause: " + cause;
    }

    /** Returns the index up to which all messages are in commands. */
    private long copiedUpToIndex(long upToIndex) {
        if (!bufferedItems.isEmpty()) {
            return Math.min(upToIndex, bufferedItems.getFirst().logIndex - 1);
        }
        return cursors.isEmpty() ? upToIndex : Math.min(upToIndex, cursors.element().trimBarrierIndex - 1);
    }

    /** Fills {@link #bufferedItems} for one read of the log, and returns whether an item up to the index is left. */
    private boolean fillBuffer(long upToIndex) {
        while (bufferedItems.size() < RANGES_PER_READ && !cursors.isEmpty()) {
            QueueCursor cursor = cursors.remove();
            bufferedItems.add(cursor.take());
            if (cursor.trimBarrierIndex <= plannedTrimIndex) {
                cursors.add(cursor);
            }
        }
        return !bufferedItems.isEmpty() && bufferedItems.getFirst().logIndex <= upToIndex;
    }

    /** Walks through the index of one queue. */
    private final class QueueCursor {

        final TopicView topic;
        final int queueId;
        /** The log index before which a trim must stop until this cursor has advanced. */
        long trimBarrierIndex;

        private final Deque<ConsecutiveMessageRange> prefetchedRanges = new ArrayDeque<>(1);
        private long offset;
        private int lookahead = 1;

        QueueCursor(TopicView topic, int queueId, long offset) {
            this.topic = topic;
            this.queueId = queueId;
            this.offset = offset;
            prefetch();
        }

        Item take() {
            Optional<ConsecutiveMessageRange> range =
                    Optional.ofNullable(prefetchedRanges.peek()).filter(first -> first.logIndex() == trimBarrierIndex);
            Item item = new Item(
                    this,
                    trimBarrierIndex,
                    range.map(ConsecutiveMessageRange::baseOffset).orElse(offset),
                    range);
            if (range.isPresent()) {
                offset = prefetchedRanges.remove().endOffset();
            }
            prefetch();
            return item;
        }

        private void prefetch() {
            if (prefetchedRanges.isEmpty()) {
                prefetchedRanges.addAll(queues.locate(topic.topicId(), queueId, offset, Integer.MAX_VALUE, lookahead));
                lookahead = Math.max(1, Math.min(2 * lookahead, LOOKAHEAD_RANGES / (cursors.size() + 256)));
            }
            // The entries up to plannedTrimIndex are applied, so a message that arrives later lies beyond it.
            trimBarrierIndex = prefetchedRanges.isEmpty()
                    ? plannedTrimIndex + 1
                    : prefetchedRanges.getFirst().logIndex();
        }
    }

    /** Collects the items of one command, by queue. */
    private final class CommandBuilder {

        private final Map<QueueCursor, QueuePartBuilder> parts = new LinkedHashMap<>();
        long bytes;
        long readBytes;

        /** Reads the log once, and adds the leading items whose entries that read has returned. */
        void addNext(long upToIndex, long bytesMax) {
            Map<Long, LogEntry> entries = new HashMap<>();
            if (bufferedItems.getFirst().range.isPresent()) {
                read().forEach(entry -> entries.put(entry.index(), entry));
            }
            while (!bufferedItems.isEmpty() && bufferedItems.getFirst().logIndex <= upToIndex && bytes < bytesMax) {
                Item item = bufferedItems.getFirst();
                Optional<SaveMessages.Row> row = Optional.empty();
                if (item.range.isPresent()) {
                    LogEntry entry = entries.get(item.logIndex);
                    if (entry == null) {
                        return;
                    }
                    MessagePayload payload = MessageEntry.of(
                                    entry, item.range.get().firstOrdinal())
                            .slice(item.range.get(), item.queue.topic.name())
                            .copy();
                    if (bytes > 0 && bytes + payload.sizeBytes() > PreTrimCopier.BYTES_PER_COPY_STEP_MAX) {
                        readBytes = Long.MAX_VALUE; // Ends the command, which could outgrow a log entry.
                        return;
                    }
                    row = Optional.of(new SaveMessages.Row(item.range.get().count(), payload));
                }
                add(item, row);
                bufferedItems.removeFirst();
            }
        }

        private List<LogEntry> read() {
            long[] indexes = bufferedItems.stream()
                    .filter(item -> item.range.isPresent())
                    .mapToLong(Item::logIndex)
                    .distinct()
                    .toArray();
            if (readBuffer.capacity() == 0) {
                readBuffer = ByteBuffer.allocate(READ_BUFFER_BYTES);
            }
            List<LogEntry> entries = log.readScattered(indexes, readBuffer.clear());
            readBytes += Math.max(
                    readBuffer.position(),
                    entries.stream().mapToLong(LogEntry::frameBytes).sum());
            return entries;
        }

        private void add(Item item, Optional<SaveMessages.Row> row) {
            if (!parts.containsKey(item.queue)) {
                bytes += SaveMessages.QUEUE_OVERHEAD_BYTES;
            }
            QueuePartBuilder part = parts.computeIfAbsent(
                    item.queue, queue -> new QueuePartBuilder(item.offset, item.logIndex, new ArrayList<>()));
            row.ifPresent(found -> {
                part.rows.add(found);
                bytes += SaveMessages.ROW_OVERHEAD_BYTES + found.payload().sizeBytes();
            });
        }

        Optional<Command> build() {
            Map<QueueCursor, Long> nextTaken = new LinkedHashMap<>();
            bufferedItems.forEach(item -> nextTaken.putIfAbsent(item.queue, item.logIndex));
            List<SaveMessages.QueuePart> built = new ArrayList<>();
            parts.forEach((queue, part) -> built.add(new SaveMessages.QueuePart(
                    queue.topic.topicId(),
                    queue.queueId,
                    part.firstOffset,
                    part.firstLogIndex,
                    nextTaken.getOrDefault(queue, queue.trimBarrierIndex),
                    part.rows)));
            return built.isEmpty() ? Optional.empty() : Optional.of(new SaveMessages(clock.millis(), built));
        }
    }

    private record QueuePartBuilder(long firstOffset, long firstLogIndex, List<SaveMessages.Row> rows) {}
}
