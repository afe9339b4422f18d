package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterCalls.Letter;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Page;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Redriven;
import io.argosy.broker.leader.leases.Leases;
import io.argosy.broker.leader.leases.LiveTerm.Room;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.LetterProperties;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Redrives dead-letter messages to their origin topics. An internal consumer group records which are done: one log
 * entry appends the message to its origin and acknowledges it in the dead-letter queue, so each is moved exactly once,
 * even if the redrive is interrupted. Runs on the event loop.
 *
 * <p>Messages of one message group are moved sequentially. If one fails, the rest of its message group stays in the
 * dead-letter queue.
 */
public final class Redrive {

    private static final long LEASE_MILLIS = 60_000;

    private static final Comparator<Letter> BY_ORIGIN = Comparator.comparing(Letter::originTopic)
            .thenComparing(Letter::originQueue)
            .thenComparing(Letter::originOffset);

    private final Leases leases;
    private final DeadLetters deadLetters;
    private final TopicView topic;
    private final String group;
    private final List<Letter> letters;
    private final RedriveOptions options;
    private final Consumer<Redriven> answer;

    private Optional<Room> room = Optional.empty();
    private int left;
    private int moved;
    private String problem = "";

    private Redrive(
            DeadLetters deadLetters,
            TopicView topic,
            String group,
            List<Letter> letters,
            RedriveOptions options,
            Consumer<Redriven> answer) {
        this.options = options;
        this.deadLetters = deadLetters;
        this.leases = deadLetters.leases();
        this.topic = topic;
        this.group = group;
        this.letters = letters;
        this.left = letters.size();
        this.answer = answer;
    }

    /** Redrives the listed messages. Thread-safe. */
    public static void begin(
            DeadLetters deadLetters,
            String group,
            List<Letter> letters,
            RedriveOptions options,
            Consumer<Redriven> answer) {
        Leases leases = deadLetters.leases();
        Optional<TopicView> topic = leases.topics().topic(ResourceNames.DEAD_LETTER_PREFIX + group);
        if (topic.isEmpty() || letters.isEmpty()) {
            answer.accept(new Redriven(true, 0, ""));
            return;
        }
        Redrive redrive =
                new Redrive(deadLetters, topic.get(), ResourceNames.REDRIVE_PREFIX + group, letters, options, answer);
        leases.term().executeAsLeader(redrive::enter, redrive::notLeader);
    }

    /** Finds up to {@code max} messages that match the filter, and redrives them. Thread-safe. */
    public static void begin(
            DeadLetters deadLetters,
            String group,
            Filter filter,
            int max,
            RedriveOptions options,
            Consumer<Redriven> answer) {
        find(deadLetters, group, filter, max, options, new ArrayList<>(), 0, 0, answer);
    }

    private static void find(
            DeadLetters deadLetters,
            String group,
            Filter filter,
            int max,
            RedriveOptions options,
            List<Letter> found,
            int queueId,
            long from,
            Consumer<Redriven> answer) {
        LetterList.look(deadLetters.leases(), group, filter, queueId, from, page -> {
            found.addAll(page.letters());
            boolean atItsEnd = isAtItsEnd(page, queueId);
            if (!page.leading()) {
                answer.accept(Redriven.notLeading());
            } else if (!page.problem().isEmpty()) {
                answer.accept(new Redriven(true, 0, page.problem()));
            } else if (found.size() >= max
                    || (atItsEnd && queueId + 1 >= page.ends().size())) {
                found.sort(BY_ORIGIN);
                begin(deadLetters, group, List.copyOf(found.subList(0, Math.min(max, found.size()))), options, answer);
            } else {
                find(
                        deadLetters,
                        group,
                        filter,
                        max,
                        options,
                        found,
                        atItsEnd ? queueId + 1 : queueId,
                        atItsEnd ? 0 : page.next(),
                        answer);
            }
        });
    }

    /**
     * Returns the topic that a redrive writes to, or an empty string if this is not a dead-letter message. It is the
     * topic that the broker read the message from, never one that a client has named.
     *
     * @param group the consumer group that owns the dead-letter queue
     */
    static String destination(String group, EditableMessage letter) {
        String retries = ResourceNames.RETRY_PREFIX + group;
        return retries.equals(letter.property(LetterProperties.RETRY_TOPIC, ""))
                ? retries
                : letter.property(LetterProperties.ORIGIN_TOPIC, "");
    }

    private static boolean isAtItsEnd(Page page, int queueId) {
        return queueId >= page.ends().size() || page.next() >= page.ends().get(queueId);
    }

    private void enter() {
        leases.term().mention(group);
        leases.term().enter(group, topic, this::entered, this::notLeader);
    }

    private void notLeader() {
        answer.accept(Redriven.notLeading());
    }

    private void entered(Room opened) {
        room = Optional.of(opened);
        opened.subscription.held.expire(leases.clock().millis());
        Map<String, Deque<Letter>> byGroup = new HashMap<>();
        Collection<Deque<Letter>> lanes = new ArrayList<>();
        for (Letter letter : letters) {
            Deque<Letter> lane = letter.messageGroup().isEmpty()
                    ? new ArrayDeque<>()
                    : byGroup.computeIfAbsent(letter.messageGroup(), first -> new ArrayDeque<>());
            if (lane.isEmpty()) {
                lanes.add(lane);
            }
            lane.addLast(letter);
        }
        lanes.forEach(this::next);
        opened.wake();
    }

    /** Moves the next message of a message group that has not been redriven yet. */
    private void next(Deque<Letter> lane) {
        while (!lane.isEmpty()) {
            Letter letter = lane.removeFirst();
            Optional<Lease> lease = lease(letter);
            if (lease.isPresent()) {
                deadLetters.add(new DeadLetters.Dead(
                        room.orElseThrow(),
                        new QueueRef(group, topic.topicId(), letter.queueId()),
                        letter.offset(),
                        lease.get(),
                        "",
                        options.onlyThisGroup() ? DeadLetters.Way.BACK_TO_GROUP : DeadLetters.Way.BACK,
                        options.refusing(),
                        failure -> oneIsOver(lane, failure)));
                return;
            }
            left--;
        }
        if (left == 0) {
            answer.accept(new Redriven(!room.orElseThrow().closed(), moved, problem));
        }
    }

    private Optional<Lease> lease(Letter letter) {
        Room opened = room.orElseThrow();
        boolean exists = !opened.closed()
                && letter.queueId() >= 0
                && letter.queueId() < topic.queueCount()
                && letter.offset() >= 0
                && letter.offset() < leases.queueMessages().maxOffset(topic.topicId(), letter.queueId());
        return exists
                ? opened.subscription.held.takeAway(
                        letter.queueId(),
                        letter.offset(),
                        leases.clock().millis() + LEASE_MILLIS,
                        leases.term().nextNonce())
                : Optional.empty();
    }

    private void oneIsOver(Deque<Letter> lane, String failure) {
        left--;
        if (failure.isEmpty()) {
            moved++;
        } else if (!failure.equals(DeadLetters.ELSEWHERE)) {
            problem = failure;
            left -= lane.size();
            lane.clear();
        }
        next(lane);
    }
}
