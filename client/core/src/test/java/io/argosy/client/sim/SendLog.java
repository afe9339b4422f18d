package io.argosy.client.sim;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.MessageGroupPartitioner;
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
    private final Map<String, Long> storeNanosByMessageId = new HashMap<>();

    private final Map<String, Long> lastSequenceByProducer = new HashMap<>();
    private final Map<String, Code> lastOutcomeByProducer = new HashMap<>();
    private int fifoQueueCount;
    private int batchedMessageCount;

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

    public int batchedMessageCount() {
        return batchedMessageCount;
    }

    /** As a broker does: it looks for a repetition first. */
    Code store(CompactBatch batch) {
        if (fifoQueueCount == 0) {
            throw new AssertionError("an older server got a batch with message groups");
        }
        String producer = batch.producerId() + "/" + batch.queueId();
        long newest = lastSequenceByProducer.getOrDefault(producer, 0L);
        if (batch.sequence() <= newest) {
            return batch.sequence() == newest
                    ? lastOutcomeByProducer.getOrDefault(producer, Code.OK)
                    : Code.ILLEGAL_MESSAGE_ID;
        }
        lastSequenceByProducer.put(producer, batch.sequence());
        List<Message> messages = StoredLog.decode(batch);
        for (Message message : messages) {
            int hash = BytesHash.ofTag(message.getSystemProperties().getMessageGroup());
            if (MessageGroupPartitioner.queueOf(hash, fifoQueueCount) != batch.queueId()) {
                lastOutcomeByProducer.put(producer, Code.ILLEGAL_MESSAGE_GROUP);
                return Code.ILLEGAL_MESSAGE_GROUP;
            }
        }
        lastOutcomeByProducer.remove(producer);
        storedMessages.addAll(messages);
        batchedMessageCount += messages.size();
        return Code.OK;
    }

    /** Repetitions are known for a minute. */
    void store(Message message) {
        String id = message.getSystemProperties().getMessageId();
        Long known = storeNanosByMessageId.get(id);
        if (known == null || time.nanoTime() - known > DEDUP_WINDOW_NANOS) {
            storeNanosByMessageId.put(id, time.nanoTime());
            storedMessages.add(message);
        }
    }
}
