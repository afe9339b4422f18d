package io.argosy.client.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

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

    /** The highest ID of a queue that has messages, in any topic. */
    int highestQueueId;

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
        highestQueueId = Math.max(highestQueueId, batch.queueId());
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

    /** Appends one batch to queue 0. The ID of each message ends with its offset. */
    public void publish(String topic, List<Message> messages) {
        CompactBatchBuilder batch = new CompactBatchBuilder(new byte[64], "host");
        for (Message message : messages) {
            SystemProperties system = message.getSystemProperties();
            batch.add(
                    message.getBody().asReadOnlyByteBuffer(),
                    system.hasTag() ? Optional.of(system.getTag()) : Optional.empty(),
                    system.getKeysList(),
                    message.getUserPropertiesMap());
        }
        int offset = queueMessages(topic, 0).size();
        store(
                topic,
                batch.seal(new CompactBatchBuilder.HeaderFields(0, 77, offset + 1, 1_000, 5, offset))
                        .toByteBuffer());
    }

    Stream<Message> topicMessages(String topic) {
        return messagesByQueue.entrySet().stream()
                .filter(queue -> queue.getKey().startsWith(topic + "/"))
                .flatMap(queue -> queue.getValue().stream())
                .filter(message -> message.indexInBatch == 0)
                .flatMap(first -> decode(first.batch).stream());
    }

    static List<Message> decode(CompactBatch batch) {
        List<Message> messages = new ArrayList<>();
        ByteBuffer bodies = batch.decompressBodies().orElseThrow();
        for (CompactBatchCursor at = batch.cursor(); at.next(); ) {
            try {
                SystemProperties.Builder system = SystemProperties.newBuilder()
                        .mergeFrom(copy(batch.bytes(), at.systemPropertiesPosition(), at.systemPropertiesLength()))
                        .setMessageId(batch.messageId(at.ordinal()))
                        .setQueueId(batch.queueId())
                        .setBornTimestamp(Timestamp.newBuilder().setSeconds(batch.bornMillis() / 1000));
                messages.add(Message.newBuilder()
                        .mergeFrom(copy(batch.bytes(), at.propertiesPosition(), at.propertiesLength()))
                        .setSystemProperties(system)
                        .setBody(copy(bodies, at.bodyPosition(), at.bodyLength()))
                        .build());
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError(e);
            }
        }
        return messages;
    }

    private static ByteString copy(ByteBuffer bytes, int position, int length) {
        return length == 0 ? ByteString.EMPTY : ByteString.copyFrom(bytes.slice(position, length));
    }
}
