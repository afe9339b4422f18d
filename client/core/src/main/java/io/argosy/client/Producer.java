package io.argosy.client;

import com.google.protobuf.CodedOutputStream;
import io.argosy.client.internal.BrokerSessions;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.batch.AccumulatingBatchSender;
import io.argosy.client.internal.batch.DelayedAndHalfBatchSender;
import io.argosy.client.internal.batch.TopicSendBacklogs;
import io.argosy.client.internal.ordered.OrderedSender;
import io.argosy.client.internal.send.InFlightLimiter;
import io.argosy.client.internal.send.MessageId;
import io.argosy.client.internal.send.MessageIdGenerator;
import io.argosy.client.internal.send.PendingMessageTicket;
import io.argosy.client.internal.send.SendOptions;
import io.argosy.client.internal.send.SenderContext;
import io.argosy.client.internal.send.SenderToProducerCallbacks;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Publishing;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.Settings;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.name.MessageAttributeRules.Violation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to the cluster. A producer is thread-safe, and is meant to be shared and long-lived. Create it with
 * {@link ArgosyClient#producer}.
 *
 * <p>The producer buffers messages and sends them in batches. It retries a batch with the same sequence number until
 * the batch is acknowledged or rejected, or the {@link Builder#deliveryTimeout delivery timeout} expires. The cluster
 * deduplicates these retries. It does not deduplicate a message that the application sends again, unless the
 * message has an {@link Message.Builder#id ID}; see {@link ArgosyException} for when that is safe.
 *
 * <p>Messages for one queue, or of one message group, are stored in the order in which this producer accepted them,
 * even across failures. A message whose send failed may be missing from that sequence. Messages without a queue index,
 * partition key or message group are distributed over the topic's queues, in a compacted topic by their
 * {@link Message.Builder#keys key}. The first few messages with a message group
 * are sent individually, and later ones in batches. Messages with a priority are ordered only within that priority, and
 * messages with an ID only among themselves or within their message group.
 *
 * <p>After {@code TOPIC_NOT_FOUND}, the producer refreshes the topic's route and retries for about 3 s, unless the
 * lookup confirms that the topic does not exist. If a retry on the new route could duplicate or reorder messages, the
 * send fails instead, and the next send uses the new route.
 */
public final class Producer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Producer.class);

    private static final int BODY_BYTES_MAX = 4 << 20;

    private static final long RETRY_MILLIS = 1_000;

    /**
     * The maximum number of bytes that protobuf encoding adds to one text field of a message, such as its tag or a key.
     */
    private static final int FIELD_OVERHEAD_BYTES = 6;

    private final ArgosyClient client;
    private final SendOptions options;
    private final RequestHeaderSigner signer;
    private final SendBufferLimiter bufferLimiter;
    private final AccumulatingBatchSender batchSender;
    private final DelayedAndHalfBatchSender delayedAndHalfSender;
    private final OrderedSender ordered;
    private final RecallAndTransactionRpcs rpcs;
    private final AtomicSend.ProducerContext atomicSendContext;
    private final Optional<TransactionCheckRunner> transactionCheckRunner;
    private final BrokerSessions sessions;
    private final Map<String, TopicSendBacklogs> backlogsByTopic = new ConcurrentHashMap<>();
    /** The topics for which the broker may ask this producer whether an open transaction should commit or roll back. */
    private final Set<String> transactionTopics = ConcurrentHashMap.newKeySet();

    private final Consumer<TopicRoute> routeListener = this::onRouteUpdate;
    private volatile int bodyBytesMax = BODY_BYTES_MAX;
    private volatile boolean closed;

    private Producer(
            ArgosyClient client, SendOptions options, Optional<TransactionChecker> checker, Set<String> checked) {
        this.client = client;
        this.options = options;
        this.signer = client.newSigner();
        this.bufferLimiter = new SendBufferLimiter(options.bufferBytes());
        ClusterLink link = client.link();
        MessageIdGenerator ids = new MessageIdGenerator(client.newProducerId(), client.initialMessageIdCounter());
        var inFlight = new InFlightLimiter(options.requestsInFlightMax(), options.bytesInFlightMax());
        SenderContext context =
                new SenderContext(link, signer, new BufferOwner(), options, inFlight, client.firstQueueSeed());
        this.batchSender =
                new AccumulatingBatchSender(context, client.newProducerId(), client.initialMessageIdCounter());
        this.ordered = new OrderedSender(context, ids, client::newProducerId);
        this.delayedAndHalfSender =
                new DelayedAndHalfBatchSender(context, client::newProducerId, client::initialMessageIdCounter);
        this.rpcs = new RecallAndTransactionRpcs(link, signer, options.deliveryTimeout());
        this.atomicSendContext = new AtomicSend.ProducerContext(link, signer, ids, options.deliveryTimeout());
        this.transactionCheckRunner =
                checker.map(transactionChecker -> new TransactionCheckRunner(transactionChecker, rpcs));
        this.transactionTopics.addAll(checked);
        this.sessions = new BrokerSessions(link, signer, new SessionOwner());
        link.addRouteListener(routeListener);
        client.registerResource(this);
        checked.forEach(this::openSessions);
    }

    /**
     * Sends a message and blocks until a majority of replicas has stored it. The message is then on disk, unless the
     * broker group flushes asynchronously.
     *
     * @throws ArgosyException if the message was not stored, or if the outcome is unknown
     *     ({@link ArgosyException.UnknownOutcome})
     */
    public SendReceipt send(Message message) {
        return ArgosyClient.await(sendAsync(message));
    }

    /**
     * Sends a message without waiting for the outcome. This method can still block for buffer space, and for the route
     * of a topic that this producer has not used before, up to the wait set with {@link Builder#buffer}.
     *
     * <p>A failed send completes the future with an {@link ArgosyException}. The future completes on a network thread,
     * so actions chained to it must not block.
     */
    public CompletableFuture<SendReceipt> sendAsync(Message message) {
        SendFuture outcome = new SendFuture();
        sendAsync(message, outcome);
        return outcome;
    }

    /**
     * Like {@link #sendAsync(Message)}, but reports the outcome to a listener, which is cheaper for many small
     * messages.
     */
    public void sendAsync(Message message, SendListener listener) {
        submit(message, listener, false);
    }

    private void submit(Message message, SendListener listener, boolean half) {
        SendListener told = client.observers().observeSend(message, listener);
        try {
            if (!tryEnqueue(message, told, half)) {
                told.failed(bufferLimiter.bufferFullException());
            }
        } catch (ArgosyException e) {
            told.failed(e);
        }
    }

    /**
     * Sends a message without reporting the outcome. The send is retried like any other.
     *
     * @throws ArgosyException if the producer did not accept the message, for example because its buffer is full
     */
    public void sendOneWay(Message message) {
        // Unless metrics need the outcome, pass no listener, which saves allocating a SendReceipt.
        MetricsObservers observers = client.observers();
        SendListener told = observers.isEmpty() ? null : observers.observeSend(message, new SendFuture());
        try {
            if (!tryEnqueue(message, told, false)) {
                throw bufferLimiter.bufferFullException().copy();
            }
        } catch (ArgosyException e) {
            if (told != null) {
                told.failed(e);
            }
            throw e;
        }
    }

    /**
     * Starts an atomic send, which stores messages in several topics and queues and acknowledges received messages in
     * one step. An atomic send bypasses this producer's buffer and does not wait for earlier sends.
     */
    public AtomicSend atomicSend() {
        if (closed) {
            throw new ArgosyException.Closed("the producer is closed");
        }
        return new AtomicSend(atomicSendContext);
    }

    /** @deprecated Use {@link #atomicSend}. */
    @Deprecated
    public Together together() {
        return new Together(atomicSend());
    }

    /**
     * Begins a transaction by storing a message that stays invisible to consumers until the transaction commits (a
     * "half message" in RocketMQ). After this method returns, run the application's own transaction, and then
     * {@link Transaction#commit commit} or {@link Transaction#rollback roll back}.
     *
     * @throws ArgosyException if the message was not stored, or if the outcome is unknown
     */
    public Transaction sendInTransaction(Message message) {
        return ArgosyClient.await(sendInTransactionAsync(message));
    }

    /**
     * Begins a transaction like {@link #sendInTransaction}, without waiting until the message is stored. Like
     * {@link #sendAsync(Message)}, it can still block for buffer space or for the topic's route.
     */
    public CompletableFuture<Transaction> sendInTransactionAsync(Message message) {
        SendFuture stored = new SendFuture();
        if (transactionCheckRunner.isPresent() && transactionTopics.add(message.topic())) {
            sessions.resendSettings();
        }
        submit(message, stored, true);
        return stored.thenApply(receipt -> new Transaction(rpcs, receipt));
    }

    /**
     * Cancels a delayed message that is not yet due. The result is final, and a retry returns the same result.
     *
     * @param recallHandle the message's {@link SendReceipt#recallHandle}
     * @return true if the message will never be delivered; false if it was already released to consumers
     * @throws ArgosyException if the outcome is unknown, or if the handle does not belong to this topic
     */
    public boolean recall(String topic, String recallHandle) {
        return ArgosyClient.await(recallAsync(topic, recallHandle));
    }

    /**
     * Cancels a delayed message like {@link #recall}, but does not block. Actions chained to the returned future must
     * not block either.
     */
    public CompletableFuture<Boolean> recallAsync(String topic, String recallHandle) {
        return rpcs.recall(topic, recallHandle);
    }

    /**
     * Blocks until every message accepted so far is acknowledged or has failed. Failures are reported to the individual
     * sends, not thrown here.
     */
    public void flush() {
        ArgosyClient.await(flushAll());
    }

    private CompletableFuture<Void> flushAll() {
        return CompletableFuture.allOf(batchSender.flush(), delayedAndHalfSender.flush(), ordered.flush());
    }

    /** Returns the number of bytes that this producer has accepted and the cluster has not yet acknowledged. */
    public long bufferedBytes() {
        return bufferLimiter.usedBytes();
    }

    /**
     * Waits for outstanding sends, at most for the delivery timeout, then fails the remaining ones and closes the
     * producer. Does not wait when called from a send callback.
     */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (!CallbackDeadlockGuard.isInCallback()
                && !CallbackDeadlockGuard.awaitCompletion(flushAll(), options.deliveryTimeout())) {
            log.warn("producer closed with {} bytes not sent or not acknowledged", bufferLimiter.usedBytes());
        }
        bufferLimiter.close();
        batchSender.close();
        delayedAndHalfSender.close();
        ordered.close();
        transactionCheckRunner.ifPresent(TransactionCheckRunner::close);
        client.link().removeRouteListener(routeListener);
        sessions.close();
        client.unregisterResource(this);
    }

    /**
     * Adds the message to the send buffer. Returns false if the buffer is full and this call may not wait for space. A
     * full buffer is not signaled by an exception, because throwing one would cost more than a send.
     */
    private boolean tryEnqueue(Message given, @Nullable SendListener listener, boolean half) {
        Message message = given.withTraceContext();
        if (closed) {
            throw new ArgosyException.Closed("the producer is closed");
        }
        if (message.id().isPresent() && options.name().isEmpty()) {
            throw new ArgosyException.Refused(
                    "a message with an ID needs a named producer; call Producer.Builder.name",
                    Code.ILLEGAL_MESSAGE_ID_VALUE);
        }
        if (half && (message.id().isPresent() || message.priority().isPresent())) {
            throw new ArgosyException.Refused(
                    "a transactional message cannot have a priority, or an ID that the application chose",
                    Code.UNSUPPORTED_VALUE);
        }
        int bodyBytes = message.body().remaining();
        int kafkaBytes = message.kafkaAttributes().map(ByteBuffer::remaining).orElse(0);
        if (bodyBytes > 0 || (kafkaBytes == 0 && !MessageAttributeRules.marksTombstone(message.properties()))) {
            checkBodySize(bodyBytes);
        }
        int messageBytes = bodyBytes + kafkaBytes + validateAndMeasureAttributes(message);
        TopicSendBacklogs topic = backlogsOf(message.topic());
        int keyQueueCount = topic.keyQueueCount();
        if (keyQueueCount > 0) {
            message = message.forCompactedTopic(keyQueueCount);
        }
        boolean single = half || OrderedSender.handlesMessage(message);
        int heldBytes = messageBytes
                + (single
                        ? OrderedSender.PER_MESSAGE_OVERHEAD_BYTES
                        : AccumulatingBatchSender.PER_MESSAGE_OVERHEAD_BYTES);
        // Never wait for buffer space inside a send callback: the callback runs on the thread that frees that space.
        if (options.maxBlock().isZero() || CallbackDeadlockGuard.isInCallback()) {
            if (!bufferLimiter.tryAcquire(heldBytes)) {
                return false;
            }
        } else {
            bufferLimiter.acquire(heldBytes, options.maxBlock());
        }
        try {
            if (single && delayedAndHalfSender.add(message, half, messageBytes, listener, heldBytes)) {
                return true;
            }
            if (single) {
                // The call to topic() above has already cached the topic's route, so join() does not block.
                TopicRoute route =
                        client.link().route(message.topic(), options.maxBlock()).join();
                ordered.add(route, message, half, listener, heldBytes);
            } else {
                batchSender.add(topic, message, messageBytes, listener, heldBytes);
            }
            return true;
        } catch (CallFailure e) {
            bufferLimiter.release(heldBytes);
            throw ArgosyException.of(e);
        }
    }

    /**
     * Validates a message's tag, keys and properties, and returns their approximate encoded size. Validating in the
     * client keeps one invalid message from making the broker reject a whole batch.
     */
    private static int validateAndMeasureAttributes(Message message) {
        if (message.tag().isEmpty()
                && message.keys().isEmpty()
                && message.properties().isEmpty()) {
            return 0;
        }
        long texts = 0;
        Optional<Violation> broken = Optional.empty();
        if (message.tag().isPresent()) {
            broken = MessageAttributeRules.checkTag(message.tag().get());
            texts += utf8Bytes(message.tag().get());
        }
        for (String key : message.keys()) {
            broken = broken.or(() -> MessageAttributeRules.checkKey(key));
            texts += utf8Bytes(key);
        }
        for (Map.Entry<String, String> property : message.properties().entrySet()) {
            broken = broken.or(() -> MessageAttributeRules.checkProperty(property.getKey(), property.getValue()));
            texts += utf8Bytes(property.getKey()) + utf8Bytes(property.getValue());
        }
        long bytes = texts;
        broken = broken.or(
                () -> MessageAttributeRules.checkSizes(message.properties().size(), bytes));
        broken.ifPresent(Message::reject);
        int fields = 1 + message.keys().size() + 3 * message.properties().size();
        return (int) bytes + FIELD_OVERHEAD_BYTES * fields;
    }

    /** Subtracts protobuf's length prefix, which the limits do not count, so that the text need not be encoded. */
    private static int utf8Bytes(String text) {
        int withPrefix = CodedOutputStream.computeStringSizeNoTag(text);
        return withPrefix
                - CodedOutputStream.computeUInt32SizeNoTag(
                        withPrefix - CodedOutputStream.computeUInt32SizeNoTag(withPrefix));
    }

    private void checkBodySize(int sizeBytes) {
        if (sizeBytes == 0) {
            throw new ArgosyException.Refused(
                    "the message has no body; give it at least one byte", Code.MESSAGE_BODY_EMPTY_VALUE);
        }
        if (sizeBytes > bodyBytesMax) {
            throw new ArgosyException.Refused(
                    "the body of " + sizeBytes + " bytes is over the limit of " + bodyBytesMax
                            + "; send a smaller one, or a reference to where the data is",
                    Code.MESSAGE_BODY_TOO_LARGE_VALUE);
        }
    }

    private TopicSendBacklogs backlogsOf(String name) {
        TopicSendBacklogs known = backlogsByTopic.get(name);
        if (known != null) {
            return known;
        }
        TopicRoute route = ArgosyClient.await(route(name));
        TopicSendBacklogs queues = backlogsByTopic.computeIfAbsent(name, topic -> batchSender.newTopicBacklogs(route));
        route.brokerGroups().forEach(sessions::ensureSession);
        return queues;
    }

    /** Looks up a route within {@code maxBlock}, unless that is zero, with which no lookup would ever be sent. */
    private CompletableFuture<TopicRoute> route(String topic) {
        return options.maxBlock().isZero()
                ? client.link().route(topic)
                : client.link().route(topic, options.maxBlock());
    }

    private void onRouteUpdate(TopicRoute route) {
        TopicSendBacklogs known = backlogsByTopic.get(route.topic());
        if (known != null) {
            batchSender.updateRoute(known, route);
            delayedAndHalfSender.updateRoute(route);
            ordered.updateRoute(route);
        }
        if (known != null || transactionTopics.contains(route.topic())) {
            route.brokerGroups().forEach(sessions::ensureSession);
        }
    }

    /**
     * Opens a session with each broker group that hosts the topic. Brokers can then ask this producer about open
     * transactions even before it has sent a message.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
    private void openSessions(String topic) {
        route(topic).whenComplete((route, failure) -> {
            if (failure == null) {
                route.brokerGroups().forEach(sessions::ensureSession);
            } else if (!closed) {
                log.warn("cannot receive transaction status checks yet topic={}: {}", topic, failure.getMessage());
                client.link().trySchedule(RETRY_MILLIS, () -> openSessions(topic));
            }
        });
    }

    private final class BufferOwner implements SenderToProducerCallbacks {

        @Override
        public void releaseBuffer(long sizeBytes) {
            bufferLimiter.release(sizeBytes);
        }

        @Override
        public SendReceipt receipt(
                MessageId id,
                QueueRef queue,
                long queueOffset,
                String recallHandle,
                String transactionId,
                boolean duplicate) {
            return new SendReceipt(id, queue, queueOffset, recallHandle, transactionId, duplicate);
        }

        @Override
        public SendReceipt receipt(MessageId id, QueueRef queue, PendingMessageTicket ticket) {
            return new SendReceipt(id, queue, ticket);
        }

        @Override
        public ArgosyException toException(CallFailure failure) {
            return ArgosyException.of(failure);
        }
    }

    private final class SessionOwner implements BrokerSessions.Owner {

        @Override
        public ClientType type() {
            return ClientType.PRODUCER;
        }

        @Override
        public Settings.Builder settings() {
            Publishing.Builder publishing = Publishing.newBuilder().setValidateMessageType(true);
            // Announce these topics to the broker. A broker sends status checks for a topic's open transactions only to
            // producers that have announced that topic.
            transactionTopics.forEach(topic -> publishing.addTopics(RouteQueue.resource(signer.namespace(), topic)));
            return Settings.newBuilder().setPublishing(publishing);
        }

        @Override
        public void onSettings(Settings settings) {
            int limit = settings.getPublishing().getMaxBodySize();
            if (limit > 0) {
                bodyBytesMax = limit;
            }
        }

        @Override
        public void onTransactionCheck(String brokerGroup, RecoverOrphanedTransactionCommand command) {
            transactionCheckRunner.ifPresent(runner -> runner.onCheck(brokerGroup, command));
        }
    }

    /** Configures a {@link Producer}. Every option has a default. Not thread-safe. */
    public static final class Builder {
        private final ArgosyClient client;
        private Duration linger = Duration.ofMillis(1);
        private int batchBytesMax = 1 << 20;
        private int batchCountMax = 32_768;
        private long bufferBytes = 64L << 20;
        private Duration maxBlock = Duration.ofSeconds(30);
        private Duration deliveryTimeout = Duration.ofSeconds(30);
        private int requestsInFlightMax = 16;
        private long bytesInFlightMax = 8L << 20;
        private Compression compression = Compression.NONE;
        private Optional<String> name = Optional.empty();
        private Optional<TransactionChecker> checker = Optional.empty();
        private Set<String> transactionTopics = Set.of();

        Builder(ArgosyClient client) {
            this.client = client;
        }

        /**
         * Names the producer, so that it can send messages with {@link Message.Builder#id IDs that the application
         * chooses}. All producers of one user that have the same name share their IDs, also across restarts. The name has
         * at most 255 bytes in UTF-8, and does not affect other messages.
         */
        public Builder name(String value) {
            name = Optional.of(ArgumentChecks.requireIdentifier(value, "the producer name"));
            return this;
        }

        /**
         * Sets how long a message may wait for other messages to form a batch, like Kafka's {@code linger.ms}. The time
         * is measured from the previous request, and a message for an idle topic is sent immediately. A longer time
         * gives larger batches and higher latency. The default is 1 ms. With zero, a message is sent as soon as its
         * queue has no request in flight.
         */
        public Builder linger(Duration time) {
            linger = ArgumentChecks.requireNonNegative(time, "linger");
            return this;
        }

        /**
         * Sets the maximum batch size. A queue has one request in flight at a time, so this also limits a queue's
         * throughput per round trip. Small batches need more requests; large batches need more memory. A message above
         * the limit is sent alone.
         *
         * @param bytesMax the maximum size in bytes, up to 3 MiB; the default is 1 MiB
         * @param countMax the maximum number of messages, up to 65,535; the default is 32,768
         */
        public Builder batch(int bytesMax, int countMax) {
            batchBytesMax = ArgumentChecks.requireInRange(bytesMax, 1, 3 << 20, "batchBytesMax");
            batchCountMax = ArgumentChecks.requireInRange(countMax, 1, CompactBatch.MESSAGE_COUNT_MAX, "batchCountMax");
            return this;
        }

        /**
         * Sets the size of the send buffer, and how long a send blocks when the buffer is full.
         *
         * @param bytes the maximum number of accepted, unacknowledged bytes; the default is 64 MiB
         * @param wait how long a send waits for space before it fails with {@link ArgosyException.BufferFull}; the
         *     default is 30 s, and zero fails immediately. With zero, the first send to a topic still waits for its
         *     route, for at most the request timeout.
         */
        public Builder buffer(long bytes, Duration wait) {
            bufferBytes = ArgumentChecks.requireInRange(bytes, 1, Long.MAX_VALUE, "bufferBytes");
            maxBlock = ArgumentChecks.requireNonNegative(wait, "maxBlock");
            return this;
        }

        /**
         * Sets how long an accepted message is retried before its send fails. The default is 30 s. A message that is
         * still queued fails after 90% of this time, because a response would arrive too late. With less than a few
         * seconds, a leader election can make sends fail.
         */
        public Builder deliveryTimeout(Duration timeout) {
            deliveryTimeout = ArgumentChecks.requirePositive(timeout, "deliveryTimeout");
            return this;
        }

        /**
         * Limits the requests in flight over all queues. Each queue has at most one request in flight. Ordered, delayed
         * and transactional messages use separate requests, and each kind may always have one in flight.
         *
         * <p>Messages that accumulate in the meantime are sent in larger batches, with many queues in one request. Use
         * higher limits for a distant cluster. The producer lowers the byte limit while requests take over a second.
         *
         * @param requestsMax the maximum number of requests; the default is 16
         * @param bytesMax the maximum total size in bytes, which one request may exceed; the default is 8 MiB
         */
        public Builder inFlight(int requestsMax, long bytesMax) {
            requestsInFlightMax = ArgumentChecks.requireInRange(requestsMax, 1, 65_536, "requestsInFlightMax");
            bytesInFlightMax = ArgumentChecks.requireInRange(bytesMax, 1, Long.MAX_VALUE, "bytesInFlightMax");
            return this;
        }

        /**
         * Sets the compression of message bodies. The default is {@link Compression#NONE}. Delayed and transactional
         * messages, and messages with an {@link Message.Builder#id ID}, are never compressed.
         */
        public Builder compression(Compression how) {
            compression = how;
            return this;
        }

        /**
         * Sets the callback that brokers consult about a transaction for which they have received no commit or
         * rollback. By default, brokers ask this producer only about topics on which it has begun a transaction.
         *
         * @param topics further topics to be asked about from startup, for example to resolve transactions begun before
         *     a restart
         */
        public Builder transactionChecker(TransactionChecker responses, String... topics) {
            checker = Optional.of(responses);
            transactionTopics = Set.of(topics);
            transactionTopics.forEach(ArgumentChecks::requireValidTopic);
            return this;
        }

        /** Creates the producer without waiting for a connection. */
        public Producer build() {
            return new Producer(
                    client,
                    new SendOptions(
                            linger,
                            batchBytesMax,
                            batchCountMax,
                            bufferBytes,
                            maxBlock,
                            deliveryTimeout,
                            requestsInFlightMax,
                            bytesInFlightMax,
                            compression.codec(),
                            name),
                    checker,
                    transactionTopics);
        }
    }
}
