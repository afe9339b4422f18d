package io.argosy.broker.leader.deadletter;

import io.argosy.broker.state.filter.MessageFilter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * The operators' commands on a consumer group's dead-letter queue, served by the leader. Thread-safe; callbacks run on
 * any thread.
 */
public interface DeadLetterOperations {

    /**
     * A dead-letter message that has not been redriven yet, and its origin.
     *
     * @param originTopic the topic that a redrive writes to
     */
    record DeadLetterRef(
            int queueId, long offset, String originTopic, int originQueue, long originOffset, String messageGroup) {}

    /**
     * A page of the dead-letter messages in one queue.
     *
     * @param next the offset at which the next page starts
     * @param ends the end offset of each queue; empty if the group has no dead-letter topic
     * @param problem the reason why the messages could not be read; empty on success
     */
    record DeadLetterPage(boolean leading, List<DeadLetterRef> letters, long next, List<Long> ends, String problem) {}

    /** Reads the page of dead-letter messages that starts at the offset. */
    void listDeadLetters(String group, MessageFilter filter, int queueId, long from, Consumer<DeadLetterPage> answer);

    /**
     * The result of a redrive.
     *
     * @param moved the number of redriven messages; 0 if none was left
     * @param problem the reason why some messages were not redriven; empty on success
     */
    record RedriveResult(boolean leading, int moved, String problem) {}

    /**
     * Checks whether messages may be redriven to their origin topic, and returns the reason if not. Must be
     * thread-safe.
     */
    @FunctionalInterface
    interface RedriveGuard {

        /** Allows all topics. */
        RedriveGuard NONE = topic -> Optional.empty();

        Optional<String> problem(String originTopic);
    }

    /**
     * How dead-letter messages are redriven.
     *
     * @param onlyThisGroup whether all other consumer groups skip the messages
     * @param guard rejects topics that the operator may not publish to
     */
    record RedriveOptions(boolean onlyThisGroup, RedriveGuard guard) {}

    /**
     * Redrives these messages to their origin topics. Messages of one message group are moved sequentially, in list
     * order.
     */
    void redrive(String group, List<DeadLetterRef> letters, RedriveOptions options, Consumer<RedriveResult> answer);

    /** Redrives up to {@code max} messages that match the filter. */
    void redrive(String group, MessageFilter filter, int max, RedriveOptions options, Consumer<RedriveResult> answer);

    /** The outcome of an operator's request to dead-letter a message. */
    enum MoveStatus {
        DONE,
        NOT_LEADING,
        /** There is no such message, or the group never read the topic. */
        NOT_FOUND,
        REFUSED
    }

    /**
     * The result of dead-lettering one message, with its effect on the message group.
     *
     * @param problem the reason for a failure; empty on success
     * @param messageGroup the message group; empty if the message has none or the topic is unordered
     * @param clientId the client that received the message last; empty if it was never delivered
     * @param heldOffset the offset of another message that still blocks the message group
     * @param heldBy the client that last received the message at {@code heldOffset}
     */
    record MoveResult(
            MoveStatus outcome,
            String problem,
            String messageId,
            String messageGroup,
            String clientId,
            OptionalLong heldOffset,
            String heldBy) {

        static MoveResult failure(MoveStatus outcome, String problem) {
            return new MoveResult(outcome, problem, "", "", "", OptionalLong.empty(), "");
        }
    }

    /** Moves one message to the dead-letter queue, even while it is in flight. */
    void deadLetter(String group, String topic, int queueId, long offset, Consumer<MoveResult> answer);
}
