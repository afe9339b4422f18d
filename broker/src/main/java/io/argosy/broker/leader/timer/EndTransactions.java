package io.argosy.broker.leader.timer;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.timer.TransactionEnds.Ended;
import io.argosy.broker.protocol.rocketmq.LeaderCall;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v1.FailedEnd;
import io.argosy.proto.v1.TicketRun;
import io.argosy.proto.v2.Status;
import io.argosy.wire.protocol.Statuses;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjIntConsumer;

/**
 * EndTransactions at the leader: as many EndTransaction calls. If one of them cannot be decided now, the client must
 * repeat the whole call, which changes nothing for the others. A half message that cannot be read may stay so for long:
 * its commit fails alone, unless the call has no others.
 */
public record EndTransactions(EndTransaction single) implements LeaderCall.OfRequest<EndTransactionsRequest> {

    private static final int ENDS_MAX = 10_000;

    @Override
    public void handle(CallContext context, EndTransactionsRequest asked, ResponseSink sink) {
        boolean packed = asked.getRunsCount() > 0;
        long count = asked.getEndsCount()
                + asked.getRunsList().stream()
                        .mapToLong(run -> Integer.toUnsignedLong(run.getCount()))
                        .sum();
        if (count == 0 || count > ENDS_MAX) {
            sink.reject(
                    ErrorCode.BAD_REQUEST, count + " transactions in one request; 1 to " + ENDS_MAX + " are allowed");
            return;
        }
        if (packed && (asked.getEndsCount() > 0 || asked.getRunsList().stream().anyMatch(run -> run.getCount() == 0))) {
            sink.reject(
                    ErrorCode.BAD_REQUEST,
                    "a request must contain either ends or runs, and each run must contain tickets");
            return;
        }
        // The counter hands the results over to the thread that brings the last one.
        Ended[] results = new Ended[(int) count];
        AtomicInteger open = new AtomicInteger(results.length);
        ObjIntConsumer<Ended> told = (ended, number) -> {
            results[number] = ended;
            if (open.decrementAndGet() == 0) {
                answer(sink, Arrays.asList(results), packed);
            }
        };
        for (int i = 0; i < asked.getEndsCount(); i++) {
            int number = i;
            single.end(context, asked.getEnds(i), ended -> told.accept(ended, number));
        }
        asked.getRunsList().stream()
                .mapToInt(TicketRun::getTopicId)
                .distinct()
                .forEach(topicId -> single.uses().mayEnd(context, topicId));
        int before = 0;
        for (TicketRun run : asked.getRunsList()) {
            int first = before;
            single.ends().end(asked.getBrokerGroup(), run, (ended, number) -> told.accept(ended, first + number));
            before += run.getCount();
        }
    }

    private static void answer(ResponseSink sink, List<Ended> results, boolean packed) {
        Set<Ended> kinds = EnumSet.copyOf(results);
        if (kinds.contains(Ended.NOT_LEADER)) {
            sink.notLeader();
        } else if (kinds.contains(Ended.OUTCOME_UNKNOWN)) {
            sink.outcomeUnknown();
        } else if (kinds.contains(Ended.BUSY)) {
            sink.reject(ErrorCode.TOO_MANY_REQUESTS, "the log accepts no entries now");
        } else if (kinds.equals(EnumSet.of(Ended.UNREADABLE))) {
            Status status = EndTransaction.status(Ended.UNREADABLE);
            sink.refuse(status.getCode(), status.getMessage());
        } else {
            EndTransactionsResponse.Builder answer =
                    EndTransactionsResponse.newBuilder().setStatus(Statuses.OK);
            for (int i = 0; i < results.size(); i++) {
                Ended ended = results.get(i);
                if (!packed) {
                    answer.addResults(EndTransaction.status(ended));
                } else if (ended != Ended.DONE) {
                    answer.addFailures(FailedEnd.newBuilder().setNumber(i).setStatus(EndTransaction.status(ended)));
                }
            }
            sink.next(answer.build().toByteString());
            sink.complete();
        }
    }
}
