package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterCalls.Letter;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Page;
import io.argosy.broker.leader.leases.Leases;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.LetterProperties;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Lists the dead-letter messages that have not been redriven, one bounded page at a time. */
public final class LetterList {

    private static final int LETTERS_ENOUGH = 1000;
    private static final long BYTES_MAX = 4 << 20;

    private LetterList() {}

    /** Reads the page that starts at the offset. Thread-safe. */
    public static void look(Leases leases, String group, Filter filter, int queueId, long from, Consumer<Page> answer) {
        leases.term()
                .executeAsLeader(
                        () -> leases.workers().execute(() -> lookHere(leases, group, filter, queueId, from, answer)),
                        () -> answer.accept(Page.notLeading()));
    }

    private static void lookHere(
            Leases leases, String group, Filter filter, int queueId, long from, Consumer<Page> answer) {
        Optional<TopicView> topic = leases.topics().topic(ResourceNames.DEAD_LETTER_PREFIX + group);
        if (topic.isEmpty()) {
            answer.accept(new Page(true, List.of(), 0, List.of(), ""));
            return;
        }
        int topicId = topic.get().topicId();
        List<Long> ends = IntStream.range(0, topic.get().queueCount())
                .mapToObj(queue -> leases.queueMessages().maxOffset(topicId, queue))
                .toList();
        if (queueId < 0 || queueId >= ends.size()) {
            answer.accept(new Page(true, List.of(), from, ends, ""));
            return;
        }
        QueueProgress gone = leases.applied()
                .copyOf(new QueueRef(ResourceNames.REDRIVE_PREFIX + group, topicId, queueId))
                .orElseGet(QueueProgress::new);
        CompletableFuture<Void> unused = leases.scout()
                .look(
                        topicId,
                        queueId,
                        filter,
                        Math.max(from, gone.base()),
                        ends.get(queueId),
                        LETTERS_ENOUGH,
                        BYTES_MAX)
                .handle((sight, failure) -> {
                    answer.accept(
                            sight == null
                                    ? new Page(true, List.of(), from, ends, "they cannot be read now: " + failure)
                                    : new Page(
                                            true,
                                            letters(group, queueId, gone, sight.wanted()),
                                            sight.end(),
                                            ends,
                                            ""));
                    return null;
                });
    }

    private static List<Letter> letters(String group, int queueId, QueueProgress gone, List<StoredMessage> found) {
        List<Letter> letters = new ArrayList<>();
        for (StoredMessage stored : found) {
            if (!gone.isAcked(stored.offset())) {
                letters.add(letter(group, queueId, stored));
            }
        }
        return letters;
    }

    private static Letter letter(String group, int queueId, StoredMessage stored) {
        EditableMessage message;
        try {
            message = EditableMessage.parse(stored.bytes());
        } catch (IOException e) {
            // A redrive rejects this message later, and reports the parse error then.
            message = EditableMessage.empty();
        }
        return new Letter(
                queueId,
                stored.offset(),
                Redrive.destination(group, message),
                (int) number(message, LetterProperties.ORIGIN_QUEUE),
                number(message, LetterProperties.ORIGIN_OFFSET),
                message.messageGroup());
    }

    /** Returns a numeric property, or 0 if it is not a number. A producer can have set any value. */
    private static long number(EditableMessage message, String property) {
        String text = message.property(property, "0");
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
    }
}
