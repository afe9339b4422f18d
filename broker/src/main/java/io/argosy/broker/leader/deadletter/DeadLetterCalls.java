package io.argosy.broker.leader.deadletter;

import io.argosy.broker.state.filter.Filter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * What operators do with the dead letters of a consumer group, at the leader. Any thread; answers come on any thread.
 */
public interface DeadLetterCalls {

    /**
     * One that has not gone back yet, and where it came from.
     *
     * @param originTopic the topic that a redrive writes to
     */
    record Letter(
            int queueId, long offset, String originTopic, int originQueue, long originOffset, String messageGroup) {}

    /**
     * Some letters of one queue.
     *
     * @param next where to go on
     * @param ends of all queues; empty if the group never had a letter
     * @param problem why none could be read; empty if they could
     */
    record Page(boolean leading, List<Letter> letters, long next, List<Long> ends, String problem) {
        static Page notLeading() {
            return new Page(false, List.of(), 0, List.of(), "");
        }
    }

    void listLetters(String group, Filter filter, int queueId, long from, Consumer<Page> answer);

    /**
     * How far a redrive came.
     *
     * @param moved 0 if none is left
     * @param problem why some could not go; empty if all could
     */
    record Redriven(boolean leading, int moved, String problem) {
        static Redriven notLeading() {
            return new Redriven(false, 0, "");
        }
    }

    /** Why a letter may not go back to the topic that it came from; empty if it may. Any thread. */
    @FunctionalInterface
    interface Refusing {

        /** To all topics. */
        Refusing NONE = topic -> Optional.empty();

        Optional<String> problem(String originTopic);
    }

    /**
     * How dead-letter messages are redriven.
     *
     * @param onlyThisGroup whether all other consumer groups skip the messages
     * @param refusing rejects topics that the operator may not publish to
     */
    record RedriveOptions(boolean onlyThisGroup, Refusing refusing) {

        /** To all consumer groups, in any topic. */
        static final RedriveOptions DEFAULT = new RedriveOptions(false, Refusing.NONE);
    }

    /** Sends these back to where they came from; those of one message group one after the other, in this order. */
    void redrive(String group, List<Letter> letters, RedriveOptions options, Consumer<Redriven> answer);

    /** Sends some that the filter wants, at most so many. */
    void redrive(String group, Filter filter, int max, RedriveOptions options, Consumer<Redriven> answer);

    /** As an operator that may write to all topics. */
    default void redrive(String group, List<Letter> letters, Consumer<Redriven> answer) {
        redrive(group, letters, RedriveOptions.DEFAULT, answer);
    }

    /** As an operator that may write to all topics. */
    default void redrive(String group, Filter filter, int max, Consumer<Redriven> answer) {
        redrive(group, filter, max, RedriveOptions.DEFAULT, answer);
    }

    /** What became of a message that was to go to the dead letters. */
    enum Burial {
        DONE,
        NOT_LEADING,
        /** There is no such message, or the group never read the topic. */
        NOT_FOUND,
        REFUSED
    }

    /**
     * The outcome, and what it means for the message group.
     *
     * @param problem empty if it is done
     * @param messageGroup empty if it has none, or where messages do not come in order
     * @param clientId the client that got the message last; empty if none did
     * @param heldOffset of another message of its group, for which the rest of the group waits
     * @param heldBy the client that got that one last
     */
    record Buried(
            Burial outcome,
            String problem,
            String messageId,
            String messageGroup,
            String clientId,
            OptionalLong heldOffset,
            String heldBy) {

        static Buried not(Burial outcome, String problem) {
            return new Buried(outcome, problem, "", "", "", OptionalLong.empty(), "");
        }
    }

    /** Moves one message to the dead letters, even if a consumer has it. */
    void bury(String group, String topic, int queueId, long offset, Consumer<Buried> answer);
}
