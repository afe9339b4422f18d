package io.argosy.broker.leader.consume;

import io.argosy.broker.api.AtomicPublisher.ConsumedMessage;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.TopicUse.Use;
import io.argosy.broker.leader.leases.HeldMessages.Verdict;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.leader.publish.Inputs;
import io.argosy.broker.state.command.Release;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Extends the leases of consumed messages until an atomic send acknowledges them in the same log entry as its output.
 */
record InputClaims(Consuming consuming) implements Inputs {

    /** The lease extension, which is longer than any log entry takes to commit, including retries. */
    private static final long HOLD_MILLIS = 60_000;

    private static final int ROOMS_MAX = 100;

    private record Place(String group, TopicView topic) {}

    /** The receipt handles of one consumer group in one topic. */
    private record Part(Place place, List<ReceiptHandle> handles) {}

    private record Held(Place place, ReceiptHandle handle) {}

    @Override
    public void claim(List<ConsumedMessage> inputs, CallContext context, Consumer<Claim> answer) {
        Map<Place, List<ReceiptHandle>> byPlace = new LinkedHashMap<>();
        try {
            Requests.clientId(context);
            for (ConsumedMessage input : inputs) {
                Place place = new Place(
                        consuming.parts().uses().group(context, input.group()),
                        consuming.parts().uses().get(context, Use.SETTLE, input.topic()));
                byPlace.computeIfAbsent(place, each -> new ArrayList<>())
                        .add(ReceiptHandle.decode(input.receiptHandle(), consuming.brokerGroup())
                                .orElseThrow(() -> new BrokerError(
                                        ErrorCode.INVALID_RECEIPT_HANDLE,
                                        "a message to acknowledge has no receipt handle issued by this cluster")));
            }
            if (byPlace.size() > ROOMS_MAX) {
                throw new BrokerError(
                        ErrorCode.BAD_REQUEST,
                        "at most " + ROOMS_MAX + " pairs of group and topic can be acknowledged together");
            }
        } catch (BrokerError refusal) {
            answer.accept(new Claim.Refused(refusal));
            return;
        }
        Deque<Part> parts = new ArrayDeque<>();
        byPlace.forEach((place, handles) -> parts.add(new Part(place, handles)));
        Runnable notLeader = () -> answer.accept(new Claim.NotLeader());
        consuming.term().executeAsLeader(() -> hold(parts, new ArrayList<>(), context, answer, notLeader), notLeader);
    }

    private void hold(
            Deque<Part> parts, List<Held> held, CallContext context, Consumer<Claim> answer, Runnable notLeader) {
        if (parts.isEmpty()) {
            held(held, answer, notLeader);
            return;
        }
        Part part = parts.removeFirst();
        consuming
                .term()
                .enter(
                        part.place.group,
                        part.place.topic,
                        room -> {
                            long now = consuming.nowMillis();
                            for (ReceiptHandle handle : part.handles) {
                                if (room.subscription.held.use(handle, now) == Verdict.VALID) {
                                    room.subscription.held.hold(handle, consuming.holder(context), now + HOLD_MILLIS);
                                }
                                held.add(new Held(part.place, handle));
                            }
                            room.wake();
                            hold(parts, held, context, answer, notLeader);
                        },
                        notLeader);
    }

    private void held(List<Held> held, Consumer<Claim> answer, Runnable notLeader) {
        List<Release.Settled> leases = held.stream()
                .map(input -> new Release.Settled(
                        input.place.group,
                        input.place.topic.topicId(),
                        input.handle.queueId(),
                        input.handle.offset(),
                        input.handle.nonce()))
                .toList();
        // The entry refers to these leases, so they must be committed before it.
        consuming.proposer().answer(outcome -> {
            if (outcome.isDone()) {
                answer.accept(new Claim.Held(leases, () -> settled(held)));
            } else if (outcome.isLater()) {
                answer.accept(new Claim.Refused(BrokerError.later("the log accepts no entries now")));
            } else {
                notLeader.run();
            }
        });
    }

    /**
     * Applies the committed acknowledgements to the leader's state, even if a lease was renewed or reassigned
     * meanwhile.
     */
    private void settled(List<Held> held) {
        LiveTerm term = consuming.term();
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
