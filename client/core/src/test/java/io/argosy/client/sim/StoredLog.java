package io.argosy.client.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What a broker group has stored, by queue, and what it knows of its producers: the newest number of each. */
public final class StoredLog {

    /**
     * @param batch as it came
     * @param indexInBatch of the message there
     */
    public record StoredMessage(String messageId, String body, CompactBatch batch, int indexInBatch, long offset) {}

    /** Of all topics. Offsets stand for tickets. */
    public static final int TOPIC_ID = 7;

    private record LastBatch(long sequence, long baseOffset) {}

    private final Map<String, List<StoredMessage>> messagesByQueue = new HashMap<>();
    private final Map<String, LastBatch> lastBatchByProducer = new HashMap<>();

    public List<StoredMessage> queueMessages(String topic, int queueId) {
        return messagesByQueue.computeIfAbsent(topic + "/" + queueId, name -> new ArrayList<>());
    }

    /** @return the offset of its first message; -1 if a newer batch of the producer was stored before */
    long store(String topic, ByteBuffer bytes) {
        CompactBatch batch = ((CompactBatch.CheckResult.Valid) CompactBatch.check(bytes)).batch();
        String producer = batch.producerId() + "/" + topic + "/" + batch.queueId();
        LastBatch newest = lastBatchByProducer.get(producer);
        if (newest != null && batch.sequence() <= newest.sequence) {
            return batch.sequence() == newest.sequence ? newest.baseOffset : -1;
        }
        List<StoredMessage> queue = queueMessages(topic, batch.queueId());
        long base = queue.size();
        lastBatchByProducer.put(producer, new LastBatch(batch.sequence(), base));
        ByteBuffer bodies = batch.decompressBodies().orElseThrow();
        CompactBatchCursor cursor = batch.cursor();
        while (cursor.next()) {
            byte[] body = new byte[cursor.bodyLength()];
            bodies.get(cursor.bodyPosition(), body);
            queue.add(new StoredMessage(
                    batch.messageId(cursor.ordinal()), new String(body, UTF_8), batch, cursor.ordinal(), queue.size()));
        }
        return base;
    }
}
