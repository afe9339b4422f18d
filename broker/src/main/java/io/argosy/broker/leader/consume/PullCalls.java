package io.argosy.broker.leader.consume;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.core.TopicUse.Use;
import io.argosy.broker.leader.leases.ChangeProposer;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.QueueMessages;
import io.argosy.broker.leader.leases.Scout;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.state.command.GroupSettings.Pause;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.message.DeliveryFacts;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.QueryOffsetPolicy;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.QueryOffsetResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.Statuses;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consuming by explicit offset: PullMessage, UpdateOffset, GetOffset, QueryOffset. A pull reads only what is applied
 * and changes nothing, so it does not wait for a quorum, unless it asks for more than there is; what a group committed
 * is read after one.
 *
 * <p>Codes: offset below 0 ILLEGAL_OFFSET; offset outside of [first, end] OFFSET_NOT_FOUND with the nearest offset that
 * exists as next_offset; no message in the polling time MESSAGE_NOT_FOUND; no offset committed OFFSET_NOT_FOUND.
 */
final class PullCalls {

    private static final Logger log = LoggerFactory.getLogger(PullCalls.class);

    private static final int CLASSIC_FIELD = 1000;

    private static final long PAUSE_RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record QueueKey(int topicId, int queueId) {}

    private final Consuming consuming;
    private final Map<QueueKey, Set<Pull>> waiting = new HashMap<>();

    PullCalls(Consuming consuming) {
        this.consuming = consuming;
    }

    /** The door for classic clients says so: their groups have one place, whoever acknowledged or committed last. */
    private static boolean isClassic(UnknownFieldSet fields) {
        return fields.hasField(CLASSIC_FIELD);
    }

    // ---- on any thread ----

    void pull(CallContext context, PullMessageRequest request, ResponseSink sink) {
        Pull pull = new Pull(request, context, sink);
        consuming.loop().execute(() -> consuming.term().whenLeading(pull::read, sink::notLeader));
    }

    void update(CallContext context, UpdateOffsetRequest request, ResponseSink sink) {
        Requests.clientId(context);
        QueueRef queue = queue(context, request.getGroup(), request.getMessageQueue());
        if (request.getOffset() < 0) {
            throw illegalOffset(request.getOffset());
        }
        ReadPositions.Reader reader = consuming
                .positions()
                .reader(context, topicOf(queue), queue.queueId(), isClassic(request.getUnknownFields()));
        if (reader.isStaleCommit(request.getOffset())) {
            startInNewTopic(queue, sink);
            return;
        }
        reader.committed(request.getOffset());
        long before = consuming.parts().applied().pullOffset(queue).orElse(request.getOffset());
        ProgressChange change = isClassic(request.getUnknownFields())
                ? consuming.movedTo(queue, consuming.remoting().commit(context, queue, request.getOffset()))
                : new ProgressChange.PullCommitted(request.getOffset());
        consuming
                .loop()
                .execute(() -> consuming.term().whenLeading(() -> commit(queue, change, sink), sink::notLeader));
        consuming.parts().liveness().took(context.client(), (int) Math.max(0, request.getOffset() - before));
    }

    /** Replaces a stale commit: the group has read nothing of the new topic, unless it has an offset there. */
    private void startInNewTopic(QueueRef queue, ResponseSink sink) {
        if (consuming.parts().applied().copyOf(queue).isPresent()) {
            Answers.unary(
                    sink,
                    UpdateOffsetResponse.newBuilder().setStatus(Statuses.OK).build());
            return;
        }
        ProgressChange start = new ProgressChange.PullCommitted(0);
        consuming.loop().execute(() -> consuming.term().whenLeading(() -> commit(queue, start, sink), sink::notLeader));
    }

    private TopicView topicOf(QueueRef queue) {
        return consuming
                .parts()
                .topics()
                .topic(queue.topicId())
                .orElseThrow(() -> new BrokerError(ErrorCode.TOPIC_NOT_FOUND, "the topic was deleted"));
    }

    void get(CallContext context, GetOffsetRequest request, ResponseSink sink) {
        Requests.clientId(context);
        QueueRef queue = queue(context, request.getGroup(), request.getMessageQueue());
        TopicView topic = topicOf(queue);
        boolean classic = isClassic(request.getUnknownFields());
        if (classic) {
            consuming.positions().reader(context, topic, queue.queueId(), true).forget();
        }
        confirmed(
                sink,
                () -> consuming
                        .starts()
                        .commitIfLatest(
                                queue.group(), topic, sink, () -> answerCommitted(context, queue, classic, sink)));
    }

    private void answerCommitted(CallContext context, QueueRef queue, boolean classic, ResponseSink sink) {
        OptionalLong offset = classic
                ? consuming
                        .parts()
                        .applied()
                        .copyOf(queue)
                        .map(QueueProgress::reached)
                        .orElse(OptionalLong.empty())
                : consuming.parts().applied().pullOffset(queue);
        if (offset.isEmpty() && classic) {
            offset = consuming.starts().oldestIfWanted(queue);
        }
        if (offset.isPresent()) {
            Answers.unary(
                    sink,
                    GetOffsetResponse.newBuilder()
                            .setStatus(Statuses.OK)
                            .setOffset(Math.max(
                                    offset.getAsLong(),
                                    consuming
                                            .remoting()
                                            .resumeOffset(context, queue)
                                            .orElse(0)))
                            .build());
        } else {
            sink.reject(ErrorCode.OFFSET_NOT_FOUND, "group " + queue.group() + " committed no offset in this queue");
        }
    }

    void query(CallContext context, QueryOffsetRequest request, ResponseSink sink) {
        Requests.clientId(context);
        String name = request.getMessageQueue().getTopic().getName();
        Optional<TopicView> found = consuming.parts().uses().find(context, Use.SETTLE, name);
        if (found.isEmpty() && ResourceNames.isDeadLetters(name)) {
            // Routes name the queue before there is a letter in it.
            confirmed(sink, () -> Answers.unary(sink, offset(0)));
            return;
        }
        TopicView topic = found.orElseThrow(() -> TopicUse.missing(name));
        int topicId = topic.topicId();
        int queueId = Requests.queueId(topic, request.getMessageQueue());
        QueryOffsetPolicy policy = request.getQueryOffsetPolicy();
        if (policy == QueryOffsetPolicy.UNRECOGNIZED
                || (policy == QueryOffsetPolicy.TIMESTAMP && !request.hasTimestamp())) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST, "a policy of BEGINNING, END or TIMESTAMP with its time is required");
        }
        long millis = Requests.millisOf(request.getTimestamp());
        confirmed(sink, () -> {
            QueueMessages queueMessages = consuming.queueMessages();
            long offset = switch (policy) {
                case BEGINNING -> queueMessages.minOffset(topicId, queueId);
                case TIMESTAMP -> queueMessages.offsetAt(topicId, queueId, millis);
                case END, UNRECOGNIZED -> queueMessages.maxOffset(topicId, queueId);
            };
            Answers.unary(sink, offset(offset));
        });
    }

    private static QueryOffsetResponse offset(long offset) {
        return QueryOffsetResponse.newBuilder()
                .setStatus(Statuses.OK)
                .setOffset(offset)
                .build();
    }

    /** Runs the action on a worker after a quorum round; batched with those of other calls. */
    private void confirmed(ResponseSink sink, Runnable action) {
        consuming.loop().execute(() -> consuming.term().whenLeading(() -> afterRound(sink, action), sink::notLeader));
    }

    private void afterRound(ResponseSink sink, Runnable action) {
        CompletableFuture<Void> unused = consuming
                .term()
                .confirmation()
                .thenRunAsync(action, consuming.parts().workers())
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        sink.notLeader();
                    }
                });
    }

    private QueueRef queue(CallContext context, Resource group, MessageQueue queue) {
        String groupName = consuming.parts().uses().group(context, group.getName());
        TopicView topic = consuming
                .parts()
                .uses()
                .get(context, Use.SETTLE, queue.getTopic().getName());
        return new QueueRef(groupName, topic.topicId(), Requests.queueId(topic, queue));
    }

    private static BrokerError illegalOffset(long offset) {
        return new BrokerError(ErrorCode.ILLEGAL_OFFSET, "offset " + offset + " is negative");
    }

    // ---- on the loop ----

    private void commit(QueueRef queue, ProgressChange change, ResponseSink sink) {
        if (consuming.proposer().overloaded()) {
            sink.reject(ChangeProposer.refusal());
            return;
        }
        consuming.proposer().later(queue, change);
        if (!(change instanceof ProgressChange.PullCommitted)) {
            // Consumers of the other kind go on there.
            LiveTerm.Key key = new LiveTerm.Key(queue.group(), queue.topicId());
            if (consuming.term().knows(key)) {
                consuming.term().reopen(key);
            }
        }
        consuming.whenCommitted(
                sink,
                () -> Answers.unary(
                        sink,
                        UpdateOffsetResponse.newBuilder().setStatus(Statuses.OK).build()));
    }

    void advanced(int topicId, int queueId, long maxOffset) {
        List<Pull> ready = new ArrayList<>();
        for (Pull pull : waiting.getOrDefault(new QueueKey(topicId, queueId), Set.of())) {
            if (maxOffset > pull.from) {
                ready.add(pull);
            }
        }
        ready.forEach(pull -> {
            pull.leave();
            pull.readOn();
        });
    }

    void termEnded() {
        List<Pull> all = new ArrayList<>();
        waiting.values().forEach(all::addAll);
        all.forEach(pull -> {
            pull.leave();
            pull.sink.notLeader();
        });
    }

    /** Ids of topics that pulls wait for. */
    Set<Integer> waitingTopics() {
        Set<Integer> topics = new HashSet<>();
        waiting.keySet().forEach(queue -> topics.add(queue.topicId));
        return topics;
    }

    void topicDeleted(int topicId) {
        List<Pull> gone = new ArrayList<>();
        waiting.forEach((queue, pulls) -> {
            if (queue.topicId == topicId) {
                gone.addAll(pulls);
            }
        });
        gone.forEach(pull -> {
            pull.leave();
            pull.sink.reject(TopicUse.missing(pull.topic.name()));
        });
    }

    private final class Pull {

        private final CallContext context;
        private final String group;
        private final TopicView topic;
        private final int queueId;
        private final Filter filter;
        private final boolean classic;

        /** Empty for tools and for lookups of one message, which have no position and ignore a pause. */
        private final Optional<ReadPositions.Reader> reader;

        private final long requested;

        /** Where it goes on: what a filter has decided about lies below. One thread at a time. */
        private volatile long from;

        private final int messagesMax;
        private final long pollUntilNanos;
        private final ResponseSink sink;
        private final AnswerMemory memory;
        private Optional<EventLoop.Timer> timeout = Optional.empty();
        private boolean parked;
        /** This replica led when it was asked. */
        private volatile boolean confirmed;

        Pull(PullMessageRequest request, CallContext context, ResponseSink sink) {
            Requests.clientId(context);
            this.context = context;
            this.group =
                    consuming.parts().uses().group(context, request.getGroup().getName());
            this.topic = consuming
                    .parts()
                    .uses()
                    .get(context, Use.READ, request.getMessageQueue().getTopic().getName());
            this.queueId = Requests.queueId(topic, request.getMessageQueue());
            this.filter = Requests.filter(request.getFilterExpression());
            this.classic = isClassic(request.getUnknownFields());
            this.from = request.getOffset();
            if (from < 0) {
                throw illegalOffset(from);
            }
            this.requested = from;
            boolean consumes = classic || !request.getLongPollingTimeout().equals(Duration.getDefaultInstance());
            this.reader = consumes && !ResourceNames.isToolGroup(group)
                    ? Optional.of(consuming.positions().reader(context, topic, queueId, classic))
                    : Optional.empty();
            this.messagesMax = Requests.batchSize(request.getBatchSize(), context);
            this.pollUntilNanos = Requests.pollUntilNanos(
                    request.hasLongPollingTimeout(),
                    request.getLongPollingTimeout(),
                    context,
                    consuming.loop().nanoTime());
            this.sink = sink;
            this.memory = new AnswerMemory(
                    consuming.parts().answerBytes().of(context.identity().user()), ConsumeConfig.ANSWER_BYTES_MAX);
        }

        /** After it has waited. */
        void readOn() {
            Optional<BrokerError> lost = consuming.parts().uses().lostRight(context, topic.name(), group);
            if (lost.isPresent()) {
                memory.giveBack();
                sink.reject(lost.get());
            } else {
                read();
            }
        }

        void read() {
            consuming.parts().workers().execute(this::load);
        }

        private void load() {
            Optional<Pause> pause = reader.isPresent()
                    ? consuming
                            .policies()
                            .pause(group, consuming.parts().clock().millis())
                    : Optional.empty();
            if (pause.isPresent()) {
                memory.giveBack();
                paused(pause.get());
                return;
            }
            long max = consuming.queueMessages().maxOffset(topic.topicId(), queueId);
            long min = consuming.queueMessages().minOffset(topic.topicId(), queueId);
            if (requested > min
                    && reader.filter(own -> own.isOfDeletedTopic(requested)).isPresent()) {
                memory.giveBack();
                Answers.notPulled(
                        sink,
                        classic ? Code.OFFSET_NOT_FOUND : Code.PRECONDITION_FAILED,
                        ReadPositions.recreated(Namespaces.strip(context.namespace(), topic.name()), requested, min),
                        min);
                return;
            }
            reader.ifPresent(own -> own.read(requested, from));
            if (from > max && !confirmed) {
                // A leader that was replaced does not know how far the queue goes: the client would go back.
                confirmed(sink, () -> {
                    confirmed = true;
                    load();
                });
            } else if (from < min || from > max) {
                memory.giveBack();
                long nearest = from < min ? min : max;
                Answers.notPulled(
                        sink,
                        Code.OFFSET_NOT_FOUND,
                        "offset " + from + " is outside of [" + min + ", " + max + "]",
                        nearest);
            } else if (from == max) {
                memory.giveBack();
                consuming.loop().execute(this::park);
            } else if (!memory.take()) {
                consuming.loop().execute(this::awaitMemory);
            } else {
                CompletableFuture<Void> unused = find(max)
                        .thenAcceptAsync(this::found, consuming.parts().workers())
                        .whenComplete((done, failure) -> {
                            if (failure != null) {
                                memory.giveBack();
                                log.error(
                                        "cannot read topic={} queueId={} offset={}",
                                        topic.name(),
                                        queueId,
                                        from,
                                        failure);
                                sink.reject(ErrorCode.INTERNAL_ERROR, "messages cannot be read now");
                            }
                        });
            }
        }

        /** A remoting consumer logs the error and retries. A pull consumer would throw it to the application. */
        private void paused(Pause pause) {
            if (classic) {
                sink.reject(ErrorCode.FORBIDDEN, ReceiveCall.paused(pause));
                return;
            }
            EventLoop loop = consuming.loop();
            loop.execute(() -> loop.at(
                    loop.nanoTime() + Math.min(PAUSE_RECHECK_NANOS, pollUntilNanos - loop.nanoTime()), this::nothing));
        }

        private CompletableFuture<Scout.Sight> find(long max) {
            Filter applied = classic ? consuming.remoting().filterOfPull(context, group, topic.name(), filter) : filter;
            return applied.isAll()
                    ? consuming
                            .queueMessages()
                            .read(topic.topicId(), queueId, from, messagesMax, memory.loadBytesMax())
                            .thenApply(messages -> new Scout.Sight(
                                    messages.isEmpty()
                                            ? from
                                            : messages.get(messages.size() - 1).offset() + 1,
                                    messages))
                    : consuming
                            .scout()
                            .look(topic.topicId(), queueId, applied, from, max, messagesMax, memory.loadBytesMax());
        }

        private void found(Scout.Sight sight) {
            List<StoredMessage> messages = ResourceNames.isToolGroup(group)
                    ? sight.wanted()
                    : sight.wanted().stream()
                            .filter(message -> message.isFor(group) && !isRetryOfOthers(message))
                            .toList();
            if (messages.isEmpty()) {
                // The messages were filtered out, redriven to another group, or trimmed since the lookup.
                from = Math.max(from, sight.end());
                if (consuming.loop().nanoTime() - pollUntilNanos >= 0) {
                    memory.giveBack();
                    reader.ifPresent(own -> own.read(requested, from));
                    nothing();
                } else {
                    load();
                }
                return;
            }
            if (!memory.holds(messages.stream()
                    .mapToLong(message -> message.bytes().remaining())
                    .sum())) {
                memory.giveBack();
                consuming.loop().execute(this::awaitMemory);
                return;
            }
            List<ByteString> encoded = new ArrayList<>();
            String told = Namespaces.strip(context.namespace(), topic.name());
            for (StoredMessage message : messages) {
                encoded.add(consuming
                        .parts()
                        .encoder()
                        .response(
                                message.bytes(),
                                DeliveryFacts.pulled(told, queueId, message.offset(), message.timestampMillis())));
            }
            if (classic) {
                consuming.remoting().pulled(new QueueRef(group, topic.topicId(), queueId), sight.end());
            }
            reader.ifPresent(own -> own.read(requested, sight.end()));
            Answers.pulled(sink, encoded, sight.end());
            memory.giveBack();
        }

        private boolean isRetryOfOthers(StoredMessage message) {
            return classic
                    && topic.name().startsWith(ResourceNames.RETRY_PREFIX)
                    && consuming.remoting().isRetryOfOthers(context, group, message);
        }

        private void awaitMemory() {
            memory.await(
                    consuming.loop(),
                    pollUntilNanos,
                    sink,
                    this::read,
                    () -> sink.reject(ErrorCode.TOO_MANY_REQUESTS, AnswerMemory.NONE));
        }

        private void park() {
            consuming.term().whenLeading(this::parkWhileLeading, sink::notLeader);
        }

        private void parkWhileLeading() {
            if (consuming.queueMessages().maxOffset(topic.topicId(), queueId) > from) {
                read();
                return;
            }
            if (consuming.loop().nanoTime() - pollUntilNanos >= 0) {
                nothing();
                return;
            }
            Set<Pull> others = waiting.computeIfAbsent(key(), absent -> new LinkedHashSet<>());
            if (others.size() >= consuming.config().parkedPerKeyMax()
                    || !consuming.parkingSlots(context).take(1)) {
                sink.reject(ErrorCode.TOO_MANY_REQUESTS, "too many pull requests are waiting for messages");
                return;
            }
            parked = true;
            others.add(this);
            timeout = Optional.of(consuming.loop().at(pollUntilNanos, () -> {
                leave();
                nothing();
            }));
            sink.onCancel(() -> consuming.loop().execute(this::leave));
        }

        private void nothing() {
            Answers.notPulled(sink, Code.MESSAGE_NOT_FOUND, "no message arrived within the polling time", from);
        }

        private void leave() {
            if (parked) {
                parked = false;
                consuming.parkingSlots(context).giveBack(1);
                timeout.ifPresent(EventLoop.Timer::cancel);
                waiting.computeIfPresent(key(), (key, pulls) -> {
                    pulls.remove(this);
                    return pulls.isEmpty() ? null : pulls;
                });
            }
        }

        private QueueKey key() {
            return new QueueKey(topic.topicId(), queueId);
        }
    }
}
