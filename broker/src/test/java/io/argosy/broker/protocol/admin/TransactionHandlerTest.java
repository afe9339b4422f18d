package io.argosy.broker.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ListTransactionsRequest;
import org.junit.jupiter.api.Test;

class TransactionHandlerTest {

    private static String statusMessage(int asked, int listed, boolean more) {
        return TransactionHandler.statusOfListResponse(
                        ListTransactionsRequest.newBuilder().setLimit(asked).build(), listed, more)
                .getMessage();
    }

    @Test
    void truncatedTransactionListIsReportedInTheStatus() {
        assertThat(statusMessage(50_000, 10_000, true)).contains("only the oldest 10000 open transactions are listed");
        assertThat(statusMessage(50_000, 10_000, false)).isEmpty();
        assertThat(statusMessage(100, 100, true))
                .as("as many as were asked for")
                .isEmpty();
    }
}
