package io.argosy.broker.protocol.stream;

import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.api.BatchLocatorApi.Bounds;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v1.Run;
import io.argosy.proto.v2.Code;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.grpc.DrainableMessageStream;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * An outgoing {@link FetchResponse} with its own serializer. It produces the same bytes as the generated protobuf
 * class, but copies the payloads of log entries directly into the network buffer. The entries are no longer needed once
 * gRPC's sendMessage has returned.
 */
final class OutboundFetchResponse {

    private static final int LENGTH_DELIMITED = 2;
    private static final int SCRATCH_BYTES = 8 << 10;

    private final byte[] head;
    private final List<Part> parts;
    private final int sizeBytes;

    @SuppressWarnings("ArrayRecordComponent") // The array is written once and never compared.
    private record Part(byte[] head, LogEntry entry) {}

    private OutboundFetchResponse(byte[] head, List<Part> parts, int sizeBytes) {
        this.head = head;
        this.parts = parts;
        this.sizeBytes = sizeBytes;
    }

    /** Creates a response without messages. */
    static OutboundFetchResponse empty(long correlation, Code code, String message, long nextOffset, Bounds bounds) {
        byte[] bytes = head(correlation, code, message, nextOffset, bounds);
        return new OutboundFetchResponse(bytes, List.of(), bytes.length);
    }

    private static byte[] head(long correlation, Code code, String message, long nextOffset, Bounds bounds) {
        return FetchResponse.newBuilder()
                .setCorrelation(correlation)
                .setCode(code.getNumber())
                .setMessage(message)
                .setNextOffset(nextOffset)
                .setMinOffset(bounds.minOffset())
                .setMaxOffset(bounds.maxOffset())
                .build()
                .toByteArray();
    }

    int sizeBytes() {
        return sizeBytes;
    }

    /**
     * Builds a response from a queue's messages, which are added one run (the consecutive messages in one log entry) at
     * a time.
     */
    static final class Builder {

        private final List<Part> parts = new ArrayList<>();
        private long nextOffset;
        private int partsBytes;
        private int payloadBytes;
        private final String topic;
        private final String group;

        /**
         * @param topic the full topic name
         * @param group the full name of the reading consumer group. Dead-letter retries that are addressed to another
         *     consumer group are skipped, unless this is empty.
         */
        Builder(String topic, String group) {
            this.topic = topic;
            this.group = group;
        }

        /**
         * Adds a run of consecutive messages, unless it would take the payload past the size limit. The first run is
         * always added.
         */
        boolean add(ConsecutiveMessageRange run, LogEntry stored, int bytesMax) {
            if (Command.kindOf(stored.payload()) != Command.Kind.PUBLISH_MULTI) {
                return add(run, stored, run.firstOrdinal(), bytesMax);
            }
            // Copy the batch. A view would keep the whole log entry in memory, although only the batch counts against
            // the memory limit.
            return add(
                    run, MessagePayload.of(stored.payload(), run.firstOrdinal()).copy(), bytesMax);
        }

        /** Adds a run as the other {@code add} does, from a command that holds only a part of the run's log entry. */
        boolean add(ConsecutiveMessageRange run, MessagePayload part, int bytesMax) {
            // A response contains only the payload of an entry, so the term does not matter.
            LogEntry entry = LogEntry.of(run.logIndex(), 0, EntryType.COMMAND, part.bytes());
            return add(run, entry, run.firstOrdinal() - part.firstOrdinal(), bytesMax);
        }

        /** @param first the position of the run's first message among the messages of {@code stored} */
        private boolean add(ConsecutiveMessageRange run, LogEntry stored, int first, int bytesMax) {
            if (!fits(stored.payloadBytes(), bytesMax)) {
                return false;
            }
            boolean skipped = MarkLost.matches(stored.payload())
                    || (!group.isEmpty()
                            && !ConditionalEnqueue.targetGroupOf(stored.payload())
                                    .orElse(group)
                                    .equals(group));
            LogEntry entry = skipped ? withPayload(stored, ByteBuffer.allocate(0)) : readable(run, stored, first);
            // The client normally skips the messages that precede its offset in a batch. If the broker has rebuilt the
            // batch, the first message is already the one to deliver, so there is nothing to skip.
            boolean isCut = skipped || (entry != stored && Command.kindOf(entry.payload()) == Command.Kind.PUBLISH);
            append(run, entry, isCut ? 0 : first);
            return true;
        }

        private static LogEntry withPayload(LogEntry entry, ByteBuffer payload) {
            return LogEntry.of(entry.index(), entry.term(), entry.type(), payload);
        }

        private boolean fits(int bytes, int bytesMax) {
            return isEmpty() || payloadBytes + bytes <= bytesMax;
        }

        private void append(ConsecutiveMessageRange run, LogEntry entry, int firstOrdinal) {
            int fieldsBytes = CodedOutputStream.computeUInt64Size(Run.BASE_OFFSET_FIELD_NUMBER, run.baseOffset())
                    + CodedOutputStream.computeUInt32Size(Run.FIRST_ORDINAL_FIELD_NUMBER, firstOrdinal)
                    + CodedOutputStream.computeUInt32Size(Run.COUNT_FIELD_NUMBER, run.count())
                    + CodedOutputStream.computeUInt64Size(Run.TIMESTAMP_MILLIS_FIELD_NUMBER, run.timestampMillis())
                    + CodedOutputStream.computeTagSize(Run.PAYLOAD_FIELD_NUMBER)
                    + CodedOutputStream.computeUInt32SizeNoTag(entry.payloadBytes());
            int runBytes = fieldsBytes + entry.payloadBytes();
            byte[] head = new byte
                    [CodedOutputStream.computeTagSize(FetchResponse.RUNS_FIELD_NUMBER)
                            + CodedOutputStream.computeUInt32SizeNoTag(runBytes)
                            + fieldsBytes];
            CodedOutputStream out = CodedOutputStream.newInstance(head);
            try {
                out.writeTag(FetchResponse.RUNS_FIELD_NUMBER, LENGTH_DELIMITED);
                out.writeUInt32NoTag(runBytes);
                out.writeUInt64(Run.BASE_OFFSET_FIELD_NUMBER, run.baseOffset());
                out.writeUInt32(Run.FIRST_ORDINAL_FIELD_NUMBER, firstOrdinal);
                out.writeUInt32(Run.COUNT_FIELD_NUMBER, run.count());
                out.writeUInt64(Run.TIMESTAMP_MILLIS_FIELD_NUMBER, run.timestampMillis());
                out.writeTag(Run.PAYLOAD_FIELD_NUMBER, LENGTH_DELIMITED);
                out.writeUInt32NoTag(entry.payloadBytes());
                out.checkNoSpaceLeft();
            } catch (IOException e) {
                throw new IllegalStateException("writing to memory failed", e);
            }
            parts.add(new Part(head, entry));
            partsBytes = Math.addExact(partsBytes, head.length + entry.payloadBytes());
            payloadBytes += entry.payloadBytes();
            nextOffset = run.endOffset();
        }

        /**
         * Converts a log entry, if necessary, to a format that clients can decode: a publish command with the messages
         * of one queue.
         */
        private LogEntry readable(ConsecutiveMessageRange run, LogEntry entry, int first) {
            ByteBuffer payload = entry.payload();
            if (Command.kindOf(payload) == Command.Kind.RELEASE_COMPACT) {
                ByteBuffer batch = ReleasePendingBatch.decode(payload).batch().withoutTimes();
                return withPayload(entry, batch);
            }
            if (Command.kindOf(payload) == Command.Kind.PUBLISH_COMPACT
                    && CompactBatch.of(payload).hasGroups()) {
                return withPayload(
                        entry, singly(run, CompactBatch.of(payload), first).encode());
            }
            if (Command.kindOf(payload) != Command.Kind.RELEASE) {
                return entry;
            }
            PublishBatch messages =
                    PublishBatch.of(ConditionalEnqueue.publishPayload(payload)).part(first, run.count());
            return withPayload(entry, messages.encode());
        }

        /**
         * Expands a compact batch (the batch format of the Argosy client) into individually encoded messages. Clients
         * cannot read FIFO message groups from the compact format.
         */
        private PublishBatch singly(ConsecutiveMessageRange run, CompactBatch batch, int first) {
            // Decompression cannot fail, because the leader verified the message bodies before it stored the batch.
            CompactBatchExpander expansion =
                    new CompactBatchExpander(batch, batch.openBodies().orElseThrow(), topic);
            List<ByteBuffer> messages = new ArrayList<>(run.count());
            int bytes = 0;
            for (int i = 0; i < run.count(); i++) {
                messages.add(expansion.message(first + i));
                bytes += messages.get(i).remaining();
            }
            PublishBatch.Builder singles = new PublishBatch.Builder(
                    batch.topicId(), batch.queueId(), batch.timestampMillis(), ClientHash.NONE, run.count(), bytes);
            for (int i = 0; i < run.count(); i++) {
                singles.add(messages.get(i), 0, messages.get(i).remaining(), run.tagHash(i));
            }
            return singles.build();
        }

        boolean isEmpty() {
            return parts.isEmpty();
        }

        int runs() {
            return parts.size();
        }

        int payloadBytes() {
            return payloadBytes;
        }

        /** The offset after the last message. */
        long nextOffset() {
            return nextOffset;
        }

        OutboundFetchResponse build(long correlation, Bounds bounds) {
            byte[] head = head(correlation, Code.OK, "", nextOffset, bounds);
            return new OutboundFetchResponse(head, parts, Math.addExact(head.length, partsBytes));
        }
    }

    private void writeTo(OutputStream target) throws IOException {
        target.write(head);
        if (parts.isEmpty()) {
            return;
        }
        byte[] scratch = new byte[Math.min(SCRATCH_BYTES, sizeBytes)];
        for (Part part : parts) {
            target.write(part.head);
            part.entry.writePayload(target, scratch);
        }
    }

    /** Serializes responses only. Clients have their own parser. */
    static final class Marshaller implements MethodDescriptor.Marshaller<OutboundFetchResponse> {
        @Override
        public InputStream stream(OutboundFetchResponse answer) {
            return new DrainableMessageStream(answer.sizeBytes(), answer::writeTo);
        }

        @Override
        public OutboundFetchResponse parse(InputStream stream) {
            throw new UnsupportedOperationException("responses are not parsed here");
        }
    }
}
