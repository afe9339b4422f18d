package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.message.MessageToRecordConverter;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.broker.state.records.DecompressionBuffer;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.batch.MessageIdFormatter;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.function.LongConsumer;

/** Hashes the IDs and keys of messages for the filters that searches use. History files store the results, so they must not change. */
public final class MessageHashes {

    private static final long MESSAGE_ID_HASH_SEED = 0x6d1f4c2ab5e80397L;
    private static final long BATCH_HASH_SEED = 0x27b1c8f06e9d3a54L;
    private static final long MESSAGE_KEY_HASH_SEED = 0x59a3e7d10c48b62fL;

    private MessageHashes() {}

    /** Returns the hashes to look up: a message is indexed by its ID if sent alone, and otherwise by its batch. */
    public static Set<Long> ofId(String messageId) {
        long alone = BytesHash.hash(messageId, MESSAGE_ID_HASH_SEED);
        if (messageId.length() != MessageIdFormatter.LENGTH || !messageId.matches("01[0-9A-F]{32}")) {
            return Set.of(alone);
        }
        return Set.of(
                alone,
                ofBatch(
                        Long.parseUnsignedLong(messageId.substring(2, 18), 16),
                        Integer.parseUnsignedInt(messageId.substring(18, 26), 16)));
    }

    private static long ofBatch(long producer, int idSeconds) {
        return BytesHash.mix(BytesHash.mix(BATCH_HASH_SEED ^ producer) ^ idSeconds);
    }

    /** Omits the topic, or a search of 1,000 topics would test 1,000 hashes and always get a false positive. */
    public static long ofKey(ByteBuffer key) {
        return ofKey(key, key.position(), key.remaining());
    }

    /** Returns the hash of a message key as computed by the old index format, which included the topic. */
    public static long ofKeyInTopic(int topicId, ByteBuffer key) {
        return BytesHash.hash(key, key.position(), key.remaining(), MESSAGE_KEY_HASH_SEED ^ topicId);
    }

    private static long ofKey(ByteBuffer bytes, int position, int length) {
        return BytesHash.hash(bytes, position, length, MESSAGE_KEY_HASH_SEED);
    }

    /** Passes all hashes of a batch to the consumer, possibly with duplicates. */
    public static void forEach(MessageEntry messages, DecompressionBuffer buffer, LongConsumer hashes) {
        messages.visit(
                batch -> forEachHash(batch, hashes),
                batch -> forEachHash(batch, hashes),
                records -> forEachHash(records, buffer, hashes));
    }

    private static void forEachHash(PublishBatch batch, LongConsumer hashes) {
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        for (int ordinal = 0; ordinal < batch.count(); ordinal++) {
            int length = batch.messageLength(ordinal);
            long id = SystemPropertyReader.packedMessageIdRangeOf(bytes, position, length);
            if (id != SystemPropertyReader.ABSENT) {
                hashes.accept(BytesHash.hash(bytes, (int) (id >> 32), (int) id, MESSAGE_ID_HASH_SEED));
            }
            SystemPropertyReader.visitKeys(bytes, position, length, (in, at, size) -> {
                hashes.accept(ofKey(in, at, size));
                return true;
            });
            MessageToRecordConverter.originalKeyOf(bytes, position, length).ifPresent(key -> hashes.accept(ofKey(key)));
            position += length;
        }
    }

    private static void forEachHash(CompactBatch batch, LongConsumer hashes) {
        hashes.accept(ofBatch(batch.producerId(), batch.messageIdSeconds()));
        if (!batch.hasAttributes()) {
            return;
        }
        CompactBatchCursor cursor = batch.cursor();
        while (cursor.next()) {
            SystemPropertyReader.visitKeysInSystemProperties(
                    batch.bytes(),
                    cursor.systemPropertiesPosition(),
                    cursor.systemPropertiesLength(),
                    (in, at, size) -> {
                        hashes.accept(ofKey(in, at, size));
                        return true;
                    });
        }
    }

    private static void forEachHash(PublishRecords records, DecompressionBuffer buffer, LongConsumer hashes) {
        hashes.accept(
                ofBatch(records.messageIdSeed(), MessageIdFormatter.toMessageIdSeconds(records.timestampMillis())));
        records.batch().forEachKey(buffer, key -> hashes.accept(ofKey(key)));
    }
}
