package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterCalls.Letter;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Page;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Redriven;
import io.argosy.broker.leader.leases.Leases;
import io.argosy.broker.leader.leases.LiveTerm;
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

    private final DeadLetters deadLetters;
    private final LiveTerm term;

    /** The consumer group that owns the dead-letter queue. */
    private final String owner;

    private final RedriveOptions options;
    private final Consumer<Redriven> answer;
    private int left;
    private int moved;
    private String problem = "";

    public Redrive(DeadLetters deadLetters, String owner, RedriveOptions options, Consumer<Redriven> answer) {
        this.deadLetters = deadLetters;
        this.term = deadLetters.term;
        this.owner = owner;
        this.options = options;
        this.answer = answer;
    }

    /** Redrives the listed messages. Can be called on any thread. */
    public void start(List<Letter> letters) {
        Optional<TopicView> topic = deadLetters.leases.topics().topic(ResourceNames.DEAD_LETTER_PREFIX + owner);
        if (topic.isEmpty() || letters.isEmpty()) {
            answer.accept(new Redriven(true, 0, ""));
        } else {
            term.executeAsLeader(() -> enter(topic.get(), letters), this::notLeader);
        }
    }

    /** Finds up to {@code max} messages that match the filter, and redrives them. Can be called on any thread. */
    public void start(Filter filter, int max) {
        find(new LetterList(deadLetters, owner, filter), max, new ArrayList<>(), 0, 0);
    }

    private void find(LetterList list, int max, List<Letter> found, int queueId, long from) {
        list.look(queueId, from, page -> {
            found.addAll(page.letters());
            boolean atItsEnd = isAtItsEnd(page, queueId);
            if (!page.leading()) {
                notLeader();
            } else if (!page.problem().isEmpty()) {
                answer.accept(new Redriven(true, 0, page.problem()));
            } else if (found.size() >= max
                    || (atItsEnd && queueId + 1 >= page.ends().size())) {
                found.sort(BY_ORIGIN);
                start(List.copyOf(found.subList(0, Math.min(max, found.size()))));
            } else {
                find(list, max, found, atItsEnd ? queueId + 1 : queueId, atItsEnd ? 0 : page.next());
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

    private void enter(TopicView topic, List<Letter> letters) {
        String group = ResourceNames.REDRIVE_PREFIX + owner;
        term.mention(group);
        term.enter(group, topic, room -> entered(room, topic, letters), this::notLeader);
    }

    private void notLeader() {
        answer.accept(new Redriven(false, 0, ""));
    }

    private void entered(Room room, TopicView topic, List<Letter> letters) {
        left = letters.size();
        room.subscription.held.expire(deadLetters.leases.clock().millis());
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
        lanes.forEach(lane -> next(room, topic, lane));
        room.wake();
    }

    /** Moves the next message of a message group that has not been redriven yet. */
    private void next(Room room, TopicView topic, Deque<Letter> lane) {
        while (!lane.isEmpty()) {
            Letter letter = lane.removeFirst();
            Optional<Lease> lease = lease(room, topic, letter);
            if (lease.isPresent()) {
                deadLetters.add(new DeadLetters.Dead(
                        room,
                        new QueueRef(room.key.group(), topic.topicId(), letter.queueId()),
                        letter.offset(),
                        lease.get(),
                        "",
                        options.onlyThisGroup() ? DeadLetters.Way.BACK_TO_GROUP : DeadLetters.Way.BACK,
                        options.refusing(),
                        failure -> oneIsOver(room, topic, lane, failure)));
                return;
            }
            left--;
        }
        if (left == 0) {
            answer.accept(new Redriven(!room.closed(), moved, problem));
        }
    }

    private Optional<Lease> lease(Room room, TopicView topic, Letter letter) {
        Leases leases = deadLetters.leases;
        boolean exists = !room.closed()
                && letter.queueId() >= 0
                && letter.queueId() < topic.queueCount()
                && letter.offset() >= 0
                && letter.offset() < leases.queueMessages().maxOffset(topic.topicId(), letter.queueId());
        long untilMillis = leases.clock().millis() + LEASE_MILLIS;
        return exists
                ? room.subscription.held.takeAway(letter.queueId(), letter.offset(), untilMillis, term.nextNonce())
                : Optional.empty();
    }

    private void oneIsOver(Room room, TopicView topic, Deque<Letter> lane, String failure) {
        left--;
        if (failure.isEmpty()) {
            moved++;
        } else if (!failure.equals(DeadLetters.ELSEWHERE)) {
            problem = failure;
            left -= lane.size();
            lane.clear();
        }
        next(room, topic, lane);
    }
}
