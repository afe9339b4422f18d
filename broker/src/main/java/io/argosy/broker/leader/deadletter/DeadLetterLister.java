package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterPage;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterRef;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Lists, page by page, the messages in a consumer group's dead-letter queue that have not been redriven (re-published
 * to their original topic).
 */
public record DeadLetterLister(DeadLetterMover deadLetters, String group, MessageFilter filter) {

    private static final int PAGE_SIZE = 1000;
    private static final long BYTES_MAX = 4 << 20;

    /** Reads one page of dead-letter messages from the given queue, starting at offset {@code from}. Thread-safe. */
    public void list(int queueId, long from, Consumer<DeadLetterPage> callback) {
        deadLetters.term.executeAsLeader(
                () -> deadLetters.leases.workers().execute(() -> readPage(queueId, from, callback)),
                () -> callback.accept(new DeadLetterPage(false, List.of(), 0, List.of(), "")));
    }

    private void readPage(int queueId, long from, Consumer<DeadLetterPage> callback) {
        LeaseContext leases = deadLetters.leases;
        Optional<TopicView> topic = leases.topics().topic(ResourceNames.DEAD_LETTER_PREFIX + group);
        if (topic.isEmpty()) {
            callback.accept(new DeadLetterPage(true, List.of(), 0, List.of(), ""));
            return;
        }
        int topicId = topic.get().topicId();
        List<Long> ends = IntStream.range(0, topic.get().queueCount())
                .mapToObj(queue -> leases.queueMessages().maxOffset(topicId, queue))
                .toList();
        if (queueId < 0 || queueId >= ends.size()) {
            callback.accept(new DeadLetterPage(true, List.of(), from, ends, ""));
            return;
        }
        QueueProgress gone = leases.groupTable()
                .copyProgress(new GroupQueueKey(ResourceNames.REDRIVE_PREFIX + group, topicId, queueId))
                .orElseGet(QueueProgress::new);
        long start = Math.max(from, gone.baseOffset());
        CompletableFuture<?> _ = leases.scanner()
                .scanWithDownloads(topicId, queueId, filter, start, ends.get(queueId), PAGE_SIZE, BYTES_MAX)
                .whenComplete((sight, failure) -> {
                    if (sight == null) {
                        callback.accept(new DeadLetterPage(
                                true,
                                List.of(),
                                from,
                                ends,
                                "they cannot be read now: " + FileNotCachedException.describe(failure)));
                        return;
                    }
                    List<DeadLetterRef> deadLetters = sight.matches().stream()
                            .filter(stored -> !gone.isAcked(stored.offset()))
                            .map(stored -> toDeadLetterRef(queueId, stored))
                            .toList();
                    callback.accept(new DeadLetterPage(true, deadLetters, sight.endOffset(), ends, ""));
                });
    }

    private DeadLetterRef toDeadLetterRef(int queueId, StoredMessage stored) {
        EditableMessage message;
        try {
            message = EditableMessage.parse(stored.bytes());
        } catch (IOException e) {
            // List the unparsable message without its properties. The parse error is reported when an operator tries to
            // re-publish (redrive) the message.
            message = EditableMessage.empty();
        }
        return new DeadLetterRef(
                queueId,
                stored.offset(),
                RedriveJob.destination(group, message),
                (int) numericProperty(message, DeadLetterProperties.ORIGIN_QUEUE),
                deadLetters.isImported(message)
                        ? DeadLetterProperties.IMPORTED_ORIGIN_OFFSET
                        : numericProperty(message, DeadLetterProperties.ORIGIN_OFFSET),
                message.messageGroup());
    }

    /** Returns 0 if the property is missing or not numeric. Untrusted, because a producer may have set it. */
    private static long numericProperty(EditableMessage message, String property) {
        String text = message.property(property, "0");
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
    }
}
