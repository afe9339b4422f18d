package io.argosy.broker.leader.topic;

import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import java.util.List;
import java.util.Optional;

/** The decision about a {@link TopicChange}. */
public sealed interface TopicPlan {

    /** The reason for a rejection. */
    enum Cause {
        INVALID,
        NOT_FOUND,
        /** The state of the cluster or of the topic does not allow the change. */
        PRECONDITION,
        /** A later attempt can succeed. */
        TEMPORARY
    }

    /** @param host the broker group whose copy conflicts with the change */
    record Rejected(Cause cause, String text, Optional<String> host) implements TopicPlan {}

    /**
     * The steps run in order. This broker group then creates, alters, restores or deletes its own copy.
     *
     * @param settings the settings that a creation or an alteration stores
     */
    record Accepted(List<Step> steps, TopicSettings settings, Optional<String> warning) implements TopicPlan {}

    /** The only step of a creation beside other copies, whose consumer groups must read the new one from its first message. */
    record InheritReaders(List<Subscriber> readers) implements Step {}

    /** A change of the partition map, of consumer groups or of other broker groups. */
    sealed interface Step {
        /** Returns what a dry run prints; empty if the step changes nothing that users know. */
        default Optional<String> description() {
            if (this instanceof MapCopies) {
                return Optional.of("one partition map numbers the queues of all hosts");
            }
            if (this instanceof AddPartitions) {
                return Optional.of("the partition map grows");
            }
            if (this instanceof RemoveMap) {
                return Optional.of("the partition map is removed in all broker groups");
            }
            return this instanceof ChangeCopy
                    ? Optional.of("all hosts get the same type and levels")
                    : Optional.empty();
        }
    }

    /** Turns the queues of all hosts into the partitions of a map, or finishes an earlier attempt. */
    record MapCopies(int laterPartitionCount, List<String> laterGroups) implements Step {}

    /** Permits more broker groups, and adds partitions up to the count, unless that is 0. */
    record AddPartitions(int count, List<String> groups, boolean followsPin) implements Step {}

    /** Adopts a map that a restore has undone, before a new queue can contradict it. */
    record RecoverMap() implements Step {}

    /** Turns the parts into independent copies. */
    record RemoveMap(boolean force) implements Step {}

    /** Passes the change to another host, with the type that it lacks, and with this queue count unless it is 0. */
    record ChangeCopy(String host, Optional<TopicType> newType, int queueCount) implements Step {}

    /** @param needsAllGroups whether the host passes the deletion of a part to its owner */
    record DeleteCopy(String host, boolean needsAllGroups) implements Step {}
}
