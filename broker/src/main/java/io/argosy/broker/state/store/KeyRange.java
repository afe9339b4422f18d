package io.argosy.broker.state.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Lists all keys of the {@link StateStore}, in their stored order. Each range has a column family, its bounds, the feature
 * level that introduced it, and an owner: the only class that may use the constant. The owner or its package documents
 * the rest of the key, and the value.
 *
 * <p>Ranges must not overlap, and a released range never changes.
 */
@SuppressWarnings("ImmutableEnumChecker") // The arrays are never modified or exposed.
public enum KeyRange {
    PENDING_MESSAGES(Family.META, prefix(1), 4, "PendingMessageKeys"),
    PENDING_TIME_INDEX(Family.META, prefix(2), 4, "PendingMessageKeys"),
    PENDING_TOTALS(Family.META, prefix(3), 4, "PendingMessageKeys"),
    HALF_MESSAGE_INDEX(Family.META, prefix(4), 4, "PendingMessageKeys"),
    PENDING_ENTRIES(Family.META, prefix(5), 9, "PendingMessageKeys"),
    PINNED_LOG_ENTRIES(Family.META, prefix(6), 9, "PendingMessageKeys"),
    SAVED_QUEUES(Family.META, prefix(7), 16, "SavedQueue"),
    APPLIED_INDEX(Family.META, key("applied-index"), 1, "RocksStateStore"),
    BACKUP_STATE(Family.META, key("backup"), 15, "BackupTable"),
    AUDIT_EVENTS(Family.META, prefix("change:"), 7, "AuditLog"),
    CONSUMER_METADATA(Family.META, prefix("consumer:"), 14, "ConsumerMetadataTable"),
    BROKER_NAME_COUNT(Family.META, key("broker-names"), 22, "TopicTable"),
    CONTIGUOUS_STARTS(Family.META, prefix("contiguous-starts"), 23, "StartOffsets"),
    CUT_OFFSETS(Family.META, prefix("cut-offsets"), 22, "StartOffsets"),
    DELETION_COUNTS(Family.META, prefix("deleted-unread"), 17, "DeletionCounts"),
    BROKER_GROUP_DIRECTORY(Family.META, key("directory"), 20, "DirectoryTable"),
    ENTRY_TIME(Family.META, key("entry-time"), 1, "BrokerStateMachine"),
    EXPIRY_FLOORS(Family.META, prefix("expiry-floor"), 17, "ExpiryFloors"),
    GENERATIONS(Family.META, prefix("generation:"), 19, "GenerationStore"),
    CONSUMER_GROUP_COUNTERS(Family.META, key("groups"), 2, "ConsumerProgressStore"),
    FIRST_ACK_TIMEOUT_GROUP_ID(Family.META, key("groups-11"), 11, "ConsumerProgressStore"),
    IMPORT_RECORDS(Family.META, prefix("import:"), 23, "ImportTable"),
    LAYOUT_VERSION(Family.META, key("layout"), 2, "StateLayoutVersion"),
    TOPIC_LOG_BYTES(Family.META, prefix("log-bytes:"), 16, "TopicLogBytes"),
    LOSS_TIMES(Family.META, prefix("loss-time"), 22, "DeletionCounts"),
    CLUSTER_ID(Family.META, key("kafka-cluster-id"), 22, "FeatureLevel"),
    NEW_CLUSTER(Family.META, key("new-cluster"), 22, "FeatureLevel"),
    OFFSET_COPIES(Family.META, prefix("offset-copy:"), 23, "OffsetCopyRows"),
    PART_FENCES(Family.META, key("part-fences"), 22, "PartTable"),
    PEER_TOPICS(Family.META, prefix("peer-topic:"), 23, "PeerTopicTable"),
    RECALLS(Family.META, prefix("recall:"), 23, "RecallTable"),
    DEDUP_LOW_WATERMARK(Family.META, key("recent-ids-floor"), 1, "PublishApplier"),
    RESTORE_POINTS(Family.META, key("restore-points"), 21, "RestorePoints"),
    RESTORE_STATE(Family.META, key("restores"), 15, "RestoreApplier"),
    CLUSTER_SETTINGS(Family.META, key("settings"), 7, "ClusterSettingsApplier"),
    SKIP_FLOORS(Family.META, prefix("skip-floors"), 23, "StartOffsets"),
    BROKER_GROUP_STAGE(Family.META, key("stage"), 9, "BrokerGroupLifecycle"),
    START_OFFSETS(Family.META, prefix("start-offsets"), 21, "StartOffsets"),
    TOPIC_COUNTERS(Family.META, key("topics"), 1, "TopicTable"),
    TRIM_POINT(Family.META, key("trim"), 1, "TrimPoint"),
    EXPIRING_TOPICS(Family.META, prefix("ttl-topic"), 18, "ExpiringTopics"),

    TOPICS(Family.TOPICS, numbers(), 1, "TopicTable"),

    CONSUMER_GROUPS(Family.GROUPS, below(highestBytes(1)), 1, "ConsumerProgressStore"),

    QUEUE_INDEX(Family.QUEUE_INDEX, numbers(), 1, "QueueAppender"),
    QUEUE_INDEX_JOURNAL(Family.QUEUE_INDEX, numbersAfter(highestBytes(4)), 14, "QueueIndexWriteBuffer"),

    CONSUMER_PROGRESS(Family.PROGRESS, numbers(), 1, "ConsumerProgressStore"),

    RECENT_MESSAGE_IDS(Family.RECENT_IDS, numbers(), 1, "PublishApplier"),
    CHOSEN_IDS(Family.RECENT_IDS, prefix(0x80), 18, "ChosenIdTable"),
    CHOSEN_ID_ENTRIES(Family.RECENT_IDS, prefix(0x81), 18, "ChosenIdTable"),
    CHOSEN_ID_COUNTS(Family.RECENT_IDS, prefix(0x82), 18, "ChosenIdTable"),
    IDEMPOTENT_PRODUCERS(Family.RECENT_IDS, prefix(0x83), 19, "IdempotentProducerTable"),
    PRODUCER_RENEWALS(Family.RECENT_IDS, prefix(0x84), 19, "IdempotentProducerTable"),
    PRODUCER_COUNT(Family.RECENT_IDS, key(0x85), 19, "IdempotentProducerTable"),
    PRODUCER_SHARES(Family.RECENT_IDS, prefix(0x86), 20, "IdempotentProducerTable"),
    PRODUCER_SHARE_COUNTS(Family.RECENT_IDS, prefix(0x87), 20, "IdempotentProducerTable"),
    OPEN_RANGES(Family.RECENT_IDS, prefix(0x88), 21, "TransactionalRanges"),
    ABORTED_RANGES(Family.RECENT_IDS, prefix(0x89), 21, "TransactionalRanges"),
    TRANSACTIONAL_IDS(Family.RECENT_IDS, prefix(0x8a), 21, "TransactionalIdStore"),
    TRANSACTIONAL_ID_RENEWALS(Family.RECENT_IDS, prefix(0x8b), 21, "TransactionalIdStore"),
    TRANSACTIONAL_ID_COUNTS(Family.RECENT_IDS, prefix(0x8c), 21, "TransactionalIdStore"),
    OPEN_TRANSACTIONS(Family.RECENT_IDS, prefix(0x8d), 21, "ProducerTransactionTable"),
    STAGED_OFFSETS(Family.RECENT_IDS, prefix(0x8e), 21, "StagedOffsets"),
    TRANSACTION_RESTORE_INDEX(Family.RECENT_IDS, key(0x8f), 21, "ProducerTransactionTable"),
    DISTRIBUTED_TRANSACTIONS(Family.RECENT_IDS, prefix(0x90), 22, "DistributedTransactionTable"),
    BRANCHES(Family.RECENT_IDS, prefix(0x91), 22, "BranchTable"),
    BRANCH_END_INDEXES(Family.RECENT_IDS, prefix(0x92), 22, "BranchTable"),
    FIRST_BRANCH_INDEX(Family.RECENT_IDS, key(0x93), 22, "ProducerTransactionTable"),
    BRANCH_FENCE_INDEX(Family.RECENT_IDS, key(0x9e), 23, "BranchTable"),
    DISCARDED_BRANCHES(Family.RECENT_IDS, prefix(0x9f), 23, "DiscardedBranches"),

    PRODUCER_SEQUENCES(Family.PRODUCERS, below(highestBytes(17)), 1, "ProducerSequenceStore"),
    MULTI_QUEUE_SEQUENCES(Family.PRODUCERS, numbersAfter(highestBytes(17)), 14, "ProducerSequenceStore"),

    SAVED_MESSAGES(Family.SAVED, numbers(), 16, "SavedRow"),

    HISTORY_COMMANDS(Family.HISTORY, prefix("a"), 21, "HistoryTable"),
    COMPACTION_PROGRESS(Family.HISTORY, prefix("c"), 21, "HistoryTable"),
    HISTORY_EXTENTS(Family.HISTORY, prefix("e"), 21, "HistoryTable"),
    HISTORY_FILES(Family.HISTORY, prefix("f"), 21, "HistoryTable"),
    STORAGE_LIMIT(Family.HISTORY, key("l"), 22, "HistoryTable"),
    OFFLOADING(Family.HISTORY, key("o"), 23, "HistoryTable"),
    HISTORY_MANIFEST(Family.HISTORY, key("m"), 21, "HistoryTable");

    /** The keys in [start, end). All of them begin with {@code start}, which can be empty. */
    private static final class Bounds {
        final byte[] start;
        final byte[] end;

        Bounds(byte[] start, byte[] end) {
            this.start = start;
            this.end = end;
        }
    }

    private final Family family;
    private final Bounds bounds;
    private final int level;
    private final String owner;

    KeyRange(Family family, Bounds bounds, int level, String owner) {
        this.family = family;
        this.bounds = bounds;
        this.level = level;
        this.owner = owner;
    }

    public Family family() {
        return family;
    }

    /** Returns the prefix of all keys in this range. For a range of one key, this is the key. */
    public byte[] start() {
        return bounds.start.clone();
    }

    /** Returns the lowest key after this range. */
    public byte[] end() {
        return bounds.end.clone();
    }

    /** Returns a buffer that holds the prefix, and has space for exactly this many more bytes. */
    public ByteBuffer newKey(int suffixBytes) {
        return ByteBuffer.allocate(bounds.start.length + suffixBytes).put(bounds.start);
    }

    /** Returns a view of a key in this range, positioned after the prefix. */
    public ByteBuffer suffixOf(byte[] key) {
        return ByteBuffer.wrap(key).position(bounds.start.length);
    }

    int level() {
        return level;
    }

    /** Returns a simple class name, because this package must not depend on the owners. */
    String owner() {
        return owner;
    }

    private static Bounds key(String name) {
        return new Bounds(name.getBytes(US_ASCII), append(name.getBytes(US_ASCII), 0));
    }

    private static Bounds key(int onlyByte) {
        return new Bounds(new byte[] {(byte) onlyByte}, new byte[] {(byte) onlyByte, 0});
    }

    private static Bounds prefix(String name) {
        byte[] end = name.getBytes(US_ASCII);
        end[end.length - 1]++;
        return new Bounds(name.getBytes(US_ASCII), end);
    }

    private static Bounds prefix(int firstByte) {
        return new Bounds(new byte[] {(byte) firstByte}, new byte[] {(byte) (firstByte + 1)});
    }

    /** Returns the keys that begin with a non-negative, big-endian number. */
    private static Bounds numbers() {
        return numbersAfter(new byte[0]);
    }

    private static Bounds numbersAfter(byte[] prefix) {
        return new Bounds(prefix, append(prefix, 0x80));
    }

    private static Bounds below(byte[] end) {
        return new Bounds(new byte[0], end);
    }

    private static byte[] highestBytes(int count) {
        byte[] bytes = new byte[count];
        Arrays.fill(bytes, (byte) 0xff);
        return bytes;
    }

    private static byte[] append(byte[] bytes, int lastByte) {
        return ByteBuffer.allocate(bytes.length + 1)
                .put(bytes)
                .put((byte) lastByte)
                .array();
    }
}
