package io.argosy.broker;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.audit.AuditLog;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.ChangeOutcome;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.core.HardState;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.RaftLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The data folder of a replica that does not run, opened as its next start would open it, and put into words. */
final class StoppedReplica implements AutoCloseable {

    private static final long STATE_MEMORY_BYTES = 16 << 20;

    private final DiskReplicaStore store;
    private final RocksStateStore state;
    private final ReplicatedState replicated;

    private StoppedReplica(DiskReplicaStore store, RocksStateStore state, HistoryDirectory files) {
        this.store = store;
        this.state = state;
        this.replicated = ReplicatedState.of(state, files);
    }

    /** A snapshot that waits in the folder is taken over. */
    static StoppedReplica open(Path directory, RaftConfig.StorageConfig config) throws IOException {
        DiskReplicaStore store = DiskReplicaStore.openWithoutMaintenanceThread(
                new FileSystemDisk(), directory, config, UUID::randomUUID);
        StoppedReplica replica = new StoppedReplica(
                store,
                RocksStateStore.open(directory.resolve("state"), STATE_MEMORY_BYTES),
                HistoryDirectory.open(new FileSystemDisk(), directory));
        if (store.publishedSnapshot().isPresent()) {
            replica.replicated.machine().restore(store.snapshotDirectory());
        }
        return replica;
    }

    ReplicatedState replicated() {
        return replicated;
    }

    /** As the next entry, which no log gets; after {@link #dumpState}. */
    void apply(Command command) {
        ByteBuffer payload = command.encode();
        long term = store.hardState().term();
        replicated
                .machine()
                .apply(List.of(LogEntry.of(
                        state.appliedIndex() + 1, term, EntryType.COMMAND, payload, LogEntry.crcOf(payload))));
    }

    /** Returns a leader with this state and log, and with no history files yet. Do not use this replica's own state then. */
    LeaderFixture asLeader() throws IOException {
        return new LeaderFixture(state, entries());
    }

    boolean hasSnapshot() {
        return store.publishedSnapshot().isPresent();
    }

    List<LogEntry> entries() throws IOException {
        RaftLog log = store.log();
        List<LogEntry> entries = new ArrayList<>();
        for (long next = log.firstIndex(); next <= log.lastIndex(); next = log.firstIndex() + entries.size()) {
            entries.addAll(log.read(next, 1 << 20));
        }
        return entries;
    }

    /** The term and vote, who the replica belongs to, and all entries. */
    List<String> log() throws IOException {
        List<String> lines = new ArrayList<>();
        HardState hardState = store.hardState();
        lines.add("term " + hardState.term() + " voted for " + hardState.votedFor() + " reached "
                + hardState.highestLogEnd().term() + "/"
                + hardState.highestLogEnd().index());
        lines.add("group " + store.groupName() + " " + store.groupUuid() + " store " + store.storeUuid());
        lines.add("founding " + store.initialMembership().map(StoppedReplica::hex));
        lines.add("membership " + store.membership().map(StoppedReplica::hex));
        for (LogEntry entry : entries()) {
            lines.add("entry " + entry.index() + " term " + entry.term() + " " + entry.type() + " "
                    + entry.payloadBytes() + " bytes " + Integer.toHexString(entry.payloadCrc()));
        }
        return lines;
    }

    private static String hex(Membership membership) {
        byte[] bytes = new byte[membership.encode().remaining()];
        membership.encode().get(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    List<String> dumpStoreRows() {
        return dumpStoreRows(state);
    }

    /** Every key and value of the store, in hexadecimal. */
    static List<String> dumpStoreRows(StateStore store) {
        List<String> lines = new ArrayList<>();
        byte[] end = new byte[64];
        Arrays.fill(end, (byte) 0xff);
        for (Family family : Family.values()) {
            store.scan(family, new byte[0], end, (key, value) -> {
                lines.add(family.label() + " " + HexFormat.of().formatHex(key) + " "
                        + HexFormat.of().formatHex(value));
                return true;
            });
        }
        return lines;
    }

    /** Topics, messages and groups, as they are once the rest of the log is applied. Nothing of that is kept. */
    List<String> dumpState() throws IOException {
        List<LogEntry> rest = entries().stream()
                .filter(entry -> entry.index() > state.appliedIndex())
                .toList();
        if (!rest.isEmpty()) {
            replicated.machine().apply(rest);
        }
        List<String> lines = new ArrayList<>();
        QueueReader reader = new QueueReader(
                new MessageLog(() -> new StoredLog(store.log())), replicated.topics(), replicated.queues());
        for (TopicView topic : replicated.topics().all()) {
            lines.add("topic " + topic.name() + " id " + topic.topicId() + " queues " + topic.queueCount()
                    + " retention " + topic.retention());
            for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
                lines.addAll(dumpQueue(topic, queueId, reader));
            }
        }
        for (String name : replicated.consumerGroups().groups()) {
            var group = replicated.consumerGroups().group(name).orElseThrow();
            lines.add("group " + name + " id " + group.groupId() + " since " + group.createdMillis() + " clients "
                    + group.clientIds().size());
            for (var queue : group.queues()) {
                if (replicated
                        .consumerGroups()
                        .copyProgress(new GroupQueueKey(name, queue.topicId(), queue.queueId()))
                        .isEmpty()) {
                    continue; // Nothing is stored for a queue that the consumer group has not started.
                }
                lines.add("progress " + name + " topic " + queue.topicId() + " queue " + queue.queueId() + " base "
                        + queue.baseOffset() + " above " + queue.ackedCountAboveBaseOffset() + " in flight "
                        + queue.inFlight()
                        + " lag "
                        + queue.lag() + " pulled " + queue.pullOffset());
            }
            for (TopicView topic : replicated.topics().all()) {
                replicated
                        .consumerGroups()
                        .retainedFilters(name, topic.topicId())
                        .forEach(filter -> lines.add("filter " + name + " topic " + topic.name() + " "
                                + filter.expression() + " used " + filter.lastUsedMillis()));
            }
        }
        lines.addAll(dumpAuditEvents());
        if (replicated.settings().current().isPresent()) {
            var settings = replicated.settings().current().get();
            var version = settings.version();
            lines.add("settings version " + version.version() + " of " + version.ownerGroup() + ", era "
                    + version.epoch());
            for (User user : ClusterSettings.parseFrom(settings.content()).getUsersList()) {
                lines.add("user " + user.getName());
            }
        }
        return lines;
    }

    private List<String> dumpAuditEvents() throws InvalidProtocolBufferException {
        List<String> lines = new ArrayList<>();
        for (AuditLog.AuditEvent change : replicated.auditLog().newestEvents(0, 0, AuditLog.EVENTS_MAX)) {
            ChangeNote note = ChangeNote.parseFrom(change.details());
            ChangeOutcome outcome = change.outcome().isPresent()
                    ? ChangeOutcome.parseFrom(change.outcome().get())
                    : ChangeOutcome.getDefaultInstance();
            lines.add("change " + change.number() + " at " + change.millis() + ": " + note.getAction() + " "
                    + note.getResource() + ", " + note.getDetails() + ", " + outcome.getCode() + " "
                    + outcome.getMessage());
        }
        return lines;
    }

    private List<String> dumpQueue(TopicView topic, int queueId, QueueReader reader) {
        var queues = replicated.queues();
        List<String> lines = new ArrayList<>();
        lines.add("queue " + topic.name() + "/" + queueId + " from " + queues.minOffset(topic.topicId(), queueId)
                + " to " + queues.maxOffset(topic.topicId(), queueId));
        List<ConsecutiveMessageRange> here = new ArrayList<>();
        for (ConsecutiveMessageRange range : queues.locate(topic.topicId(), queueId, 0, Integer.MAX_VALUE)) {
            if (range.logIndex() >= store.log().firstIndex() || queues.isCopied(topic.topicId(), queueId, range)) {
                here.add(range);
            } else { // after a snapshot, until the older log is fetched
                lines.add("only others have " + topic.name() + "/" + queueId + " " + range);
            }
        }
        for (StoredMessage message :
                reader.read(topic.topicId(), queueId, here, Long.MAX_VALUE).join()) {
            lines.add("message " + topic.name() + "/" + queueId + "/" + message.offset() + " entry "
                    + message.logIndex() + "." + message.ordinal() + " at " + message.timestampMillis() + " "
                    + describe(message));
        }
        return lines;
    }

    private static String describe(StoredMessage stored) {
        try {
            Message message = Message.parseFrom(stored.bytes());
            SystemProperties system = message.getSystemProperties();
            // Only 40 characters are shown, and some bodies have megabytes.
            String body = message.getBody()
                    .substring(0, Math.min(256, message.getBody().size()))
                    .toStringUtf8();
            return system.getMessageId() + " tag " + system.getTag() + " keys " + system.getKeysList() + " "
                    + new TreeMap<>(message.getUserPropertiesMap()) + " "
                    + message.getBody().size() + " bytes "
                    + Integer.toHexString(LogEntry.crcOf(message.getBody().asReadOnlyByteBuffer())) + ": "
                    + body.substring(0, Math.min(40, body.length()));
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Discards unflushed state, as a kill would. */
    @Override
    public void close() throws IOException {
        state.close();
        store.close();
    }

    /** Reads on the calling thread. */
    private record StoredLog(RaftLog log) implements LogReader {

        @Override
        public long firstIndex() {
            return log.firstIndex();
        }

        @Override
        public List<SegmentSummary> segments() {
            return log.segments();
        }

        @Override
        public Optional<LogEntry> cachedEntry(long index) {
            return Optional.empty();
        }

        @Override
        public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
            return CompletableFuture.completedFuture(readBlocking(fromIndex, bytesMax));
        }

        @Override
        public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
            try {
                return log.read(fromIndex, bytesMax);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
