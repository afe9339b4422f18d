package io.argosy.broker.log.search;

import io.argosy.broker.log.search.MessageEventCollector.GroupPosition;
import io.argosy.broker.log.search.MessageHistory.DeliveryState;
import io.argosy.broker.log.search.MessageHistory.Event;
import io.argosy.broker.log.search.MessageHistory.EventType;
import io.argosy.broker.log.search.MessageHistory.GroupStatus;
import io.argosy.broker.log.search.MessageHistory.QueuePosition;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;

/** Builds the history of one message: its events in the log, and its current state in each consumer group. */
public record MessageHistoryExplainer(
        MessageSearch messages,
        ConsumerGroupTable progress,
        BiFunction<String, String, Set<MessageFilter>> filtersOf,
        BiPredicate<String, Integer> isLastAttempt,
        InstantSource clock) {

    public MessageHistory history(MessageHistory.Query query) {
        MessageEventCollector story = new MessageEventCollector(messages);
        try {
            story.collect(query);
        } catch (FileNotCachedException e) {
            throw e; // The caller repeats the search after the download.
        } catch (CorruptEntryException e) {
            throw new NotCommittedException(String.valueOf(e.getMessage())); // The caller tries another replica.
        }
        String group = query.group();
        List<Event> events = story.events().stream()
                .filter(event -> group.isEmpty()
                        || event.group().isEmpty()
                        || event.group().equals(group))
                .filter(event -> event.group().isEmpty() || story.isVisibleToGroup(event.group(), event.position()))
                .toList();
        List<GroupStatus> statuses = new ArrayList<>();
        for (QueuePosition position : story.positions()) {
            Set<String> groups = new HashSet<>();
            progress.firstUnreadOffsets(position.topicId()).stream()
                    .map(FirstUnreadOffset::group)
                    .filter(name ->
                            !name.startsWith(ResourceNames.REDRIVE_PREFIX) && (group.isEmpty() || name.equals(group)))
                    .filter(name -> story.isVisibleToGroup(name, position))
                    .forEach(groups::add);
            groups.forEach(name -> statuses.add(
                    groupStatus(name, position, events, story.message().orElseThrow())));
        }
        statuses.sort(Comparator.comparing(GroupStatus::group)
                .thenComparingInt(fate -> fate.position().topicId())
                .thenComparingLong(fate -> fate.position().offset()));
        return new MessageHistory(
                story.message(),
                markLastDeliveryAttempts(events, statuses),
                statuses,
                story.isComplete(),
                story.readBytes(),
                story.hasSkippedOffloaded());
    }

    /**
     * Marks each failed delivery that was the message's last attempt in its consumer group. The log does not
     * distinguish a last attempt from other failures. A failure counts as the last if the message then moved, or is
     * about to move, to the dead-letter queue.
     */
    private static List<Event> markLastDeliveryAttempts(List<Event> events, List<GroupStatus> statuses) {
        Set<GroupPosition> givenUp = new HashSet<>();
        statuses.stream()
                .filter(GroupStatus::lastAttempt)
                .forEach(fate -> givenUp.add(new GroupPosition(fate.group(), fate.position())));
        List<Event> told = new ArrayList<>(events);
        for (int i = told.size() - 1; i >= 0; i--) {
            Event event = told.get(i);
            GroupPosition reader = new GroupPosition(event.group(), event.position());
            if (event.type() == EventType.DEAD_LETTER) {
                givenUp.add(reader);
            } else if (givenUp.remove(reader) && event.type() == EventType.RETURNED) {
                told.set(i, event.asLastAttempt());
            }
        }
        return told;
    }

    private GroupStatus groupStatus(String group, QueuePosition position, List<Event> events, ByteBuffer message) {
        Optional<QueueProgress> known =
                progress.copyProgress(new GroupQueueKey(group, position.topicId(), position.queueId()));
        // Ignore the message's lease (its in-flight record) if the message never reached a consumer.
        Optional<Lease> lease =
                known.flatMap(queue -> queue.lease(position.offset())).filter(Lease::wasDelivered);
        List<String> unwanted = filtersThatExcludeMessage(group, position, message);
        // Pull and remoting consumers receive expired messages too.
        boolean expired = isExpired(position)
                && known.map(queue -> !queue.usesCommittedOffset())
                        .orElseGet(
                                () -> progress.topicIdsWithPerMessageAcks(group).contains(position.topicId()));
        if (lease.isPresent() && !lease.get().isSkipped()) {
            Lease last = lease.get();
            boolean works = last.isInFlight(clock.millis());
            // A message in a dead-letter queue stays there when it fails, so it has no last attempt.
            boolean givenUp = !works
                    && !last.isStaleAfterSeek()
                    && isLastAttempt.test(group, last.attempt())
                    && !ResourceNames.isDlqTopic(messages.sources().topics().nameOf(position.topicId()));
            return new GroupStatus(
                    group,
                    position,
                    works
                            ? DeliveryState.IN_WORK
                            : expired && !givenUp ? DeliveryState.EXPIRED_PENDING : DeliveryState.COMES_AGAIN,
                    last.attempt(),
                    ClientKey.clientId(last.clientId()),
                    givenUp ? 0 : last.visibleAtMillis(),
                    List.of(),
                    givenUp);
        }
        if (known.filter(queue -> isFinished(queue, position.offset())).isEmpty()) {
            DeliveryState waiting = expired ? DeliveryState.EXPIRED_PENDING : DeliveryState.UNREAD;
            return basicStatus(group, position, unwanted.isEmpty() ? waiting : DeliveryState.UNWANTED, unwanted);
        }
        List<EventType> steps = events.stream()
                .filter(event -> event.group().equals(group) && event.position().equals(position))
                .map(Event::type)
                .toList();
        // An offset reset invalidates everything that the consumer group did with the message before.
        steps = steps.subList(steps.lastIndexOf(EventType.WENT_BACK) + 1, steps.size());
        DeliveryState state = DeliveryState.DONE;
        if (steps.contains(EventType.DEAD_LETTER)) {
            state = DeliveryState.DEAD_LETTER;
        } else if (steps.contains(EventType.EXPIRED)) {
            state = DeliveryState.EXPIRED;
        } else if (!steps.contains(EventType.ACKNOWLEDGED) && !unwanted.isEmpty()) {
            state = DeliveryState.UNWANTED;
        } else if (steps.contains(EventType.PASSED_OVER) && !steps.contains(EventType.ACKNOWLEDGED)) {
            state = DeliveryState.PASSED_OVER;
        }
        return basicStatus(group, position, state, state == DeliveryState.UNWANTED ? unwanted : List.of());
    }

    private boolean isExpired(QueuePosition position) {
        return messages.sources().queues().locate(position.topicId(), position.queueId(), position.offset(), 1).stream()
                .anyMatch(
                        range -> range.baseOffset() == position.offset() && range.deadlineMillis(0) <= clock.millis());
    }

    private static GroupStatus basicStatus(
            String group, QueuePosition position, DeliveryState state, List<String> filters) {
        return new GroupStatus(group, position, state, 0, "", 0, filters, false);
    }

    /** Returns whether the message was acknowledged or skipped, or a pull consumer has committed past it. */
    private static boolean isFinished(QueueProgress queue, long offset) {
        return queue.isAcked(offset)
                || queue.lease(offset).filter(Lease::isSkipped).isPresent()
                || (queue.usesCommittedOffset() && queue.pullOffset().orElse(0) > offset);
    }

    /** Returns the consumer group's filters if none matches the message; empty if one does or they are unknown. */
    private List<String> filtersThatExcludeMessage(String group, QueuePosition position, ByteBuffer message) {
        Set<MessageFilter> filters =
                new HashSet<>(filtersOf.apply(group, messages.sources().topics().nameOf(position.topicId())));
        progress.retainedFilters(group, position.topicId())
                .forEach(kept -> MessageFilter.ofRetained(kept).ifPresent(filters::add));
        ProtoMessageValidator scan = new ProtoMessageValidator();
        if (!scan.scan(message) || filters.stream().anyMatch(filter -> filter.matches(scan))) {
            return List.of();
        }
        return filters.stream().map(MessageFilter::expression).sorted().toList();
    }
}
