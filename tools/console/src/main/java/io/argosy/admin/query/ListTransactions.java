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

/** Lists up to {@code count} open transactions of each broker group, oldest first. */
public record ListTransactions(boolean parked, int count)
        implements ClusterQuery.Admin<ListResult<ListTransactions.Row>> {

    public record Row(TransactionInfo open, String brokerGroup) {
        <V> Optional<V> ofLeader(V value) {
            return open.getWithoutLeader() ? Optional.empty() : Optional.of(value);
        }
    }

    private static final ColumnLayout UNKNOWN = ColumnLayout.PLAIN.orElse("?");

    private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .both("TRANSACTION", "transactionId", row -> row.open.getTransactionId(), ColumnLayout.HANDLE.at(4))
            .both("TOPIC", "topic", row -> row.open.getTopic(), ColumnLayout.PLAIN.at(2))
            .json("brokerGroup", Row::brokerGroup)
            .both(
                    "MESSAGE ID",
                    "messageId",
                    row -> row.open.getMessageId(),
                    ColumnLayout.PLAIN.at(3).leftOut(1))
            .json("keys", row -> row.open.getKeysList())
            .json("ageMillis", row -> row.open.getAgeMillis())
            .column("AGE", row -> Durations.format(Duration.ofSeconds(row.open.getAgeMillis() / 1000)))
            .both("STATE", "state", row -> row.open.getParked() ? "parked" : "open")
            .both("CHECKS", "checks", row -> row.ofLeader(row.open.getChecks()), UNKNOWN.leftOut(2))
            .json("nextCheckMillis", row -> row.ofLeader(row.open.getNextCheckMillis()))
            .column("NEXT", row -> row.ofLeader(next(row.open.getNextCheckMillis())), UNKNOWN.leftOut(3))
            .column("KEYS", row -> String.join(" ", row.open.getKeysList()), ColumnLayout.SPARSE);

    private static String next(long millis) {
        if (millis == 1) {
            return "awaiting producer"; // The transaction status check is due, but no producer has received it.
        }
        return millis == 0 ? "never" : "in " + Durations.format(Duration.ofSeconds(1 + millis / 1000));
    }

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut each) {
        ListTransactionsRequest request = ListTransactionsRequest.newBuilder()
                .setParked(parked)
                .setLimit(count)
                .build();
        List<Row> rows = BrokerGroupFanOut.rows(
                each.ask(admin, stub -> stub.listTransactions(request)),
                ListTransactionsResponse::getTransactionsList,
                Row::new);
        return new ListResult<>("Transaction", rows, FIELDS);
    }
}
