package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.proto.v1.ListTimersRequest;
import io.argosy.proto.v1.ListTimersResponse;
import io.argosy.proto.v1.TimerInfo;
import java.time.Instant;
import java.util.List;

/**
 * Lists the delayed messages that are due next. An empty topic or key matches all messages.
 *
 * @param limit the maximum per broker group
 */
public record ListDelayedMessages(String topic, String key, int limit)
        implements ClusterQuery.Admin<ListResult<ListDelayedMessages.Row>> {

    public record Row(TimerInfo timer, String brokerGroup) {}

    private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .columnAndJson(
                    "ID",
                    "messageId",
                    row -> row.timer.getMessageId(),
                    ColumnLayout.PLAIN.atPosition(2).withHideOrder(1))
            .columnAndJson("TOPIC", "topic", row -> row.timer.getTopic(), ColumnLayout.PLAIN.atPosition(1))
            .json("brokerGroup", Row::brokerGroup)
            .columnAndJson("DUE", "due", row -> Instant.ofEpochMilli(row.timer.getDueMillis()))
            .columnAndJson(
                    "HANDLE", "recallHandle", row -> row.timer.getRecallHandle(), ColumnLayout.HANDLE.atPosition(4))
            .json("keys", row -> row.timer.getKeysList())
            .column("KEYS", row -> String.join(" ", row.timer.getKeysList()), ColumnLayout.PLAIN.withHideOrder(2));

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        ListTimersRequest request = ListTimersRequest.newBuilder()
                .setTopic(topic)
                .setLimit(limit)
                .setKey(key)
                .build();
        List<Row> rows = BrokerGroupFanOut.toRows(
                fanOut.queryWithLeaderCheck(admin, stub -> stub.listTimers(request)),
                ListTimersResponse::getTimersList,
                Row::new);
        // Filter by message key here too, because older brokers ignore the key in the request.
        rows.removeIf(row -> !key.isEmpty() && !row.timer.getKeysList().contains(key));
        return new ListResult<>("Timer", rows, FIELDS);
    }
}
