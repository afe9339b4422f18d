package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConditionalEnqueue.Cause;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.message.MessageToRecordConverter;
import io.argosy.broker.state.message.RecordBatchExpander;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchBuilder;
import io.argosy.broker.state.records.RecordBatchSlicer;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchCursor;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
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

    /** The size at which {@link #toPlainBatch} stops converting a Kafka batch, which can expand to tens of megabytes. */
    static final int EXPANDED_RECORDS_BYTES = 1 << 20;

    /** Stands for the records of an aborted transaction, which readers skip as they do lost messages. */
    public static final MessageEntry SKIPPED = of(new MessagePayload(new MarkLost(0, 0, 0).encode(), 0));

    private enum Format {
        INDIVIDUAL,
        COMPACT,
        RECORDS,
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
            case RELEASE ->
                function.apply(
                        ConditionalEnqueue.isSkippedImport(command.bytes()) ? Format.LOST : Format.INDIVIDUAL,
                        ConditionalEnqueue::publishPayload);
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
            case PUBLISH_RECORDS -> {
                List<MessageEntry> parts = new ArrayList<>();
                for (MessagePayload part : PublishRecords.parts(command.bytes())) {
                    var numbered = new MessagePayload(part.bytes(), command.firstOrdinal() + part.firstOrdinal());
                    parts.add(new MessageEntry(numbered, kind, Format.RECORDS, bytes -> bytes, null));
                }
                yield parts;
            }
            case KEEP, SAVE -> List.of(); // They hold only copies, which are read from the state store.
            case CREATE_TOPIC, DELETE_TOPIC, DELETED_TOPIC, CONFIGURE, REPLACE_SETTINGS, MERGE_DIRECTORY, NOTE_CHANGE ->
                List.of();
            case CONFIGURE_GROUP, DELETE_GROUP, DELETED_GROUP, FORGET_TOPIC, KEEP_FILTERS, STORE_GENERATION ->
                List.of();
            case CONSUME, RECORD_CONSUMERS, WITHDRAW, FORGET, TRIM_LOG, RELEASE_SAVED, RAISE_LEVEL -> List.of();
            case DELETE_BEFORE,
                    ADD_FILE,
                    COMMIT_FILES,
                    DROP_FILE,
                    STORAGE_LIMIT,
                    OFFLOADING,
                    PRODUCER_TRANSACTION,
                    BRANCH,
                    STORE_MEMBERS -> List.of();
            case OFFSET_COPY, PEER_TOPICS, IMPORT -> List.of();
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

    /** Returns whether the messages were lost in a damaged backup, or skipped by an import. Readers skip them. */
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
    public void visit(
            Consumer<PublishBatch> individual, Consumer<CompactBatch> compact, Consumer<PublishRecords> records) {
        if (format == Format.INDIVIDUAL) {
            individual.accept(asPublishBatch());
        } else if (format == Format.RECORDS) {
            records.accept(asRecords());
        } else if (!isLost()) {
            compact.accept(asCompactBatch());
        }
    }

    /**
     * Returns the serialized RocketMQ messages by ordinal. The ordinal must not decrease between calls. A lost message
     * has no bytes.
     *
     * @param topic the full topic name, which compact and Kafka batches do not store
     */
    public IntFunction<ByteBuffer> messages(String topic) {
        if (format == Format.RECORDS) {
            IntFunction<ByteBuffer> byIndex = recordExpander().messages(topic);
            return ordinal -> byIndex.apply(ordinal - firstOrdinal());
        }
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
            case RECORDS -> throw new IllegalStateException("a Kafka batch has its own expander");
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
            case COMPACT -> {
                MessagePayload part =
                        asCompactBatch().count() == range.count() ? command : expand(range, topic, sizeBytes());
                yield part.sizeBytes() < sizeBytes() ? part : command;
            }
            case RECORDS -> command; // Kafka consumers receive the bytes that the producer sent.
            case LOST -> command;
        };
    }

    /** Copies messages of a range into commands of their own. Ask for the messages in order. */
    @FunctionalInterface
    public interface Slicer {
        /** @param position the distance from the range's base offset at which the copies' ordinals and IDs begin */
        MessagePayload copy(int[] indexes, int position);
    }

    /** @param codec the codec of the copies: none, or that of the producer */
    public Slicer slicer(ConsecutiveMessageRange range, String topic, RecordCodec codec) {
        int first = range.firstOrdinal() - firstOrdinal();
        BiFunction<int[], Integer, ByteBuffer> copier;
        if (format == Format.RECORDS) {
            PublishRecords records = asRecords();
            var slicer = new RecordBatchSlicer(records.batch(), codec);
            copier = (indexes, position) ->
                    records.withBatch(slicer.slice(indexes, position)).encode();
        } else if (kind == Kind.PUBLISH_COMPACT) {
            CompactBatch batch = asCompactBatch();
            CompactBatchCursor cursor = batch.cursor();
            ByteBuffer bodies = batch.decompressBodies().orElseThrow();
            var bodyCodec = BodyCompressionCodec.valueOf(codec.name());
            copier = (indexes, position) ->
                    CompactBatchBuilder.slice(batch, cursor, bodies, indexes, position, bodyCodec);
        } else {
            IntFunction<ByteBuffer> byOrdinal = messages(topic);
            copier = (indexes, position) -> publishCommand(
                    Arrays.stream(indexes)
                            .mapToObj(i -> byOrdinal.apply(firstOrdinal() + i))
                            .toList(),
                    i -> range.tagHash(indexes[i] - first));
        }
        return (indexes, position) -> new MessagePayload(
                copier.apply(Arrays.stream(indexes).map(i -> first + i).toArray(), first + position),
                range.firstOrdinal() + position);
    }

    /** Each codec of compact batches has a Kafka codec of the same name. */
    RecordCodec codec() {
        return format == Format.COMPACT
                ? RecordCodec.valueOf(asCompactBatch().codec().name())
                : recordBatch().map(RecordBatch::codec).orElse(RecordCodec.NONE);
    }

    /** Returns a cursor over the records of a range of this batch. */
    public RangeRecordCursor records(ConsecutiveMessageRange range) {
        return new RangeRecordCursor(this, range);
    }

    boolean isHiddenFromKafka() {
        return isLost() || targetGroup().isPresent();
    }

    /**
     * Returns a batch with the range's messages in a form that the Argosy client decodes: a PUBLISH command, or a
     * compact batch without delivery times and message groups. That is usually this batch. For a Kafka batch, the
     * result can {@linkplain #endOrdinal end} before the range does.
     */
    public MessageEntry toPlainBatch(ConsecutiveMessageRange range, String topic) {
        return switch (format) {
            case INDIVIDUAL ->
                kind == Kind.PUBLISH && !asPublishBatch().hasChosenIds() ? this : of(slicePublishBatch(range));
            case COMPACT -> {
                CompactBatch batch = asCompactBatch();
                if (batch.hasMessageGroups()) {
                    yield of(expand(range, topic, Integer.MAX_VALUE));
                }
                if (kind != Kind.PUBLISH_COMPACT) {
                    yield of(new MessagePayload(batch.withoutDueTimes(), firstOrdinal()));
                }
                // A response that shared the bytes of a larger entry would hold more memory than it has reserved.
                yield source != null ? this : of(command.copy());
            }
            case RECORDS -> of(expand(range, topic, EXPANDED_RECORDS_BYTES));
            case LOST -> this;
        };
    }

    /** Returns the ordinal after the last message. A lost batch stands for any number of messages. */
    public int endOrdinal() {
        return switch (format) {
            case INDIVIDUAL -> firstOrdinal() + asPublishBatch().count();
            case COMPACT -> firstOrdinal() + asCompactBatch().count();
            case RECORDS -> firstOrdinal() + asRecords().batch().count();
            case LOST -> Integer.MAX_VALUE;
        };
    }

    /**
     * Returns the range's messages for a Kafka consumer.
     *
     * <ul>
     *   <li>A Kafka batch is returned whole and without a copy, so it can begin before the range.
     *   <li>Lost messages, and messages that were redriven to one consumer group, become a marker that clients skip.
     *   <li>Other messages are converted: as many as fit into {@code bytesMax}, but at least one. If the result ends
     *       before the range does, no later batch of the queue may follow it in the response.
     * </ul>
     */
    public FetchedRecordBatch toRecordBatch(ConsecutiveMessageRange range, int bytesMax) {
        if (isHiddenFromKafka()) {
            ByteBuffer marker = RecordBatchBuilder.skipMarker(range.timestampMillis());
            return new FetchedRecordBatch(range.endOffset() - 1, range.endOffset(), marker);
        }
        return toVisibleRecordBatch(range, bytesMax, OptionalLong.empty());
    }

    /**
     * Like {@link #toRecordBatch}, for a consumer group that leases; empty if it must skip the messages. Copies of Kafka records have
     * their original timestamps, because such consumers do not search the index, which has the store time.
     */
    public Optional<FetchedRecordBatch> toRecordBatchFor(String group, ConsecutiveMessageRange range, int bytesMax) {
        if (isLost() || !targetGroup().orElse(group).equals(group)) {
            return Optional.empty();
        }
        return Optional.of(toVisibleRecordBatch(range, bytesMax, OptionalLong.of(range.timestampMillis())));
    }

    private FetchedRecordBatch toVisibleRecordBatch(
            ConsecutiveMessageRange range, int bytesMax, OptionalLong storeMillis) {
        int first = range.firstOrdinal() - firstOrdinal();
        if (format == Format.RECORDS) {
            RecordBatch batch = asRecords().batch();
            long baseOffset = range.baseOffset() - first;
            return new FetchedRecordBatch(baseOffset, baseOffset + batch.count(), batch.bytes());
        }
        RecordBatchBuilder records = format == Format.COMPACT
                ? MessageToRecordConverter.convert(asCompactBatch(), first, range.count(), bytesMax)
                : MessageToRecordConverter.convert(asPublishBatch(), first, range.count(), bytesMax, storeMillis);
        return new FetchedRecordBatch(
                range.baseOffset(), range.baseOffset() + records.count(), records.build(range.timestampMillis()));
    }

    /** Returns the stored Kafka batch; empty if the messages have another format. */
    public Optional<RecordBatch> recordBatch() {
        return format == Format.RECORDS ? Optional.of(asRecords().batch()) : Optional.empty();
    }

    /** Decompresses the {@link #recordBatch}, which must be present. */
    RecordBatchExpander recordExpander() {
        return new RecordBatchExpander(asRecords());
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

    private PublishRecords asRecords() {
        return PublishRecords.decode(command.bytes());
    }

    private MessagePayload slicePublishBatch(ConsecutiveMessageRange range) {
        PublishBatch part = asPublishBatch().slice(range.firstOrdinal() - firstOrdinal(), range.count());
        return new MessagePayload(part.encode(), range.firstOrdinal());
    }

    /** Converts a range of a compact or Kafka batch to individual messages. Stops once their size reaches the limit. */
    private MessagePayload expand(ConsecutiveMessageRange range, String topic, int bytesLimit) {
        IntFunction<ByteBuffer> byOrdinal = messages(topic);
        List<ByteBuffer> messages = new ArrayList<>();
        int bytes = 0;
        while (messages.size() < range.count() && bytes < bytesLimit) {
            ByteBuffer message = byOrdinal.apply(range.firstOrdinal() + messages.size());
            messages.add(message);
            bytes += message.remaining();
        }
        return new MessagePayload(publishCommand(messages, range::tagHash), range.firstOrdinal());
    }

    private ByteBuffer publishCommand(List<ByteBuffer> messages, TagHashes tags) {
        int bytes = messages.stream().mapToInt(ByteBuffer::remaining).sum();
        PublishBatch.Builder builder = newPublishBatch(messages.size(), bytes);
        for (int i = 0; i < messages.size(); i++) {
            builder.add(messages.get(i), 0, messages.get(i).remaining(), tags.tagHash(i));
        }
        return builder.build().encode();
    }

    private PublishBatch.Builder newPublishBatch(int count, int bytes) {
        if (format == Format.INDIVIDUAL) {
            PublishBatch batch = asPublishBatch();
            return new PublishBatch.Builder(
                    batch.topicId(), batch.queueId(), batch.timestampMillis(), ClientHash.NONE, count, bytes);
        }
        if (format == Format.RECORDS) {
            PublishRecords records = asRecords();
            return new PublishBatch.Builder(
                    records.topicId(), records.queueId(), records.timestampMillis(), ClientHash.NONE, count, bytes);
        }
        CompactBatch batch = asCompactBatch();
        return new PublishBatch.Builder(
                batch.topicId(), batch.queueId(), batch.timestampMillis(), ClientHash.NONE, count, bytes);
    }
}
