package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.topic.TopicView;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Deletes messages by raising the start offsets of their queues. Callable from any thread. */
public record TopicTruncator(CommandProposer proposer, InstantSource clock) {

    /**
     * Deletes the messages below the offsets at once, without dead-lettering. An offset is limited to its queue's end. The
     * caller must have checked {@link Feature#HISTORY_FILES}. After a failure, some queues may be truncated.
     */
    public void truncate(TopicView topic, Map<Integer, Long> offsetsByQueue, Consumer<Outcome<Object>> listener) {
        deleteBefore(
                new TreeMap<>(offsetsByQueue)
                        .entrySet().stream()
                                .map(queue ->
                                        new DeleteBefore.StartOffset(topic.topicId(), queue.getKey(), queue.getValue()))
                                .toList(),
                listener);
    }

    /** Proposes one command at a time, so that sends are applied in between. */
    private void deleteBefore(List<DeleteBefore.StartOffset> offsets, Consumer<Outcome<Object>> listener) {
        int count = Math.min(offsets.size(), DeleteBefore.OFFSETS_MAX);
        proposer.propose(
                new DeleteBefore(clock.millis(), offsets.subList(0, count), DeleteBefore.Cause.TRUNCATION), outcome -> {
                    if (outcome.isDone() && count < offsets.size()) {
                        deleteBefore(offsets.subList(count, offsets.size()), listener);
                    } else {
                        listener.accept(outcome);
                    }
                });
    }
}
