package io.argosy.broker.state.group;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.state.command.Command;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The command that records many consumer progress changes in one log entry. Applying it creates any listed consumer
 * group that does not exist.
 * <pre>
 * field            bytes    meaning
 * kind             1        {@link Kind#CONSUME}
 * version          1        1
 * timestampMillis  8        leader's clock, big endian
 * groups           ..       varint count, then each: varint length, UTF-8
 * texts            ..       likewise: client ids and failure reasons
 * changes          ..       varint count, then each: type (1 byte) and its fields as varints unless said otherwise
 *   0 select                group (index), topic id, queue id: the queue of the following changes
 *   1 opened                base
 *   2 leased                first, count, attempt, visibleAtMillis, nonce (8), client (index), attemptKey (8), kind
 *   3 acked                 first, count
 *   4 advanced              offset
 *   5 pull committed        offset
 *   7 offset reset          base, lowest valid receipt handle nonce (8); from feature level 3 on
 *   8 skipped               offset
 *   9 nacked                as leased, then failure (index); from feature level 8 on
 *  10 discarded as expired  as acked; from feature level 18 on
 *  11 Kafka commit          offset, metadata (varint length, UTF-8); from feature level 19 on
 *  12 Kafka commit          as 11, then history epoch; from feature level 21 on
 *  13 offset reset          as 7, then the offset below which acknowledgements stay; from feature level 23 on
 * </pre>
 *
 * <p>The kind is the code of a {@link Lease.Kind}, which names the feature level that it needs.
 *
 * @param groups the consumer group names, including at least those that the changes refer to
 * @param changes the changes, in the order in which they take effect
 */
public record UpdateConsumerProgress(long timestampMillis, List<String> groups, List<QueueChange> changes)
        implements Command {

    private static final byte VERSION = 1;

    private static final int OP_SELECT_QUEUE = 0;
    private static final int OP_OPEN = 1;
    private static final int OP_LEASE = 2;
    private static final int OP_ACK = 3;
    private static final int OP_ADVANCE = 4;
    private static final int OP_PULL_COMMIT = 5;
    private static final int OP_RESET = 7;
    private static final int OP_SKIP = 8;
    private static final int OP_NACK = 9;
    private static final int OP_DISCARD_EXPIRED = 10;
    private static final int OP_KAFKA_COMMIT = 11;
    private static final int OP_KAFKA_COMMIT_WITH_EPOCH = 12;
    private static final int OP_RESET_BETWEEN_GAPS = 13;

    public UpdateConsumerProgress {
        groups = List.copyOf(groups);
        changes = List.copyOf(changes);
    }

    /** One progress change of one consumer group in one queue. */
    public record QueueChange(GroupQueueKey queue, ProgressChange change) {}

    @Override
    public Kind kind() {
        return Kind.CONSUME;
    }

    @Override
    public ByteBuffer encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(256 + 16 * changes.size());
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        Command.putHeader(header, kind(), VERSION, timestampMillis);
        bytes.writeBytes(header.array());
        try {
            new Encoder(CodedOutputStream.newInstance(bytes)).encode(this);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    /** @throws IllegalArgumentException if the bytes are not a command of this kind and version */
    public static UpdateConsumerProgress decode(ByteBuffer payload) {
        ByteBuffer bytes = payload.slice();
        if (bytes.remaining() < HEADER_BYTES || bytes.get(0) != Kind.CONSUME.code() || bytes.get(1) != VERSION) {
            throw new IllegalArgumentException("not a consume command of version " + VERSION);
        }
        long timestampMillis = bytes.getLong(2);
        bytes.position(HEADER_BYTES);
        try {
            return new Decoder(CodedInputStream.newInstance(bytes)).decode(timestampMillis);
        } catch (IOException e) {
            throw new IllegalArgumentException("consume command is truncated", e);
        }
    }

    private static final class Encoder {

        private final CodedOutputStream out;
        private final Map<String, Integer> groups = new LinkedHashMap<>();
        private final Map<String, Integer> stringTable = new LinkedHashMap<>();

        Encoder(CodedOutputStream out) {
            this.out = out;
        }

        void encode(UpdateConsumerProgress command) throws IOException {
            command.groups.forEach(group -> indexOf(group, groups));
            for (QueueChange change : command.changes) {
                indexOf(change.queue().group(), groups);
                if (change.change() instanceof ProgressChange.Leased leased) {
                    indexOf(leased.lease().clientId(), stringTable);
                    if (!leased.lease().failure().isEmpty()) {
                        indexOf(leased.lease().failure(), stringTable);
                    }
                }
            }
            writeNames(groups);
            writeNames(stringTable);
            writeChanges(command.changes);
            out.flush();
        }

        private void writeNames(Map<String, Integer> names) throws IOException {
            out.writeUInt32NoTag(names.size());
            for (String name : names.keySet()) {
                out.writeStringNoTag(name);
            }
        }

        private void writeChanges(List<QueueChange> changes) throws IOException {
            out.writeUInt32NoTag(changes.size());
            Optional<GroupQueueKey> selected = Optional.empty();
            for (QueueChange change : changes) {
                GroupQueueKey queue = change.queue();
                if (selected.isEmpty() || !selected.get().equals(queue)) {
                    out.write((byte) OP_SELECT_QUEUE);
                    out.writeUInt32NoTag(indexOf(queue.group(), groups));
                    out.writeUInt32NoTag(queue.topicId());
                    out.writeUInt32NoTag(queue.queueId());
                    selected = Optional.of(queue);
                }
                write(change.change());
            }
        }

        private void write(ProgressChange change) throws IOException {
            switch (change) {
                case ProgressChange.Acked acked -> {
                    out.write((byte) (acked.expired() ? OP_DISCARD_EXPIRED : OP_ACK));
                    out.writeUInt64NoTag(acked.firstOffset());
                    out.writeUInt32NoTag(acked.count());
                }
                case ProgressChange.Leased leased -> {
                    Lease lease = leased.lease();
                    out.write((byte) (lease.failure().isEmpty() ? OP_LEASE : OP_NACK));
                    out.writeUInt64NoTag(leased.firstOffset());
                    out.writeUInt32NoTag(leased.count());
                    out.writeUInt32NoTag(lease.attempt());
                    out.writeUInt64NoTag(lease.visibleAtMillis());
                    out.writeFixed64NoTag(lease.receiptNonce());
                    out.writeUInt32NoTag(indexOf(lease.clientId(), stringTable));
                    out.writeFixed64NoTag(lease.receiveAttemptHash());
                    out.writeUInt32NoTag(lease.kind().code);
                    if (!lease.failure().isEmpty()) {
                        out.writeUInt32NoTag(indexOf(lease.failure(), stringTable));
                    }
                }
                case ProgressChange.Opened opened -> {
                    out.write((byte) OP_OPEN);
                    out.writeUInt64NoTag(opened.baseOffset());
                }
                case ProgressChange.Advanced advanced -> {
                    out.write((byte) OP_ADVANCE);
                    out.writeUInt64NoTag(advanced.offset());
                }
                case ProgressChange.PullCommitted committed -> {
                    out.write((byte) OP_PULL_COMMIT);
                    out.writeUInt64NoTag(committed.offset());
                }
                case ProgressChange.OffsetReset reset -> {
                    out.write((byte) (reset.keptEndOffset() == 0 ? OP_RESET : OP_RESET_BETWEEN_GAPS));
                    out.writeUInt64NoTag(reset.baseOffset());
                    out.writeFixed64NoTag(reset.minValidReceiptNonce());
                    if (reset.keptEndOffset() != 0) {
                        out.writeUInt64NoTag(reset.keptEndOffset());
                    }
                }
                case ProgressChange.Skipped skipped -> {
                    out.write((byte) OP_SKIP);
                    out.writeUInt64NoTag(skipped.offset());
                }
                case CommittedOffset committed -> {
                    out.write((byte) (committed.hasEpoch() ? OP_KAFKA_COMMIT_WITH_EPOCH : OP_KAFKA_COMMIT));
                    out.writeUInt64NoTag(committed.offset());
                    out.writeStringNoTag(committed.metadata());
                    if (committed.hasEpoch()) {
                        out.writeUInt32NoTag(committed.epoch());
                    }
                }
            }
        }

        private static int indexOf(String name, Map<String, Integer> names) {
            Integer known = names.putIfAbsent(name, names.size());
            return known == null ? names.size() - 1 : known;
        }
    }

    private record Decoder(CodedInputStream in) {

        UpdateConsumerProgress decode(long timestampMillis) throws IOException {
            List<String> groups = readNames();
            List<String> texts = readNames();
            int count = in.readUInt32();
            List<QueueChange> changes = new ArrayList<>(Math.min(count, 1 << 16));
            GroupQueueKey queue = new GroupQueueKey("", 0, 0);
            while (changes.size() < count) {
                int type = in.readRawByte();
                if (type == OP_SELECT_QUEUE) {
                    queue = new GroupQueueKey(readName(groups), in.readUInt32(), in.readUInt32());
                } else {
                    changes.add(new QueueChange(queue, change(type, texts)));
                }
            }
            return new UpdateConsumerProgress(timestampMillis, groups, changes);
        }

        private List<String> readNames() throws IOException {
            int count = in.readUInt32();
            List<String> names = new ArrayList<>(Math.min(count, 1 << 12));
            for (int i = 0; i < count; i++) {
                names.add(in.readString());
            }
            return names;
        }

        private String readName(List<String> names) throws IOException {
            int index = in.readUInt32();
            if (index < 0 || index >= names.size()) {
                throw new IllegalArgumentException("name " + index + " of " + names.size());
            }
            return names.get(index);
        }

        private ProgressChange change(int type, List<String> texts) throws IOException {
            return switch (type) {
                case OP_OPEN -> new ProgressChange.Opened(in.readUInt64());
                case OP_LEASE, OP_NACK ->
                    new ProgressChange.Leased(in.readUInt64(), in.readUInt32(), readLease(texts, type == OP_NACK));
                case OP_ACK, OP_DISCARD_EXPIRED ->
                    new ProgressChange.Acked(in.readUInt64(), in.readUInt32(), type == OP_DISCARD_EXPIRED);
                case OP_ADVANCE -> new ProgressChange.Advanced(in.readUInt64());
                case OP_PULL_COMMIT -> new ProgressChange.PullCommitted(in.readUInt64());
                case OP_KAFKA_COMMIT -> new CommittedOffset(in.readUInt64(), in.readString());
                case OP_KAFKA_COMMIT_WITH_EPOCH ->
                    new CommittedOffset(in.readUInt64(), in.readString(), in.readUInt32());
                case OP_RESET -> new ProgressChange.OffsetReset(in.readUInt64(), in.readFixed64());
                case OP_RESET_BETWEEN_GAPS ->
                    new ProgressChange.OffsetReset(in.readUInt64(), in.readFixed64(), in.readUInt64());
                case OP_SKIP -> new ProgressChange.Skipped(in.readUInt64());
                default -> throw new IllegalArgumentException("unknown change of progress " + type);
            };
        }

        private Lease readLease(List<String> texts, boolean rejected) throws IOException {
            return new Lease(
                    in.readUInt32(),
                    in.readUInt64(),
                    in.readFixed64(),
                    readName(texts),
                    in.readFixed64(),
                    Lease.Kind.ofCode(in.readUInt32()),
                    rejected ? readName(texts) : "");
        }
    }
}
