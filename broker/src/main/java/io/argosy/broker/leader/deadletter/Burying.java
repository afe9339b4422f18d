package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterCalls.Burial;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Buried;
import io.argosy.broker.leader.deadletter.DeadLetters.Way;
import io.argosy.broker.leader.leases.Leases;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.LiveTerm.Room;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Moves one message to its consumer group's dead-letter queue at an operator's request, even while it is in flight. */
public final class Burying {

    private static final String REASON = "moved by an operator";
    private static final long RESERVED_MILLIS = 60_000;

    /** Maximum number of tries. A try fails if the consumer changes the lease concurrently. */
    private static final int TRIES = 3;

    private final Leases leases;
    private final DeadLetters deadLetters;
    private final TopicView topic;
    private final QueueRef queue;
    private final long offset;
    private final Consumer<Buried> answer;

    private EditableMessage message = EditableMessage.empty();
    private int groupHash;
    private OptionalLong held = OptionalLong.empty();
    private String heldBy = "";
    private int tries;

    private Burying(DeadLetters deadLetters, TopicView topic, QueueRef queue, long offset, Consumer<Buried> answer) {
        this.deadLetters = deadLetters;
        this.leases = deadLetters.leases;
        this.topic = topic;
        this.queue = queue;
        this.offset = offset;
        this.answer = answer;
    }

    /** Starts the move. Thread-safe. */
    public static void begin(
            DeadLetters deadLetters,
            String group,
            String topicName,
            int queueId,
            long offset,
            Consumer<Buried> answer) {
        Optional<TopicView> topic = deadLetters.leases.topics().topic(topicName);
        if (topic.isEmpty() || queueId < 0 || queueId >= topic.get().queueCount()) {
            String problem = topic.map(known ->
                            "topic " + topicName + " has no queue " + queueId + ", it has " + known.queueCount())
                    .orElse("there is no topic " + topicName);
            answer.accept(Buried.not(Burial.NOT_FOUND, problem));
            return;
        }
        if (topicName.startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
            answer.accept(Buried.not(Burial.REFUSED, "messages in " + topicName + " are already dead-letter messages"));
            return;
        }
        QueueRef queue = new QueueRef(group, topic.get().topicId(), queueId);
        Burying burying = new Burying(deadLetters, topic.get(), queue, offset, answer);
        deadLetters.term.executeAsLeader(burying::look, burying::notLeader);
    }

    private void fail(Burial outcome, String problem) {
        answer.accept(Buried.not(outcome, problem));
    }

    private void notLeader() {
        fail(Burial.NOT_LEADING, "");
    }

    private void look() {
        boolean reads = deadLetters.term.knows(new LiveTerm.Key(queue.group(), queue.topicId()))
                || !leases.applied().copyOf(queue.group(), queue.topicId()).isEmpty();
        if (reads) {
            leases.workers().execute(this::read);
        } else {
            fail(Burial.NOT_FOUND, "consumer group " + queue.group() + " never read topic " + topic.name());
        }
    }

    private void read() {
        CompletableFuture<?> unused = leases.queueMessages()
                .read(queue.topicId(), queue.queueId(), offset, 1, 1)
                .whenCompleteAsync(this::found, leases.workers());
    }

    private void found(@Nullable List<StoredMessage> messages, @Nullable Throwable failure) {
        if (messages == null) {
            fail(Burial.REFUSED, "the message cannot be read now: " + failure);
            return;
        }
        if (messages.isEmpty() || messages.get(0).offset() != offset) {
            fail(
                    Burial.NOT_FOUND,
                    "queue " + queue.queueId() + " of topic " + topic.name() + " has no message at offset " + offset
                            + ": its offsets range from "
                            + leases.queueMessages().minOffset(queue.topicId(), queue.queueId()) + " to "
                            + (leases.queueMessages().maxOffset(queue.topicId(), queue.queueId()) - 1));
            return;
        }
        try {
            message = EditableMessage.parse(messages.get(0).bytes());
        } catch (IOException e) {
            fail(Burial.REFUSED, "the message cannot be read: " + e.getMessage());
            return;
        }
        if (topic.isFifo()) {
            leases.queueMessages().groups(queue.topicId(), queue.queueId(), offset, 1, (at, hash) -> groupHash = hash);
        }
        deadLetters.term.executeAsLeader(
                () -> deadLetters.term.enter(queue.group(), topic, this::move, this::notLeader), this::notLeader);
    }

    private void move(Room room) {
        long now = leases.clock().millis();
        room.subscription.held.expire(now);
        held = groupHash == 0
                ? OptionalLong.empty()
                : room.subscription.held.heldBeside(queue.queueId(), offset, groupHash);
        heldBy = held.isEmpty()
                ? ""
                : room.subscription
                        .held
                        .progress(queue.queueId())
                        .flatMap(progress -> progress.lease(held.getAsLong()))
                        .map(lease -> ClientKey.clientId(lease.clientId()))
                        .orElse("");
        Optional<Lease> lease = room.subscription.held.takeAway(
                queue.queueId(), offset, now + RESERVED_MILLIS, deadLetters.term.nextNonce());
        if (lease.isEmpty()) {
            fail(Burial.REFUSED, "consumer group " + queue.group() + " has already finished with this message");
            return;
        }
        tries++;
        Consumer<String> done =
                problem -> over(room, ClientKey.clientId(lease.get().clientId()), problem);
        deadLetters.add(new DeadLetters.Dead(room, queue, offset, lease.get(), REASON, Way.BY_OPERATOR, done));
        room.wake();
    }

    private void over(Room room, String clientId, String problem) {
        if (room.closed()) {
            notLeader();
        } else if (problem.equals(DeadLetters.ELSEWHERE) && tries < TRIES) {
            move(room);
        } else if (!problem.isEmpty()) {
            fail(Burial.REFUSED, "the message was not moved: " + problem);
        } else {
            String messageGroup = topic.isFifo() ? message.messageGroup() : "";
            answer.accept(new Buried(Burial.DONE, "", message.id(), messageGroup, clientId, held, heldBy));
        }
    }
}
