package io.argosy.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RedriveOrderIteratorTest {

    /** Two queues; each look finds two letters, and one more comes to the first queue meanwhile. */
    private static final class DeadLetters implements RedriveOrderIterator.PageFetcher {
        private final List<Long> endOffsets = new ArrayList<>(List.of(5L, 3L));

        @Override
        public ListDeadLettersResponse page(int queueId, long from) {
            long next = Math.min(endOffsets.get(queueId), from + 2);
            ListDeadLettersResponse page = ListDeadLettersResponse.newBuilder()
                    .addAllLetters(LongStream.range(from, next)
                            .mapToObj(offset -> DeadLetter.newBuilder()
                                    .setQueueId(queueId)
                                    .setOffset(offset)
                                    .setOriginTopic("orders")
                                    .setOriginQueue(queueId)
                                    .setOriginOffset(100 - offset)
                                    .build())
                            .toList())
                    .setNextOffset(next)
                    .addAllEndOffsets(endOffsets)
                    .build();
            endOffsets.set(0, endOffsets.get(0) + 1);
            return page;
        }
    }

    @Test
    void deadLettersThatExistedAtTheStartAreRedrivenInTheirOriginalOrder() {
        RedriveOrderIterator left = new RedriveOrderIterator(new DeadLetters(), 100);

        assertThat(left.isDlqMissing()).isFalse();
        assertThat(left.next())
                .extracting(DeadLetter::getOriginQueue, DeadLetter::getOriginOffset)
                .containsExactly(
                        org.assertj.core.groups.Tuple.tuple(0, 96L),
                        org.assertj.core.groups.Tuple.tuple(0, 97L),
                        org.assertj.core.groups.Tuple.tuple(0, 98L),
                        org.assertj.core.groups.Tuple.tuple(0, 99L),
                        org.assertj.core.groups.Tuple.tuple(0, 100L),
                        org.assertj.core.groups.Tuple.tuple(1, 98L),
                        org.assertj.core.groups.Tuple.tuple(1, 99L),
                        org.assertj.core.groups.Tuple.tuple(1, 100L));
        assertThat(left.next()).isEmpty();
    }

    @Test
    void deadLettersBeyondTheSortLimitAreStillRedriven() {
        RedriveOrderIterator left = new RedriveOrderIterator(new DeadLetters(), 4);

        assertThat(left.next()).hasSize(4);
        assertThat(left.next()).hasSize(4);
        assertThat(left.next()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4, 7, 8})
    void orderHoldsAcrossChunks(int chunkMessagesMax) {
        RedriveOrderIterator left = new RedriveOrderIterator(new DeadLetters(), chunkMessagesMax);

        List<DeadLetter> all = new ArrayList<>();
        for (List<DeadLetter> chunk = left.next(); !chunk.isEmpty(); chunk = left.next()) {
            assertThat(chunk).hasSizeLessThanOrEqualTo(chunkMessagesMax);
            all.addAll(chunk);
        }

        assertThat(all).isEqualTo(new RedriveOrderIterator(new DeadLetters(), 100).next());
    }

    @Test
    void originQueuesTakeTurnsAndKeepTheirOrder() {
        List<DeadLetter> chunk = new RedriveOrderIterator(new DeadLetters(), 100).next();

        assertThat(RedriveOrderIterator.alternateOriginQueues(chunk))
                .extracting(deadLetter -> deadLetter.getOriginQueue() + "@" + deadLetter.getOriginOffset())
                .containsExactly("0@96", "1@98", "0@97", "1@99", "0@98", "1@100", "0@99", "0@100");
    }

    @Test
    void missingDeadLetterTopicSuggestsAMistypedGroup() {
        assertThat(new RedriveOrderIterator((queueId, from) -> ListDeadLettersResponse.getDefaultInstance(), 4)
                        .isDlqMissing())
                .isTrue();
    }
}
