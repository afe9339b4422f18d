package io.argosy.broker.leader.deadletter;

import static io.argosy.broker.leader.deadletter.DeadLetterMover.MoveMode.BY_OPERATOR;

import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveOutcome;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveResult;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveStatus;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.history.FileNotCachedException;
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
public final class ManualDeadLetterMove {

    private static final String REASON = "moved by an operator";
    private static final long LEASE_MILLIS = 60_000;

    /** An attempt fails if a consumer changes the message's lease at the same time. */
    private static final int ATTEMPTS_MAX = 3;

    private final LeaseContext leases;
    private final DeadLetterMover deadLetters;
    private final TopicView topic;
    private final GroupQueueKey queue;
    private final long offset;
    private final Consumer<MoveResult> callback;

    private EditableMessage message = EditableMessage.empty();
    private int messageGroupHash;
    private OptionalLong blockingFifoMessageOffset = OptionalLong.empty();
    private String clientHoldingBlockingMessage = "";
    private int attempts;

    private ManualDeadLetterMove(
            DeadLetterMover deadLetters,
            TopicView topic,
            GroupQueueKey queue,
            long offset,
            Consumer<MoveResult> callback) {
        this.deadLetters = deadLetters;
        this.leases = deadLetters.leases;
        this.topic = topic;
        this.queue = queue;
        this.offset = offset;
        this.callback = callback;
    }

    /** Starts moving the message at the given offset to the consumer group's dead-letter queue. Thread-safe. */
    public static void start(
            DeadLetterMover deadLetters,
            String group,
            String topicName,
            int queueId,
            long offset,
            Consumer<MoveResult> callback) {
        Optional<TopicView> topic = deadLetters.leases.topics().topic(topicName);
        if (topic.isEmpty() || queueId < 0 || queueId >= topic.get().queueCount()) {
            String problem = topic.map(known ->
                            "topic " + topicName + " has no queue " + queueId + ", it has " + known.queueCount())
                    .orElse("there is no topic " + topicName);
            callback.accept(MoveResult.failure(MoveStatus.NOT_FOUND, problem));
            return;
        }
        if (topicName.startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
            callback.accept(MoveResult.failure(
                    MoveStatus.REFUSED, "messages in " + topicName + " are already dead-letter messages"));
            return;
        }
        GroupQueueKey queue = new GroupQueueKey(group, topic.get().topicId(), queueId);
        ManualDeadLetterMove move = new ManualDeadLetterMove(deadLetters, topic.get(), queue, offset, callback);
        deadLetters.term.executeAsLeader(move::checkGroupConsumesTopic, move::failAsNotLeader);
    }

    private void fail(MoveStatus outcome, String problem) {
        callback.accept(MoveResult.failure(outcome, problem));
    }

    private void failAsNotLeader() {
        fail(MoveStatus.NOT_LEADING, "");
    }

    private void checkGroupConsumesTopic() {
        boolean reads = deadLetters.term.isLoaded(new LeaderSubscriptions.GroupTopicKey(queue.group(), queue.topicId()))
                || !leases.groupTable()
                        .copyProgress(queue.group(), queue.topicId())
                        .isEmpty();
        if (reads) {
            leases.workers().execute(this::readMessage);
        } else {
            fail(MoveStatus.NOT_FOUND, "consumer group " + queue.group() + " never read topic " + topic.name());
        }
    }

    private void readMessage() {
        CompletableFuture<?> _ = leases.queueMessages()
                .readWithDownloads(queue.topicId(), queue.queueId(), offset, 1, 1, leases.workers())
                .whenCompleteAsync(this::onMessageRead, leases.workers());
    }

    private void onMessageRead(@Nullable List<StoredMessage> messages, @Nullable Throwable failure) {
        if (messages == null) {
            fail(MoveStatus.REFUSED, "the message cannot be read now: " + FileNotCachedException.describe(failure));
            return;
        }
        if (messages.isEmpty() || messages.get(0).offset() != offset) {
            fail(
                    MoveStatus.NOT_FOUND,
                    "queue " + queue.queueId() + " of topic " + topic.name() + " has no message at offset " + offset
                            + ": its offsets range from "
                            + leases.queueMessages().minOffset(queue.topicId(), queue.queueId()) + " to "
                            + (leases.queueMessages().maxOffset(queue.topicId(), queue.queueId()) - 1));
            return;
        }
        if (messages.get(0).isLost()) {
            fail(
                    MoveStatus.NOT_FOUND,
                    "the offset has no message: its transaction was aborted, an import skipped it, or a damaged backup lost it");
            return;
        }
        try {
            message = EditableMessage.parse(messages.get(0).bytes());
        } catch (IOException e) {
            fail(MoveStatus.REFUSED, "the message cannot be read: " + e.getMessage());
            return;
        }
        if (topic.isFifo()) {
            leases.queueMessages()
                    .visitMessageGroupHashes(
                            queue.topicId(), queue.queueId(), offset, 1, (at, hash) -> messageGroupHash = hash);
        }
        deadLetters.term.executeAsLeader(
                () -> deadLetters.term.withSubscription(queue.group(), topic, this::move, this::failAsNotLeader),
                this::failAsNotLeader);
    }

    private void move(ActiveSubscription active) {
        long now = leases.clock().millis();
        active.subscription.leases.expire(now);
        blockingFifoMessageOffset = messageGroupHash == 0
                ? OptionalLong.empty()
                : active.subscription.leases.otherOffsetBlockingMessageGroup(queue.queueId(), offset, messageGroupHash);
        clientHoldingBlockingMessage = blockingFifoMessageOffset.isEmpty()
                ? ""
                : active.subscription
                        .leases
                        .progress(queue.queueId())
                        .flatMap(progress -> progress.lease(blockingFifoMessageOffset.getAsLong()))
                        .map(lease -> ClientKey.clientId(lease.clientId()))
                        .orElse("");
        Optional<Lease> lease = active.subscription.leases.forceLeaseForDlqMove(
                queue.queueId(), offset, now + LEASE_MILLIS, deadLetters.term.nextUniqueLeaseNonce());
        if (lease.isEmpty()) {
            fail(MoveStatus.REFUSED, "consumer group " + queue.group() + " has already finished with this message");
            return;
        }
        attempts++;
        Consumer<MoveOutcome> done =
                outcome -> onMoved(active, ClientKey.clientId(lease.get().clientId()), outcome);
        deadLetters.add(new DeadLetterMover.MoveRequest(active, queue, offset, lease.get(), REASON, BY_OPERATOR, done));
        active.wake();
    }

    private void onMoved(ActiveSubscription active, String clientId, MoveOutcome outcome) {
        if (active.closed()) {
            failAsNotLeader();
        } else if (outcome.isConcurrentChange() && attempts < ATTEMPTS_MAX) {
            move(active);
        } else if (!outcome.isMoved()) {
            fail(MoveStatus.REFUSED, "the message was not moved: " + outcome.problem());
        } else {
            String messageGroup = topic.isFifo() ? message.messageGroup() : "";
            callback.accept(new MoveResult(
                    MoveStatus.DONE,
                    "",
                    message.id(),
                    messageGroup,
                    clientId,
                    blockingFifoMessageOffset,
                    clientHoldingBlockingMessage));
        }
    }
}
