package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.timer.NextMessages;
import io.argosy.broker.state.command.Withdraw;
import io.argosy.broker.state.pending.WaitingMessage;
import io.argosy.broker.state.pending.WaitingMessages;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.CountTimersRequest;
import io.argosy.proto.v1.CountTimersResponse;
import io.argosy.proto.v1.ListTimersRequest;
import io.argosy.proto.v1.ListTimersResponse;
import io.argosy.proto.v1.RecallTimerRequest;
import io.argosy.proto.v1.RecallTimerResponse;
import io.argosy.proto.v1.TimerInfo;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** Handles the admin requests that list, count and recall delayed messages. */
record TimerCommands(AdminParts parts, InstantSource clock) {

    private static final int BUCKETS_MAX = 10_000;

    /** The maximum number of message lookups per request. They take about a second with a cold cache. */
    static final int LOOKS_MAX = 100_000;

    /**
     * Lists the delayed messages that are due next. Forwards the request to the leader while this replica is still
     * backfilling its log.
     */
    void list(ListTimersRequest request, OperatorCall<ListTimersResponse> call) {
        if (parts.node().status().hollow()) {
            call.lead(() -> listHere(request, call));
        } else {
            listHere(request, call);
        }
    }

    private void listHere(ListTimersRequest request, OperatorCall<ListTimersResponse> call) {
        Optional<TopicView> topic = parts.topics().topic(request.getTopic());
        if (!request.getTopic().isEmpty() && topic.isEmpty()) {
            call.end(TopicCommands.noSuchTopic(request.getTopic()));
            return;
        }
        ContentRights rights = new ContentRights(Operator.current(), parts.topics());
        Predicate<WaitingMessage> ofTopic = topic.isPresent()
                ? message -> topic.get().topicId() == message.topicId()
                : message -> rights.sees(message.topicId())
                        && (request.getKey().isEmpty() || rights.reads(message.topicId()));
        NextMessages<TimerInfo> next = NextMessages.of(
                parts.state().waiting(),
                request.getKey().isEmpty() ? ofTopic : ofTopic.and(message -> hasKey(message, request.getKey())),
                message -> info(message, rights),
                AdminAnswers.page(request.getLimit()),
                LOOKS_MAX);
        ListTimersResponse.Builder response = ListTimersResponse.newBuilder()
                .setStatus(next.lookedToMillis().isEmpty() ? AdminAnswers.OK : partial(next));
        response.addAllTimers(next.messages());
        call.answer(response.build());
    }

    private boolean hasKey(WaitingMessage message, String key) {
        return WaitingContent.of(message, parts.leading().bodies()).keys().contains(key);
    }

    private static AdminStatus partial(NextMessages<?> next) {
        return AdminAnswers.status(
                AdminCode.ADMIN_CODE_OK,
                "too many delayed messages to list: messages due after "
                        + Instant.ofEpochMilli(next.lookedToMillis().orElseThrow()) + " are omitted");
    }

    private TimerInfo info(WaitingMessage message, ContentRights rights) {
        TimerInfo.Builder info = TimerInfo.newBuilder()
                .setTopic(parts.topics().nameOf(message.topicId()))
                .setDueMillis(message.dueMillis());
        WaitingContent content = WaitingContent.of(message, parts.leading().bodies());
        if (rights.reads(message.topicId())) {
            info.addAllKeys(content.keys());
        }
        RecallHandle handle = new RecallHandle(
                parts.groupName(), message.topicId(), message.dueMillis(), message.ticket(), content.id());
        return info.setMessageId(content.label())
                .setRecallHandle(handle.encode())
                .build();
    }

    void count(CountTimersRequest request, OperatorCall<CountTimersResponse> call) {
        long spanMillis = Math.max(1, request.getSpanMillis());
        int buckets = Math.max(1, Math.min(request.getBuckets(), BUCKETS_MAX));
        long fromMillis = clock.millis() / spanMillis * spanMillis; // Align buckets, such as to whole hours.
        long[] counts = new long[buckets];
        WaitingCounts waiting = new WaitingCounts(parts.state().waiting(), LOOKS_MAX);
        WaitingCounts.Accuracy accuracy = waiting.perSpan(fromMillis, spanMillis, buckets, span -> counts[span]++);
        WaitingCounts.Delayed delayed = waiting.delayed();
        CountTimersResponse.Builder response = CountTimersResponse.newBuilder()
                .setStatus(AdminAnswers.status(AdminCode.ADMIN_CODE_OK, waiting.caveats(accuracy, delayed)))
                .setFromMillis(fromMillis)
                .setAll(Math.max(delayed.messages(), LongStream.of(counts).sum()))
                .setAllBytes(parts.state().waiting().totals().bytes());
        LongStream.of(counts).forEach(response::addCounts);
        call.answer(response.build());
    }

    void recall(RecallTimerRequest request, OperatorCall<RecallTimerResponse> call) {
        Optional<RecallHandle> handle = RecallHandle.decode(request.getRecallHandle());
        if (handle.isEmpty()) {
            call.end(
                    AdminAnswers.invalid("invalid recall handle: run 'argosy timer list -o json' to list the handles"));
            return;
        }
        RecallHandle known = handle.get();
        if (!known.brokerGroup().equals(parts.groupName())) {
            call.end(AdminAnswers.invalid("the message is stored in broker group " + known.brokerGroup()
                    + ": select that broker group with --broker-group"));
            return;
        }
        call.change(
                new Withdraw(clock.millis(), known.ticket(), known.topicId()),
                WaitingMessages.Withdrawal.class,
                withdrawal -> recalled(known, withdrawal, clock.millis()));
    }

    private static RecallTimerResponse recalled(
            RecallHandle handle, WaitingMessages.Withdrawal withdrawal, long nowMillis) {
        AdminStatus status = switch (withdrawal) {
            case DONE, AGAIN -> AdminAnswers.OK;
            case GONE, OTHER_TOPIC, COMMITTED ->
                AdminAnswers.notFound("message " + handle.messageId() + ": " + handle.fate(nowMillis));
        };
        return RecallTimerResponse.newBuilder()
                .setMessageId(handle.messageId())
                .setStatus(status)
                .build();
    }
}
