package io.argosy.broker.leader.publish;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.Proposals.Outcome;
import io.argosy.broker.protocol.rocketmq.LeaderCall;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.Release;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.MessageScan;
import io.argosy.broker.state.queue.PublishApplier.Slot;
import io.argosy.broker.state.release.ReleaseApplier.Placed;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.SendTogetherRequest;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v1.StoredPlace;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.Statuses;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * SendTogether at the leader: messages for several topics, and acknowledgements of what they were made of, become one
 * entry. So either all of it happens, or nothing, also if the leader changes. May be repeated, like SendMessage.
 */
public final class SendTogether implements LeaderCall.OfRequest<SendTogetherRequest> {

    /** One entry takes them all. */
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
    public void handle(CallContext context, SendTogetherRequest request, ResponseSink sink) {
        Sending sending = new Sending(request, context, sink);
        sending.read().ifPresentOrElse(sink::reject, sending::findTopics);
    }

    private static void answer(ResponseSink sink, SendTogetherResponse.Builder response) {
        sink.next(response.build().toByteString());
        sink.complete();
    }

    private final class Sending {

        private final SendTogetherRequest request;
        private final CallContext context;
        private final ResponseSink sink;
        private final List<SentMessage> messages = new ArrayList<>();
        private final Map<String, TopicView> topics = new HashMap<>();

        Sending(SendTogetherRequest request, CallContext context, ResponseSink sink) {
            this.request = request;
            this.context = context;
            this.sink = sink;
        }

        Optional<BrokerError> read() {
            Optional<String> lacking = features.lacks(Feature.TOGETHER);
            if (lacking.isPresent()) {
                return refusal(ErrorCode.UNSUPPORTED, lacking.get());
            }
            int count = request.getMessagesCount();
            if (count == 0 || count > PublishBatch.MESSAGES_MAX) {
                return refusal(
                        ErrorCode.BAD_REQUEST,
                        count + " messages, but an atomic send must have 1 to " + PublishBatch.MESSAGES_MAX);
            }
            if (request.getQueueIdsCount() != 0 && request.getQueueIdsCount() != count) {
                return refusal(
                        ErrorCode.BAD_REQUEST, request.getQueueIdsCount() + " queues for " + count + " messages");
            }
            MessageScan scan = new MessageScan();
            Set<String> ids = new HashSet<>();
            long bytes = 0;
            for (int i = 0; i < count; i++) {
                ByteString encoded = request.getMessages(i).toByteString();
                ByteBuffer view = encoded.asReadOnlyByteBuffer();
                if (!scan.scan(view, view.position(), encoded.size())) {
                    return refusal(ErrorCode.MESSAGE_CORRUPTED, "message " + i + ": " + scan.problem());
                }
                SentMessage message =
                        new SentMessage(scan, i, Namespaces.join(context.namespace(), scan.topic()), false);
                Optional<BrokerError> broken = message.refusal.or(() -> untimely(message));
                if (broken.isPresent()) {
                    return refusal(
                            broken.get().code(),
                            "message " + i + ": " + broken.get().text());
                }
                if (!ids.add(message.id())) {
                    return refusal(
                            ErrorCode.ILLEGAL_MESSAGE_ID, "message " + i + " has the same id as another message");
                }
                message.queueId = request.getQueueIdsCount() == 0 ? -1 : request.getQueueIds(i);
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

        private static Optional<BrokerError> untimely(SentMessage message) {
            return message.until.isPresent()
                    ? refusal(ErrorCode.UNSUPPORTED, "an atomic send cannot contain a delayed or transactional message")
                    : Optional.empty();
        }

        private static Optional<BrokerError> refusal(ErrorCode code, String reason) {
            return Optional.of(new BrokerError(code, reason));
        }

        void findTopics() {
            Set<String> names = new HashSet<>();
            messages.forEach(message -> names.add(message.topicName));
            if (names.size() > TOPICS_MAX) {
                sink.reject(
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
            topicDoor.find(context, name, found -> {
                if (found instanceof Outcome.Done<TopicView> topic) {
                    topics.put(name, topic.result());
                    findNext(names);
                } else {
                    found.end(sink);
                }
            });
        }

        private void chooseQueues() {
            int any = roundRobin.getAndIncrement();
            for (SentMessage message : messages) {
                TopicView topic =
                        Optional.ofNullable(topics.get(message.topicName)).orElseThrow();
                Optional<BrokerError> misplaced = MessageRules.misplaced(message.isOrdered(), topic);
                if (misplaced.isPresent()) {
                    sink.reject(misplaced.get());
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
            if (request.getSettledCount() == 0) {
                propose(List.of(), () -> {});
                return;
            }
            inputs.claim(request.getSettledList(), context, claim -> {
                if (claim instanceof Inputs.Claim.Held held) {
                    propose(held.leases(), held.settled());
                } else if (claim instanceof Inputs.Claim.Refused refused) {
                    sink.reject(refused.refusal());
                } else {
                    sink.notLeader();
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
                    outcome.end(sink);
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
                    sink.reject(
                            ErrorCode.INVALID_RECEIPT_HANDLE,
                            "nothing was stored: a message to acknowledge is no longer held by this consumer; it will"
                                    + " be redelivered, or another consumer already has it");
                case NO_SUCH_QUEUE ->
                    sink.reject(ErrorCode.TOPIC_NOT_FOUND, "nothing was stored: a topic was deleted just now");
                case SOME_STORED ->
                    sink.reject(
                            ErrorCode.ILLEGAL_MESSAGE_ID,
                            "nothing was stored: some of the messages have ids that were used a moment ago");
            }
        }

        private void stored(List<Slot> slots) {
            StoredPlace[] places = new StoredPlace[slots.size()];
            for (int i = 0; i < places.length; i++) {
                places[messages.get(i).number] = StoredPlace.newBuilder()
                        .setQueueId(slots.get(i).queueId())
                        .setOffset(slots.get(i).offset())
                        .build();
            }
            answer(
                    sink,
                    SendTogetherResponse.newBuilder().setStatus(Statuses.OK).addAllPlaces(List.of(places)));
        }
    }
}
