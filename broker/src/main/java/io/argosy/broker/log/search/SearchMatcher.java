package io.argosy.broker.log.search;

import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.message.MessageToRecordConverter;
import io.argosy.broker.state.message.RecordBatchExpander;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.broker.state.queue.MessageHashes;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.batch.MessageIdFormatter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;

/** Matches messages in the log by ID or by key. */
interface SearchMatcher {

    /** Returns whether a log range may contain a match, according to its Bloom filter. */
    boolean mightMatch(SearchIndexFiles.BloomFilterData part);

    default boolean mayBeInTopic(int topicId) {
        return true;
    }

    /** Returns whether the serialized message, which belongs to the given topic, matches. */
    boolean matches(ByteBuffer bytes, int position, int length, int topicId);

    /** Passes the position within the batch of each matching message to {@code ordinals}, in ascending order. */
    void findIn(CompactBatch batch, IntConsumer ordinals);

    /** Like {@link #findIn(CompactBatch, IntConsumer)}, for the records of a Kafka batch. */
    void findIn(PublishRecords records, IntConsumer ordinals);

    /** Returns a matcher for a message ID. It matches at most one message per log entry. */
    static SearchMatcher forMessageId(String id) {
        ByteBuffer text = StandardCharsets.UTF_8.encode(id);
        Set<Long> marks = MessageHashes.ofId(id);
        return new SearchMatcher() {
            @Override
            public boolean mightMatch(SearchIndexFiles.BloomFilterData part) {
                return part.mightContainAny(marks);
            }

            @Override
            public boolean matches(ByteBuffer bytes, int position, int length, int topicId) {
                long found = SystemPropertyReader.packedMessageIdRangeOf(bytes, position, length);
                return found != SystemPropertyReader.ABSENT
                        && bytesEqual(bytes, (int) (found >> 32), (int) found, text);
            }

            @Override
            public void findIn(CompactBatch batch, IntConsumer ordinals) {
                findAmongConsecutiveIds(batch.messageId(0), batch.count(), ordinals);
            }

            @Override
            public void findIn(PublishRecords records, IntConsumer ordinals) {
                findAmongConsecutiveIds(
                        RecordBatchExpander.messageId(records, 0),
                        records.batch().count(),
                        ordinals);
            }

            private void findAmongConsecutiveIds(String firstId, int count, IntConsumer ordinals) {
                if (id.length() != MessageIdFormatter.LENGTH
                        || !id.regionMatches(0, firstId, 0, 26)
                        || !id.chars().allMatch(HexFormat::isHexDigit)) {
                    return;
                }
                int counter =
                        HexFormat.fromHexDigits(id.substring(26)) - HexFormat.fromHexDigits(firstId.substring(26));
                if (counter >= 0 && counter < count) {
                    ordinals.accept(counter);
                }
            }
        };
    }

    static SearchMatcher forKey(Set<Integer> topicIds, ByteBuffer key) {
        List<Long> mark = List.of(MessageHashes.ofKey(key));
        List<Long> olderMarks =
                topicIds.stream().map(id -> MessageHashes.ofKeyInTopic(id, key)).toList();
        return new SearchMatcher() {
            @Override
            public boolean mightMatch(SearchIndexFiles.BloomFilterData part) {
                return part.mightContainAny(part.keyHashesIncludeTopic() ? olderMarks : mark);
            }

            @Override
            public boolean mayBeInTopic(int topicId) {
                return topicIds.contains(topicId);
            }

            @Override
            public boolean matches(ByteBuffer bytes, int position, int length, int topicId) {
                boolean[] found = {false};
                if (topicIds.contains(topicId)) {
                    SystemPropertyReader.visitKeys(bytes, position, length, (in, at, size) -> {
                        found[0] = bytesEqual(in, at, size, key);
                        return !found[0];
                    });
                    found[0] = found[0]
                            || MessageToRecordConverter.originalKeyOf(bytes, position, length)
                                    .filter(key::equals)
                                    .isPresent();
                }
                return found[0];
            }

            @Override
            public void findIn(PublishRecords records, IntConsumer ordinals) {
                if (!topicIds.contains(records.topicId()) || !records.batch().mayHaveKeys()) {
                    return;
                }
                for (RecordCursor cursor = records.batch().cursor(); cursor.next(); ) {
                    if (key.equals(cursor.key())) {
                        ordinals.accept(cursor.index());
                    }
                }
            }

            @Override
            public void findIn(CompactBatch batch, IntConsumer ordinals) {
                if (!topicIds.contains(batch.topicId()) || !batch.hasAttributes()) {
                    return;
                }
                CompactBatchCursor cursor = batch.cursor();
                while (cursor.next()) {
                    int ordinal = cursor.ordinal();
                    SystemPropertyReader.visitKeysInSystemProperties(
                            batch.bytes(),
                            cursor.systemPropertiesPosition(),
                            cursor.systemPropertiesLength(),
                            (in, at, size) -> {
                                boolean found = bytesEqual(in, at, size, key);
                                if (found) {
                                    ordinals.accept(ordinal);
                                }
                                return !found;
                            });
                }
            }
        };
    }

    private static boolean bytesEqual(ByteBuffer bytes, int position, int length, ByteBuffer wanted) {
        return length == wanted.remaining() && bytes.slice(position, length).equals(wanted);
    }
}
