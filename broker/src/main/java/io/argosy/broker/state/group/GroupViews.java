package io.argosy.broker.state.group;

import io.argosy.broker.state.command.GroupSettings;
import io.argosy.broker.state.command.KeptFilter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Consumer groups as applied on this replica, for operators; readable from any thread. */
public interface GroupViews {

    /** Names of all groups, sorted. */
    List<String> groups();

    Optional<GroupView> group(String name);

    /** What the group has of its own; nothing if there is none. */
    GroupSettings settings(String name);

    /**
     * @param createdMillis entry time of the first use
     * @param queues queues in which the group has progress, by topic and queue
     * @param inFlightByClient the number of messages that each client holds; the empty id stands for messages that wait
     *     for their next attempt
     */
    record GroupView(
            String name, int groupId, long createdMillis, List<QueueView> queues, Map<String, Long> inFlightByClient) {
        public GroupView {
            queues = List.copyOf(queues);
            inFlightByClient = Map.copyOf(inFlightByClient);
        }

        public Set<String> clientIds() {
            return inFlightByClient.keySet();
        }
    }

    /**
     * @param base everything below is acknowledged or was deleted, the base itself is not acknowledged: the offset that
     *     blocks, if anything is acknowledged above it
     * @param ackedAbove acknowledged offsets above the base
     * @param inFlight handed out at least once and not acknowledged
     * @param lag messages in the queue that the group has not acknowledged and can still read
     * @param pullOffset committed by a consumer that pulls
     * @param deletedUnread messages that were deleted before the group had read them: those that it has not passed yet,
     *     and those that it passed since this replica started
     * @param end offset of the next message of the queue
     */
    record QueueView(
            int topicId,
            int queueId,
            long base,
            long ackedAbove,
            long inFlight,
            long lag,
            OptionalLong pullOffset,
            long deletedUnread,
            long end) {}

    /** What consumers of the group want of the topic, or wanted when they were there, sorted by expression. */
    List<KeptFilter> keptFilters(String name, int topicId);

    /** Messages that the group got twice or more and has not acknowledged, at most so many of each queue. */
    List<Failing> failing(String name, int maxOfQueue);

    /** @param untilMillis when the last attempt is over, or the next one may begin */
    record Failing(int topicId, int queueId, long offset, int attempts, long untilMillis) {}

    /**
     * For each group and queue of the topic, the first message that the group has not read, deleted or not, even if
     * there is none yet.
     */
    List<Unread> unread(int topicId);

    /** @param offset everything below is acknowledged, or committed by a consumer that pulls */
    record Unread(String group, int queueId, long offset) {}
}
