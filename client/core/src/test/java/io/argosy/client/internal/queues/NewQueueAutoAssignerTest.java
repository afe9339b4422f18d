package io.argosy.client.internal.queues;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.QueueRef;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.TopicRoute;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class NewQueueAutoAssignerTest {

    private final QueueRef first = new QueueRef("t", "g", 0);
    private final QueueRef second = new QueueRef("t", "g", 1);
    private final List<QueueRef> asked = new ArrayList<>();
    private final Map<QueueRef, Long> begun = new HashMap<>();
    private CompletableFuture<Long> start = new CompletableFuture<>();

    private final NewQueueAutoAssigner topic = new NewQueueAutoAssigner(
            queue -> {
                asked.add(queue);
                return start;
            },
            begun::put);

    @Test
    void onlyNewQueuesBeginEachOnce() {
        topic.add(List.of(first));

        topic.follow(List.of(first, second));
        topic.follow(List.of(first, second));
        start.complete(7L);

        assertThat(asked).containsExactly(second);
        assertThat(begun).containsExactly(Map.entry(second, 7L));
    }

    @Test
    void whenOneBrokerGroupGoesAndAnotherComesTheNewQueuesAreReadAndThenTheOldOnesGivenUp() {
        topic.add(List.of(first));
        TopicRoute route = new TopicRoute("t", List.of(new RouteQueue("t", "h", 0, true, true)), List.of("h"));
        List<QueueRef> ended = new ArrayList<>();
        assertThat(topic.follows(route)).isFalse();

        topic.follow(route, "g"::equals, ended::add);
        assertThat(ended).isEmpty();
        start.complete(0L);

        assertThat(begun).containsOnlyKeys(new QueueRef("t", "h", 0));
        assertThat(ended).containsExactly(first);
        assertThat(topic.follows(route)).isTrue();
    }

    @Test
    void queuesThatARouteLeavesOutAreReadForAsLongAsTheirBrokerGroupAnswers() {
        topic.add(List.of(first, new QueueRef("t", "h", 0)));
        TopicRoute route = new TopicRoute("t", List.of(new RouteQueue("t", "h", 0, true, true)), List.of("h"));
        List<QueueRef> ended = new ArrayList<>();

        topic.follow(route, group -> false, ended::add);

        assertThat(ended).isEmpty();
        assertThat(topic.follows(route)).isFalse();
    }

    @Test
    void aQueueThatCannotBeReadYetIsNewAgainTheNextTime() {
        topic.follow(List.of(first));
        start.completeExceptionally(new IllegalStateException("no leader"));
        assertThat(begun).isEmpty();

        start = CompletableFuture.completedFuture(0L);
        topic.follow(List.of(first));

        assertThat(begun).containsOnlyKeys(first);
    }
}
