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
record AtomicSendLeaseExtender(ConsumeService consuming) implements AtomicAckClaimer {

    /**
     * How long a consumed message stays hidden from other consumers while an atomic send acknowledges it. This is
     * longer than any log entry takes to commit, including retries.
     */
    private static final long HOLD_MILLIS = 60_000;

    private static final int SOURCES_MAX = 100;

    private record Source(String group, TopicView topic) {}

    /** The receipt handles of one consumer group in one topic. */
    private record SourceHandles(Source place, List<ReceiptHandle> handles) {}

    private record ReservedInput(Source place, ReceiptHandle handle) {}

    @Override
    public void claim(List<ConsumedMessage> inputs, CallContext context, Consumer<Claim> answer) {
        Map<Source, List<ReceiptHandle>> byPlace = new LinkedHashMap<>();
        try {
            ConsumeValidator.clientId(context);
            for (ConsumedMessage input : inputs) {
                Source place = new Source(
                        consuming.parts().uses().group(context, input.group()),
                        consuming.parts().uses().get(context, Use.SETTLE, input.topic()));
                byPlace.computeIfAbsent(place, each -> new ArrayList<>())
                        .add(ReceiptHandle.decode(input.receiptHandle(), consuming.brokerGroup())
                                .orElseThrow(() -> new BrokerError(
                                        ErrorCode.INVALID_RECEIPT_HANDLE,
                                        "a message to acknowledge has no receipt handle issued by this cluster")));
            }
            if (byPlace.size() > SOURCES_MAX) {
                throw new BrokerError(
                        ErrorCode.BAD_REQUEST,
                        "at most " + SOURCES_MAX + " pairs of group and topic can be acknowledged in one atomic send");
            }
        } catch (BrokerError rejection) {
            answer.accept(new Claim.Rejected(rejection));
            return;
        }
        Deque<SourceHandles> parts = new ArrayDeque<>();
        byPlace.forEach((place, handles) -> parts.add(new SourceHandles(place, handles)));
        Runnable notLeader = () -> answer.accept(new Claim.NotLeader());
        consuming.term().executeAsLeader(() -> hold(parts, new ArrayList<>(), context, answer, notLeader), notLeader);
    }

    private void hold(
            Deque<SourceHandles> parts,
            List<ReservedInput> held,
            CallContext context,
            Consumer<Claim> answer,
            Runnable notLeader) {
        if (parts.isEmpty()) {
            held(held, answer, notLeader);
            return;
        }
        SourceHandles part = parts.removeFirst();
        consuming
                .term()
                .enter(
                        part.place.group,
                        part.place.topic,
                        room -> {
                            long now = consuming.nowMillis();
                            for (ReceiptHandle handle : part.handles) {
                                if (room.subscription.held.use(handle, now) == HandleStatus.VALID) {
                                    room.subscription.held.hold(handle, consuming.holder(context), now + HOLD_MILLIS);
                                }
                                held.add(new ReservedInput(part.place, handle));
                            }
                            room.wake();
                            hold(parts, held, context, answer, notLeader);
                        },
                        notLeader);
    }

    private void held(List<ReservedInput> held, Consumer<Claim> answer, Runnable notLeader) {
        List<LeasedMessage> leases = held.stream()
                .map(input -> new LeasedMessage(
                        input.place.group,
                        input.place.topic.topicId(),
                        input.handle.queueId(),
                        input.handle.offset(),
                        input.handle.nonce()))
                .toList();
        // Wait until the extended leases are committed, because the log entry of the atomic send will refer to them.
        consuming.proposer().onCommit(outcome -> {
            if (outcome.isDone()) {
                answer.accept(new Claim.Held(leases, () -> settled(held)));
            } else if (outcome.isBusy()) {
                answer.accept(new Claim.Rejected(BrokerError.later("the log accepts no entries now")));
            } else {
                notLeader.run();
            }
        });
    }

    /**
     * Marks the consumed messages as acknowledged in the leader's memory after the atomic send has committed. This
     * applies even to a message whose lease was renewed or given to another consumer meanwhile.
     */
    private void settled(List<ReservedInput> held) {
        LeaderSubscriptions term = consuming.term();
        Runnable nextLeaderKnows = () -> {};
        term.executeAsLeader(
                () -> held.forEach(input -> term.enter(
                        input.place.group,
                        input.place.topic,
                        room -> {
                            room.subscription.held.settled(input.handle);
                            room.wake();
                        },
                        nextLeaderKnows)),
                nextLeaderKnows);
    }
}
