package io.argosy.broker.leader.deadletter;

import io.argosy.broker.state.filter.MessageFilter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * The operator commands for a consumer group's dead-letter queue, served by the leader. They list its messages, move a
 * message into it, and redrive messages (re-publish them to their original topic). Thread-safe; callbacks run on any
 * thread.
 */
public interface DeadLetterOperations {

    /**
     * The position of a message in a dead-letter queue, and the position that the message originally had.
     *
     * @param originTopic the topic to which a redrive would re-publish the message
     */
    record DeadLetterRef(
            int queueId, long offset, String originTopic, int originQueue, long originOffset, String messageGroup) {}

    /**
     * A page of the dead-letter messages in one queue.
     *
     * @param nextOffset the offset at which the next page starts
     * @param endOffsets the end offset of each queue; empty if the consumer group has no dead-letter topic
     * @param problem the reason why the messages could not be read; empty on success
     */
    record DeadLetterPage(
            boolean servedByLeader,
            List<DeadLetterRef> deadLetters,
            long nextOffset,
            List<Long> endOffsets,
            String problem) {}

    /** Reads one page of a consumer group's dead-letter messages, starting at offset {@code from}. */
    void listDeadLetters(String group, MessageFilter filter, int queueId, long from, Consumer<DeadLetterPage> callback);

    /**
     * The result of a redrive, which re-publishes dead-letter messages to their original topics.
     *
     * @param movedCount the number of re-published messages; 0 if none was left
     * @param problem the reason why some messages were not re-published; empty on success
     */
    record RedriveResult(boolean servedByLeader, int movedCount, String problem) {}

    /**
     * Checks whether dead-letter messages may be re-published (redriven) to their original topic, and returns the
     * reason if not. Must be thread-safe.
     */
    @FunctionalInterface
    interface RedriveGuard {

        /** A guard that allows dead-letter messages to be re-published to any topic. */
        RedriveGuard NONE = (topic, isForOneGroup) -> Optional.empty();

        /** @param isForOneGroup whether only the consumer group that dead-lettered the message would receive it */
        Optional<String> problem(String originTopic, boolean isForOneGroup);
    }

    /**
     * The options for re-publishing (redriving) dead-letter messages to their original topics.
     *
     * @param onlyThisGroup whether only the consumer group that dead-lettered the messages receives them again; other
     *     groups then skip them
     * @param guard rejects topics that the operator may not publish to
     */
    record RedriveOptions(boolean onlyThisGroup, RedriveGuard guard) {}

    /** Redrives messages to their original topics; within an origin queue, one at a time and in list order. */
    void redrive(
            String group, List<DeadLetterRef> deadLetters, RedriveOptions options, Consumer<RedriveResult> callback);

    /** Re-publishes up to {@code max} dead-letter messages that match the filter to their original topics. */
    void redrive(String group, MessageFilter filter, int max, RedriveOptions options, Consumer<RedriveResult> callback);

    /** The outcome of an operator's request to dead-letter a message. */
    enum MoveStatus {
        DONE,
        NOT_LEADING,
        /** There is no such message, or the consumer group has never read the topic. */
        NOT_FOUND,
        REFUSED
    }

    /**
     * The result of an operator's request to move one message to the dead-letter queue. For a FIFO topic, it also tells
     * whether another message still blocks delivery for the same message group (ordering key).
     *
     * @param problem the reason for a failure; empty on success
     * @param messageGroup the moved message's message group; empty if it has none or the topic is not FIFO
     * @param clientId the client that received the message last; empty if it was never delivered
     * @param blockingFifoMessageOffset the offset of another unacknowledged message that still blocks the message group
     * @param clientHoldingBlockingMessage the client that last received the message at {@code blockingFifoMessageOffset}
     */
    record MoveResult(
            MoveStatus outcome,
            String problem,
            String messageId,
            String messageGroup,
            String clientId,
            OptionalLong blockingFifoMessageOffset,
            String clientHoldingBlockingMessage) {

        static MoveResult failure(MoveStatus outcome, String problem) {
            return new MoveResult(outcome, problem, "", "", "", OptionalLong.empty(), "");
        }
    }

    /** Moves one message to the consumer group's dead-letter queue, even if a consumer is currently processing it. */
    void deadLetter(String group, String topic, int queueId, long offset, Consumer<MoveResult> callback);
}
