package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConditionalEnqueue.Cause;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A view of one batch of messages in a log entry or a saved row. Readers use it so that they need not know which
 * commands hold messages. It shares the bytes of its source, and decodes them only on demand. An <i>ordinal</i> is the
 * position of a message in its whole log entry.
 */
public final class MessageEntry {

    private enum Format {
        INDIVIDUAL,
        COMPACT,
        LOST
    }

    private final MessagePayload command;
    private final Kind kind;
    private final Format format;
    /** Returns the batch that the command contains. */
    private final UnaryOperator<ByteBuffer> payloadExtractor;
    /** The log entry whose whole payload is the command. Only the entry can write its bytes without a copy. */
    private final @Nullable LogEntry source;

    private MessageEntry(
            MessagePayload command,
            Kind kind,
            Format format,
            UnaryOperator<ByteBuffer> payloadExtractor,
            @Nullable LogEntry source) {
        this.command = command;
        this.kind = kind;
        this.format = format;
        this.payloadExtractor = payloadExtractor;
        this.source = source;
    }

    /** The factory. Its switch has no default, so that a new kind does not compile until it is listed here. */
    private static List<MessageEntry> decode(MessagePayload command, @Nullable LogEntry source) {
        Kind kind = Command.kindOf(command.bytes());
        BiFunction<Format, UnaryOperator<ByteBuffer>, List<MessageEntry>> function =
                (format, unwrap) -> List.of(new MessageEntry(command, kind, format, unwrap, source));
        return switch (kind) {
            case PUBLISH -> function.apply(Format.INDIVIDUAL, bytes -> bytes);
            case HOLD ->
                function.apply(
                        Format.INDIVIDUAL,
                        bytes -> StorePendingMessages.decode(bytes).messages().encode());
            case RELEASE -> function.apply(Format.INDIVIDUAL, ConditionalEnqueue::publishPayload);
            case PUBLISH_COMPACT -> function.apply(Format.COMPACT, bytes -> bytes);
            case HOLD_COMPACT ->
                function.apply(
                        Format.COMPACT,
                        bytes -> StorePendingBatch.decode(bytes).batch().bytes());
            case RELEASE_COMPACT -> function.apply(Format.COMPACT, ConditionalEnqueue::publishPayload);
            case LOST -> function.apply(Format.LOST, bytes -> bytes);
            case PUBLISH_MULTI -> {
                List<MessageEntry> parts = new ArrayList<>();
                int ordinal = 0;
                for (CompactBatch batch :
                        PublishMultiQueue.decode(command.bytes()).batches()) {
                    var part = new MessagePayload(batch.bytes(), ordinal);
                    parts.add(new MessageEntry(part, Kind.PUBLISH_COMPACT, Format.COMPACT, bytes -> bytes, null));
                    ordinal += batch.count();
                }
                yield parts;
            }
            case PUBLISH_RECORDS -> List.of();
            case KEEP, SAVE -> List.of(); // They hold only copies, which are read from the state store.
            case CREATE_TOPIC, DELETE_TOPIC, DELETED_TOPIC, CONFIGURE, REPLACE_SETTINGS, NOTE_CHANGE -> List.of();
            case CONFIGURE_GROUP, DELETE_GROUP, DELETED_GROUP, FORGET_TOPIC, KEEP_FILTERS -> List.of();
            case CONSUME, RECORD_CONSUMERS, WITHDRAW, FORGET, TRIM_LOG, RELEASE_SAVED, RAISE_LEVEL -> List.of();
            case CONFIGURE_BACKUP, BACKUP_PROGRESS, BACKUP_TIMELINE, RESTORED -> List.of();
        };
    }

    /**
     * Returns all batches of a log entry; none if its kind holds no messages.
     *
     * @throws IllegalArgumentException if the kind is unknown
     */
    public static List<MessageEntry> allOf(LogEntry entry) {
        return entry.type() == EntryType.COMMAND ? decode(new MessagePayload(entry.payload(), 0), entry) : List.of();
    }

    /**
     * Returns the batch that holds the message with the given ordinal.
     *
     * @throws IllegalArgumentException if the kind is unknown or holds no messages
     */
    public static MessageEntry of(LogEntry entry, int ordinal) {
        MessagePayload command = MessagePayload.of(entry.payload(), ordinal);
        return of(command, command.sizeBytes() == entry.payloadBytes() ? entry : null);
    }

    /** Returns the only batch of a command, such as that of a saved row. Fails like {@link #of(LogEntry, int)}. */
    public static MessageEntry of(MessagePayload command) {
        return of(command, null);
    }

    private static MessageEntry of(MessagePayload command, @Nullable LogEntry source) {
        List<MessageEntry> batches = decode(command, source);
        if (batches.size() != 1) {
            throw new IllegalArgumentException(Command.kindOf(command.bytes()) + " is not a batch of messages");
        }
        return batches.get(0);
    }

    public int firstOrdinal() {
        return command.firstOrdinal();
    }

    public int sizeBytes() {
        return command.sizeBytes();
    }

    /** Returns whether the messages were lost in a damaged backup. Readers skip them. */
    public boolean isLost() {
        return format == Format.LOST;
    }

    /** Returns the only consumer group that may receive these redriven messages; empty if all groups may. */
    public Optional<String> targetGroup() {
        return kind == Kind.RELEASE ? ConditionalEnqueue.targetGroupOf(command.bytes()) : Optional.empty();
    }

    /** Returns the event that appends the messages to their queue; empty for an ordinary send or pending messages. */
    public Optional<Cause> enqueueCause() {
        return kind == Kind.RELEASE_COMPACT
                ? Optional.of(ReleasePendingBatch.decode(command.bytes()).cause())
                : enqueueCauseUnlessCompact();
    }

    /** Like {@link #enqueueCause}, but omits the cause of a compact batch, which is costly to build and acknowledges nothing. */
    public Optional<Cause> enqueueCauseUnlessCompact() {
        return kind == Kind.RELEASE
                ? Optional.of(ConditionalEnqueue.decode(command.bytes()).cause())
                : Optional.empty();
    }

    /** Returns the event that each delayed or transactional message waits for; none if the messages are not pending. */
    public List<PendingReleaseCondition> releaseConditions() {
        if (kind == Kind.HOLD_COMPACT) {
            StorePendingBatch hold = StorePendingBatch.decode(command.bytes());
            return IntStream.range(0, hold.batch().count())
                    .mapToObj(hold::releaseCondition)
                    .toList();
        }
        return kind == Kind.HOLD ? StorePendingMessages.decode(command.bytes()).conditions() : List.of();
    }

    /** Passes the batch, unless it is lost, to the callback for its format. For readers that scan it in place. */
    public void visit(Consumer<PublishBatch> individual, Consumer<CompactBatch> compact) {
        if (format == Format.INDIVIDUAL) {
            individual.accept(asPublishBatch());
        } else if (!isLost()) {
            compact.accept(asCompactBatch());
        }
    }

    /**
     * Returns the serialized RocketMQ messages by ordinal. The ordinal must not decrease between calls. A lost message
     * has no bytes.
     *
     * @param topic the full topic name, which a compact batch does not store
     */
    public IntFunction<ByteBuffer> messages(String topic) {
        // Decompression cannot fail, because the leader verified the message bodies before it stored the batch.
        return messages(batch -> batch.decompressBodies().map(bodies -> new CompactBatchExpander(batch, bodies, topic)))
                .orElseThrow();
    }

    /** Like {@link #messages(String)}, with the caller's expander for a compact batch; empty if there is none. */
    Optional<IntFunction<ByteBuffer>> messages(Function<CompactBatch, Optional<CompactBatchExpander>> expanders) {
        return switch (format) {
            case INDIVIDUAL -> Optional.of(new IndividualMessages());
            case COMPACT ->
                expanders
                        .apply(asCompactBatch())
                        .map(expander -> ordinal -> expander.message(ordinal - firstOrdinal()));
            case LOST -> Optional.of(ordinal -> ByteBuffer.allocate(0));
        };
    }

    private final class IndividualMessages implements IntFunction<ByteBuffer> {
        private final PublishBatch batch = asPublishBatch();
        private final ByteBuffer bytes = batch.encode();
        private int position = batch.messagesPosition();
        private int index;

        @Override
        public ByteBuffer apply(int ordinal) {
            while (index < ordinal - firstOrdinal()) {
                position += batch.messageLength(index++);
            }
            int length = batch.messageLength(index);
            ByteBuffer view = bytes.slice(position, length);
            // Copy a small message, because a view would keep the whole log entry in memory.
            return length >= bytes.remaining() / 4
                    ? view
                    : ByteBuffer.allocate(length).put(view).flip();
        }
    }

    /** Returns a command with the range's messages, without the other messages if that is smaller. */
    public MessagePayload slice(ConsecutiveMessageRange range, String topic) {
        return switch (format) {
            // A redriven message stays in its command, which names the only consumer group that may receive it.
            case INDIVIDUAL -> targetGroup().isPresent() ? command : slicePublishBatch(range);
            case COMPACT ->
                asCompactBatch().count() == range.count()
                        ? command
                        : expand(range, topic, sizeBytes()).orElse(command);
            case LOST -> command;
        };
    }

    /**
     * Returns a batch with the range's messages in a form that the Argosy client decodes: a PUBLISH command, or a
     * compact batch without delivery times and message groups. That is usually this batch.
     */
    public MessageEntry toPlainBatch(ConsecutiveMessageRange range, String topic) {
        return switch (format) {
            case INDIVIDUAL ->
                kind == Kind.PUBLISH && !asPublishBatch().hasChosenIds() ? this : of(slicePublishBatch(range));
            case COMPACT -> {
                CompactBatch batch = asCompactBatch();
                if (batch.hasMessageGroups()) {
                    yield of(expand(range, topic, Integer.MAX_VALUE).orElseThrow());
                }
                if (kind != Kind.PUBLISH_COMPACT) {
                    yield of(new MessagePayload(batch.withoutDueTimes(), firstOrdinal()));
                }
                // A response that shared the bytes of a larger entry would hold more memory than it has reserved.
                yield source != null ? this : of(command.copy());
            }
            case LOST -> this;
        };
    }

    /** Returns the range as one batch, if the range is a whole compact batch that fits into {@code bytesMax}. */
    Optional<StoredMessages.Batch> asWholeBatch(ConsecutiveMessageRange range, String topic, long bytesMax) {
        if (format != Format.COMPACT) {
            return Optional.empty();
        }
        CompactBatch batch = asCompactBatch();
        int sizeBytes = CompactBatch.HEADER_BYTES + batch.metaBytes() + batch.bodiesBytes();
        if (batch.count() != range.count() || sizeBytes > bytesMax) {
            return Optional.empty();
        }
        ByteBuffer bytes = toPlainBatch(range, topic).command.bytes();
        return Optional.of(new StoredMessages.Batch(
                range.baseOffset(),
                range.count(),
                bytes,
                Math.max(sizeBytes, bytes.remaining()),
                range.timestampMillis()));
    }

    /** Writes the {@link #sizeBytes} bytes of the command, as {@link LogEntry#writePayload} does. */
    public void writeTo(OutputStream target, byte[] scratch) throws IOException {
        // Only the payload is written, so the index, term and checksum do not matter.
        LogEntry entry = source != null ? source : LogEntry.of(1, 0, EntryType.COMMAND, command.bytes(), 0);
        entry.writePayload(target, scratch);
    }

    private PublishBatch asPublishBatch() {
        return PublishBatch.of(payloadExtractor.apply(command.bytes()));
    }

    private CompactBatch asCompactBatch() {
        return CompactBatch.of(payloadExtractor.apply(command.bytes()));
    }

    private MessagePayload slicePublishBatch(ConsecutiveMessageRange range) {
        PublishBatch part = asPublishBatch().slice(range.firstOrdinal() - firstOrdinal(), range.count());
        return new MessagePayload(part.encode(), range.firstOrdinal());
    }

    /** Converts a range of a compact batch to individual messages; empty if their size reaches the limit. */
    private Optional<MessagePayload> expand(ConsecutiveMessageRange range, String topic, int bytesLimit) {
        IntFunction<ByteBuffer> byOrdinal = messages(topic);
        ByteBuffer[] messages = new ByteBuffer[range.count()];
        int first = range.firstOrdinal();
        int bytes = 0;
        for (int i = 0; i < messages.length; i++) {
            messages[i] = byOrdinal.apply(first + i);
            bytes += messages[i].remaining();
            if (PublishBatch.overheadBytes(messages.length) + bytes >= bytesLimit) {
                return Optional.empty();
            }
        }
        CompactBatch batch = asCompactBatch();
        var builder = new PublishBatch.Builder(
                batch.topicId(), batch.queueId(), batch.timestampMillis(), ClientHash.NONE, messages.length, bytes);
        for (int i = 0; i < messages.length; i++) {
            builder.add(messages[i], 0, messages[i].remaining(), range.tagHash(i));
        }
        return Optional.of(new MessagePayload(builder.build().encode(), first));
    }
}
