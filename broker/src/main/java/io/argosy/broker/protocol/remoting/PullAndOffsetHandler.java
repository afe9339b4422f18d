package io.argosy.broker.protocol.remoting;

import static io.argosy.broker.api.ReadLimits.ROCKETMQ_MESSAGES_MAX;
import static io.argosy.server.remoting.RemotingResponseCode.OFFSET_MOVED;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ConsumerOffsetApi.GroupQueue;
import io.argosy.broker.api.ConsumerOffsetApi.OffsetQuery;
import io.argosy.broker.api.ConsumerOffsetApi.Position;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PullByOffsetApi.PullMode;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingResponseCode.RejectedException;
import io.argosy.server.remoting.RemotingRouteHandler;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.Replica;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the pulls, offset commits and offset queries of remoting consumers. */
final class PullAndOffsetHandler {

    private static final Logger log = LoggerFactory.getLogger(PullAndOffsetHandler.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** An error must reach the C++ client within 5 s, or it starts at the queue's end and skips its backlog. */
    private static final Duration OFFSET_QUERY_TIMEOUT = Duration.ofSeconds(4);

    /** The longest time that a pull may wait for messages. Clients ask for 15 s. */
    private static final long WAIT_MILLIS_MAX = TimeUnit.MINUTES.toMillis(10);

    // The bits in the system flag of a pull.
    private static final int COMMIT_FLAG = 1;
    private static final int SUSPEND_FLAG = 2;
    private static final int SUBSCRIPTION_FLAG = 4;

    /** The delay of the empty response for a topic that does not exist yet, which prevents a tight polling loop. */
    private static final long MISSING_TOPIC_RESPONSE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The same delay for a retry topic. It adds no latency, because a retried message is delayed for longer. */
    private static final long NO_RETRY_TOPIC_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The delay before redirecting a pull with an unknown filter. Prevents a tight loop if no replica knows it. */
    private static final long REDIRECT_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long HEARTBEAT_RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final String SQL_EXPRESSION_TYPE = "SQL92";

    /** The consumer group for reading a message when the request names none. No offsets are committed for it. */
    static final String TOOLS_GROUP = "TOOLS_CONSUMER";

    private final int selfId;
    private final RouteSource routes;
    private final OffsetMessageIds offsetMessageIds;
    private final QueueBoundsLookup queueBounds;
    private final MessageTraces traces;
    private final LongConsumer broadcastSkips;
    private final PullRouter router;
    private final InstantSource clock;
    private final PendingOffsetCommits pendingCommits = new PendingOffsetCommits();

    PullAndOffsetHandler(
            int selfId,
            RouteSource routes,
            OffsetMessageIds offsetMessageIds,
            QueueBoundsLookup queueBounds,
            MessageTraces traces,
            LongConsumer broadcastSkips,
            PullRouter router,
            InstantSource clock) {
        this.router = router;
        this.broadcastSkips = broadcastSkips;
        this.clock = clock;
        this.selfId = selfId;
        this.routes = routes;
        this.offsetMessageIds = offsetMessageIds;
        this.queueBounds = queueBounds;
        this.traces = traces;
    }

    // ---- messages ----

    void pull(RemotingRequest request) {
        String group = request.stringField("consumerGroup");
        String topic = request.stringField("topic");
        int queueId = (int) request.longField("queueId");
        long offset = request.longField("queueOffset");
        int flag = (int) request.longFieldOr("sysFlag", 0);
        long waitMillis = (flag & SUSPEND_FLAG) == 0
                ? 0
                : Math.max(0, Math.min(WAIT_MILLIS_MAX, request.longFieldOr("suspendTimeoutMillis", 0)));
        RemotingClientSessions.of(request).onPulled(request, group, topic, queueId);
        if ((flag & COMMIT_FLAG) != 0 && request.longFieldOr("commitOffset", -1) > 0) {
            RemotingRequest commit = request.copyForBackgroundWork(
                    reason -> log.debug("an offset was not stored group={} reason={}", group, reason));
            commitOffset(commit, groupQueue(request), request.longField("commitOffset"), () -> {});
        }
        if (offset < 0) {
            RemotingRequest lookup =
                    request.copyForBackgroundWork(reason -> request.respond(RemotingResponseCode.ERROR, reason));
            lookUpCommittedOffset(
                    lookup, groupQueue(request), stored -> respond(request, OFFSET_MOVED, Math.max(0, stored)));
            return;
        }
        if (needsHeartbeat(request)) {
            request.connection.schedule(
                    REDIRECT_DELAY_NANOS, () -> respond(request, RemotingResponseCode.NO_MESSAGE, offset));
            return;
        }
        int count = (int)
                Math.max(1, Math.min(ROCKETMQ_MESSAGES_MAX, request.longFieldOr("maxMsgNums", ROCKETMQ_MESSAGES_MAX)));
        RawFilterExpression filter = filterExpressionOf(request, flag, group, topic);
        Duration wait = Duration.ofMillis(waitMillis);
        PullRequest pull = new PullRequest(
                group, new QueueName(topic, queueId), offset, filter, count, wait, PullMode.REMOTING_CONSUMER);
        request.whenResponseWritten(request.connection.addGracefulCloseListener(
                () -> respond(request, RemotingResponseCode.NO_MESSAGE, offset)));
        if (request.isAnswered()) {
            return;
        }
        pullFromBroker(request, router, pull, wait.plusSeconds(10), result -> onPulled(request, topic, offset, result));
    }

    /** Pulls through the broker API. After a rejection, the action gets an empty result that carries the error. */
    private static void pullFromBroker(
            RemotingRequest request,
            PullRouter router,
            PullRequest pull,
            Duration timeout,
            Consumer<PullResult> action) {
        Consumer<BrokerError> onError =
                error -> action.accept(PullResult.empty(error.code(), error.text(), pull.offset()));
        RemotingApiCall.Method<PullRequest, PullResult> method =
                (api, context, argument, completion) -> router.pull(request, api, context, argument, completion);
        new RemotingApiCall(request, pull.group(), timeout, onError).invoke(method, pull, action);
    }

    /**
     * Returns whether a Go client's pull must be redirected to another replica, because this connection has had no
     * heartbeat with the client's filter yet. The other replica has normally received one. The filter type in the pull
     * cannot be trusted: a Go push consumer claims a tag filter even if it has an SQL filter. Returning all messages is
     * no option either, because the client cannot apply an SQL filter itself.
     */
    private static boolean needsHeartbeat(RemotingRequest request) {
        String topic = request.stringField("topic");
        return request.frame.client().has(ClientBehavior.MISREPORTS_SQL_FILTERS)
                && (request.longFieldOr("sysFlag", 0) & SUBSCRIPTION_FLAG) == 0
                && !RemotingMessageCodec.isRetryTopic(topic)
                && RemotingClientSessions.of(request)
                        .subscribedFilter(request.stringField("consumerGroup"), topic)
                        .isEmpty();
    }

    /** Returns the filter in the pull request, or else the one in the client's last heartbeat. */
    private RawFilterExpression filterExpressionOf(RemotingRequest request, int flag, String group, String topic) {
        String type = request.stringFieldOr("expressionType", "TAG");
        if ((flag & SUBSCRIPTION_FLAG) != 0) {
            return RemotingClientSessions.filter(request.stringFieldOr("subscription", "*"), type);
        }
        RemotingClientSessions sessions = RemotingClientSessions.of(request);
        Optional<SubscriptionVersions> outdated = sessions.versions(group)
                .filter(versions -> versions.isOutdated(topic, request.longFieldOr("subVersion", 0)));
        // If this consumer's filter is unknown, borrow one from another member of its consumer group, but only for SQL.
        // A borrowed tag filter could skip messages that this consumer wants.
        Optional<RawFilterExpression> known = type.equals(SQL_EXPRESSION_TYPE)
                ? sessions.filter(request, group, topic)
                : sessions.subscribedFilter(group, topic);
        if (known.isEmpty() && type.equals(SQL_EXPRESSION_TYPE)) {
            throw new RejectedException(
                    RemotingResponseCode.NO_SUBSCRIPTION,
                    "this server has not yet received the group's subscription to the topic");
        }
        if (outdated.isPresent() && type.equals(SQL_EXPRESSION_TYPE)) {
            outdated.get().refresh(request.connection, group, topic, known.orElseThrow());
            throw new RejectedException(
                    RemotingResponseCode.SUBSCRIPTION_OUTDATED,
                    "this server has not yet received the consumer's latest SQL filter");
        }
        // An unknown or outdated tag filter can safely pass all messages, because clients also apply it themselves.
        return known.filter(current -> outdated.isEmpty()).orElse(RawFilterExpression.ALL);
    }

    private void onPulled(RemotingRequest request, String topic, long requested, PullResult result) {
        if (!result.messages().isEmpty() && !request.hasValidCredential()) {
            // The client's next pull gets the reason, or is served as anonymous.
            respond(request, RemotingResponseCode.NO_MESSAGE, requested);
            return;
        }
        long next = result.nextOffset();
        List<ByteString> messages = new ArrayList<>();
        ResponseDecompressor bodies = new ResponseDecompressor(request);
        for (DeliveredMessage delivered : result.messages()) {
            Optional<Message> open = bodies.decompress(RemotingMessageCodec.parse(delivered));
            if (open.isEmpty()) {
                next = delivered.metadata().queueOffset(); // The response is full.
                break;
            }
            var own = RemotingMessageProperties.of(open.get());
            var properties = RemotingMessageCodec.properties(open.get(), own, RemotingRouteHandler.CLUSTER_NAME);
            // A consumer of traces would otherwise trace them, without end.
            if (!ResourceNames.isTraceTopic(topic)) {
                traces.addSwitchTo(properties);
            }
            messages.add(RemotingMessageCodec.encode(
                    open.get(), topic, properties, 0, own, offsetMessageIds.of(request, topic, open.get())));
        }
        if (messages.isEmpty() && !result.messages().isEmpty()) {
            request.respond(RemotingResponseCode.BUSY, "the broker's response memory is full, try again");
            return;
        }
        if (result.error().isEmpty()) {
            respond(request, RemotingResponseCode.SUCCESS, next, ByteString.copyFrom(messages));
            return;
        }
        BrokerError error = result.error().get();
        switch (error.code()) {
            case MESSAGE_NOT_FOUND ->
                respond(
                        request,
                        next > requested ? RemotingResponseCode.NO_MATCHING_MESSAGE : RemotingResponseCode.NO_MESSAGE,
                        next);
            case OFFSET_NOT_FOUND -> respondOutOfRange(request, next);
            case PRECONDITION_FAILED -> respondAfterRestore(request, requested, next);
            case TOPIC_NOT_FOUND -> {
                if (canBeAutoCreated(request, topic)) {
                    long delayNanos = RemotingMessageCodec.isRetryTopic(topic)
                            ? NO_RETRY_TOPIC_DELAY_NANOS
                            : MISSING_TOPIC_RESPONSE_DELAY_NANOS;
                    request.connection.schedule(
                            delayNanos, () -> respond(request, RemotingResponseCode.NO_MESSAGE, requested));
                } else {
                    RemotingApiCall.reject(request, error);
                }
            }
            default -> RemotingApiCall.reject(request, error);
        }
    }

    /**
     * Responds to a pull whose offset is outside the queue. Consumers normally get {@link RemotingResponseCode#OFFSET_MOVED}.
     *
     * <p>A broadcast consumer, which keeps its offsets in a local file, gets {@link RemotingResponseCode#NO_MATCHING_MESSAGE}
     * instead. That code makes it continue at the offset in the response. After MOVED, it would reread its file, and
     * then either use the same invalid offset or start at the end. It therefore sees no error, and the broker counts its loss.
     *
     * <p>A broadcast consumer whose offset is beyond the end is sent to the queue's first message. Its offset comes
     * from a deleted topic of the same name, so it has seen none of the retained messages.
     */
    private void respondOutOfRange(RemotingRequest request, long nearest) {
        if (RemotingClientSessions.of(request).isBroadcast(request.stringField("consumerGroup"))) {
            long first = offsetBoundsOf(request).min();
            long skipped = nearest - request.longField("queueOffset");
            boolean trimmed = skipped > 0;
            if (trimmed) {
                broadcastSkips.accept(skipped);
            }
            respond(request, RemotingResponseCode.NO_MATCHING_MESSAGE, trimmed ? nearest : Math.min(nearest, first));
        } else {
            respond(request, OFFSET_MOVED, nearest);
        }
    }

    /**
     * Sends a consumer back to an offset that no restore has undone, with the codes of {@link #respondOutOfRange}. A client that has
     * just connected waits instead, because the leader may recognize it once a heartbeat has told its ID.
     */
    private void respondAfterRestore(RemotingRequest request, long requested, long valid) {
        RemotingClientSessions sessions = RemotingClientSessions.of(request);
        if (sessions.expectsFirstHeartbeat()) {
            request.connection.schedule(
                    HEARTBEAT_RECHECK_NANOS, () -> respond(request, RemotingResponseCode.NO_MESSAGE, requested));
        } else {
            boolean broadcast = sessions.isBroadcast(request.stringField("consumerGroup"));
            respond(request, broadcast ? RemotingResponseCode.NO_MATCHING_MESSAGE : OFFSET_MOVED, valid);
        }
    }

    private boolean canBeAutoCreated(RemotingRequest request, String topic) {
        String full = request.namespacedName(topic);
        return RemotingMessageCodec.isRetryTopic(full)
                || ResourceNames.isInternalTopic(full)
                || (ResourceNames.isAutoCreatable(full)
                        && routes.localBrokerGroups().stream()
                                .anyMatch(group ->
                                        group.autoCreatedTopicQueueCount().isPresent()));
    }

    private static QueueName queueNameOf(RemotingRequest request) {
        return new QueueName(request.stringField("topic"), (int) request.longField("queueId"));
    }

    private static GroupQueue groupQueue(RemotingRequest request) {
        return new GroupQueue(request.stringField("consumerGroup"), queueNameOf(request), true);
    }

    private QueueBoundsLookup.Bounds offsetBoundsOf(RemotingRequest request) {
        return queueBounds.of(request.namespacedName(request.stringField("topic")), (int) request.longField("queueId"));
    }

    private void respond(RemotingRequest request, int code, long next) {
        respond(request, code, next, ByteString.EMPTY);
    }

    private void respond(RemotingRequest request, int code, long next, ByteString messages) {
        QueueBoundsLookup.Bounds now = offsetBoundsOf(request);
        Map<String, String> fields = new HashMap<>();
        fields.put("nextBeginOffset", Long.toString(next));
        fields.put("minOffset", Long.toString(now.min()));
        fields.put("maxOffset", Long.toString(Math.max(next, now.max())));
        fields.put("suggestWhichBrokerId", Integer.toString(suggestedReplicaId(request, (int)
                request.longField("queueId"))));
        request.respond(code, code == RemotingResponseCode.SUCCESS ? "" : "no message", fields, messages);
    }

    /** Spreads the pulls of queues over the replicas, so that the failure of one pauses only some queues. */
    private int suggestedReplicaId(RemotingRequest request, int queueId) {
        RemotingConnection connection = request.connection;
        boolean here = !connection.isClosing() && !needsHeartbeat(request);
        List<Replica> available = routes.localBrokerGroups().stream()
                .findFirst()
                .map(group -> group.replicas().stream()
                        .filter(replica ->
                                RemotingRouteHandler.isAvailable(group, replica) && (here || replica.id() != selfId))
                        .toList())
                .orElse(List.of());
        if (available.isEmpty()) {
            return 0;
        }
        int preferred = available.get(Math.floorMod(queueId, available.size())).id();
        boolean mayStay = preferred != selfId && available.stream().anyMatch(replica -> replica.id() == selfId);
        return mayStay
                        && RemotingClientSessions.of(request)
                                .pullRedirectDelay
                                .shouldDelayRedirect(preferred, clock.millis())
                ? selfId
                : preferred;
    }

    // ---- offsets ----

    /** Responds with the committed offset, or {@link RemotingResponseCode#NOT_FOUND} if there certainly is none. */
    void queryCommittedOffset(RemotingRequest request) {
        pendingCommits.runAfterPendingCommit(request, () -> readCommittedOffset(request));
    }

    private void readCommittedOffset(RemotingRequest request) {
        lookUpCommittedOffset(request, groupQueue(request), stored -> {
            if (stored >= 0) {
                request.respondOk(Map.of("offset", Long.toString(stored)));
            } else {
                respondWithStartOffset(request, "false".equals(request.stringFieldOr("setZeroIfNotFound", "")));
            }
        });
    }

    /**
     * Responds to an offset query for a consumer group that has no committed offset. If the queue still has its first
     * message, the response is offset 0. A consumer that started together with the producer then misses nothing.
     * Otherwise the response is "not found".
     */
    private void respondWithStartOffset(RemotingRequest request, boolean neverZero) {
        lookUpOffsetByPolicy(request, Position.BEGINNING, 0, first -> {
            if (first == 0 && !neverZero) {
                request.respondOk(Map.of("offset", "0"));
            } else {
                request.respond(RemotingResponseCode.NOT_FOUND, "the group has no offset in this queue yet");
            }
        });
    }

    /** Looks up a committed offset: -1 if there is none, and 0 for a missing topic. Other errors fail the request. */
    private void lookUpCommittedOffset(RemotingRequest request, GroupQueue queue, LongConsumer response) {
        Consumer<BrokerError> onError = error -> {
            switch (error.code()) {
                case OFFSET_NOT_FOUND -> response.accept(-1);
                // The consumer must read a topic that does not exist yet from its first message.
                case TOPIC_NOT_FOUND -> response.accept(0);
                default -> request.fail(error.text());
            }
        };

        new RemotingApiCall(request, queue.group(), OFFSET_QUERY_TIMEOUT, onError)
                .invoke(BrokerApi::fetchCommitted, queue, response::accept);
    }

    void commitOffset(RemotingRequest request) {
        pendingCommits.add(request);
        commitOffset(request, groupQueue(request), request.longField("commitOffset"), request::respondOk);
    }

    private static void commitOffset(RemotingRequest request, GroupQueue queue, long offset, Runnable done) {
        Consumer<BrokerError> onError = error -> {
            // Consumers commit offsets for their consumer group's retry topic before it exists.
            if (error.code() == ErrorCode.TOPIC_NOT_FOUND) {
                done.run();
            } else {
                RemotingApiCall.reject(request, error);
            }
        };

        RemotingApiCall.Method<Long, EmptyResult> commit =
                (api, context, next, stored) -> api.commit(context, queue, next, stored);
        new RemotingApiCall(request, queue.group(), TIMEOUT, onError).invoke(commit, offset, stored -> done.run());
    }

    void queryOffsetByTime(RemotingRequest request) {
        respondWithOffset(request, Position.TIMESTAMP, request.longField("timestamp"));
    }

    void queryMinOffset(RemotingRequest request) {
        respondWithOffset(request, Position.BEGINNING, 0);
    }

    static void respondWithOffset(RemotingRequest request, Position policy, long millis) {
        lookUpOffsetByPolicy(
                request, policy, millis, offset -> request.respondOk(Map.of("offset", Long.toString(offset))));
    }

    static void lookUpOffsetByPolicy(RemotingRequest request, Position policy, long millis, LongConsumer response) {
        OptionalLong time = policy == Position.TIMESTAMP ? OptionalLong.of(millis) : OptionalLong.empty();
        OffsetQuery query = new OffsetQuery(queueNameOf(request), policy, time);
        Consumer<BrokerError> onError = error -> {
            if (error.code() == ErrorCode.TOPIC_NOT_FOUND) {
                response.accept(0);
            } else {
                request.fail(error.text());
            }
        };
        new RemotingApiCall(request, request.stringFieldOr("consumerGroup", ""), TIMEOUT, onError)
                .invoke(BrokerApi::findOffset, query, response::accept);
    }

    /** Responds with the store time of the oldest message of a queue, or with -1 if the queue is empty. */
    void queryEarliestTime(RemotingRequest request) {
        String group = request.stringFieldOr("consumerGroup", TOOLS_GROUP);
        String topic = request.stringField("topic");
        int queueId = (int) request.longField("queueId");
        Consumer<Optional<Message>> respond = found -> {
            long millis = found.map(message -> RemotingMessageCodec.millis(
                            message.getSystemProperties().getStoreTimestamp()))
                    .orElse(-1L);
            request.respondOk(Map.of("timestamp", Long.toString(millis)));
        };
        lookUpOffsetByPolicy(request, Position.BEGINNING, 0, first -> {
            readMessage(request, group, topic, new MessageQueuePosition(false, queueId, first), respond);
        });
    }

    /** Reads the message at a queue position, and passes it to the callback; empty if there is none. */
    static void readMessage(
            RemotingRequest request,
            String group,
            String topic,
            MessageQueuePosition position,
            Consumer<Optional<Message>> callback) {
        PullRequest pull = singleMessagePullRequest(
                group, new QueueName(topic, position.queueId()), position.offset(), RawFilterExpression.ALL);
        pullFromBroker(request, PullRouter.FORWARDING, pull, TIMEOUT, result -> {
            callback.accept(result.messages().stream().findFirst().map(RemotingMessageCodec::parse));
        });
    }

    private static PullRequest singleMessagePullRequest(
            String group, QueueName queue, long offset, RawFilterExpression filter) {
        return new PullRequest(group, queue, offset, filter, 1, Duration.ZERO, PullMode.LOOKUP);
    }

    /** Validates a filter before the consumer starts to use it. */
    void checkFilter(RemotingRequest request) {
        RemotingJson subscription = request.body().getObject("subscriptionData");
        String group = request.body().text("group").orElse("");
        QueueName queue = new QueueName(subscription.text("topic").orElse(""), 0);
        pullFromBroker(
                request,
                PullRouter.FORWARDING,
                singleMessagePullRequest(group, queue, 0, RemotingClientSessions.filter(subscription)),
                TIMEOUT,
                result -> {
                    var illegal = result.error().filter(error -> error.code() == ErrorCode.ILLEGAL_FILTER_EXPRESSION);
                    illegal.ifPresentOrElse(
                            error -> request.respond(RemotingResponseCode.ILLEGAL_FILTER, error.text()),
                            request::respondOk);
                });
    }
}
