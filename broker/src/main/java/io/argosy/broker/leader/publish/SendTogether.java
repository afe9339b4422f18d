package io.argosy.broker.leader.publish;

import static io.argosy.broker.leader.publish.MessageRules.refusal;

import io.argosy.broker.api.AtomicPublisher;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.Proposals.Outcome;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.Release;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.MessageScan;
import io.argosy.broker.state.queue.PublishApplier.Slot;
import io.argosy.broker.state.release.ReleaseApplier.Placed;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Performs atomic sends at the leader. The messages and the acknowledgements become one log entry, so either all of
 * them take effect or none does, even if the leader changes.
 */
public final class SendTogether implements AtomicPublisher {

    /** The maximum total size of the messages, which must fit into one log entry. */
    private static final int BYTES_MAX = 6 << 20;

    private static final int TOPICS_MAX = 100;

    private final Proposals proposals;
    private final TopicDoor topicDoor;
    private final FeatureLevel features;
    private final Inputs inputs;
    private final InstantSource clock;
    private final AtomicInteger roundRobin = new AtomicInteger();

    public SendTogether(
            Proposals proposals, TopicDoor topicDoor, FeatureLevel features, Inputs inputs, InstantSource clock) {
        this.proposals = proposals;
        this.topicDoor = topicDoor;
        this.features = features;
        this.inputs = inputs;
        this.clock = clock;
    }

    @Override
    public void send(CallContext context, AtomicSendRequest request, Completion<List<QueueOffset>> completion) {
        Sending sending = new Sending(request, context, completion);
        sending.read().ifPresentOrElse(completion::reject, sending::findTopics);
    }

    private final class Sending {

        private final AtomicSendRequest request;
        private final CallContext context;
        private final Completion<List<QueueOffset>> completion;
        private final List<SentMessage> messages = new ArrayList<>();
        private final Map<String, TopicView> topics = new HashMap<>();

        Sending(AtomicSendRequest request, CallContext context, Completion<List<QueueOffset>> completion) {
            this.request = request;
            this.context = context;
            this.completion = completion;
        }

        Optional<BrokerError> read() {
            Optional<String> lacking = features.lacks(Feature.TOGETHER);
            if (lacking.isPresent()) {
                return refusal(ErrorCode.UNSUPPORTED, lacking.get());
            }
            int count = request.messages().size();
            if (count == 0 || count > PublishBatch.MESSAGES_MAX) {
                return refusal(
                        ErrorCode.BAD_REQUEST,
                        count + " messages, but an atomic send must have 1 to " + PublishBatch.MESSAGES_MAX);
            }
            if (!request.queueIds().isEmpty() && request.queueIds().size() != count) {
                return refusal(ErrorCode.BAD_REQUEST, request.queueIds().size() + " queues for " + count + " messages");
            }
            MessageScan scan = new MessageScan();
            Set<String> ids = new HashSet<>();
            long bytes = 0;
            for (int i = 0; i < count; i++) {
                if (!scan.scan(request.messages().get(i))) {
                    return refusal(ErrorCode.MESSAGE_CORRUPTED, "message " + i + ": " + scan.problem());
                }
                SentMessage message =
                        new SentMessage(scan, i, Namespaces.join(context.namespace(), scan.topic()), false);
                Optional<BrokerError> broken = message.refusal.or(() -> message.until.flatMap(until -> refusal(
                        ErrorCode.UNSUPPORTED, "an atomic send cannot contain a delayed or transactional message")));
                if (broken.isPresent()) {
                    return refusal(
                            broken.get().code(),
                            "message " + i + ": " + broken.get().text());
                }
                if (!ids.add(message.id())) {
                    return refusal(
                            ErrorCode.ILLEGAL_MESSAGE_ID, "message " + i + " has the same id as another message");
                }
                message.queueId =
                        request.queueIds().isEmpty() ? -1 : request.queueIds().get(i);
                bytes += message.length;
                messages.add(message);
            }
            return bytes <= BYTES_MAX
                    ? Optional.empty()
                    : refusal(
                            ErrorCode.PAYLOAD_TOO_LARGE,
                            "the messages have " + bytes + " bytes, at most " + BYTES_MAX
                                    + " are allowed in an atomic send");
        }

        void findTopics() {
            Set<String> names = new HashSet<>();
            messages.forEach(message -> names.add(message.topicName));
            if (names.size() > TOPICS_MAX) {
                completion.reject(
                        ErrorCode.BAD_REQUEST,
                        names.size() + " topics, at most " + TOPICS_MAX + " are allowed in an atomic send");
                return;
            }
            findNext(names.iterator());
        }

        private void findNext(Iterator<String> names) {
            if (!names.hasNext()) {
                chooseQueues();
                return;
            }
            String name = names.next();
            topicDoor.find(context, name, TopicType.NORMAL, found -> {
                if (found instanceof Outcome.Done<TopicView> topic) {
                    topics.put(name, topic.result());
                    findNext(names);
                } else {
                    found.end(completion);
                }
            });
        }

        private void chooseQueues() {
            int any = roundRobin.getAndIncrement();
            for (SentMessage message : messages) {
                TopicView topic = Objects.requireNonNull(topics.get(message.topicName));
                Optional<BrokerError> misplaced = MessageRules.misplaced(message.isOrdered(), topic);
                if (misplaced.isPresent()) {
                    completion.reject(misplaced.get());
                    return;
                }
                message.topicId = topic.topicId();
                if (message.isOrdered()) {
                    message.queueId = topic.queueOfGroup(message.groupHash);
                } else if (!topic.hasQueue(message.queueId)) {
                    message.queueId = Integer.remainderUnsigned(any, topic.queueCount());
                }
            }
            messages.sort(Comparator.<SentMessage>comparingInt(message -> message.topicId)
                    .thenComparingInt(message -> message.queueId)
                    .thenComparingInt(message -> message.number));
            if (request.acknowledged().isEmpty()) {
                propose(List.of(), () -> {});
                return;
            }
            inputs.claim(request.acknowledged(), context, claim -> {
                if (claim instanceof Inputs.Claim.Held held) {
                    propose(held.leases(), held.settled());
                } else if (claim instanceof Inputs.Claim.Refused refused) {
                    completion.reject(refused.refusal());
                } else {
                    completion.notLeader();
                }
            });
        }

        private void propose(List<Release.Settled> leases, Runnable settled) {
            long now = clock.millis();
            SentMessage first = messages.get(0);
            int bytes = messages.stream().mapToInt(message -> message.length).sum();
            String who = features.isOn(Feature.USERS_OF_CLIENTS) ? context.client() : context.clientId();
            PublishBatch.Builder batch = new PublishBatch.Builder(
                    first.topicId, first.queueId, now, ClientHash.of(who), messages.size(), bytes);
            List<Release.Place> places = new ArrayList<>();
            int count = 0;
            for (int i = 0; i < messages.size(); i++) {
                SentMessage message = messages.get(i);
                batch.add(message.bytes, message.position, message.length, message.tagHash);
                count++;
                boolean last = i + 1 == messages.size()
                        || messages.get(i + 1).topicId != message.topicId
                        || messages.get(i + 1).queueId != message.queueId;
                if (last) {
                    places.add(new Release.Place(message.topicId, message.queueId, count));
                    count = 0;
                }
            }
            Release release = new Release(now, new Release.Together(places, leases), batch.build());
            proposals.propose(release, Placed.class, outcome -> {
                if (outcome instanceof Outcome.Done<Placed> done) {
                    committed(done.result(), settled);
                } else {
                    outcome.end(completion);
                }
            });
        }

        private void committed(Placed placed, Runnable settled) {
            switch (placed.outcome()) {
                case DONE -> {
                    settled.run();
                    stored(placed.slots());
                }
                case NO_CAUSE ->
                    completion.reject(
                            ErrorCode.INVALID_RECEIPT_HANDLE,
                            "nothing was stored: a message to acknowledge is no longer held by this consumer; it will"
                                    + " be redelivered, or another consumer already has it");
                case NO_SUCH_QUEUE ->
                    completion.reject(ErrorCode.TOPIC_NOT_FOUND, "nothing was stored: a topic was deleted just now");
                case SOME_STORED ->
                    completion.reject(
                            ErrorCode.ILLEGAL_MESSAGE_ID,
                            "nothing was stored: some of the messages have ids that were used a moment ago");
            }
        }

        private void stored(List<Slot> slots) {
            QueueOffset[] places = new QueueOffset[slots.size()];
            for (int i = 0; i < places.length; i++) {
                places[messages.get(i).number] =
                        new QueueOffset(slots.get(i).queueId(), slots.get(i).offset());
            }
            completion.complete(List.of(places));
        }
    }
}
