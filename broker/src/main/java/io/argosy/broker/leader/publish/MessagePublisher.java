package io.argosy.broker.leader.publish;

import static io.argosy.broker.leader.publish.MessageValidator.error;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.Publisher;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.OffsetIdTopicNumbers;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.publish.SendBatcher.BatchQueueKey;
import io.argosy.broker.leader.publish.SendBatcher.Producer;
import io.argosy.broker.leader.publish.SendBatcher.RequestPart;
import io.argosy.broker.leader.timer.DelayedMessageAdmission;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.PublishApplier.MessageLocation;
import io.argosy.broker.state.queue.PublishOutcome;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.wire.batch.MessageGroupPartitioner;
import io.argosy.wire.name.Namespaces;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Publishes individual messages on the leader: validates them, chooses their queues, proposes them to the Raft log, and
 * responds once they are applied. The messages of a request that go to the same queue are put in one log entry, so they
 * are stored together or not at all. Concurrent requests of the same client may share that entry ({@link SendBatcher}).
 */
public final class MessagePublisher implements Publisher {

    /** Well below {@link LogEntry#PAYLOAD_BYTES_MAX}, but large enough for a message of the maximum size. */
    private static final int ENTRY_MESSAGE_BYTES_MAX = 6 << 20;

    /** Tells the client when to retry. RocketMQ gRPC clients ignore it and use their own backoff. */
    private static final String RETRY_HINT = "; retry-after=1000ms";

    private final SendBatcher batcher;
    private final PublishTopicResolver topics;
    private final DelayedMessageAdmission delayedMessageAdmission;
    private final FeatureLevel features;
    private final InstantSource clock;
    private final AtomicInteger roundRobinCounter = new AtomicInteger();

    public MessagePublisher(
            CommandProposer proposer,
            PublishTopicResolver topics,
            DelayedMessageAdmission delayedMessageAdmission,
            InstantSource clock) {
        this.delayedMessageAdmission = delayedMessageAdmission;
        this.batcher = new SendBatcher(proposer, topics.gate(), clock);
        this.topics = topics;
        this.features = delayedMessageAdmission.features();
        this.clock = clock;
    }

    @Override
    public void send(CallContext context, SendRequest request, Completion<SendResult> completion) {
        new SendOperation(context, request, completion).start();
    }

    private void sendSeparately(CallContext context, SendRequest request, Completion<SendResult> completion) {
        List<ByteBuffer> messages = request.messages();
        SeparateSendResults results = new SeparateSendResults(messages.size(), completion);
        for (int i = 0; i < messages.size(); i++) {
            SendRequest single = new SendRequest(
                    List.of(messages.get(i)),
                    request.senderId(),
                    request.queueSelection(),
                    request.producerName(),
                    false);
            send(context, single, results.completionOf(i));
        }
    }

    /**
     * One send request in progress, which may be split over several Raft log entries. Only one thread at a time writes
     * this object's fields. The atomic counter of unfinished log entries makes those writes visible to the thread that
     * sends the response.
     */
    private final class SendOperation {

        private final CallContext context;
        private final SendRequest request;
        private final Completion<SendResult> completion;
        private final Executor resultExecutor;
        private final List<IncomingMessage> messages = new ArrayList<>(1);
        private String topicName = "";

        /** The deduplication ID of a remoting producer; 0 for other producers, which use their client ID. */
        private final long senderId;

        /**
         * The number of queues that the topic's ordering keys are hashed over; see {@link MessageGroupPartitioner}. The
         * response reports it so that the client can batch ordered messages by queue. It is 0 if such batches are not
         * accepted.
         */
        private int fifoQueueCount;

        private final AtomicInteger outstandingCount = new AtomicInteger();
        private volatile boolean notLeader;
        private volatile boolean outcomeUnknown;
        private volatile boolean hasCommittedEntry;

        SendOperation(CallContext context, SendRequest request, Completion<SendResult> completion) {
            this.context = context;
            this.request = request;
            this.senderId = request.senderId();
            this.completion = completion;
            this.resultExecutor = completion.resultExecutor();
        }

        void start() {
            Optional<BrokerError> rejection = readRequest().or(this::checkChosenIds);
            if (request.combined()) {
                publishCombined(rejection.isEmpty());
            } else if (rejection.isPresent()) {
                completion.reject(rejection.get());
            } else if (allRejected()) {
                respond();
            } else {
                publish();
            }
        }

        /** Validates the messages. Returns an error of the whole request; a message's error is recorded in it. */
        private Optional<BrokerError> readRequest() {
            if (request.messages().size() > ClientListenerFactory.MESSAGES_MAX) {
                return error(
                        ErrorCode.PAYLOAD_TOO_LARGE,
                        "the request has more than " + ClientListenerFactory.MESSAGES_MAX
                                + " messages; send smaller batches");
            }
            ProtoMessageValidator scan = new ProtoMessageValidator();
            int topicPosition = 0;
            int topicLength = 0;
            for (ByteBuffer message : request.messages()) {
                if (!scan.scan(message)) {
                    return corruptionError("message " + messages.size() + ": " + scan.problem());
                }
                if (messages.isEmpty()) {
                    topicPosition = scan.topicPosition();
                    topicLength = scan.topicLength();
                    topicName = Namespaces.join(context.namespace(), scan.topic());
                } else if (!scan.topicEquals(messages.get(0).bytes, topicPosition, topicLength)) {
                    return corruptionError("messages of one request must have the same topic");
                }
                messages.add(new IncomingMessage(scan, messages.size(), topicName, senderId != 0, features));
            }
            return messages.isEmpty() ? corruptionError("the request has no message") : Optional.empty();
        }

        private Optional<BrokerError> checkChosenIds() {
            if (request.producerName().isEmpty()) {
                return Optional.empty();
            }
            // The ID of a transaction that was rolled back would suppress the application's next attempt.
            if (messages.stream()
                    .anyMatch(message -> message.condition.orElse(null) instanceof PendingReleaseCondition.Commit)) {
                return error(
                        ErrorCode.UNSUPPORTED, "a transactional message cannot have an ID that the application chose");
            }
            return features.disabledReason(Feature.CHOSEN_MESSAGE_IDS)
                    .flatMap(text -> error(ErrorCode.UNSUPPORTED, text));
        }

        private Optional<BrokerError> corruptionError(String reason) {
            return error(ErrorCode.MESSAGE_CORRUPTED, reason);
        }

        private boolean allRejected() {
            for (IncomingMessage message : messages) {
                if (!message.isRejected()) {
                    return false;
                }
            }
            return true;
        }

        private void publish() {
            outstandingCount.set(1);
            topics.resolve(context, topicName, typeOfNewTopic(), this::hasOnlyTombstones, found -> {
                if (found instanceof Outcome.Done<TopicView> topic) {
                    publishTo(topic.result());
                } else {
                    failMessages(found, messages);
                    close();
                }
            });
        }

        /**
         * Publishes the messages together if they are well-formed and their topic accepts messages. Otherwise, one message
         * could decide the result of another: for example, it selects the type of a new topic, or is not a tombstone.
         */
        private void publishCombined(boolean wellFormed) {
            Optional<TopicView> topic = wellFormed ? topics.writableTopic(context, topicName) : Optional.empty();
            if (topic.isPresent()) {
                outstandingCount.set(1);
                publishTo(topic.get());
            } else {
                sendSeparately(context, request, completion);
            }
        }

        private boolean hasOnlyTombstones() {
            return messages.stream().allMatch(message -> message.isRejected() || message.isTombstone());
        }

        /** Returns the type for an auto-created topic, which must accept the messages. */
        private TopicType typeOfNewTopic() {
            for (IncomingMessage message : messages) {
                if (message.hasPriority() && !message.isRejected()) {
                    return TopicType.PRIORITY;
                }
            }
            return delayedMessageAdmission.supportsFifo() && messages.stream().anyMatch(IncomingMessage::isOrdered)
                    ? TopicType.FIFO
                    : TopicType.NORMAL;
        }

        private void publishTo(TopicView topic) {
            long now = clock.millis();
            fifoQueueCount = topic.isFifo() && delayedMessageAdmission.supportsFifoBatches()
                    ? topic.effectiveFifoQueueCount()
                    : topic.isPriority() ? topic.queueCount() : 0;
            for (IncomingMessage message : messages) {
                if (!message.isRejected()) {
                    message.condition =
                            message.condition.filter(condition -> delayedMessageAdmission.isDelayed(condition, now));
                    message.error = message.checkAgainst(topic)
                            .or(() -> checkFollowsPartitionMap(topic))
                            .or(() -> checkQueueExists(message, topic))
                            .or(() -> message.condition.flatMap(condition -> delayedMessageAdmission
                                    .admissionError(condition, now)
                                    .or(() -> delayedMessageAdmission.checkBudget(topic))));
                }
            }
            if (senderId != 0 && messages.size() > 1 && !request.combined()) {
                checkRemotingBatch(topic).ifPresent(rejection -> reject(messages, rejection));
            }
            if (allRejected()) {
                close();
                return;
            }
            chooseQueues(topic);
            List<QueueBatch> parts = splitIntoBatches();
            outstandingCount.set(parts.size());
            Producer producer = new Producer(
                    request.producerName().isEmpty()
                            ? ClientHash.of(client())
                            : ClientHash.ofNamedProducer(context.identity().user(), request.producerName()),
                    delayedMessageAdmission.supportsUserNames()
                            ? context.identity().user()
                            : "");
            for (QueueBatch part : parts) {
                propose(topic, part, producer, now);
            }
        }

        /** The response to a remoting batch has one status and one queue, so its messages must not differ in them. */
        private Optional<BrokerError> checkRemotingBatch(TopicView topic) {
            int level = topic.queueOfPriority(messages.get(0).priority);
            for (IncomingMessage message : messages) {
                if (message.isRejected()) {
                    return message.error;
                }
                if (topic.queueOfPriority(message.priority) != level) {
                    return error(
                            ErrorCode.BAD_REQUEST,
                            "the messages of a batch must have one priority level; send a batch for each priority");
                }
            }
            return Optional.empty();
        }

        /** A remoting producer's message is rejected, not redirected, because ordering may rely on the chosen queue. */
        private Optional<BrokerError> checkQueueExists(IncomingMessage message, TopicView topic) {
            return senderId == 0
                            || message.topicType != TopicType.NORMAL
                            || message.queueId <= 0
                            || topic.hasQueue(message.queueId)
                    ? Optional.empty()
                    : error(
                            ErrorCode.NOT_FOUND,
                            "topic " + topic.name() + " has no queue " + message.queueId + "; its queues are 0 to "
                                    + (topic.queueCount() - 1));
        }

        /**
         * Returns the name of the producer for deduplication; message IDs are compared only within one producer. The
         * name includes the user, so that another user cannot suppress this producer's messages by sending the same IDs
         * first.
         */
        private String client() {
            if (senderId != 0) {
                // A remoting producer's client ID differs from replica to replica, so use its sender ID.
                return (delayedMessageAdmission.supportsUserNames()
                                ? context.identity().user()
                                : "")
                        + '#'
                        + senderId;
            }
            return delayedMessageAdmission.supportsUserNames() ? context.uniqueClientKey() : context.clientId();
        }

        /** A RocketMQ client chooses the broker group regardless of the key, which would then have a value in several parts. */
        private Optional<BrokerError> checkFollowsPartitionMap(TopicView topic) {
            boolean isRocketMqClient = senderId != 0 || request.queueSelection() != QueueSelection.PRODUCER;
            return topic.isCompacted()
                            && isRocketMqClient
                            && topic.partitionMap()
                                    .filter(map -> map.groups().size() > 1)
                                    .isPresent()
                    ? error(
                            ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                            "topic " + topic.name()
                                    + " is compacted and spans several broker groups, and a RocketMQ producer"
                                    + " cannot send each key to its partition. Use a Kafka producer, the Argosy Java client or 'argosy produce'")
                    : Optional.empty();
        }

        /** Assigns a queue to each message, using the producer's choice if it is valid. */
        private void chooseQueues(TopicView topic) {
            int fallback = -1;
            for (IncomingMessage message : messages) {
                if (message.isOrdered()) {
                    // For an ordered message, ignore the producer's queue choice and derive the queue from the ordering
                    // key. Client libraries use different hash functions, so they would send the same key to different
                    // queues.
                    message.queueId = topic.queueOfMessageGroup(message.messageGroupHash);
                    continue;
                }
                if (message.hasPriority()) {
                    message.queueId = topic.queueOfPriority(message.priority);
                    continue;
                }
                if (topic.isCompacted()
                        && request.queueSelection() != QueueSelection.PRODUCER
                        && !message.isRejected()) {
                    message.queueId = message.queueOfKey(topic);
                    continue;
                }
                int wanted = message.queueId == ProtoMessageValidator.ABSENT ? 0 : message.queueId;
                boolean chosen = switch (request.queueSelection()) {
                    case PRODUCER, LIBRARY -> true;
                    case PRODUCER_UNLESS_ZERO -> wanted != 0;
                    case BROKER -> false;
                };
                if (chosen && topic.hasQueue(wanted)) {
                    message.queueId = wanted;
                    continue;
                }
                if (fallback < 0) {
                    fallback = Integer.remainderUnsigned(roundRobinCounter.getAndIncrement(), topic.queueCount());
                }
                message.queueId = fallback;
            }
        }

        private List<QueueBatch> splitIntoBatches() {
            List<QueueBatch> parts = new ArrayList<>(1);
            for (IncomingMessage message : messages) {
                if (!message.isRejected()) {
                    batchFor(message, parts).add(message);
                }
            }
            return parts;
        }

        /** Returns the queue's last batch, to preserve order, or a new batch if the last is full or missing. */
        private QueueBatch batchFor(IncomingMessage message, List<QueueBatch> parts) {
            for (int i = parts.size() - 1; i >= 0; i--) {
                QueueBatch part = parts.get(i);
                if (part.accepts(message) && (!request.combined() || part.batchingKey() == batchingKey(message))) {
                    if (part.hasRoomFor(message)) {
                        return part;
                    }
                    break;
                }
            }
            QueueBatch part = new QueueBatch(message);
            parts.add(part);
            return part;
        }

        private void propose(TopicView topic, QueueBatch part, Producer producer, long nowMillis) {
            BatchQueueKey lane =
                    new BatchQueueKey(context.uniqueClientKey(), topic.topicId(), part.queueId, part.batchingKey());
            RequestPart requestPart = new RequestPart(part.messages, part.messageBytes, (outcome, first) -> {
                if (outcome instanceof Outcome.Done<PublishOutcome> done) {
                    hasCommittedEntry = true;
                    onCommitted(part, topic, done.result(), first);
                } else {
                    failMessages(outcome, part.messages);
                }
                close();
            });
            batcher.add(lane, producer, requestPart, nowMillis, resultExecutor);
        }

        /**
         * Records the result, such as the offset, of each message in a batch after the batch's Raft log entry was
         * committed.
         *
         * @param first the index of the batch's first message within the log entry, which may also contain other
         *     requests' messages
         */
        private void onCommitted(QueueBatch part, TopicView topic, PublishOutcome outcome, int first) {
            if (outcome instanceof PublishOutcome.NoSuchQueue) {
                reject(part.messages, TopicAccessChecker.notFound(topicName));
                return;
            }
            if (outcome instanceof PublishOutcome.TooManyIds) {
                reject(
                        part.messages,
                        BrokerError.retryLater("topic " + topicName
                                + " has too many message IDs in its deduplication window; send more slowly, or shorten the window"
                                + RETRY_HINT));
                return;
            }
            for (int i = 0; i < part.messages.size(); i++) {
                IncomingMessage message = part.messages.get(i);
                if (outcome instanceof PublishOutcome.Located located) {
                    setResultOfChosenId(message, topic, located.locations().get(first + i));
                    message.duplicate = located.duplicates().get(first + i);
                } else if (message.condition.isEmpty()) {
                    message.offset = outcome.offset(first + i);
                    if (senderId != 0) {
                        message.topicNumberForOffsetMessageId = OffsetIdTopicNumbers.toTopicNumber(
                                delayedMessageAdmission.brokerGroup(), topic.topicId());
                    }
                } else {
                    setResultOfPendingMessage(message, message.condition.get(), topic, outcome.offset(first + i));
                }
            }
        }

        /** A duplicate may differ from its original in its queue, and in whether it is delayed. */
        private void setResultOfChosenId(IncomingMessage message, TopicView topic, MessageLocation original) {
            if (original.isPending()) {
                message.offset = -1;
                message.condition.ifPresent(
                        condition -> setResultOfPendingMessage(message, condition, topic, original.offset()));
            } else {
                message.queueId = original.queueId();
                message.offset = original.offset();
            }
        }

        /** Gives a stored transactional message its transaction ID, and a delayed message its recall handle. */
        private void setResultOfPendingMessage(
                IncomingMessage message, PendingReleaseCondition condition, TopicView topic, long ticket) {
            long clientTicket =
                    delayedMessageAdmission.pendingTable().ticketNumbering().toClientTicket(ticket);
            RecallHandle handle = new RecallHandle(
                    delayedMessageAdmission.brokerGroup(), topic.topicId(), condition, clientTicket, message.id());
            if (condition instanceof PendingReleaseCondition.Commit) {
                message.transactionId = Optional.of(handle.encode());
            } else {
                // The handler of a remoting send wraps the handle itself, and an older one expects the short form.
                message.recallHandle =
                        Optional.of(senderId != 0 ? handle.encode() : handle.encodeWithTopic(topic.name()));
            }
        }

        private void failMessages(Outcome<?> outcome, List<IncomingMessage> affected) {
            switch (outcome) {
                case Outcome.NotLeader<?> _ -> notLeader = true;
                case Outcome.Unknown<?> _ -> outcomeUnknown = true;
                case Outcome.Busy<?> busy -> reject(affected, BrokerError.retryLater(busy.reason() + RETRY_HINT));
                default -> reject(affected, outcome.error().orElseThrow());
            }
        }

        /** Sets the error on each message that has none yet. */
        private static void reject(List<IncomingMessage> affected, BrokerError rejection) {
            for (IncomingMessage message : affected) {
                if (!message.isRejected()) {
                    message.error = Optional.of(rejection);
                }
            }
        }

        /**
         * Records that one of the Raft log entries of this send request has completed, and responds after the last one.
         * If the leader changed for some entries, the whole request can be retried at the new leader, because messages
         * that were already stored are deduplicated.
         */
        private void close() {
            if (outstandingCount.decrementAndGet() > 0) {
                return;
            }
            if (outcomeUnknown || (notLeader && hasCommittedEntry)) {
                completion.outcomeUnknown();
            } else if (notLeader) {
                completion.notLeader();
            } else {
                respond();
            }
        }

        private void respond() {
            List<MessageResult> results = new ArrayList<>(messages.size());
            for (IncomingMessage message : messages) {
                results.add(message.result());
            }
            completion.complete(new SendResult(results, fifoQueueCount));
        }
    }

    /**
     * The messages of a send request that go to the same queue in one Raft log entry. Messages for immediate delivery
     * are never mixed with delayed or transactional messages.
     */
    private static final class QueueBatch {

        final int queueId;
        final boolean isDelayedOrTransactional;
        final List<IncomingMessage> messages = new ArrayList<>(1);
        int messageBytes;

        QueueBatch(IncomingMessage first) {
            queueId = first.queueId;
            isDelayedOrTransactional = first.condition.isPresent();
        }

        boolean accepts(IncomingMessage message) {
            return message.queueId == queueId && message.condition.isPresent() == isDelayedOrTransactional;
        }

        boolean hasRoomFor(IncomingMessage message) {
            return messages.size() < PublishBatch.MESSAGES_MAX
                    && messageBytes + message.length <= ENTRY_MESSAGE_BYTES_MAX;
        }

        void add(IncomingMessage message) {
            messages.add(message);
            messageBytes += message.length;
        }

        /**
         * Returns a key that determines which batches may share a Raft log entry: only those with equal keys. The key
         * is -1 for messages that are delivered immediately. Delayed messages have equal keys if their delivery times
         * are close enough to be stored in one record of the state store.
         */
        long batchingKey() {
            return MessagePublisher.batchingKey(messages.get(0));
        }
    }

    private static long batchingKey(IncomingMessage message) {
        return message.condition.isPresent()
                ? message.condition.get().code() / PendingMessageTable.DUE_TIME_SPREAD_LIMIT_MILLIS
                : -1;
    }
}
