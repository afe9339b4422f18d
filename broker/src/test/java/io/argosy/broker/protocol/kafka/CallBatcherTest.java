package io.argosy.broker.protocol.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CallBatcherTest {
    private final List<List<Integer>> batches = new ArrayList<>();
    private final List<CompletableFuture<String>> calls =
            IntStream.range(0, 4).mapToObj(i -> new CompletableFuture<String>()).toList();

    @Test
    void nextBatchStartsWhenAllRequestsOfThePreviousOneHaveEnded() {
        var batcher = new CallBatcher<Integer, String>(2, batch -> {
            batches.add(batch);
            return batch.stream().map(calls::get).toList();
        });
        var responses = IntStream.range(0, 4).mapToObj(batcher::send).toList();

        calls.get(0).complete("first");
        calls.get(2).complete("third");
        assertThat(responses.get(2)).isCompletedWithValue("third");
        assertThat(batches).containsExactly(List.of(0), List.of(1, 2));

        calls.get(1).completeExceptionally(new IllegalStateException("rejected"));
        assertThat(responses.get(1)).isCompletedExceptionally();
        assertThat(batches).containsExactly(List.of(0), List.of(1, 2), List.of(3));
    }

    @Test
    void senderThatThrowsFailsEveryWaitingRequest() {
        var batcher = new CallBatcher<Integer, String>(1, batch -> {
            if (batch.contains(0)) {
                return List.of(calls.get(0));
            }
            throw new IllegalStateException("out of time");
        });
        var responses = IntStream.range(0, 10_000).mapToObj(batcher::send).toList();

        calls.get(0).complete("first");

        assertThat(responses.subList(1, responses.size())).allMatch(CompletableFuture::isCompletedExceptionally);
    }
}
