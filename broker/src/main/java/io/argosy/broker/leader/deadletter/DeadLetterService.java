package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterPage;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterRef;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveResult;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveResult;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Starts the dead-letter jobs of operators and of retention.
 *
 * @param onUse runs before a job loads delivery state, which must be notified of new messages from then on
 */
public record DeadLetterService(DeadLetterMover mover, Runnable onUse) implements DeadLetterOperations {

    @Override
    public void listDeadLetters(
            String group, MessageFilter filter, int queueId, long from, Consumer<DeadLetterPage> callback) {
        new DeadLetterLister(mover, group, filter).list(queueId, from, callback);
    }

    @Override
    public void redrive(
            String group, List<DeadLetterRef> letters, RedriveOptions options, Consumer<RedriveResult> callback) {
        new RedriveJob(mover, group, options, callback).start(letters);
    }

    @Override
    public void redrive(
            String group, MessageFilter filter, int max, RedriveOptions options, Consumer<RedriveResult> callback) {
        new RedriveJob(mover, group, options, callback).start(filter, max);
    }

    @Override
    public void deadLetter(String group, String topic, int queueId, long offset, Consumer<MoveResult> callback) {
        onUse.run();
        ManualDeadLetterMove.start(mover, group, topic, queueId, offset, callback);
    }

    /**
     * Moves messages to the dead-letter queue if they were delivered but never acknowledged and retention is about to
     * delete them. Runs {@code then} when that is done or has timed out. Thread-safe.
     *
     * @param deleted the affected queues of each consumer group, each with the first offset that retention keeps
     * @param full tests whether the log has no space for dead-letter messages
     */
    public void deadLetterExpiringMessages(Map<GroupQueueKey, Long> deleted, BooleanSupplier full, Runnable then) {
        if (deleted.isEmpty() || !mover.leases.deliverySettings().limitsDeliveryAttempts()) {
            then.run();
            return;
        }
        onUse.run();
        RetentionDeadLetterJob.begin(mover, deleted, full, then);
    }
}
