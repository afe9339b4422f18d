package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.timer.UpcomingDelayedMessages;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageTable.CancelResult;
import io.argosy.broker.state.pending.RecallTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.CountTimersRequest;
import io.argosy.proto.v1.CountTimersResponse;
import io.argosy.proto.v1.ListTimersRequest;
import io.argosy.proto.v1.ListTimersResponse;
import io.argosy.proto.v1.RecallCopiesRequest;
import io.argosy.proto.v1.RecallCopiesResponse;
import io.argosy.proto.v1.RecallTimerRequest;
import io.argosy.proto.v1.RecallTimerResponse;
import io.argosy.proto.v1.TimerInfo;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** Handles the admin requests that list, count and recall delayed messages. */
record DelayedMessageHandler(AdminDependencies dependencies, InstantSource clock) {

    private static final int BUCKETS_MAX = 10_000;

    /** The pending messages looked up per request. That many take about a second with a cold cache. */
    static final int LOOKUPS_MAX = 100_000;

    /** Lists the messages due next. A backfilling replica may lack them, and so forwards to the leader. */
    void list(ListTimersRequest request, AdminCall<ListTimersResponse> call) {
        if (dependencies.node().status().backfilling()) {
            call.runOnLeader(() -> listLocally(request, call));
        } else {
            listLocally(request, call);
        }
    }

    private void listLocally(ListTimersRequest request, AdminCall<ListTimersResponse> call) {
        Optional<TopicView> topic = dependencies.topics().topic(request.getTopic());
        if (!request.getTopic().isEmpty() && topic.isEmpty()) {
            call.end(TopicHandler.noSuchTopic(request.getTopic()));
            return;
        }
        MessageRedactionPolicy redaction = new MessageRedactionPolicy(AdminCaller.current(), dependencies.topics());
        Predicate<PendingMessage> ofTopic = topic.isPresent()
                ? message -> topic.get().topicId() == message.topicId()
                : message -> redaction.canSee(message.topicId())
                        && (request.getKey().isEmpty() || redaction.canRead(message.topicId()));
        UpcomingDelayedMessages<TimerInfo> next = UpcomingDelayedMessages.of(
                dependencies.state().pending(),
                ofTopic.and(message -> request.getKey().isEmpty() || hasKey(message, request.getKey()))
                        .and(message -> !isRecalledCopy(message)),
                message -> toProto(message, redaction),
                AdminResponses.pageSize(request.getLimit()),
                LOOKUPS_MAX);
        ListTimersResponse.Builder response = ListTimersResponse.newBuilder()
                .setStatus(next.scanEndMillis().isEmpty() ? AdminResponses.OK : truncatedStatus(next));
        response.addAllTimers(next.messages());
        call.respond(response.build());
    }

    /** Such a copy stays pending until its delivery time. An unreadable message is listed. */
    private boolean isRecalledCopy(PendingMessage message) {
        RecallTable recalls = dependencies.state().pending().recalls();
        try {
            return recalls.hasRecallsAround(message.topicId(), message.dueMillis())
                    && dependencies
                            .leader()
                            .pendingMessages()
                            .loadPayload(message)
                            .filter(loaded -> recalls.isRecalled(loaded, loaded.bytes()))
                            .isPresent();
        } catch (PendingMessageReader.UnreadableException e) {
            return false;
        }
    }

    private boolean hasKey(PendingMessage message, String key) {
        return PendingMessageSummary.of(message, dependencies.leader().pendingMessages())
                .keys()
                .contains(key);
    }

    private static AdminStatus truncatedStatus(UpcomingDelayedMessages<?> next) {
        return AdminResponses.status(
                AdminCode.ADMIN_CODE_OK,
                "too many delayed messages to list: messages due after "
                        + Instant.ofEpochMilli(next.scanEndMillis().orElseThrow()) + " are omitted");
    }

    private TimerInfo toProto(PendingMessage message, MessageRedactionPolicy redaction) {
        TimerInfo.Builder info = TimerInfo.newBuilder()
                .setTopic(dependencies.topics().nameOf(message.topicId()))
                .setDueMillis(message.dueMillis());
        PendingMessageSummary content =
                PendingMessageSummary.of(message, dependencies.leader().pendingMessages());
        if (redaction.canRead(message.topicId())) {
            info.addAllKeys(content.keys());
        }
        RecallHandle handle = new RecallHandle(
                dependencies.groupName(),
                message.topicId(),
                message.dueMillis(),
                dependencies.state().pending().ticketNumbering().toClientTicket(message.ticket()),
                content.id());
        return info.setMessageId(content.messageIdOrUnreadableReason())
                .setRecallHandle(handle.encodeWithTopic(info.getTopic()))
                .build();
    }

    void count(CountTimersRequest request, AdminCall<CountTimersResponse> call) {
        long spanMillis = Math.max(1, request.getSpanMillis());
        int buckets = Math.max(1, Math.min(request.getBuckets(), BUCKETS_MAX));
        long fromMillis = clock.millis() / spanMillis * spanMillis; // Round down, e.g. to a whole hour.
        long[] counts = new long[buckets];
        PendingMessageCounter waiting =
                new PendingMessageCounter(dependencies.state().pending(), LOOKUPS_MAX);
        PendingMessageCounter.Accuracy accuracy =
                waiting.countPerBucket(fromMillis, spanMillis, buckets, span -> counts[span]++);
        PendingMessageCounter.DelayedCount delayed = waiting.countDelayed();
        CountTimersResponse.Builder response = CountTimersResponse.newBuilder()
                .setStatus(AdminResponses.status(AdminCode.ADMIN_CODE_OK, waiting.accuracyWarning(accuracy, delayed)))
                .setFromMillis(fromMillis)
                .setAll(Math.max(delayed.messages(), LongStream.of(counts).sum()))
                .setAllBytes(dependencies.state().pending().totals().bytes());
        LongStream.of(counts).forEach(response::addCounts);
        call.respond(response.build());
    }

    void recall(RecallTimerRequest request, AdminCall<RecallTimerResponse> call) {
        Optional<RecallHandle> handle = RecallHandle.decode(request.getRecallHandle());
        if (handle.isEmpty()) {
            call.end(AdminResponses.invalid(
                    "invalid recall handle: run 'argosy timer list -o json' to list the handles"));
            return;
        }
        RecallHandle known = handle.get();
        if (!known.brokerGroup().equals(dependencies.groupName())) {
            call.end(AdminResponses.invalid("the message is stored in broker group " + known.brokerGroup()
                    + ": select that broker group with --broker-group"));
            return;
        }
        call.runOnLeader(() -> recallLocally(known, call));
    }

    private void recallLocally(RecallHandle handle, AdminCall<RecallTimerResponse> call) {
        OptionalLong ticket =
                dependencies.state().pending().ticketNumbering().fromClientTicket(handle.delayedMessageTicket());
        if (ticket.isEmpty()) {
            call.end(AdminResponses.notFound(
                    "message " + handle.messageId() + ": " + RecallHandle.MISSING_AFTER_RESTORE_TEXT));
            return;
        }
        dependencies.leader().recalls().recall(handle.topicId(), ticket.getAsLong(), outcome -> {
            if (outcome instanceof Outcome.Done<CancelResult> done) {
                call.respond(recallResponse(handle, done.result(), clock.millis()));
            } else if (outcome instanceof Outcome.Rejected<CancelResult> rejected) {
                call.end(AdminResponses.failedPrecondition(rejected.reason().text()));
            } else {
                call.failOrForward(outcome);
            }
        });
    }

    /** Serves another broker group, which has received the recall. */
    void recallCopies(RecallCopiesRequest request, AdminCall<RecallCopiesResponse> call) {
        var recall = new Recall(
                UUID.fromString(request.getRecallId()),
                UUID.fromString(request.getFingerprint()),
                request.getDueMillis());
        call.runOnLeader(() ->
                proposeInTurn(dependencies.leader().recalls().commandsForCopies(request.getTopic(), recall), call));
    }

    private void proposeInTurn(List<CancelPendingMessage> commands, AdminCall<RecallCopiesResponse> call) {
        if (commands.isEmpty()) {
            call.respond(RecallCopiesResponse.newBuilder()
                    .setStatus(AdminResponses.OK)
                    .build());
            return;
        }
        dependencies.leader().proposer().propose(commands.get(0), CancelResult.class, outcome -> {
            if (outcome.isDone()) {
                proposeInTurn(commands.subList(1, commands.size()), call);
            } else {
                call.failOrForward(outcome);
            }
        });
    }

    private static RecallTimerResponse recallResponse(RecallHandle handle, CancelResult withdrawal, long nowMillis) {
        AdminStatus status = switch (withdrawal) {
            case DONE, AGAIN -> AdminResponses.OK;
            case GONE, OTHER_TOPIC, COMMITTED ->
                AdminResponses.notFound(
                        "message " + handle.messageId() + ": " + handle.messageNotPendingErrorText(nowMillis));
        };
        return RecallTimerResponse.newBuilder()
                .setMessageId(handle.messageId())
                .setStatus(status)
                .build();
    }
}
