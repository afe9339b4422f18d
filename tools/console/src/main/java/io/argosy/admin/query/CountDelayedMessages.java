package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.proto.v1.CountTimersRequest;
import io.argosy.proto.v1.CountTimersResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Counts the pending delayed messages in {@code intervalCount} consecutive intervals of length {@code interval}. */
public record CountDelayedMessages(Duration interval, int intervalCount)
        implements ClusterQuery.Admin<CountDelayedMessages.Result> {

    public record IntervalCount(String startTime, long messages) {}

    public static final OutputFields<IntervalCount> INTERVAL_FIELDS = new OutputFields<IntervalCount>()
            .columnAndJson("FROM", "from", IntervalCount::startTime)
            .columnAndJson("MESSAGES", "messages", IntervalCount::messages);

    public record Result(List<IntervalCount> intervals, long total) implements QueryResult {
        /** Returns the number of delayed messages that are due after the last of the counted time intervals. */
        public long countDueLater() {
            // The difference can be negative, because older brokers count canceled messages in the intervals but not in
            // the total.
            return Math.max(
                    0,
                    total
                            - intervals.stream()
                                    .mapToLong(IntervalCount::messages)
                                    .sum());
        }

        @Override
        public String kind() {
            return "Timers";
        }

        @Override
        public ObjectNode json() {
            ObjectNode body = JsonDocuments.newObject().put("all", total);
            body.set("counts", INTERVAL_FIELDS.toJsonArray(intervals));
            return body.put("later", countDueLater());
        }
    }

    @Override
    public Result run(AdminClient admin, BrokerGroupFanOut fanOut) {
        CountTimersRequest request = CountTimersRequest.newBuilder()
                .setSpanMillis(interval.toMillis())
                .setBuckets(intervalCount)
                .build();
        long[] counts = new long[intervalCount];
        long all = 0;
        long fromMillis = 0;
        for (GroupResult<CountTimersResponse> part :
                fanOut.queryWithLeaderCheck(admin, stub -> stub.countTimers(request))) {
            all += part.response().getAll();
            fromMillis = part.response().getFromMillis();
            for (int i = 0; i < part.response().getCountsCount(); i++) {
                counts[i] += part.response().getCounts(i);
            }
        }
        List<IntervalCount> lines = new ArrayList<>();
        for (int i = 0; i < intervalCount; i++) {
            lines.add(new IntervalCount(
                    Instant.ofEpochMilli(fromMillis + i * interval.toMillis()).toString(), counts[i]));
        }
        return new Result(lines, all);
    }
}
