package io.argosy.broker.leader.consume;

import io.argosy.broker.api.AtomicPublisher.ConsumedMessage;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaseTable.HandleStatus;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.leader.publish.AtomicAckClaimer;
import io.argosy.broker.state.command.ConditionalEnqueue.LeasedMessage;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Keeps consumed messages from being redelivered while an atomic send is acknowledging them. An atomic send publishes
 * new messages and acknowledges consumed ones in a single log entry. This class extends the leases (visibility
 * timeouts) of the consumed messages, so that they are still valid when that entry is applied.
 */
record AtomicSendLeaseExtender(ConsumeContext shared) implements AtomicAckClaimer {

    /** Longer than any log entry takes to commit, including retries. */
    private static final long EXTENSION_MILLIS = 60_000;

    private static final int GROUP_TOPIC_PAIRS_MAX = 100;

    private record Source(String group, TopicView topic) {}

    /** The receipt handles of one consumer group in one topic. */
    private record SourceHandles(Source source, List<ReceiptHandle> handles) {}

    private record ReservedInput(Source source, ReceiptHandle handle) {}

    @Override
    public void claim(List<ConsumedMessage> inputs, CallContext context, Consumer<Claim> callback) {
        shared.enableAppendNotifications();
        Map<Source, List<ReceiptHandle>> byPlace = new LinkedHashMap<>();
        try {
            ConsumeValidator.requireClientId(context);
            for (ConsumedMessage input : inputs) {
                Source source = new Source(
                        shared.dependencies().topicAccess().authorizeGroup(context, input.group()),
                        shared.dependencies()
                                .topicAccess()
                                .requireAuthorizedTopic(context, Use.ACKNOWLEDGE, input.topic()));
                byPlace.computeIfAbsent(source, each -> new ArrayList<>())
                        .add(ReceiptHandle.decode(input.receiptHandle(), shared.brokerGroup())
                                .orElseThrow(() -> new BrokerError(
                                        ErrorCode.INVALID_RECEIPT_HANDLE,
                                        "a message to acknowledge has no receipt handle issued by this cluster")));
            }
            if (byPlace.size() > GROUP_TOPIC_PAIRS_MAX) {
                throw new BrokerError(
                        ErrorCode.BAD_REQUEST,
                        "at most " + GROUP_TOPIC_PAIRS_MAX
                                + " pairs of group and topic can be acknowledged in one atomic send");
            }
        } catch (BrokerError rejection) {
            callback.accept(new Claim.Rejected(rejection));
            return;
        }
        Deque<SourceHandles> parts = new ArrayDeque<>();
        byPlace.forEach((source, handles) -> parts.add(new SourceHandles(source, handles)));
        Runnable notLeader = () -> callback.accept(new Claim.NotLeader());
        shared.term()
                .executeAsLeader(() -> extendLeases(parts, new ArrayList<>(), context, callback, notLeader), notLeader);
    }

    private void extendLeases(
            Deque<SourceHandles> parts,
            List<ReservedInput> held,
            CallContext context,
            Consumer<Claim> callback,
            Runnable notLeader) {
        if (parts.isEmpty()) {
            onExtended(held, callback, notLeader);
            return;
        }
        SourceHandles part = parts.removeFirst();
        shared.term()
                .withSubscription(
                        part.source.group,
                        part.source.topic,
                        subscription -> {
                            long now = shared.nowMillis();
                            for (ReceiptHandle handle : part.handles) {
                                if (subscription.subscription.leases.validateHandle(handle, now)
                                        == HandleStatus.VALID) {
                                    subscription.subscription.leases.ensureLeased(
                                            handle, shared.leaseHolder(context), now + EXTENSION_MILLIS);
                                }
                                held.add(new ReservedInput(part.source, handle));
                            }
                            subscription.wake();
                            extendLeases(parts, held, context, callback, notLeader);
                        },
                        notLeader);
    }

    private void onExtended(List<ReservedInput> held, Consumer<Claim> callback, Runnable notLeader) {
        List<LeasedMessage> leases = held.stream()
                .map(input -> new LeasedMessage(
                        input.source.group,
                        input.source.topic.topicId(),
                        input.handle.queueId(),
                        input.handle.offset(),
                        input.handle.nonce()))
                .toList();
        // Wait until the extended leases are committed, because the log entry of the atomic send will refer to them.
        shared.replicator().onCommit(outcome -> {
            if (outcome.isDone()) {
                callback.accept(new Claim.ClaimedLeases(leases, () -> markAcked(held)));
            } else if (outcome.isBusy()) {
                callback.accept(new Claim.Rejected(BrokerError.retryLater("the log accepts no entries now")));
            } else {
                notLeader.run();
            }
        });
    }

    /** Updates the leader's memory after the commit, even if a lease was renewed or reassigned meanwhile. */
    private void markAcked(List<ReservedInput> held) {
        LeaderSubscriptions term = shared.term();
        Runnable nextLeaderKnows = () -> {};
        term.executeAsLeader(
                () -> held.forEach(input -> term.withSubscription(
                        input.source.group,
                        input.source.topic,
                        subscription -> {
                            subscription.subscription.leases.markAcked(input.handle);
                            subscription.wake();
                        },
                        nextLeaderKnows)),
                nextLeaderKnows);
    }
}
