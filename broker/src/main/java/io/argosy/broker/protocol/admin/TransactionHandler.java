package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.state.command.PendingReleaseCondition.Commit;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.FinishTransactionRequest;
import io.argosy.proto.v1.FinishTransactionResponse;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.proto.v1.ListTransactionsResponse;
import io.argosy.proto.v1.TransactionInfo;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** Handles the admin requests that list, commit and roll back open transactions. */
record TransactionHandler(AdminDependencies dependencies, InstantSource clock) {

    /** Lists the open transactions. Only the leader knows their check counts, omitted if it does not respond. */
    void listTransactions(ListTransactionsRequest request, AdminCall<ListTransactionsResponse> call) {
        int limit = AdminResponses.pageSize(request.getLimit());
        long nowMillis = clock.millis();
        ListTransactionsResponse.Builder response = ListTransactionsResponse.newBuilder();
        MessageRedactionPolicy redaction = new MessageRedactionPolicy(AdminCaller.current(), dependencies.topics());
        boolean[] more = {false};
        int[] looks = {0};
        dependencies.state().pending().scanHalfMessages(0, Long.MAX_VALUE, half -> {
            boolean parked = TransactionCheckScheduler.hasExhaustedChecks(nowMillis - half.millis());
            if (request.getParked() && !parked) {
                return false; // The scan is oldest first, so no later transaction is old enough either.
            }
            if (response.getTransactionsCount() == limit || looks[0]++ == DelayedMessageHandler.LOOKUPS_MAX) {
                more[0] = true;
                return false;
            }
            dependencies
                    .state()
                    .pending()
                    .find(half.ticket())
                    .filter(message -> redaction.canSee(message.topicId()))
                    .ifPresent(message -> response.addTransactions(toProto(message, nowMillis, parked, redaction)));
            return true;
        });
        response.addAllAwaitedTransactions(kafka(call).awaited(limit));
        boolean moreKafka = kafka(call).addTo(response, limit) && !request.getParked();
        response.setStatus(
                moreKafka && !more[0]
                        ? statusOfListResponse(request, response.getKafkaTransactionsCount(), true)
                        : statusOfListResponse(request, response.getTransactionsCount(), more[0]));
        ListTransactionsResponse here = response.build();
        response.getTransactionsBuilderList().forEach(builder -> builder.setWithoutLeader(true));
        call.runOnLeaderWithFallback(response.build(), () -> call.respond(here));
    }

    private KafkaTransactionHandler kafka(AdminCall<?> call) {
        return new KafkaTransactionHandler(dependencies, clock, call.caller());
    }

    /**
     * Returns the status of a list response, with a note if the server truncated the list.
     *
     * @param more whether more transactions exist than were listed
     */
    static AdminStatus statusOfListResponse(ListTransactionsRequest request, int listed, boolean more) {
        return more && listed < request.getLimit()
                ? AdminResponses.status(
                        AdminCode.ADMIN_CODE_OK,
                        "only the oldest " + listed + " open transactions are listed, but there are more")
                : AdminResponses.OK;
    }

    private TransactionInfo toProto(
            PendingMessage half, long nowMillis, boolean parked, MessageRedactionPolicy redaction) {
        PendingMessageSummary content =
                PendingMessageSummary.of(half, dependencies.leader().pendingMessages());
        long ageMillis = Math.max(0, nowMillis - half.dueMillis());
        return TransactionInfo.newBuilder()
                .setTopic(dependencies.topics().nameOf(half.topicId()))
                .setMessageId(content.messageIdOrUnreadableReason())
                .addAllKeys(redaction.canRead(half.topicId()) ? content.keys() : List.of())
                .setAgeMillis(ageMillis)
                .setChecks(dependencies.transactionChecks().checkCount(half))
                .setNextCheckMillis(dependencies.transactionChecks().nextCheckMillis(half))
                .setParked(parked)
                .setTransactionId(new RecallHandle(
                                dependencies.groupName(),
                                half.topicId(),
                                new Commit(),
                                dependencies.state().pending().ticketNumbering().toClientTicket(half.ticket()),
                                content.id())
                        .encode())
                .build();
    }

    void endTransaction(FinishTransactionRequest request, AdminCall<FinishTransactionResponse> call) {
        if (!request.getTransactionalId().isEmpty()) {
            call.runOnLeader(() -> kafka(call).abort(request, call));
            return;
        }
        Optional<RecallHandle> id = RecallHandle.decode(request.getTransactionId());
        if (id.isEmpty() || !id.get().brokerGroup().equals(dependencies.groupName())) {
            call.end(AdminResponses.invalid(
                    id.isEmpty()
                            ? "invalid transaction ID: run 'argosy txn list' to list the transactions. To end the"
                                    + " transaction of a Kafka transactional ID, run 'argosy txn abort'"
                            : "the transaction belongs to broker group "
                                    + id.get().brokerGroup() + ": select that broker group with --broker-group"));
            return;
        }
        call.runOnLeader(() -> endLocalTransaction(id.get(), request, call));
    }

    private void endLocalTransaction(
            RecallHandle id, FinishTransactionRequest request, AdminCall<FinishTransactionResponse> call) {
        dependencies
                .leader()
                .transactionResolver()
                .resolve(
                        id,
                        request.getCommit(),
                        ended -> call.end(
                                switch (ended) {
                                    case DONE -> AdminResponses.OK;
                                    case CONFLICTING_OUTCOME ->
                                        AdminResponses.failedPrecondition("the transaction was "
                                                + (request.getCommit() ? "rolled back" : "committed")
                                                + " already");
                                    case UNKNOWN_TRANSACTION ->
                                        AdminResponses.notFound(
                                                "the transaction is not open: it ended so long ago that the broker no longer knows its outcome");
                                    case OTHER_BROKER_GROUP ->
                                        AdminResponses.invalid("the transaction belongs to another broker group");
                                    case BUSY ->
                                        AdminResponses.failedPrecondition(
                                                "the log is not accepting writes at the moment: try again");
                                    case UNREADABLE ->
                                        AdminResponses.failedPrecondition(
                                                "the leader cannot read the transaction's message at the moment: try again");
                                    case NOT_LEADER -> AdminResponses.noLeader(dependencies.groupName());
                                    case OUTCOME_UNKNOWN ->
                                        AdminResponses.status(
                                                AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                                                "the leader changed during the request: it is safe to try again");
                                }));
    }
}
