package io.argosy.client;

import io.argosy.client.LeasedRange.Slice;
import io.argosy.client.internal.BrokerSessions;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.ResponseCallback;
import io.argosy.client.internal.ServerStreamingCall;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.TracePropagator;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.VerifyMessageCommand;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.protocol.ConsumerFailureText;
import io.argosy.wire.protocol.ProtoTimes;
import io.argosy.wire.protocol.RangeDelivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a listener for each message of its consumer group, on several threads, and acknowledges the messages that
 * succeeded. The consumer prefetches about one second of work (see {@link Builder#cache}), and leaves the rest of a
 * backlog to other consumers. Thread-safe.
 *
 * <p>Each message has a 30-second lease, which the consumer renews for up to three hours while it holds the message.
 * The broker redelivers the message if the lease expires, for example because the response that carried it was lost.
 *
 * <p>For FIFO topics, the broker delivers one message of a message group at a time. The next follows when that message
 * is acknowledged or has failed its last attempt. The listener therefore processes different message groups
 * concurrently, and each message group in order.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class PushConsumer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PushConsumer.class);

    private static final int RESPONSE_BYTES_MAX = 4 << 20;

    /**
     * The shortened long-polling timeout that is used while other receive requests wait for cache space. A receive
     * request keeps its reserved space until it returns, so a long wait would block the others.
     */
    private static final Duration SHORT_POLL_TIMEOUT = Duration.ofSeconds(1);

    private static final long SHORT_RETRY_MILLIS = 20;
    private static final long LONG_RETRY_MILLIS = 1_000;
    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(30);

    /** How long interrupted listener calls may take to return before their messages go to other consumers. */
    private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(5);

    /** The minimum interval between two logged stack traces of listener failures. */
    private static final long STACK_TRACE_LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ArgosyClient client;
    private final ClusterLink link;
    private final Map<String, Filter> filtersByTopic;
    private final BatchMessageListener listener;
    private final int cacheMessagesMax;
    private final long cacheBytesMax;
    private final int receivesPerBrokerGroup;
    private final boolean reportsFailureTextToBroker;
    private final Duration closeTimeout;
    private final ReceiveAndAckRpcs rpcs;
    private final LeaseRenewer leases;
    private final AckSender ackSender;
    private final BrokerSessions sessions;
    private final ExecutorService threads;
    private final ListenerExecutor calls;
    private final BatchCollector batches;

    /** Messages that have failed before have their own batches, so that a poison message fails no batch of new ones. */
    private final BatchCollector retryBatches;

    private final int batchMessagesMax;
    private final PrefetchLimiter prefetch;
    private final AtomicLong nextStackTraceNanos;

    /** The latest route of each topic. */
    private final Map<String, TopicRoute> routes = new ConcurrentHashMap<>();

    private final Map<ReceiveLoopKey, ReceiveLoop> receiveLoops = new ConcurrentHashMap<>();
    private final Consumer<TopicRoute> routeListener = this::onRouteUpdate;
    private volatile RetryDelays retryDelays = RetryDelays.DEFAULT;
    private volatile Duration longPollTimeout = Duration.ofSeconds(20);
    private volatile int defaultBatchSize = 32;
    private volatile boolean closed;

    /** Whether {@link #close} has interrupted the running listener calls. */
    private volatile boolean interrupted;

    private final CountDownLatch terminated = new CountDownLatch(1);

    private PushConsumer(Builder builder, BatchMessageListener listener) {
        this.client = builder.client;
        this.link = client.link();
        this.filtersByTopic = Map.copyOf(builder.filtersByTopic);
        this.listener = client.observers().observeListener(builder.group, listener);
        this.cacheMessagesMax = builder.cacheMessagesMax;
        this.cacheBytesMax = builder.cacheBytesMax;
        this.prefetch = new PrefetchLimiter(
                new PrefetchLimiter.Limits(
                        builder.cacheMessagesMax,
                        builder.cacheBytesMax,
                        builder.concurrency * builder.batchMessagesMax,
                        builder.receivesPerGroup),
                link::nanoTime);
        this.receivesPerBrokerGroup = builder.receivesPerGroup;
        this.reportsFailureTextToBroker = builder.reportsFailureTextToBroker;
        this.closeTimeout = builder.closeTimeout;
        this.nextStackTraceNanos = new AtomicLong(link.nanoTime());
        RequestHeaderSigner signer = client.newConcurrentConsumerSigner();
        this.rpcs = new ReceiveAndAckRpcs(link, signer, builder.group, ACK_TIMEOUT);
        this.leases = new LeaseRenewer(link, rpcs);
        this.ackSender = new AckSender(link, rpcs, leases, () -> closed);
        this.threads = builder.threads.orElseGet(() -> DaemonThreads.pool(
                "argosy-listener-" + builder.group, builder.concurrency, 30, new LinkedBlockingQueue<>()));
        this.calls = new ListenerExecutor(link, threads, builder.threads.isPresent() ? 1 : Integer.MAX_VALUE);
        Consumer<List<ReceivedMessage>> retry = new FailedBatchRetrier(link, calls, this::consume)::retry;
        Consumer<List<ReceivedMessage>> sink = batch -> calls.execute(() -> consume(batch, retry));
        this.batchMessagesMax = builder.batchMessagesMax;
        this.batches = new BatchCollector(link, batchMessagesMax, builder.batchWaitMax, sink);
        this.retryBatches = new BatchCollector(link, batchMessagesMax, builder.batchWaitMax, sink);
        this.sessions = new BrokerSessions(link, signer, new SessionOwner(signer.namespace(), builder.group));
        client.registerResource(this);
        link.addRouteListener(routeListener);
        filtersByTopic.keySet().forEach(this::start);
    }

    /** Returns the number of received messages that are waiting for the listener or being processed by it. */
    public int cachedMessages() {
        return prefetch.cachedMessages();
    }

    private void start(String topic) {
        link.route(topic).whenComplete((route, failure) -> {
            if (failure == null) {
                onRouteUpdate(route);
            } else if (!closed) {
                log.warn("cannot consume topic={} yet: {}", topic, failure.getMessage());
                link.trySchedule(LONG_RETRY_MILLIS, () -> start(topic));
            }
        });
    }

    private void onRouteUpdate(TopicRoute route) {
        if (!filtersByTopic.containsKey(route.topic()) || closed) {
            return;
        }
        routes.put(route.topic(), route);
        List<ReceiveLoop> added = new ArrayList<>();
        for (String brokerGroup : route.brokerGroups()) {
            sessions.ensureSession(brokerGroup);
            for (int i = 0; i < receivesPerBrokerGroup; i++) {
                ReceiveLoop loop = new ReceiveLoop(route.topic(), brokerGroup, i);
                if (receiveLoops.putIfAbsent(new ReceiveLoopKey(route.topic(), brokerGroup, i), loop) == null) {
                    added.add(loop);
                }
            }
        }
        added.forEach(ReceiveLoop::requestNext);
    }

    /** Identifies a receive loop. The number distinguishes the parallel loops of one topic and broker group. */
    private record ReceiveLoopKey(String topic, String brokerGroup, int loopIndex) {}

    /** Sends receive requests for one topic to one broker group, one at a time. */
    private final class ReceiveLoop implements ResponseCallback<ReceiveResult> {
        private final String topic;
        private final String brokerGroup;
        private final int loopIndex;

        /**
         * The ID by which the broker recognizes a retried receive request. The consumer keeps the same ID until
         * messages arrive. If a response was lost, the broker can then resend the same messages.
         */
        private String attemptId = UUID.randomUUID().toString();

        private int reservedCacheSlots;
        private int reservedBytes;
        private long requestedAtNanos;
        private int consecutiveFailures;

        /** Whether the last receive request failed because its broker group does not have the topic. */
        private boolean topicMissing;

        private volatile @Nullable ServerStreamingCall<ReceiveMessageRequest, RangeReceiveResponse> stream;

        ReceiveLoop(String topic, String brokerGroup, int loopIndex) {
            this.topic = topic;
            this.brokerGroup = brokerGroup;
            this.loopIndex = loopIndex;
        }

        void requestNext() {
            if (!closed) {
                // Long polls on idle topics must leave half of the cache free.
                reservedBytes = (int) Math.max(1, Math.min(RESPONSE_BYTES_MAX, cacheBytesMax / 2 / loopCount()));
                boolean othersMayIdle = batchMessagesMax > 1 && loopCount() > receivesPerBrokerGroup;
                prefetch.reserve(
                        nextReceiveBatchSize(), reservedBytes, othersMayIdle ? batchMessagesMax : 0, this::receive);
                if (prefetch.isWaitingForMemory()) {
                    batches.flush();
                }
            }
        }

        private void receive(int messagesMax) {
            if (closed) {
                return;
            }
            reservedCacheSlots = messagesMax;
            requestedAtNanos = link.nanoTime();
            stream = rpcs.receive(
                            new ReceiveAndAckRpcs.ReceiveOptions(
                                    topic,
                                    brokerGroup,
                                    filtersByTopic.getOrDefault(topic, Filter.ALL),
                                    reservedCacheSlots,
                                    reservedBytes,
                                    Optional.empty(),
                                    prefetch.hasWaiters() ? SHORT_POLL_TIMEOUT : longPollTimeout,
                                    attemptId),
                            this)
                    .orElse(null);
        }

        void cancel() {
            ServerStreamingCall<ReceiveMessageRequest, RangeReceiveResponse> open = stream;
            if (open != null) {
                open.cancel();
            }
        }

        @Override
        public void onResponse(ReceiveResult result) {
            List<ReceivedMessage> messages = result.messages();
            long bytes = messages.stream().mapToLong(LeasedRange::cacheBytes).sum();
            topicMissing = false;
            consecutiveFailures = 0;
            if (!messages.isEmpty()) {
                attemptId = UUID.randomUUID().toString();
                if (messages.get(0).priority().isPresent()) {
                    prefetch.onPriorityReceived();
                }
            }
            long nowNanos = link.nanoTime();
            result.ranges().forEach(range -> leases.startRenewing(range, nowNanos));
            prefetch.onReceived(reservedCacheSlots, reservedBytes, messages.size(), bytes);
            collect(messages, result.batchWaitMillis());
            // If the broker returned no messages almost immediately, pause before the next request to avoid a busy
            // loop.
            boolean early = messages.isEmpty()
                    && nowNanos - requestedAtNanos < TimeUnit.MILLISECONDS.toNanos(SHORT_RETRY_MILLIS);
            if (early) {
                link.trySchedule(SHORT_RETRY_MILLIS, this::requestNext);
            } else {
                requestNext();
            }
        }

        @Override
        public void onFailure(CallFailure failure) {
            if (closed || link.isClosed()) {
                return;
            }
            // Stop receiving from a broker group that has left the topic's route. This is checked only after a failure,
            // because a name server that has just started may omit a healthy broker group.
            TopicRoute route = routes.get(topic);
            if (route != null && !route.brokerGroups().contains(brokerGroup)) {
                receiveLoops.remove(new ReceiveLoopKey(topic, brokerGroup, loopIndex));
                prefetch.onReceived(reservedCacheSlots, reservedBytes, 0, 0);
                return;
            }
            log.debug("receive failed topic={} reason={}", topic, failure.getMessage());
            boolean soon = failure.kind() != CallFailure.Kind.REFUSED;
            // The first "topic not found" may only mean that the topic moved to another broker group, so refresh the
            // route. Log a warning only if the error repeats.
            boolean wasMissing = topicMissing;
            topicMissing = failure.code() == Code.TOPIC_NOT_FOUND_VALUE;
            if (topicMissing && !wasMissing) {
                link.staleRoutes().refreshRepeatedly(topic);
            } else if (!soon) {
                log.warn("cannot receive topic={}: {}", topic, failure.getMessage());
            }
            long delayMillis = soon ? link.backoffMillis(++consecutiveFailures, failure) : LONG_RETRY_MILLIS;
            if (soon && !prefetch.hasWaiters()) {
                // Keep the size of the request, so that the broker can resend all messages of a lost response.
                link.trySchedule(delayMillis, () -> receive(reservedCacheSlots));
                return;
            }
            prefetch.onReceived(reservedCacheSlots, reservedBytes, 0, 0);
            link.trySchedule(delayMillis, this::requestNext);
        }
    }

    /** Returns the number of receive loops, including those of topics whose routes have not arrived yet. */
    private int loopCount() {
        return Math.max(receiveLoops.size(), filtersByTopic.size() * receivesPerBrokerGroup);
    }

    /**
     * Returns how many messages the next receive request asks for. A request reserves cache space for that many
     * messages, so a large request could starve the requests for other topics and broker groups.
     *
     * <p>The result is normally the batch size that the broker suggests. It is raised if all concurrent requests would
     * still fit in half of the cache. It is lowered if they would not fit in the whole cache.
     */
    private int nextReceiveBatchSize() {
        int loopsNow = loopCount();
        int large = Math.max(
                defaultBatchSize, Math.min(RangeDelivery.RECEIVE_MESSAGES_MAX, cacheMessagesMax / (2 * loopsNow)));
        return Math.max(1, Math.min(large, cacheMessagesMax / loopsNow));
    }

    private void collect(List<ReceivedMessage> messages, long waitMillis) {
        if (batchMessagesMax == 1) {
            batches.add(messages, waitMillis);
            return;
        }
        var byIsRetry = messages.stream().collect(Collectors.partitioningBy(message -> message.deliveryAttempt() > 1));
        retryBatches.add(
                byIsRetry.getOrDefault(true, List.of()), Math.min(waitMillis, RangeDelivery.URGENT_BATCH_WAIT_MILLIS));
        batches.add(byIsRetry.getOrDefault(false, List.of()), waitMillis);
    }

    /** See {@link FailedBatchRetrier.ListenerCall}. */
    private boolean consume(List<ReceivedMessage> batch, Consumer<List<ReceivedMessage>> retry) {
        if (!areHeld(batch)) {
            List<ReceivedMessage> held = retainHeld(batch);
            return held.isEmpty() || consume(held, retry);
        }
        Optional<String> failure;
        try {
            failure = invokeListener(batch);
        } catch (RuntimeException | Error e) {
            // No result will be sent. Stop renewing the leases, so that they expire and the broker redelivers.
            batch.forEach(message -> leases.release(Slice.of(message)));
            batch.forEach(this::discardUnconsumedMessage);
            throw e;
        }
        if (failure.isPresent() && batch.size() > 1) {
            retry.accept(batch);
        } else {
            for (ReceivedMessage message : batch) {
                finish(message, failure);
            }
        }
        return failure.isEmpty();
    }

    private boolean areHeld(List<ReceivedMessage> batch) {
        for (ReceivedMessage message : batch) {
            if (!Slice.of(message).isHeld()) {
                return false;
            }
        }
        return !closed;
    }

    /** Discards the messages that the broker may give to another consumer, and returns the rest. */
    private List<ReceivedMessage> retainHeld(List<ReceivedMessage> batch) {
        List<ReceivedMessage> held = new ArrayList<>();
        for (ReceivedMessage message : batch) {
            if (areHeld(List.of(message))) {
                held.add(message);
            } else {
                discardUnconsumedMessage(message);
            }
        }
        return List.copyOf(held);
    }

    private void finish(ReceivedMessage message, Optional<String> failure) {
        try {
            if (interrupted) {
                // The message did not cause a failure, and a normal return may have left the work unfinished.
                return;
            }
            if (failure.isEmpty()) {
                ackSender.ack(message);
            } else {
                ackSender.nack(Slice.of(message), retryDelays.delayAfter(message.deliveryAttempt()), failure.get());
            }
        } finally {
            prefetch.onMessageProcessed(LeasedRange.cacheBytes(message));
        }
    }

    /** Calls the listener. Returns empty on success, and otherwise the failure text for the broker, which may be "". */
    private Optional<String> invokeListener(List<ReceivedMessage> batch) {
        try {
            // The messages of a batch belong to different traces.
            ConsumeResult result = batch.size() > 1
                    ? listener.consume(batch)
                    : TracePropagator.INSTANCE.runInContext(batch.get(0)::traceHeaders, () -> listener.consume(batch));
            return result == ConsumeResult.SUCCESS ? Optional.empty() : Optional.of("");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.of(failureText(e));
        } catch (Exception | Error e) {
            logFailure(batch, e);
            return Optional.of(failureText(e));
        }
    }

    /**
     * Logs an exception thrown by the listener, with at most one stack trace per second. Stack traces would otherwise
     * fill the disk when all messages fail, as during a database outage.
     */
    private void logFailure(List<ReceivedMessage> batch, Throwable thrown) {
        String subject = batch.size() > 1
                ? "for a batch of " + batch.size() + " messages, which are now retried"
                : "message=" + batch.get(0) + " attempt=" + batch.get(0).deliveryAttempt();
        long nowNanos = link.nanoTime();
        long dueNanos = nextStackTraceNanos.get();
        if (nowNanos - dueNanos >= 0
                && nextStackTraceNanos.compareAndSet(dueNanos, nowNanos + STACK_TRACE_LOG_INTERVAL_NANOS)) {
            log.warn("listener failed {}", subject, thrown);
        } else {
            log.warn("listener failed {}: {}", subject, ConsumerFailureText.of(thrown));
        }
    }

    private String failureText(Throwable thrown) {
        return reportsFailureTextToBroker ? ConsumerFailureText.of(thrown) : "";
    }

    /**
     * Discards a message that the listener has not seen. A closing consumer keeps renewing the lease, because the broker
     * may count an expired lease as a delivery attempt.
     */
    private void discardUnconsumedMessage(ReceivedMessage message) {
        prefetch.onMessageDropped(LeasedRange.cacheBytes(message));
    }

    /**
     * Stops receiving, waits for running listener calls, and sends their results. Calls that exceed the
     * {@link Builder#closeTimeout close timeout} are interrupted, and their results are ignored. Their messages, and
     * prefetched messages, are redelivered to other consumers without using up a delivery attempt.
     */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        try {
            link.removeRouteListener(routeListener);
            receiveLoops.values().forEach(ReceiveLoop::cancel);
            batches.flush();
            retryBatches.flush();
            stopListeners();
            ackSender.flush();
            if (!CallbackDeadlockGuard.isInCallback()) {
                CallbackDeadlockGuard.awaitCompletion(ackSender.allAcksCompleted(), ACK_TIMEOUT);
            }
            leases.close();
            sessions.close();
            client.unregisterResource(this);
        } finally {
            terminated.countDown();
        }
    }

    /** Closes the consumer, or waits for the thread that is already closing it. */
    void closeAndAwait() {
        close();
        try {
            if (!CallbackDeadlockGuard.isInCallback()) {
                terminated.await();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void stopListeners() {
        threads.shutdown();
        if (awaitListeners(closeTimeout)) {
            return;
        }
        log.warn(
                "interrupting running listener calls; their messages will be redelivered closeTimeout={}",
                closeTimeout);
        interrupted = true;
        threads.shutdownNow();
        if (!awaitListeners(INTERRUPT_GRACE)) {
            log.warn("interrupted listener calls are still running; other consumers may now receive their messages");
        }
    }

    private boolean awaitListeners(Duration timeout) {
        try {
            return threads.awaitTermination(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private final class SessionOwner extends ConsumerSessionDescriptor {

        SessionOwner(String namespace, String group) {
            super(ClientType.PUSH_CONSUMER, namespace, group, () -> filtersByTopic, Optional.empty());
        }

        @Override
        public void onSettings(Settings settings) {
            if (settings.hasBackoffPolicy()) {
                retryDelays = RetryDelays.of(settings.getBackoffPolicy());
            }
            Duration polling = ProtoTimes.toJava(settings.getSubscription().getLongPollingTimeout());
            if (polling.compareTo(Duration.ofSeconds(1)) >= 0) {
                longPollTimeout = polling;
            }
            int batch = settings.getSubscription().getReceiveBatchSize();
            if (batch > 0) {
                defaultBatchSize = batch;
            }
        }

        @Override
        public CompletableFuture<Status> verifyConsumption(VerifyMessageCommand command) {
            ReceivedMessage message = new DeliveredMessage(command.getMessage(), "");
            CompletableFuture<Status> result = new CompletableFuture<>();
            calls.execute(() -> {
                Code code = Code.NOT_IMPLEMENTED;
                if (!closed) {
                    code = invokeListener(List.of(message)).isEmpty() ? Code.OK : Code.FAILED_TO_CONSUME_MESSAGE;
                }
                result.complete(Status.newBuilder().setCode(code).build());
            });
            return result;
        }
    }

    /** Configures a {@link PushConsumer}. A listener and at least one topic are required. Not thread-safe. */
    public static final class Builder {
        private final ArgosyClient client;
        private final String group;
        private final Map<String, Filter> filtersByTopic = new LinkedHashMap<>();
        private @Nullable BatchMessageListener listener;
        private int concurrency = 16;
        private int cacheMessagesMax = 16_384;
        private int batchMessagesMax = 1;
        private Duration batchWaitMax = Duration.ZERO;
        private long cacheBytesMax = 64L << 20;
        private int receivesPerGroup = 2;
        private boolean reportsFailureTextToBroker = true;
        private Duration closeTimeout = Duration.ofSeconds(30);
        private Optional<ExecutorService> threads = Optional.empty();

        Builder(ArgosyClient client, String group) {
            this.client = client;
            this.group = ArgumentChecks.requireValidGroup(group);
        }

        /** Subscribes to all messages of a topic. Call this method once per topic. */
        public Builder subscribe(String topic) {
            return subscribe(topic, Filter.ALL);
        }

        /**
         * Subscribes to the messages of a topic that match the filter.
         *
         * @throws ArgosyException.Refused if the topic name is invalid
         */
        public Builder subscribe(String topic, Filter filter) {
            filtersByTopic.put(ArgumentChecks.requireValidTopic(topic), filter);
            return this;
        }

        /** Sets the listener that processes the messages of all subscribed topics. */
        public Builder listener(MessageListener receiver) {
            Objects.requireNonNull(receiver, "listener");
            return batchListener(1, Duration.ZERO, batch -> receiver.consume(batch.get(0)));
        }

        /**
         * Sets a listener that processes messages in batches, instead of a {@link #listener}. Up to
         * {@link #concurrency} batches are processed at a time. A batch has at most one message of each message group.
         *
         * @param maxMessages the maximum batch size, from 1 to 65,536, which must not exceed the {@link #cache}
         * @param maxWait how long a message waits for its batch to fill, up to one hour. The wait is shorter for retries, for
         *     the highest priority level, for messages that expire soon, and for messages that block a backlog
         */
        public Builder batchListener(int maxMessages, Duration maxWait, BatchMessageListener receiver) {
            batchMessagesMax = ArgumentChecks.requireInRange(maxMessages, 1, 1 << 16, "maxMessages");
            if (ArgumentChecks.requireNonNegative(maxWait, "maxWait").compareTo(Duration.ofHours(1)) > 0) {
                throw new IllegalArgumentException("maxWait must be at most one hour, not " + maxWait);
            }
            batchWaitMax = maxWait;
            listener = receiver;
            return this;
        }

        /** Sets the number of threads that call the listener, from 1 to 4096. The default is 16. */
        public Builder concurrency(int threads) {
            concurrency = ArgumentChecks.requireInRange(threads, 1, 4096, "concurrency");
            return this;
        }

        /**
         * Sets the maximum number of prefetched messages and their maximum total size, including the messages in
         * the listener. The defaults are 16,384 messages and 64 MiB. Each response may exceed the size limit by one
         * message, or by up to 8 MiB with an older broker. A batch listener that reads several topics or broker groups
         * can exceed the number of messages while it fills a batch that takes more than half of the cache.
         *
         * <p>Only a fast listener reaches these limits. The consumer requests more messages only while it holds fewer
         * than its {@link #concurrency} plus the number of messages that the listener finished in the last second.
         * Once it has received messages with a priority, it prefetches a tenth of that number.
         */
        public Builder cache(int messagesMax, long bytesMax) {
            cacheMessagesMax = ArgumentChecks.requireInRange(messagesMax, 1, 1 << 20, "cacheMessagesMax");
            cacheBytesMax = ArgumentChecks.requireInRange(bytesMax, 1, Long.MAX_VALUE, "cacheBytesMax");
            return this;
        }

        /**
         * Sets the number of concurrent receive requests per topic and broker group, from 1 to 64. The default is 2.
         */
        public Builder receivesPerGroup(int count) {
            receivesPerGroup = ArgumentChecks.requireInRange(count, 1, 64, "receivesPerGroup");
            return this;
        }

        /**
         * Sets whether the class and message of a listener's exception are sent to the broker, where operators see them
         * and the dead-letter message keeps them. The default is true. Disable this if exceptions may contain sensitive
         * data.
         */
        public Builder reportFailures(boolean report) {
            reportsFailureTextToBroker = report;
            return this;
        }

        /** @deprecated Use {@link #reportFailures}. */
        @Deprecated
        @SuppressWarnings("InlineMeSuggester") // The public API does not depend on Error Prone's annotations.
        public Builder tellFailures(boolean report) {
            return reportFailures(report);
        }

        /**
         * Sets how long {@link PushConsumer#close} waits for running listener calls before it interrupts them. The
         * default is 30 s. Interrupted calls get another 5 s to return.
         */
        public Builder closeTimeout(Duration timeout) {
            closeTimeout = ArgumentChecks.requireNonNegative(timeout, "closeTimeout");
            return this;
        }

        /**
         * Sets the executor on which the listener runs, instead of a thread pool sized by the {@code concurrency}
         * option. The executor gets one task for each listener call.
         */
        Builder threads(ExecutorService others) {
            threads = Optional.of(others);
            return this;
        }

        /**
         * Creates the consumer and starts consuming in the background.
         *
         * @throws IllegalStateException if no listener or no topic was set, or if a batch does not fit into the cache
         */
        public PushConsumer build() {
            if (listener == null || filtersByTopic.isEmpty()) {
                throw new IllegalStateException("a push consumer needs a listener and at least one topic");
            }
            if (batchMessagesMax > cacheMessagesMax) {
                throw new IllegalStateException("a batch of " + batchMessagesMax
                        + " messages does not fit into a cache of " + cacheMessagesMax + ": enlarge the cache");
            }
            return new PushConsumer(this, listener);
        }
    }
}
