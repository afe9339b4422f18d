package io.argosy.broker.state.command;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The command that appends messages to a queue atomically with a triggering state change, such as the end of a delay or
 * an acknowledgement. The messages are therefore appended exactly once, even across a failover. The package
 * documentation specifies the layout.
 *
 * @param cause the precondition, and the state change to apply if the precondition holds
 * @param messages the messages to append. The batch has a client ID hash for deduplication only if a client sent it;
 *     otherwise the precondition alone prevents duplicates
 */
public record ConditionalEnqueue(long timestampMillis, Cause cause, PublishBatch messages) implements Command {

    private static final short PART_COUNT = 1;
    private static final byte CAUSE_PENDING_DUE = 1;
    private static final byte CAUSE_DEAD_LETTER = 4;
    private static final byte CAUSE_ATOMIC_SEND = 5;
    private static final byte CAUSE_REDRIVE_TO_GROUP = 6;
    private static final byte CAUSE_EXPIRED = 7;
    private static final byte CAUSE_IMPORTED = 8;

    /** The {@link Cause} follows the header, a part count (2 bytes) and the kind of cause (1 byte). */
    private static final int CAUSE_FIELD_POSITION = HEADER_BYTES + 3;

    /** The reason for enqueuing the messages, which is also the precondition of the command. */
    public sealed interface Cause {

        /** Returns the single message that moves into or out of a dead-letter queue; empty for other causes. */
        default Optional<LeasedMessage> deadLetteredOrRedrivenMessage() {
            if (this instanceof RedriveToGroup redrive) {
                return Optional.of(redrive.deadLetter());
            }
            return this instanceof LeasedMessage acked ? Optional.of(acked) : Optional.empty();
        }

        private byte typeCode() {
            if (this instanceof Imported) {
                return CAUSE_IMPORTED;
            }
            if (this instanceof Expired) {
                return CAUSE_EXPIRED;
            }
            if (this instanceof RedriveToGroup) {
                return CAUSE_REDRIVE_TO_GROUP;
            }
            return this instanceof PendingDue
                    ? CAUSE_PENDING_DUE
                    : this instanceof LeasedMessage ? CAUSE_DEAD_LETTER : CAUSE_ATOMIC_SEND;
        }

        private byte[] encode() {
            if (this instanceof Imported imported) {
                return imported.encodeCause();
            }
            if (this instanceof Expired expired) {
                return expired.encodeCause();
            }
            if (this instanceof PendingDue due) {
                return due.encodeCause();
            }
            if (this instanceof RedriveToGroup redrive) {
                return redrive.encodeCause();
            }
            return this instanceof LeasedMessage acked ? acked.encodeCause() : ((AtomicSend) this).encodeCause();
        }

        private static Cause decode(byte part, ByteBuffer subject) {
            return switch (part) {
                case CAUSE_PENDING_DUE -> PendingDue.of(subject);
                case CAUSE_DEAD_LETTER -> LeasedMessage.of(subject);
                case CAUSE_ATOMIC_SEND -> AtomicSend.of(subject);
                case CAUSE_REDRIVE_TO_GROUP -> RedriveToGroup.of(subject);
                case CAUSE_EXPIRED -> Expired.of(subject);
                case CAUSE_IMPORTED -> Imported.of(subject);
                default -> throw new IllegalArgumentException("RELEASE command with unknown parts");
            };
        }
    }

    /**
     * The cause for enqueuing delayed messages that are due, or transactional messages that are committed. Messages
     * that have already been enqueued or canceled are skipped.
     *
     * @param tickets the ID of each delayed or transactional message
     */
    public record PendingDue(List<Long> tickets) implements Cause {
        public PendingDue {
            tickets = List.copyOf(tickets);
        }

        private byte[] encodeCause() {
            ByteBuffer subject = ByteBuffer.allocate(8 * tickets.size());
            tickets.forEach(subject::putLong);
            return subject.array();
        }

        private static PendingDue of(ByteBuffer subject) {
            List<Long> tickets = new ArrayList<>();
            while (subject.hasRemaining()) {
                tickets.add(subject.getLong());
            }
            return new PendingDue(tickets);
        }
    }

    /**
     * A delivered message that this command acknowledges for a consumer group. Either the message is moving to the
     * dead-letter queue, or a client acknowledges it as part of an {@link AtomicSend}. The nonce identifies one
     * delivery of the message. The command has no effect if that delivery is no longer the current one.
     *
     * @param topicId the topic that contains the delivered message
     */
    public record LeasedMessage(String group, int topicId, int queueId, long offset, long nonce) implements Cause {

        private byte[] encodeCause() {
            byte[] name = CommandStringCodec.encode(group);
            ByteBuffer subject = ByteBuffer.allocate(name.length + 4 + 4 + 8 + 8);
            return subject.put(name)
                    .putInt(topicId)
                    .putInt(queueId)
                    .putLong(offset)
                    .putLong(nonce)
                    .array();
        }

        private static LeasedMessage of(ByteBuffer subject) {
            return new LeasedMessage(
                    CommandStringCodec.get(subject),
                    subject.getInt(),
                    subject.getInt(),
                    subject.getLong(),
                    subject.getLong());
        }
    }

    /**
     * The cause for moving a message from a dead-letter queue back to its topic (a redrive), so that only one consumer
     * group receives it. That consumer group is named in the command, not in the message's properties. A client can
     * therefore neither forge the restriction nor copy it to another topic.
     *
     * @param targetGroup the only consumer group that receives the message
     * @param deadLetter the message in the dead-letter queue, whose lease must still be valid
     */
    public record RedriveToGroup(String targetGroup, LeasedMessage deadLetter) implements Cause {

        private byte[] encodeCause() {
            byte[] name = CommandStringCodec.encode(targetGroup);
            byte[] source = deadLetter.encodeCause();
            ByteBuffer subject = ByteBuffer.allocate(name.length + source.length);
            return subject.put(name).put(source).array();
        }

        private static RedriveToGroup of(ByteBuffer subject) {
            return new RedriveToGroup(CommandStringCodec.get(subject), LeasedMessage.of(subject));
        }
    }

    /**
     * The cause for moving messages whose time to live has ended to a dead-letter queue. A message whose lease has
     * changed is skipped.
     *
     * @param originals the origin of each message of the batch
     */
    public record Expired(List<LeasedMessage> originals) implements Cause {

        public Expired {
            originals = List.copyOf(originals);
        }

        private byte[] encodeCause() {
            ByteArrayOutputStream subject = new ByteArrayOutputStream();
            originals.forEach(original -> subject.writeBytes(original.encodeCause()));
            return subject.toByteArray();
        }

        private static Expired of(ByteBuffer subject) {
            List<LeasedMessage> originals = new ArrayList<>();
            while (subject.hasRemaining()) {
                originals.add(LeasedMessage.of(subject));
            }
            return new Expired(originals);
        }
    }

    /**
     * The cause for enqueuing copies of RocketMQ's messages. The topic must be importing, and the queue must end at the first offset.
     *
     * @param storeMillis the store time of each message. The times never fall, and are not later than the command's
     */
    public record Imported(long firstOffset, List<Long> storeMillis) implements Cause {

        public Imported {
            storeMillis = List.copyOf(storeMillis);
        }

        private byte[] encodeCause() {
            ByteBuffer subject = ByteBuffer.allocate(8 + 8 * storeMillis.size()).putLong(firstOffset);
            storeMillis.forEach(subject::putLong);
            return subject.array();
        }

        private static Imported of(ByteBuffer subject) {
            long firstOffset = subject.getLong();
            List<Long> storeMillis = new ArrayList<>();
            while (subject.hasRemaining()) {
                storeMillis.add(subject.getLong());
            }
            return new Imported(firstOffset, storeMillis);
        }
    }

    /**
     * One target queue of an atomic send. The entry's messages are assigned to the targets in order, and this target
     * gets the next {@code messageCount} of them.
     */
    public record QueueTarget(int topicId, int queueId, int messageCount) {}

    /**
     * The cause for an atomic send: a client publishes to several queues and acknowledges its input messages in one
     * step. The precondition is that all queues exist and all leases are still valid.
     *
     * @param ackedMessages the input messages to acknowledge, each with the nonce of its lease
     */
    public record AtomicSend(List<QueueTarget> targets, List<LeasedMessage> ackedMessages) implements Cause {

        private static final int BYTES_PER_TARGET = 10;

        public AtomicSend {
            targets = List.copyOf(targets);
            ackedMessages = List.copyOf(ackedMessages);
        }

        private byte[] encodeCause() {
            List<byte[]> inputs =
                    ackedMessages.stream().map(LeasedMessage::encodeCause).toList();
            int inputBytes = inputs.stream().mapToInt(input -> input.length).sum();
            ByteBuffer subject = ByteBuffer.allocate(2 + BYTES_PER_TARGET * targets.size() + inputBytes);
            subject.putShort((short) targets.size());
            for (QueueTarget target : targets) {
                subject.putInt(target.topicId).putInt(target.queueId).putShort((short) target.messageCount);
            }
            inputs.forEach(subject::put);
            return subject.array();
        }

        private static AtomicSend of(ByteBuffer subject) {
            List<QueueTarget> targets = new ArrayList<>();
            for (int left = subject.getShort() & 0xffff; left > 0; left--) {
                targets.add(new QueueTarget(subject.getInt(), subject.getInt(), subject.getShort() & 0xffff));
            }
            List<LeasedMessage> acked = new ArrayList<>();
            while (subject.hasRemaining()) {
                acked.add(LeasedMessage.of(subject));
            }
            return new AtomicSend(targets, acked);
        }
    }

    public ConditionalEnqueue {
        if (cause instanceof PendingDue due && due.tickets.size() != messages.count()) {
            throw new IllegalArgumentException(messages.count() + " messages with " + due.tickets.size() + " tickets");
        }
        if (cause instanceof Expired expired && expired.originals.size() != messages.count()) {
            throw new IllegalArgumentException(
                    messages.count() + " copies of " + expired.originals.size() + " messages");
        }
        if (cause instanceof Imported imported && imported.storeMillis.size() != messages.count()) {
            throw new IllegalArgumentException(
                    messages.count() + " messages with " + imported.storeMillis.size() + " store times");
        }
        if (cause instanceof AtomicSend atomic
                && atomic.targets.stream().mapToInt(QueueTarget::messageCount).sum() != messages.count()) {
            throw new IllegalArgumentException(messages.count() + " messages for " + atomic.targets);
        }
    }

    @Override
    public Kind kind() {
        return Kind.RELEASE;
    }

    @Override
    public ByteBuffer encode() {
        byte[] subject = cause.encode();
        ByteBuffer batch = messages.encode();
        ByteBuffer payload = CommandCodec.allocate(this, 3 + 4 + subject.length + 4 + batch.remaining());
        payload.putShort(PART_COUNT)
                .put(cause.typeCode())
                .putInt(subject.length)
                .put(subject);
        return payload.putInt(batch.remaining()).put(batch).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RELEASE command of a known version */
    public static ConditionalEnqueue decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.RELEASE, (timestampMillis, rest) -> {
            short parts = rest.getShort();
            byte part = rest.get();
            if (parts != PART_COUNT) {
                throw new IllegalArgumentException("RELEASE command with unknown parts");
            }
            int subjectBytes = rest.getInt();
            ByteBuffer subject = rest.slice(rest.position(), subjectBytes);
            Cause cause = Cause.decode(part, subject);
            if (subject.hasRemaining()) {
                throw new IllegalArgumentException("RELEASE command with a subject of " + subjectBytes + " bytes");
            }
            return new ConditionalEnqueue(timestampMillis, cause, PublishBatch.of(messages(payload)));
        });
    }

    private static ByteBuffer messages(ByteBuffer payload) {
        long subjectAt = (long) payload.position() + CAUSE_FIELD_POSITION;
        long lengthAt = subjectAt + 4 + (subjectAt + 4 <= payload.limit() ? payload.getInt((int) subjectAt) : 0);
        int length = lengthAt >= subjectAt && lengthAt + 4 <= payload.limit() ? payload.getInt((int) lengthAt) : -1;
        if (length < 0 || lengthAt + 4 + length != payload.limit()) {
            throw new IllegalArgumentException("RELEASE command of " + payload.remaining() + " bytes is truncated");
        }
        return payload.slice((int) lengthAt + 4, length);
    }

    /** Returns the only consumer group that may receive the messages, if any. Only a redrive can have one. */
    public static Optional<String> targetGroupOf(ByteBuffer payload) {
        if (Command.kindOf(payload) != Kind.RELEASE
                || payload.get(payload.position() + CAUSE_FIELD_POSITION - 1) != CAUSE_REDRIVE_TO_GROUP) {
            return Optional.empty();
        }
        return Optional.of(((RedriveToGroup) decode(payload).cause()).targetGroup());
    }

    /** Returns whether a RELEASE command stands for messages that an import has skipped. All its messages are then empty. */
    public static boolean isSkippedImport(ByteBuffer payload) {
        return payload.get(payload.position() + CAUSE_FIELD_POSITION - 1) == CAUSE_IMPORTED
                && PublishBatch.of(messages(payload)).messageLength(0) == 0;
    }

    /** Returns the batch nested in a RELEASE or RELEASE_COMPACT command, or else the payload itself. */
    public static ByteBuffer publishPayload(ByteBuffer payload) {
        Kind kind = Command.kindOf(payload);
        if (kind == Kind.RELEASE_COMPACT) {
            return ReleasePendingBatch.decode(payload).batch().bytes();
        }
        return kind == Kind.RELEASE ? messages(payload) : payload;
    }
}
