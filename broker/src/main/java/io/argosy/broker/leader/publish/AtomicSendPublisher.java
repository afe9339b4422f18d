package io.argosy.broker.leader.publish;

import static io.argosy.broker.leader.publish.MessageValidator.error;

import io.argosy.broker.api.AtomicPublisher;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.queue.PublishApplier.MessageLocation;
import io.argosy.broker.state.release.ConditionalEnqueueApplier.AtomicSendResult;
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
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Performs atomic sends on the leader. An atomic send publishes messages and acknowledges consumed messages in one log
 * entry, so either everything takes effect or nothing does, even if the leader changes.
 */
public final class AtomicSendPublisher implements AtomicPublisher {

    /** The maximum total size of the messages in one atomic send, which must all fit into a single log entry. */
    private static final int BYTES_MAX = 6 << 20;

    private static final int TOPICS_MAX = 100;

    private final CommandProposer proposer;
    private final PublishTopicResolver resolver;
    private final FeatureLevel features;
    private final AtomicAckClaimer ackClaimer;
    private final InstantSource clock;
    private final AtomicInteger roundRobinCounter = new AtomicInteger();

    public AtomicSendPublisher(
            CommandProposer proposer,
            PublishTopicResolver resolver,
            FeatureLevel features,
            AtomicAckClaimer ackClaimer,
            InstantSource clock) {
        this.proposer = proposer;
        this.resolver = resolver;
        this.features = features;
        this.ackClaimer = ackClaimer;
        this.clock = clock;
    }

    @Override
    public void send(CallContext context, AtomicSendRequest request, Completion<List<QueueOffset>> completion) {
        SendOperation sending = new SendOperation(request, context, completion);
        sending.readRequest().ifPresentOrElse(completion::reject, sending::findTopics);
    }

    private final class SendOperation {

        private final AtomicSendRequest request;
        private final CallContext context;
        private final Completion<List<QueueOffset>> completion;
        private final List<IncomingMessage> messages = new ArrayList<>();
        private final Map<String, TopicView> topics = new HashMap<>();

        SendOperation(AtomicSendRequest request, CallContext context, Completion<List<QueueOffset>> completion) {
            this.request = request;
            this.context = context;
            this.completion = completion;
        }

        Optional<BrokerError> readRequest() {
            Optional<String> lacking = features.disabledReason(Feature.ATOMIC_SEND);
            if (lacking.isPresent()) {
                return error(ErrorCode.UNSUPPORTED, lacking.get());
            }
            int count = request.messages().size();
            if (count == 0 || count > PublishBatch.MESSAGES_MAX) {
                return error(
                        ErrorCode.BAD_REQUEST,
                        count + " messages, but an atomic send must have 1 to " + PublishBatch.MESSAGES_MAX);
            }
            if (!request.queueIds().isEmpty() && request.queueIds().size() != count) {
                return error(ErrorCode.BAD_REQUEST, request.queueIds().size() + " queues for " + count + " messages");
            }
            ProtoMessageValidator scan = new ProtoMessageValidator();
            Set<String> ids = new HashSet<>();
            long bytes = 0;
            for (int i = 0; i < count; i++) {
                if (!scan.scan(request.messages().get(i))) {
                    return error(ErrorCode.MESSAGE_CORRUPTED, "message " + i + ": " + scan.problem());
                }
                var message = new IncomingMessage(
                        scan, i, Namespaces.join(context.namespace(), scan.topic()), false, features);
                Optional<BrokerError> broken = message.error.or(() -> message.condition.flatMap(condition -> error(
                        ErrorCode.UNSUPPORTED, "an atomic send cannot contain a delayed or transactional message")));
                if (broken.isPresent()) {
                    return error(
                            broken.get().code(),
                            "message " + i + ": " + broken.get().text());
                }
                if (!ids.add(message.id())) {
                    return error(ErrorCode.ILLEGAL_MESSAGE_ID, "message " + i + " has the same id as another message");
                }
                message.queueId =
                        request.queueIds().isEmpty() ? -1 : request.queueIds().get(i);
                bytes += message.length;
                messages.add(message);
            }
            return bytes <= BYTES_MAX
                    ? Optional.empty()
                    : error(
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
            resolveNextTopic(names.iterator());
        }

        private void resolveNextTopic(Iterator<String> names) {
            if (!names.hasNext()) {
                chooseQueues();
                return;
            }
            String name = names.next();
            boolean hasPriorities =
                    messages.stream().anyMatch(message -> message.hasPriority() && message.topicName.equals(name));
            TopicType type = hasPriorities ? TopicType.PRIORITY : TopicType.NORMAL;
            BooleanSupplier hasOnlyTombstones = () ->
                    messages.stream().allMatch(message -> !message.topicName.equals(name) || message.isTombstone());
            resolver.resolve(context, name, type, hasOnlyTombstones, found -> {
                if (found instanceof Outcome.Done<TopicView> topic) {
                    topics.put(name, topic.result());
                    resolveNextTopic(names);
                } else {
                    found.failRequest(completion);
                }
            });
        }

        private void chooseQueues() {
            int any = roundRobinCounter.getAndIncrement();
            for (IncomingMessage message : messages) {
                TopicView topic = Objects.requireNonNull(topics.get(message.topicName));
                Optional<BrokerError> misplaced = message.checkAgainst(topic);
                if (misplaced.isPresent()) {
                    completion.reject(misplaced.get());
                    return;
                }
                message.topicId = topic.topicId();
                if (message.isOrdered()) {
                    message.queueId = topic.queueOfMessageGroup(message.messageGroupHash);
                } else if (message.hasPriority()) {
                    message.queueId = topic.queueOfPriority(message.priority);
                } else if (!topic.hasQueue(message.queueId)) {
                    message.queueId = Integer.remainderUnsigned(any, topic.queueCount());
                }
            }
            messages.sort(Comparator.<IncomingMessage>comparingInt(message -> message.topicId)
                    .thenComparingInt(message -> message.queueId)
                    .thenComparingInt(message -> message.indexInRequest));
            if (request.messagesToAck().isEmpty()) {
                propose(List.of(), () -> {});
                return;
            }
            ackClaimer.claim(request.messagesToAck(), context, claim -> {
                if (claim instanceof AtomicAckClaimer.Claim.ClaimedLeases held) {
                    propose(held.leases(), held.onAcked());
                } else if (claim instanceof AtomicAckClaimer.Claim.Rejected rejected) {
                    completion.reject(rejected.error());
                } else {
                    completion.notLeader();
                }
            });
        }

        private void propose(List<ConditionalEnqueue.LeasedMessage> leases, Runnable settled) {
            long now = clock.millis();
            IncomingMessage first = messages.get(0);
            int bytes = messages.stream().mapToInt(message -> message.length).sum();
            String who = features.isOn(Feature.USER_SCOPED_CLIENTS) ? context.uniqueClientKey() : context.clientId();
            PublishBatch.Builder batch = new PublishBatch.Builder(
                    first.topicId, first.queueId, now, ClientHash.of(who), messages.size(), bytes);
            List<ConditionalEnqueue.QueueTarget> places = new ArrayList<>();
            int count = 0;
            for (int i = 0; i < messages.size(); i++) {
                IncomingMessage message = messages.get(i);
                batch.add(message.bytes, message.position, message.length, message.tagHash);
                count++;
                boolean last = i + 1 == messages.size()
                        || messages.get(i + 1).topicId != message.topicId
                        || messages.get(i + 1).queueId != message.queueId;
                if (last) {
                    places.add(new ConditionalEnqueue.QueueTarget(message.topicId, message.queueId, count));
                    count = 0;
                }
            }
            var release = new ConditionalEnqueue(now, new ConditionalEnqueue.AtomicSend(places, leases), batch.build());
            proposer.propose(release, AtomicSendResult.class, outcome -> {
                if (outcome instanceof Outcome.Done<AtomicSendResult> done) {
                    onCommitted(done.result(), settled);
                } else {
                    outcome.failRequest(completion);
                }
            });
        }

        /** Each topic is charged its own bytes, so that a flood rejects the topic that it goes to. */
        private void respondWithThrottling(Runnable response) {
            Map<Integer, Integer> bytesByTopicId = new TreeMap<>();
            messages.forEach(message -> bytesByTopicId.merge(message.topicId, message.length, Integer::sum));
            AtomicInteger remaining = new AtomicInteger(bytesByTopicId.size());
            bytesByTopicId.forEach((topicId, bytes) -> resolver.gate().respondWithThrottling(topicId, bytes, () -> {
                if (remaining.decrementAndGet() == 0) {
                    response.run();
                }
            }));
        }

        private void onCommitted(AtomicSendResult placed, Runnable settled) {
            switch (placed.outcome()) {
                case DONE -> {
                    settled.run();
                    respondWithThrottling(() -> onStored(placed.locations()));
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

        private void onStored(List<MessageLocation> slots) {
            QueueOffset[] places = new QueueOffset[slots.size()];
            for (int i = 0; i < places.length; i++) {
                places[messages.get(i).indexInRequest] =
                        new QueueOffset(slots.get(i).queueId(), slots.get(i).offset());
            }
            completion.complete(List.of(places));
        }
    }
}
