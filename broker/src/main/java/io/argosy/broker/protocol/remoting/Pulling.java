package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.Done;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.MessageSelector;
import io.argosy.broker.api.Offsets.GroupQueue;
import io.argosy.broker.api.Offsets.OffsetQuery;
import io.argosy.broker.api.Offsets.Position;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.QueueReads.PullMode;
import io.argosy.broker.api.QueueReads.PullRequest;
import io.argosy.broker.api.QueueReads.PullResult;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.ClassicConnection;
import io.argosy.server.remoting.GoClient;
import io.argosy.server.remoting.Json;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import io.argosy.server.remoting.Routes;
import io.argosy.wire.name.ResourceNames;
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
final class Pulling {

    private static final Logger log = LoggerFactory.getLogger(Pulling.class);

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** The C++ client waits for 5 s, and then starts at the end of the queue, so the failure must reach it earlier. */
    private static final Duration OFFSET_QUERY_TIMEOUT = Duration.ofSeconds(4);

    /** The longest time that a pull may wait for messages. Clients ask for 15 s. */
    private static final long WAIT_MILLIS_MAX = TimeUnit.MINUTES.toMillis(10);

    // The bits in the system flag of a pull.
    private static final int COMMITS = 1;
    private static final int MAY_WAIT = 2;
    private static final int HAS_SUBSCRIPTION = 4;

    /** The delay of the empty response for a topic that does not exist yet. Consumers pull again immediately. */
    private static final long ABSENT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The delay for a retry topic that does not exist yet. A retried message is delayed for longer anyway. */
    private static final long NO_RETRIES_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The delay of a redirect, which prevents a tight polling loop while no replica knows the filter. */
    private static final long REDIRECT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final String SQL = "SQL92";

    /** The consumer group for a lookup whose request names none. It commits no offsets. */
    static final String TOOLS = "TOOLS_CONSUMER";

    private final int self;
    private final RouteSource routes;
    private final OffsetIds ids;
    private final QueueEnds ends;
    private final InstantSource clock;
    private final PendingCommits pendingCommits = new PendingCommits();

    Pulling(int self, RouteSource routes, OffsetIds ids, QueueEnds ends, InstantSource clock) {
        this.clock = clock;
        this.self = self;
        this.routes = routes;
        this.ids = ids;
        this.ends = ends;
    }

    // ---- messages ----

    void pull(Request request) {
        String group = request.text("consumerGroup");
        String topic = request.text("topic");
        int queueId = (int) request.number("queueId");
        long offset = request.number("queueOffset");
        int flag = (int) request.numberOr("sysFlag", 0);
        long waitMillis = (flag & MAY_WAIT) == 0
                ? 0
                : Math.max(0, Math.min(WAIT_MILLIS_MAX, request.numberOr("suspendTimeoutMillis", 0)));
        Sessions.of(request).pulled(request, group, topic, queueId);
        if ((flag & COMMITS) != 0 && request.numberOr("commitOffset", -1) > 0) {
            Request commit = request.apart(why -> log.debug("an offset was not stored group={} reason={}", group, why));
            update(commit, groupQueue(request), request.number("commitOffset"), () -> {});
        }
        if (offset < 0) {
            Request lookup = request.apart(why -> request.answer(Result.ERROR, why));
            offset(lookup, groupQueue(request), stored -> answer(request, Result.MOVED, Math.max(0, stored)));
            return;
        }
        if (needsHeartbeat(request)) {
            request.connection.later(REDIRECT_NANOS, () -> answer(request, Result.NOTHING_YET, offset));
            return;
        }
        int count = (int) Math.max(1, request.numberOr("maxMsgNums", 32));
        MessageSelector filter = filter(request, flag, group, topic);
        Duration wait = Duration.ofMillis(waitMillis);
        PullRequest pull = new PullRequest(
                group, new QueueName(topic, queueId), offset, filter, count, wait, PullMode.REMOTING_CONSUMER);
        request.whenWritten(request.connection.onLeaving(() -> answer(request, Result.NOTHING_YET, offset)));
        if (request.isAnswered()) {
            return;
        }
        read(request, pull, wait.plusSeconds(10), result -> pulled(request, topic, offset, result));
    }

    /** Pulls messages. A rejection becomes a result with an error. */
    private static void read(Request request, PullRequest pull, Duration timeout, Consumer<PullResult> action) {
        Consumer<BrokerError> onError =
                error -> action.accept(PullResult.empty(error.code(), error.text(), pull.offset()));
        new ApiCall(request, pull.group(), timeout, onError).invoke(BrokerApi::pull, pull, action);
    }

    /**
     * Returns whether the filter of a pull is unknown until the next heartbeat on its connection. A Go push consumer
     * labels every pull as a tag filter, and cannot evaluate an SQL filter itself. Its pull is redirected to another
     * replica, which has normally received a heartbeat.
     */
    private static boolean needsHeartbeat(Request request) {
        String topic = request.text("topic");
        return GoClient.sent(request.frame)
                && (request.numberOr("sysFlag", 0) & HAS_SUBSCRIPTION) == 0
                && !StoredForm.isRetry(topic)
                && Sessions.of(request)
                        .wanted(request.text("consumerGroup"), topic)
                        .isEmpty();
    }

    /** Returns the filter in the pull request, or else the one in the client's last heartbeat. */
    private MessageSelector filter(Request request, int flag, String group, String topic) {
        String type = request.textOr("expressionType", "TAG");
        if ((flag & HAS_SUBSCRIPTION) != 0) {
            return Sessions.filter(request.textOr("subscription", "*"), type);
        }
        Optional<SubscriptionVersions> outdated = Sessions.of(request)
                .versions(group)
                .filter(versions -> versions.isOutdated(topic, request.numberOr("subVersion", 0)));
        // Another member's tag filter is not used, because it could skip messages that this consumer wants.
        Optional<MessageSelector> known = type.equals(SQL)
                ? Sessions.of(request).filter(request, group, topic)
                : Sessions.of(request).wanted(group, topic);
        if (known.isEmpty() && type.equals(SQL)) {
            throw new Result.Refused(
                    Result.NO_SUBSCRIPTION, "this server has not yet received the group's subscription to the topic");
        }
        if (outdated.isPresent() && type.equals(SQL)) {
            outdated.get().refresh(request.connection, group, topic, known.orElseThrow());
            throw new Result.Refused(
                    Result.SUBSCRIPTION_OUTDATED, "this server has not yet received the consumer's latest SQL filter");
        }
        // Without a current filter, all messages are returned: clients apply tag filters themselves.
        return known.filter(current -> outdated.isEmpty()).orElse(MessageSelector.ALL);
    }

    private void pulled(Request request, String topic, long asked, PullResult result) {
        long next = result.nextOffset();
        List<ByteString> messages = new ArrayList<>();
        OpenBodies bodies = new OpenBodies(request);
        for (DeliveredMessage delivered : result.messages()) {
            Optional<Message> open = bodies.open(StoredForm.parse(delivered));
            if (open.isEmpty()) {
                next = delivered.facts().queueOffset(); // The response is full.
                break;
            }
            messages.add(StoredForm.read(open.get(), topic, ids.of(request, topic, open.get())));
        }
        if (messages.isEmpty() && !result.messages().isEmpty()) {
            request.answer(Result.BUSY, "the broker's response memory is full, try again");
            return;
        }
        if (result.error().isEmpty()) {
            answer(request, Result.DONE, next, ByteString.copyFrom(messages));
            return;
        }
        BrokerError error = result.error().get();
        switch (error.code()) {
            case MESSAGE_NOT_FOUND -> answer(request, next > asked ? Result.FILTERED : Result.NOTHING_YET, next);
            case OFFSET_NOT_FOUND -> outOfRange(request, next);
            case TOPIC_NOT_FOUND -> {
                if (mayAppear(request, topic)) {
                    long delayNanos = StoredForm.isRetry(topic) ? NO_RETRIES_NANOS : ABSENT_NANOS;
                    request.connection.later(delayNanos, () -> answer(request, Result.NOTHING_YET, asked));
                } else {
                    ApiCall.reject(request, error);
                }
            }
            default -> ApiCall.reject(request, error);
        }
    }

    /**
     * After {@link Result#MOVED}, a broadcast consumer rereads its local file, and gets the same invalid offset or starts
     * at the end. It follows {@link Result#FILTERED} in either direction. An offset beyond the end comes from a deleted
     * topic of the same name, so all retained messages are new to the consumer.
     */
    private void outOfRange(Request request, long nearest) {
        if (Sessions.of(request).isBroadcast(request.text("consumerGroup"))) {
            long first = ends(request).min();
            boolean trimmed = nearest > request.number("queueOffset");
            answer(request, Result.FILTERED, trimmed ? nearest : Math.min(nearest, first));
        } else {
            answer(request, Result.MOVED, nearest);
        }
    }

    private boolean mayAppear(Request request, String topic) {
        String full = request.full(topic);
        return StoredForm.isRetry(full)
                || ResourceNames.isDeadLetters(full)
                || (ResourceNames.creatable(full)
                        && routes.ownGroups().stream()
                                .anyMatch(group -> group.autoCreateQueues().isPresent()));
    }

    private static QueueName queue(Request request) {
        return new QueueName(request.text("topic"), (int) request.number("queueId"));
    }

    private static GroupQueue groupQueue(Request request) {
        return new GroupQueue(request.text("consumerGroup"), queue(request), true);
    }

    private QueueEnds.Ends ends(Request request) {
        return ends.of(request.full(request.text("topic")), (int) request.number("queueId"));
    }

    private void answer(Request request, int code, long next) {
        answer(request, code, next, ByteString.EMPTY);
    }

    private void answer(Request request, int code, long next, ByteString messages) {
        QueueEnds.Ends now = ends(request);
        Map<String, String> fields = new HashMap<>();
        fields.put("nextBeginOffset", Long.toString(next));
        fields.put("minOffset", Long.toString(now.min()));
        fields.put("maxOffset", Long.toString(Math.max(next, now.max())));
        fields.put("suggestWhichBrokerId", Integer.toString(turn(request, (int) request.number("queueId"))));
        request.answer(code, code == Result.DONE ? "" : "no message", fields, messages);
    }

    /**
     * Returns the replica that the consumer should pull from next. Queues are spread over the replicas, so that the
     * failure of one pauses only some queues.
     */
    private int turn(Request request, int queueId) {
        ClassicConnection connection = request.connection;
        boolean here = !connection.isLeaving() && !needsHeartbeat(request);
        List<Replica> living = routes.ownGroups().stream()
                .findFirst()
                .map(group -> group.replicas().stream()
                        .filter(replica -> Routes.takes(group, replica) && (here || replica.id() != self))
                        .toList())
                .orElse(List.of());
        if (living.isEmpty()) {
            return 0;
        }
        int turn = living.get(Math.floorMod(queueId, living.size())).id();
        boolean mayStay = turn != self && living.stream().anyMatch(replica -> replica.id() == self);
        return mayStay && Sessions.of(request).guests.stay(turn, clock.millis()) ? self : turn;
    }

    // ---- offsets ----

    /** Responds with the group's committed offset, or with {@link Result#NOT_FOUND} if it certainly has none. */
    void committed(Request request) {
        pendingCommits.afterCommit(request, () -> readCommitted(request));
    }

    private void readCommitted(Request request) {
        offset(request, groupQueue(request), stored -> {
            if (stored >= 0) {
                request.done(Map.of("offset", Long.toString(stored)));
            } else {
                first(request, "false".equals(request.textOr("setZeroIfNotFound", "")));
            }
        });
    }

    /**
     * Responds for a group without an offset. It starts at 0 if the queue still has its first message, because the
     * consumer may have started together with the producer.
     */
    private void first(Request request, boolean neverZero) {
        query(request, Position.BEGINNING, 0, first -> {
            if (first == 0 && !neverZero) {
                request.done(Map.of("offset", "0"));
            } else {
                request.answer(Result.NOT_FOUND, "the group has no offset in this queue yet");
            }
        });
    }

    /**
     * Looks up the committed offset. Any error fails the request.
     *
     * @param answer receives the offset, or -1 if there is none
     */
    private void offset(Request request, GroupQueue queue, LongConsumer answer) {
        Consumer<BrokerError> onError = error -> {
            switch (error.code()) {
                case OFFSET_NOT_FOUND -> answer.accept(-1);
                case TOPIC_NOT_FOUND -> answer.accept(0); // The consumer must read the topic from its first message.
                default -> request.fail(error.text());
            }
        };

        new ApiCall(request, queue.group(), OFFSET_QUERY_TIMEOUT, onError)
                .invoke(BrokerApi::committed, queue, answer::accept);
    }

    void update(Request request) {
        pendingCommits.add(request);
        update(request, groupQueue(request), request.number("commitOffset"), request::done);
    }

    private static void update(Request request, GroupQueue queue, long offset, Runnable done) {
        Consumer<BrokerError> onError = error -> {
            // Consumers commit in the retry topic of their group before anything has failed.
            if (error.code() == ErrorCode.TOPIC_NOT_FOUND) {
                done.run();
            } else {
                ApiCall.reject(request, error);
            }
        };

        ApiCall.Method<Long, Done> commit = (api, context, next, stored) -> api.commit(context, queue, next, stored);
        new ApiCall(request, queue.group(), PATIENCE, onError).invoke(commit, offset, stored -> done.run());
    }

    void byTime(Request request) {
        place(request, Position.TIMESTAMP, request.number("timestamp"));
    }

    /** Responds with the maximum offset of a queue, except for {@link AddedQueues}. */
    void newest(Request request) {
        boolean added = Sessions.of(request).isAddedQueue(request.text("topic"), (int) request.number("queueId"));
        place(request, added ? Position.BEGINNING : Position.END, 0);
    }

    void oldest(Request request) {
        place(request, Position.BEGINNING, 0);
    }

    private static void place(Request request, Position policy, long millis) {
        query(request, policy, millis, offset -> request.done(Map.of("offset", Long.toString(offset))));
    }

    private static void query(Request request, Position policy, long millis, LongConsumer answer) {
        OptionalLong time = policy == Position.TIMESTAMP ? OptionalLong.of(millis) : OptionalLong.empty();
        OffsetQuery query = new OffsetQuery(queue(request), policy, time);
        Consumer<BrokerError> onError = error -> {
            if (error.code() == ErrorCode.TOPIC_NOT_FOUND) {
                answer.accept(0);
            } else {
                request.fail(error.text());
            }
        };
        new ApiCall(request, request.textOr("consumerGroup", ""), PATIENCE, onError)
                .invoke(BrokerApi::find, query, answer::accept);
    }

    /** Responds with the store time of the oldest message of a queue, or with -1 if the queue is empty. */
    void oldestTime(Request request) {
        String group = request.textOr("consumerGroup", TOOLS);
        String topic = request.text("topic");
        int queueId = (int) request.number("queueId");
        Consumer<Optional<Message>> respond = found -> {
            long millis = found.map(message ->
                            StoredForm.millis(message.getSystemProperties().getStoreTimestamp()))
                    .orElse(-1L);
            request.done(Map.of("timestamp", Long.toString(millis)));
        };
        query(request, Position.BEGINNING, 0, first -> {
            one(request, group, topic, new Place(false, queueId, first), respond);
        });
    }

    /** Reads one message. */
    static void one(Request request, String group, String topic, Place place, Consumer<Optional<Message>> answer) {
        PullRequest pull = lookup(group, new QueueName(topic, place.queueId()), place.offset(), MessageSelector.ALL);
        read(request, pull, PATIENCE, result -> {
            answer.accept(result.messages().stream().findFirst().map(StoredForm::parse));
        });
    }

    private static PullRequest lookup(String group, QueueName queue, long offset, MessageSelector filter) {
        return new PullRequest(group, queue, offset, filter, 1, Duration.ZERO, PullMode.LOOKUP);
    }

    /** Validates a filter before the consumer starts to use it. */
    void check(Request request) {
        Json subscription = request.body().object("subscriptionData");
        String group = request.body().text("group").orElse("");
        QueueName queue = new QueueName(subscription.text("topic").orElse(""), 0);
        read(request, lookup(group, queue, 0, Sessions.filter(subscription)), PATIENCE, result -> {
            var illegal = result.error().filter(error -> error.code() == ErrorCode.ILLEGAL_FILTER_EXPRESSION);
            illegal.ifPresentOrElse(error -> request.answer(Result.ILLEGAL_FILTER, error.text()), request::done);
        });
    }
}
