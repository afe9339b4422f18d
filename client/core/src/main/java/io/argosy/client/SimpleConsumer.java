package io.argosy.client;

import io.argosy.client.ReceiveAndAckRpcs.MessageHandle;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.client.internal.BrokerSessions;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.ResponseCallback;
import io.argosy.client.internal.ServerStreamingCall;
import io.argosy.client.internal.StaleRouteRefresher;
import io.argosy.client.internal.StatusCodeClassifier;
import io.argosy.client.internal.TopicRoute;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.AckMessageResultEntry;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ReceiveMessageRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A consumer with which the application receives and acknowledges messages explicitly. A received message is hidden
 * from the other consumers of the group for its invisible duration. Unless it is acknowledged or
 * {@link #changeInvisible extended} within that time, it is redelivered to any consumer of the group. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class SimpleConsumer implements AutoCloseable {

    private static final long RECEIVE_RETRY_DELAY_MILLIS = 50;

    /**
     * The grace period for which a {@code receive} call keeps retrying after its deadline if replicas do not respond.
     * It gives the call time to reach a working replica.
     */
    private static final long RETRY_GRACE_AFTER_DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ArgosyClient client;
    private final ClusterLink link;
    private final Map<String, Filter> filtersByTopic;
    private final Duration awaitDuration;
    private final ReceiveAndAckRpcs rpcs;
    private final BrokerSessions sessions;
    private final AtomicInteger nextReceiveTargetIndex = new AtomicInteger();
    private volatile boolean closed;

    private SimpleConsumer(Builder builder) {
        this.client = builder.client;
        this.link = client.link();
        this.filtersByTopic = Map.copyOf(builder.filtersByTopic);
        this.awaitDuration = builder.awaitDuration;
        RequestHeaderSigner signer = client.newSigner();
        this.rpcs = new ReceiveAndAckRpcs(link, signer, builder.group, Duration.ofSeconds(10));
        this.sessions = new BrokerSessions(
                link,
                signer,
                new ConsumerSessionDescriptor(
                        ClientType.SIMPLE_CONSUMER,
                        signer.namespace(),
                        builder.group,
                        () -> filtersByTopic,
                        Optional.of(awaitDuration)));
        client.registerResource(this);
    }

    /**
     * Returns messages as soon as at least one is available, blocking at most for the {@link Builder#awaitDuration
     * await duration}. If no replica responds by then, this method retries for up to 5 s longer.
     *
     * @param messagesMax the maximum number of messages; servers return at most 32
     * @param invisible how long the messages are hidden from other consumers, from 10 s to 12 h
     * @return the messages, or an empty list if none arrived in time
     */
    public List<ReceivedMessage> receive(int messagesMax, Duration invisible) {
        CallbackDeadlockGuard.checkMayBlock();
        PendingReceive receiving = startReceive(messagesMax, invisible);
        try {
            return ArgosyClient.await(receiving.result);
        } finally {
            receiving.cancel();
        }
    }

    /** Starts a receive without blocking, and returns the object that holds its result. */
    PendingReceive startReceive(int messagesMax, Duration invisible) {
        ArgumentChecks.requireInRange(messagesMax, 1, Integer.MAX_VALUE, "messagesMax");
        PendingReceive receiving = new PendingReceive(messagesMax, invisible);
        receiving.sendRequest();
        return receiving;
    }

    /** One receive operation, which is retried after transient failures until the await duration has passed. */
    final class PendingReceive implements ResponseCallback<ReceiveResult> {
        final CompletableFuture<List<ReceivedMessage>> result = new CompletableFuture<>();
        private final int messagesMax;
        private final Duration invisibleDuration;
        private final long deadlineNanos = link.nanoTime() + awaitDuration.toNanos();
        private final String attemptId = UUID.randomUUID().toString();
        private volatile Optional<ServerStreamingCall<ReceiveMessageRequest, RangeReceiveResponse>> stream =
                Optional.empty();

        /**
         * Whether the topic being received from is hosted by several broker groups. If so, a broker group without
         * messages responds before the long poll times out, and the consumer then asks the next broker group.
         */
        private volatile boolean spansBrokerGroups;

        /**
         * Whether this receive operation is still asking each of the topic's broker groups for the first time. These
         * first requests do not long-poll, so that a broker group without messages does not delay the others.
         */
        private volatile boolean firstPassOverBrokerGroups;

        private final AtomicInteger roundRobinCounter = new AtomicInteger();

        private volatile String topic = "";
        private final AtomicInteger emptyReceives = new AtomicInteger();
        private final AtomicInteger failures = new AtomicInteger();

        private PendingReceive(int messagesMax, Duration invisibleDuration) {
            this.messagesMax = messagesMax;
            this.invisibleDuration = invisibleDuration;
        }

        private void sendRequest() {
            if (closed) {
                result.completeExceptionally(new ArgosyException.Closed("the consumer is closed"));
                return;
            }
            receiveTargets()
                    .thenAccept(locations -> sendRequest(pickTarget(locations)))
                    .whenComplete((asked, failure) -> {
                        if (failure != null) {
                            result.completeExceptionally(failure);
                        }
                    });
        }

        private void sendRequest(ReceiveTarget turn) {
            if (result.isDone()) {
                return;
            }
            TopicLocation location = turn.location;
            topic = location.topic();
            spansBrokerGroups = turn.brokerGroupCount > 1;
            firstPassOverBrokerGroups =
                    spansBrokerGroups && roundRobinCounter.getAndIncrement() < turn.brokerGroupCount;
            Duration left =
                    Duration.ofNanos(firstPassOverBrokerGroups ? 0 : Math.max(0, deadlineNanos - link.nanoTime()));
            stream = rpcs.receive(
                    new ReceiveAndAckRpcs.ReceiveOptions(
                            location.topic(),
                            location.brokerGroup(),
                            filtersByTopic.getOrDefault(location.topic(), Filter.ALL),
                            messagesMax,
                            0,
                            Optional.of(invisibleDuration),
                            left,
                            attemptId),
                    this);
        }

        @Override
        public void onResponse(ReceiveResult received) {
            List<ReceivedMessage> messages = received.messages();
            boolean hasTime =
                    deadlineNanos - link.nanoTime() > TimeUnit.MILLISECONDS.toNanos(RECEIVE_RETRY_DELAY_MILLIS);
            boolean continues = messages.isEmpty() && spansBrokerGroups && (firstPassOverBrokerGroups || hasTime);
            if (!(continues
                    && link.trySchedule(
                            firstPassOverBrokerGroups ? 0 : RECEIVE_RETRY_DELAY_MILLIS, this::sendRequest))) {
                result.complete(messages);
            }
        }

        @Override
        public void onFailure(CallFailure failure) {
            ArgosyException reason = ArgosyException.of(failure);
            if (StaleRouteRefresher.isStaleRoute(failure)) {
                link.staleRoutes().refreshRepeatedly(topic);
                link.staleRoutes()
                        .refreshForRetry(
                                topic,
                                emptyReceives.getAndIncrement(),
                                deadlineNanos + RETRY_GRACE_AFTER_DEADLINE_NANOS)
                        .thenAccept(retry -> {
                            if (retry) {
                                sendRequest();
                            } else {
                                result.completeExceptionally(reason);
                            }
                        });
                return;
            }
            boolean again = reason.retryable() && link.nanoTime() - deadlineNanos < RETRY_GRACE_AFTER_DEADLINE_NANOS;
            long delayMillis = link.backoffMillis(failures.incrementAndGet(), failure);
            if (!again || !link.trySchedule(delayMillis, this::sendRequest)) {
                result.completeExceptionally(reason);
            }
        }

        /** Cancels the receive if it has not completed, because the caller no longer waits for it. */
        void cancel() {
            if (!result.isDone()) {
                result.cancel(false);
                stream.ifPresent(ServerStreamingCall::cancel);
            }
        }
    }

    /**
     * Acknowledges one message, and blocks until the broker confirms.
     *
     * @throws ArgosyException if the acknowledgement failed, in which case the message may be redelivered
     */
    public void ack(ReceivedMessage message) {
        ack(List.of(message));
    }

    /**
     * Acknowledges messages with one request per topic and broker group, and blocks until the brokers confirm.
     *
     * @throws ArgosyException for the first acknowledgement that failed; the other messages are still acknowledged
     */
    public void ack(Collection<ReceivedMessage> messages) {
        for (CompletableFuture<AckMessageResponse> response : acknowledge(messages)) {
            requireAcknowledged(ArgosyClient.await(response));
        }
    }

    /** Sends the acknowledgements without waiting for the responses. */
    List<CompletableFuture<AckMessageResponse>> acknowledge(Collection<ReceivedMessage> messages) {
        Map<TopicLocation, List<MessageHandle>> byPlace = new LinkedHashMap<>();
        for (ReceivedMessage message : messages) {
            MessageHandle handle = MessageHandle.of(message);
            byPlace.computeIfAbsent(handle.location(), location -> new ArrayList<>())
                    .add(handle);
        }
        return byPlace.values().stream().map(rpcs::ack).toList();
    }

    private static void requireAcknowledged(AckMessageResponse response) {
        for (AckMessageResultEntry entry : response.getEntriesList()) {
            if (entry.getStatus().getCode() != Code.OK) {
                throw ArgosyException.of(StatusCodeClassifier.toCallFailure(
                        entry.getStatus(), "acknowledging message " + entry.getMessageId()));
            }
        }
        if (!StatusCodeClassifier.isSuccess(response.getStatus().getCode())) {
            CallFailure failure = StatusCodeClassifier.toCallFailure(response.getStatus(), "acknowledging");
            throw ArgosyException.of(failure);
        }
    }

    /** Hides the message from other consumers for the given duration from now. Zero makes it visible immediately. */
    public void changeInvisible(ReceivedMessage message, Duration invisible) {
        ArgosyClient.await(rpcs.changeInvisibleDuration(message, invisible));
    }

    /** Closes the consumer. Messages that were received but not acknowledged are redelivered. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            sessions.close();
            client.unregisterResource(this);
        }
    }

    /** Returns every pair of subscribed topic and broker group, in a fixed order. The list is never empty. */
    private CompletableFuture<List<ReceiveTarget>> receiveTargets() {
        List<CompletableFuture<TopicRoute>> routes =
                filtersByTopic.keySet().stream().map(topic -> link.route(topic)).toList();
        return CompletableFuture.allOf(routes.toArray(CompletableFuture[]::new)).thenApply(known -> {
            List<ReceiveTarget> locations = new ArrayList<>();
            for (CompletableFuture<TopicRoute> future : routes) {
                TopicRoute route = future.join();
                for (String brokerGroup : route.brokerGroups()) {
                    sessions.ensureSession(brokerGroup);
                    locations.add(new ReceiveTarget(
                            new TopicLocation(route.topic(), brokerGroup),
                            route.brokerGroups().size()));
                }
            }
            if (locations.isEmpty()) {
                throw new ArgosyException.Refused("no topic is subscribed to", 0);
            }
            return locations;
        });
    }

    /**
     * Picks the topic and broker group for the next receive request, round-robin. Skips unreachable broker groups,
     * unless all of them are unreachable.
     */
    private ReceiveTarget pickTarget(List<ReceiveTarget> locations) {
        List<ReceiveTarget> reachable = locations.stream()
                .filter(turn -> !link.isBrokerGroupDown(turn.location.brokerGroup()))
                .toList();
        List<ReceiveTarget> choice = reachable.isEmpty() ? locations : reachable;
        return choice.get(Math.floorMod(nextReceiveTargetIndex.getAndIncrement(), choice.size()));
    }

    /** A topic and broker group to receive from, with the number of broker groups that the topic spans. */
    private record ReceiveTarget(TopicLocation location, int brokerGroupCount) {}

    /** Configures a {@link SimpleConsumer}. At least one topic is required. Not thread-safe. */
    public static final class Builder {
        private final ArgosyClient client;
        private final String group;
        private final Map<String, Filter> filtersByTopic = new LinkedHashMap<>();
        private Duration awaitDuration = Duration.ofSeconds(20);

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

        /** Sets how long {@link SimpleConsumer#receive} waits for a message. The default is 20 s. */
        public Builder awaitDuration(Duration time) {
            awaitDuration = ArgumentChecks.requirePositive(time, "awaitDuration");
            return this;
        }

        /**
         * Creates the consumer.
         *
         * @throws IllegalStateException if no topic was subscribed to
         */
        public SimpleConsumer build() {
            if (filtersByTopic.isEmpty()) {
                throw new IllegalStateException("subscribe to at least one topic");
            }
            return new SimpleConsumer(this);
        }
    }
}
