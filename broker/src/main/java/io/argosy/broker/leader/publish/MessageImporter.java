package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.timer.DelayedMessageAdmission;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ImportRecord;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.queue.PublishOutcome;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.release.ConditionalEnqueueApplier;
import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Validates and proposes the messages that a migration copies from RocketMQ (docs/adr/0148). May block on the state store. */
public record MessageImporter(
        CommandProposer proposer,
        QueueIndex queues,
        WriteGate gate,
        DelayedMessageAdmission delays,
        Supplier<Totals> pendingAvailable,
        InstantSource clock) {

    /**
     * A validated message in the stored format.
     *
     * @param millis the store time of a copy, or the delivery time of a pending message
     */
    public record Copy(ByteBuffer bytes, int tagHash, long millis) {

        /** Takes the offset of a message that cannot be copied. Readers skip only whole entries, so a batch cannot have both kinds. */
        public static final Copy SKIPPED = new Copy(ByteBuffer.allocate(0), 0, 0);
    }

    /** @throws IllegalArgumentException if the topic would reject the message from a remoting producer */
    public Copy validate(TopicView topic, ByteBuffer message, long millis) {
        var scan = new ProtoMessageValidator();
        if (!scan.scan(message)) {
            throw new IllegalArgumentException(scan.problem());
        }
        if (scan.hasPriority()) {
            throw new IllegalArgumentException("it has a priority, and a priority topic cannot take an import");
        }
        var incoming = new IncomingMessage(scan, 0, topic.name(), /* remoting= */ true, delays.features());
        Optional<BrokerError> error = incoming.error
                .or(() -> incoming.checkAgainst(topic))
                .or(() -> incoming.condition.flatMap(condition -> delays.admissionError(condition, clock.millis())));
        if (error.isPresent()) {
            throw new IllegalArgumentException(error.get().text());
        }
        return new Copy(message, incoming.tagHash, millis);
    }

    /** Appends copies to a queue of an importing topic. The result is false unless the queue ends at the first offset. */
    public void append(
            TopicView topic, int queueId, long firstOffset, List<Copy> copies, Consumer<Outcome<Boolean>> listener) {
        Optional<String> full = storageProblem(topic);
        if (full.isPresent()) {
            listener.accept(new Outcome.Busy<>(full.get()));
            return;
        }
        // The store times depend on the preceding message, so this replica must have it.
        if (queues.maxOffset(topic.topicId(), queueId) != firstOffset) {
            listener.accept(new Outcome.Done<>(false));
            return;
        }
        long nowMillis = clock.millis();
        long previousMillis =
                queues.newestMessageMillis(topic.topicId(), queueId).orElse(1);
        // Searches by time need ascending times. Those of RocketMQ can fall by some milliseconds.
        List<Long> storeMillis = new ArrayList<>(copies.size());
        for (Copy copy : copies) {
            previousMillis = Math.max(previousMillis, Math.min(copy.millis, nowMillis));
            storeMillis.add(previousMillis);
        }
        PublishBatch batch = batchOf(topic, queueId, copies, nowMillis);
        proposer.propose(
                new ConditionalEnqueue(nowMillis, new ConditionalEnqueue.Imported(firstOffset, storeMillis), batch),
                ConditionalEnqueueApplier.Outcome.class,
                gate.withThrottling(
                        topic.topicId(),
                        batch.encode().remaining(),
                        outcome -> listener.accept(outcome.then(
                                result -> new Outcome.Done<>(result == ConditionalEnqueueApplier.Outcome.DONE)))));
    }

    /**
     * Stores delayed messages of an open topic together with a cursor. Those that are due are enqueued in their order. The result is
     * false unless the stored cursor has the given one's version.
     */
    public void schedule(
            TopicView topic, int queueId, ImportRecord cursor, List<Copy> copies, Consumer<Outcome<Boolean>> listener) {
        Optional<String> full =
                storageProblem(topic).or(() -> delays.budgetProblem().apply(topic));
        if (full.isPresent()) {
            listener.accept(new Outcome.Busy<>(full.get()));
            return;
        }
        long nowMillis = clock.millis();
        List<PendingReleaseCondition> times = new ArrayList<>(copies.size());
        for (Copy copy : copies) {
            times.add(new PendingReleaseCondition.Time(Math.max(copy.millis, nowMillis)));
        }
        PublishBatch batch = batchOf(topic, queueId, copies, nowMillis);
        proposer.propose(
                new StorePendingMessages(nowMillis, times, batch, /* user= */ "", Optional.of(cursor)),
                PublishOutcome.class,
                outcome -> listener.accept(
                        outcome.then(result -> new Outcome.Done<>(result instanceof PublishOutcome.Stored))));
    }

    /** Returns why the topic has no room for further messages. */
    public Optional<String> storageProblem(TopicView topic) {
        return gate.rejectionReason().or(() -> gate.rejectionReason(topic));
    }

    private static PublishBatch batchOf(TopicView topic, int queueId, List<Copy> copies, long nowMillis) {
        int bytes = copies.stream().mapToInt(copy -> copy.bytes.remaining()).sum();
        var batch = new PublishBatch.Builder(
                topic.topicId(), queueId, nowMillis, PublishBatch.ClientHash.NONE, copies.size(), bytes);
        for (Copy copy : copies) {
            batch.add(copy.bytes, copy.bytes.position(), copy.bytes.remaining(), copy.tagHash);
        }
        return batch.build();
    }
}
