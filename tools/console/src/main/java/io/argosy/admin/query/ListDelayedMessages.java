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
 * @param count the maximum per broker group
 */
public record ListDelayedMessages(String topic, String key, int count)
        implements ClusterQuery.Admin<ListResult<ListDelayedMessages.Row>> {

    public record Row(TimerInfo timer, String brokerGroup) {}

    private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .both(
                    "ID",
                    "messageId",
                    row -> row.timer.getMessageId(),
                    ColumnLayout.PLAIN.at(2).leftOut(1))
            .both("TOPIC", "topic", row -> row.timer.getTopic(), ColumnLayout.PLAIN.at(1))
            .json("brokerGroup", Row::brokerGroup)
            .both("DUE", "due", row -> Instant.ofEpochMilli(row.timer.getDueMillis()))
            .both("HANDLE", "recallHandle", row -> row.timer.getRecallHandle(), ColumnLayout.HANDLE.at(4))
            .json("keys", row -> row.timer.getKeysList())
            .column("KEYS", row -> String.join(" ", row.timer.getKeysList()), ColumnLayout.PLAIN.leftOut(2));

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut each) {
        ListTimersRequest request = ListTimersRequest.newBuilder()
                .setTopic(topic)
                .setLimit(count)
                .setKey(key)
                .build();
        List<Row> rows = BrokerGroupFanOut.rows(
                each.ask(admin, stub -> stub.listTimers(request)), ListTimersResponse::getTimersList, Row::new);
        // Filter by message key here too, because older brokers ignore the key in the request.
        rows.removeIf(row -> !key.isEmpty() && !row.timer.getKeysList().contains(key));
        return new ListResult<>("Timer", rows, FIELDS);
    }
}
