package io.argosy.client.sim;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.batch.MessageGroupPartitioner;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Messages that came by SendMessage, or in batches with message groups, in the order in which they were stored. */
public final class SendLog {

    private static final long DEDUP_WINDOW_NANOS = Duration.ofMinutes(1).toNanos();

    private final VirtualTime time;
    private final List<Message> storedMessages = new ArrayList<>();
    private final Map<String, Long> storedNanos = new HashMap<>();

    private final Map<String, Long> newestBatches = new HashMap<>();
    private final Map<String, Code> outcomes = new HashMap<>();
    private int fifoQueueCount;
    private int storedInBatches;

    SendLog(VirtualTime time) {
        this.time = time;
    }

    /** In all queues. */
    public List<Message> storedMessages() {
        return storedMessages;
    }

    /** From now on batches with message groups are taken, if these lie where so many queues put them. */
    public void setFifoQueueCount(int queues) {
        fifoQueueCount = queues;
    }

    /** 0 while the servers are older ones. */
    int fifoQueueCount() {
        return fifoQueueCount;
    }

    public int storedInBatches() {
        return storedInBatches;
    }

    /** As a broker does: it looks for a repetition first. */
    Code store(CompactBatch batch) {
        if (fifoQueueCount == 0) {
            throw new AssertionError("an older server got a batch with message groups");
        }
        String producer = batch.producer() + "/" + batch.queueId();
        long newest = newestBatches.getOrDefault(producer, 0L);
        if (batch.sequence() <= newest) {
            return batch.sequence() == newest ? outcomes.getOrDefault(producer, Code.OK) : Code.ILLEGAL_MESSAGE_ID;
        }
        newestBatches.put(producer, batch.sequence());
        List<Message> messages = messages(batch);
        for (Message message : messages) {
            int hash = BytesHash.ofTag(message.getSystemProperties().getMessageGroup());
            if (MessageGroupPartitioner.queueOf(hash, fifoQueueCount) != batch.queueId()) {
                outcomes.put(producer, Code.ILLEGAL_MESSAGE_GROUP);
                return Code.ILLEGAL_MESSAGE_GROUP;
            }
        }
        outcomes.remove(producer);
        storedMessages.addAll(messages);
        storedInBatches += messages.size();
        return Code.OK;
    }

    private static List<Message> messages(CompactBatch batch) {
        List<Message> messages = new ArrayList<>();
        ByteBuffer bodies = batch.decompressBodies().orElseThrow();
        for (CompactBatchCursor at = batch.cursor(); at.next(); ) {
            try {
                messages.add(Message.newBuilder()
                        .setSystemProperties(
                                SystemProperties.parseFrom(batch.bytes().slice(at.systemPosition(), at.systemLength()))
                                        .toBuilder()
                                        .setMessageId(batch.messageId(at.ordinal())))
                        .setBody(ByteString.copyFrom(bodies.slice(at.bodyPosition(), at.bodyLength())))
                        .build());
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError(e);
            }
        }
        return messages;
    }

    /** Repetitions are known for a minute. */
    void store(Message message) {
        String id = message.getSystemProperties().getMessageId();
        Long known = storedNanos.get(id);
        if (known == null || time.nanoTime() - known > DEDUP_WINDOW_NANOS) {
            storedNanos.put(id, time.nanoTime());
            storedMessages.add(message);
        }
    }
}
