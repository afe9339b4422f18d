package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterCalls.Burial;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Buried;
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
        this.leases = deadLetters.leases();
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
        Leases leases = deadLetters.leases();
        Optional<TopicView> topic = leases.topics().topic(topicName);
        if (topic.isEmpty() || queueId < 0 || queueId >= topic.get().queueCount()) {
            answer.accept(Buried.not(
                    Burial.NOT_FOUND,
                    topic.isEmpty()
                            ? "there is no topic " + topicName
                            : "topic " + topicName + " has no queue " + queueId + ", it has "
                                    + topic.get().queueCount()));
            return;
        }
        if (topicName.startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
            answer.accept(Buried.not(Burial.REFUSED, "messages in " + topicName + " are already dead-letter messages"));
            return;
        }
        QueueRef queue = new QueueRef(group, topic.get().topicId(), queueId);
        Burying burying = new Burying(deadLetters, topic.get(), queue, offset, answer);
        leases.term().executeAsLeader(burying::look, burying::notLeader);
    }

    private void notLeader() {
        answer.accept(Buried.not(Burial.NOT_LEADING, ""));
    }

    private void look() {
        boolean reads = leases.term().knows(new LiveTerm.Key(queue.group(), queue.topicId()))
                || !leases.applied().copyOf(queue.group(), queue.topicId()).isEmpty();
        if (reads) {
            leases.workers().execute(this::read);
        } else {
            answer.accept(Buried.not(
                    Burial.NOT_FOUND, "consumer group " + queue.group() + " never read topic " + topic.name()));
        }
    }

    private void read() {
        CompletableFuture<Void> unused = leases.queueMessages()
                .read(queue.topicId(), queue.queueId(), offset, 1, 1)
                .handleAsync(
                        (messages, failure) -> {
                            found(messages, failure);
                            return null;
                        },
                        leases.workers());
    }

    private void found(@Nullable List<StoredMessage> messages, @Nullable Throwable failure) {
        if (messages == null) {
            answer.accept(Buried.not(Burial.REFUSED, "the message cannot be read now: " + failure));
            return;
        }
        if (messages.isEmpty() || messages.get(0).offset() != offset) {
            answer.accept(Buried.not(
                    Burial.NOT_FOUND,
                    "queue " + queue.queueId() + " of topic " + topic.name() + " has no message at offset " + offset
                            + ": its offsets range from "
                            + leases.queueMessages().minOffset(queue.topicId(), queue.queueId()) + " to "
                            + (leases.queueMessages().maxOffset(queue.topicId(), queue.queueId()) - 1)));
            return;
        }
        try {
            message = EditableMessage.parse(messages.get(0).bytes());
        } catch (IOException e) {
            answer.accept(Buried.not(Burial.REFUSED, "the message cannot be read: " + e.getMessage()));
            return;
        }
        if (topic.isFifo()) {
            leases.queueMessages().groups(queue.topicId(), queue.queueId(), offset, 1, (at, hash) -> groupHash = hash);
        }
        leases.term()
                .executeAsLeader(
                        () -> leases.term().enter(queue.group(), topic, this::move, this::notLeader), this::notLeader);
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
                queue.queueId(), offset, now + RESERVED_MILLIS, leases.term().nextNonce());
        if (lease.isEmpty()) {
            answer.accept(Buried.not(
                    Burial.REFUSED, "consumer group " + queue.group() + " has already finished with this message"));
            return;
        }
        tries++;
        deadLetters.add(new DeadLetters.Dead(
                room,
                queue,
                offset,
                lease.get(),
                REASON,
                DeadLetters.Way.BY_OPERATOR,
                problem -> over(room, ClientKey.clientId(lease.get().clientId()), problem)));
        room.wake();
    }

    private void over(Room room, String clientId, String problem) {
        if (room.closed()) {
            notLeader();
        } else if (problem.equals(DeadLetters.ELSEWHERE) && tries < TRIES) {
            move(room);
        } else if (!problem.isEmpty()) {
            answer.accept(Buried.not(Burial.REFUSED, "the message was not moved: " + problem));
        } else {
            answer.accept(new Buried(
                    Burial.DONE,
                    "",
                    message.id(),
                    topic.isFifo() ? message.messageGroup() : "",
                    clientId,
                    held,
                    heldBy));
        }
    }
}
