package io.argosy.broker.leader.timer;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.Members;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.message.SendFingerprint;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessage.State;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageTable.CancelResult;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.HandleBrokerGroupParser;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cancels a delayed message and its other copies, first in this broker group and then in the others (ADR 141).
 *
 * @param workers may block on the state store and the log
 */
public record RecallProposer(
        String brokerGroup,
        CommandProposer proposer,
        ReplicatedState state,
        PendingMessageReader reader,
        Supplier<Optional<BrokerGroupCluster>> cluster,
        Executor workers,
        InstantSource clock) {

    private static final Logger log = LoggerFactory.getLogger(RecallProposer.class);

    /**
     * Recalls the ticket's message. If another broker group does not confirm the recall, the outcome is an error, although the copies in
     * this broker group are canceled.
     */
    public void recall(int topicId, long ticket, Consumer<Outcome<CancelResult>> listener) {
        if (!state.features().isOn(Feature.RECALL_OF_COPIES)) {
            propose(topicId, ticket, Optional.empty(), listener);
            return;
        }
        onWorker(listener, () -> {
            if (state.pending().find(ticket).isPresent()) {
                propose(topicId, ticket, describe(ticket), listener);
                return;
            }
            // A new leader may not have applied the message's entry yet.
            var _ = proposer.confirmLeadership().whenComplete((index, failure) -> {
                if (failure == null) {
                    onWorker(listener, () -> propose(topicId, ticket, describe(ticket), listener));
                } else {
                    listener.accept(new Outcome.NotLeader<>(Optional.empty()));
                }
            });
        });
    }

    private void onWorker(Consumer<Outcome<CancelResult>> listener, Runnable step) {
        workers.execute(() -> {
            try {
                step.run();
            } catch (StoreClosedException stopping) {
                listener.accept(new Outcome.NotLeader<>(Optional.empty()));
            }
        });
    }

    /**
     * Returns the commands for a recall that another broker group has received. They cover the deleted topics of that name too, which
     * can be restored. May block.
     */
    public List<CancelPendingMessage> commandsForCopies(String topic, Recall recall) {
        if (!state.features().isOn(Feature.RECALL_OF_COPIES)) {
            return List.of();
        }
        var deleted =
                state.topics().softDeletedTopics().filter(found -> found.name().equals(topic));
        return Stream.concat(state.topics().topic(topic).stream(), deleted)
                .map(found -> command(found.topicId(), CancelPendingMessage.NO_TICKET, Optional.of(recall)))
                .toList();
    }

    /** Returns empty unless the ticket's message is delayed and readable, or has been recalled before. */
    private Optional<Recall> describe(long ticket) {
        var id = new UUID(
                HandleBrokerGroupParser.hashOf(brokerGroup),
                state.pending().ticketNumbering().toClientTicket(ticket));
        try {
            return state.pending()
                    .find(ticket)
                    .flatMap(reader::loadPayload)
                    .flatMap(message -> message.state() == State.DELAYED
                            ? Optional.of(new Recall(
                                    id, SendFingerprint.of(message.bytes(), message.dueMillis()), message.dueMillis()))
                            : state.pending().recalls().find(message.topicId(), message.dueMillis(), id));
        } catch (PendingMessageReader.UnreadableException e) {
            log.warn("a recall cancels only one copy, because the message cannot be read reason={}", e.getMessage());
            return Optional.empty();
        }
    }

    private CancelPendingMessage command(int topicId, long ticket, Optional<Recall> recall) {
        long now = clock.millis();
        long forgetBefore = now - PendingMessage.CANCELLED_OUTCOME_RETENTION_MILLIS;
        if (recall.isEmpty() || !state.pending().recalls().hasRecallsBefore(forgetBefore)) {
            return new CancelPendingMessage(now, ticket, topicId, recall, 0);
        }
        // After a long outage, overdue copies still need their recalls.
        long oldestDue = state.pending().nextDueTime(0).orElse(Long.MAX_VALUE);
        return new CancelPendingMessage(now, ticket, topicId, recall, Math.min(forgetBefore, oldestDue));
    }

    private void propose(int topicId, long ticket, Optional<Recall> recall, Consumer<Outcome<CancelResult>> listener) {
        proposer.propose(command(topicId, ticket, recall), CancelResult.class, outcome -> {
            boolean isCanceled = outcome instanceof Outcome.Done<CancelResult> done
                    && (done.result() == CancelResult.DONE || done.result() == CancelResult.AGAIN);
            Optional<BrokerGroupCluster> others = cluster.get().filter(found -> !found.isAlone());
            Optional<TopicView> topic = state.topics().topicIncludingDeleted(topicId);
            if (isCanceled && recall.isPresent() && others.isPresent() && topic.isPresent()) {
                workers.execute(() -> recallElsewhere(
                        others.get(),
                        topic.get(),
                        recall.get(),
                        error -> listener.accept(error.isEmpty() ? outcome : new Outcome.Rejected<>(error.get()))));
            } else {
                listener.accept(outcome);
            }
        });
    }

    private static void recallElsewhere(
            BrokerGroupCluster cluster, TopicView topic, Recall recall, Consumer<Optional<BrokerError>> listener) {
        CompletableFuture<Optional<BrokerError>> firstError = CompletableFuture.completedFuture(Optional.empty());
        for (Members.Member member : cluster.members().list()) {
            firstError = firstError.thenCombine(
                    recallIn(cluster, member, topic, recall), (first, next) -> first.or(() -> next));
        }
        var _ = firstError.thenAccept(listener);
    }

    /** Every running member is asked, because the last reports omit a new topic. They only decide whether a failure matters. */
    private static CompletableFuture<Optional<BrokerError>> recallIn(
            BrokerGroupCluster cluster, Members.Member member, TopicView topic, Recall recall) {
        return member.address()
                .map(address -> cluster.network()
                        .recallCopies(address, topic.name(), recall)
                        .handle((done, failure) -> failure == null))
                .orElseGet(() -> CompletableFuture.completedFuture(false))
                .thenApply(confirmed -> confirmed || !mayHost(cluster, member.name(), topic)
                        ? Optional.empty()
                        : unconfirmedBy(member));
    }

    /** Reports and routes omit deleted topics. */
    private static boolean mayHost(BrokerGroupCluster cluster, String member, TopicView topic) {
        return topic.isDeleted()
                || cluster.view().mayHost(member, topic.name())
                || cluster.members().nameServers().placements(topic.name()).stream()
                        .anyMatch(place -> place.group().name().equals(member));
    }

    private static Optional<BrokerError> unconfirmedBy(Members.Member member) {
        return Optional.of(
                new BrokerError(
                        ErrorCode.HA_NOT_AVAILABLE,
                        "the message is recalled, but broker group " + member.name()
                                + " does not respond and may have a copy from a retried send; repeat the recall when it is back"));
    }
}
