package io.argosy.chaos.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A compact table of everything recorded about each message. A message takes 32 bytes, plus 21 bytes for each consumer
 * group. The table is allocated in blocks, so that it grows without copying. Times are stored as 32-bit milliseconds,
 * where {@link #RUN_START_MILLIS} is the start of the test and 0 means unset.
 */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
final class MessageHistoryTable {

    static final int BLOCK_SIZE = 4096;

    /** The start of the run. It is well above 0, so that slightly earlier times of other processes stay positive. */
    static final int RUN_START_MILLIS = 1_000_000;

    private static final RecordedSendOutcome[] OUTCOMES = RecordedSendOutcome.values();
    private static final ChaosMessageKind[] KINDS = ChaosMessageKind.values();

    /** The exclusive upper bound of a producer's sequence number, which is the low 32 bits of a message ID. */
    private static final int SEQUENCE_MAX = 1 << 28;

    private static final int PRODUCERS_MAX = 1 << 16;

    /** The history of consecutive messages from one producer, in parallel arrays. */
    static final class Block {
        /** For each message, its {@link ChaosMessageKind} ordinal plus 1, or 0 if the message was never sent. */
        final byte[] kinds = new byte[BLOCK_SIZE];

        final byte[] outcomes = new byte[BLOCK_SIZE];
        final byte[] storedCopyCounts = new byte[BLOCK_SIZE];
        final byte[] deadLetters = new byte[BLOCK_SIZE];
        final int[] queueKeys = new int[BLOCK_SIZE];
        final int[] offsets = new int[BLOCK_SIZE];
        final int[] sendStartTimes = new int[BLOCK_SIZE];
        final int[] sendEndTimes = new int[BLOCK_SIZE];
        /**
         * The earliest time at which each message may be delivered. For a delayed message, this is its wall-clock
         * delivery time. For a transactional message, it is the time when the commit started.
         */
        final int[] dueTimes = new int[BLOCK_SIZE];

        final int[] tags = new int[BLOCK_SIZE];
        private final @Nullable GroupDeliveries[] deliveries =
                new @Nullable GroupDeliveries[ChaosConsumerGroup.values().length];

        boolean isSent(int index) {
            return kinds[index] != 0;
        }

        /** Returns the kind of a message, which must have been sent. */
        ChaosMessageKind kind(int index) {
            return KINDS[kinds[index] - 1];
        }

        RecordedSendOutcome outcome(int index) {
            return OUTCOMES[outcomes[index]];
        }

        /** Returns whether the send was acknowledged, or the message was found in the log and not canceled. */
        boolean mustBeDelivered(int index) {
            RecordedSendOutcome outcome = outcome(index);
            return outcome == RecordedSendOutcome.STORED
                    || (storedCopyCounts[index] > 0 && outcome != RecordedSendOutcome.NEVER);
        }

        /** Returns whether the message belongs to a transaction that was never committed. */
        boolean isUncommitted(int index) {
            return kind(index) == ChaosMessageKind.HALF && dueTimes[index] == 0;
        }

        GroupDeliveries deliveriesOf(int group) {
            GroupDeliveries known = deliveries[group];
            if (known == null) {
                known = new GroupDeliveries();
                deliveries[group] = known;
            }
            return known;
        }

        /** Returns how many times the message was delivered to the consumer group. */
        int deliveryCount(ChaosConsumerGroup group, int index) {
            GroupDeliveries known = deliveries[group.ordinal()];
            return known == null ? 0 : known.deliveryCounts[index];
        }
    }

    /** One consumer group's delivery counts and times for consecutive messages, in parallel arrays. */
    static final class GroupDeliveries {
        final byte[] deliveryCounts = new byte[BLOCK_SIZE];
        /** For each message, the time of its first delivery on the monotonic clock. */
        final int[] firstDeliveryTimes = new int[BLOCK_SIZE];
        /** For each message, the time of its first delivery on the wall clock. */
        final int[] deliveryWallTimes = new int[BLOCK_SIZE];
        /** For each message, the start time of the latest receive request that returned it. */
        final int[] receiveStartTimes = new int[BLOCK_SIZE];

        final int[] ackStartTimes = new int[BLOCK_SIZE];
        final int[] ackTimes = new int[BLOCK_SIZE];
    }

    private final Map<Integer, List<Block>> blocksByProducer = new HashMap<>();

    static boolean isValidId(long id) {
        return id >= 0 && id >>> 32 < PRODUCERS_MAX && (int) id >= 0 && (int) id < SEQUENCE_MAX;
    }

    static int indexInBlock(long id) {
        return (int) id % BLOCK_SIZE;
    }

    Block blockContaining(long id) {
        List<Block> blocks = blocksByProducer.computeIfAbsent((int) (id >>> 32), first -> new ArrayList<>());
        int number = (int) id / BLOCK_SIZE;
        while (blocks.size() <= number) {
            blocks.add(new Block());
        }
        return blocks.get(number);
    }

    /** Returns when a message's send started, in milliseconds since the start of the run, or 0 if not yet known. */
    long sendStartMillis(long id) {
        int startTimes = blockContaining(id).sendStartTimes[indexInBlock(id)];
        return startTimes == 0 ? 0 : startTimes - RUN_START_MILLIS;
    }

    /** Returns whether the message was sent with a message group. */
    boolean isFifo(long id) {
        Block block = blockContaining(id);
        return block.isSent(indexInBlock(id)) && block.kind(indexInBlock(id)).isFifo();
    }

    /** Returns a run-wide unique key for the message group of a FIFO message. */
    long messageGroup(long id) {
        return id >>> 32 << 32 | blockContaining(id).tags[indexInBlock(id)];
    }

    /** Passes each block and the ID of its first message to {@code target}, in producer order. */
    void forEach(BiConsumer<Long, Block> target) {
        for (int producer : new TreeSet<>(blocksByProducer.keySet())) {
            List<Block> blocks = blocksByProducer.getOrDefault(producer, List.of());
            for (int i = 0; i < blocks.size(); i++) {
                target.accept((long) producer << 32 | (long) i * BLOCK_SIZE, blocks.get(i));
            }
        }
    }

    String describeMessage(long id) {
        Block block = blockContaining(id);
        int i = indexInBlock(id);
        String place =
                block.queueKeys[i] == 0 ? "" : ", acknowledged at " + (block.queueKeys[i] - 1) + "@" + block.offsets[i];
        return "message " + (int) id + " of producer " + (id >>> 32) + place;
    }
}
