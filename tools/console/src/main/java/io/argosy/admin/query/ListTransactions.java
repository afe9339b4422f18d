package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.OutputFields;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.proto.v1.ListTransactionsResponse;
import io.argosy.proto.v1.TransactionInfo;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Lists up to {@code limit} open transactions of each broker group, oldest first. */
public record ListTransactions(boolean parkedOnly, int limit)
        implements ClusterQuery.Admin<ListResult<ListTransactions.Row>> {

    public record Row(TransactionInfo transaction, String brokerGroup) {
        <V> Optional<V> valueIfReportedByLeader(V value) {
            return transaction.getWithoutLeader() ? Optional.empty() : Optional.of(value);
        }
    }

    private static final ColumnLayout UNKNOWN_PLACEHOLDER_LAYOUT = ColumnLayout.PLAIN.withPlaceholder("?");

    private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .columnAndJson(
                    "TRANSACTION",
                    "transactionId",
                    row -> row.transaction.getTransactionId(),
                    ColumnLayout.HANDLE.atPosition(4))
            .columnAndJson("TOPIC", "topic", row -> row.transaction.getTopic(), ColumnLayout.PLAIN.atPosition(2))
            .json("brokerGroup", Row::brokerGroup)
            .columnAndJson(
                    "MESSAGE ID",
                    "messageId",
                    row -> row.transaction.getMessageId(),
                    ColumnLayout.PLAIN.atPosition(3).withHideOrder(1))
            .json("keys", row -> row.transaction.getKeysList())
            .json("ageMillis", row -> row.transaction.getAgeMillis())
            .column("AGE", row -> Durations.format(Duration.ofSeconds(row.transaction.getAgeMillis() / 1000)))
            .columnAndJson("STATE", "state", row -> row.transaction.getParked() ? "parked" : "open")
            .columnAndJson(
                    "CHECKS",
                    "checks",
                    row -> row.valueIfReportedByLeader(row.transaction.getChecks()),
                    UNKNOWN_PLACEHOLDER_LAYOUT.withHideOrder(2))
            .json("nextCheckMillis", row -> row.valueIfReportedByLeader(row.transaction.getNextCheckMillis()))
            .column(
                    "NEXT",
                    row -> row.valueIfReportedByLeader(nextCheckText(row.transaction.getNextCheckMillis())),
                    UNKNOWN_PLACEHOLDER_LAYOUT.withHideOrder(3))
            .column("KEYS", row -> String.join(" ", row.transaction.getKeysList()), ColumnLayout.SPARSE);

    private static String nextCheckText(long millis) {
        if (millis == 1) {
            return "awaiting producer"; // The transaction status check is due, but no producer has received it.
        }
        return millis == 0 ? "never" : "in " + Durations.format(Duration.ofSeconds(1 + millis / 1000));
    }

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        ListTransactionsRequest request = ListTransactionsRequest.newBuilder()
                .setParked(parkedOnly)
                .setLimit(limit)
                .build();
        List<Row> rows = BrokerGroupFanOut.toRows(
                fanOut.queryWithLeaderCheck(admin, stub -> stub.listTransactions(request)),
                ListTransactionsResponse::getTransactionsList,
                Row::new);
        return new ListResult<>("Transaction", rows, FIELDS);
    }
}
