package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.EachBrokerGroup.Part;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Json;
import io.argosy.proto.v1.CountTimersRequest;
import io.argosy.proto.v1.CountTimersResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Counts the pending delayed messages in {@code count} consecutive intervals of length {@code per}. */
public record CountTimers(Duration per, int count) implements Query.Admin<CountTimers.Result> {

    public record Line(String from, long messages) {}

    public static final Fields<Line> LINES =
            new Fields<Line>().both("FROM", "from", Line::from).both("MESSAGES", "messages", Line::messages);

    public record Result(List<Line> lines, long all) implements Report {
        /** The messages that are due after the last interval. */
        public long later() {
            // Older brokers count recalled messages in the intervals, but not in the total.
            return Math.max(0, all - lines.stream().mapToLong(Line::messages).sum());
        }

        @Override
        public String kind() {
            return "Timers";
        }

        @Override
        public ObjectNode json() {
            ObjectNode body = Json.object().put("all", all);
            body.set("counts", LINES.array(lines));
            return body.put("later", later());
        }
    }

    @Override
    public Result run(AdminClient admin, EachBrokerGroup each) {
        CountTimersRequest request = CountTimersRequest.newBuilder()
                .setSpanMillis(per.toMillis())
                .setBuckets(count)
                .build();
        long[] counts = new long[count];
        long all = 0;
        long fromMillis = 0;
        for (Part<CountTimersResponse> part : each.ask(admin, stub -> stub.countTimers(request))) {
            all += part.answer().getAll();
            fromMillis = part.answer().getFromMillis();
            for (int i = 0; i < part.answer().getCountsCount(); i++) {
                counts[i] += part.answer().getCounts(i);
            }
        }
        List<Line> lines = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            lines.add(new Line(
                    Instant.ofEpochMilli(fromMillis + i * per.toMillis()).toString(), counts[i]));
        }
        return new Result(lines, all);
    }
}
