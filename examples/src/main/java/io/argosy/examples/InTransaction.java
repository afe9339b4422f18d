package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.Transaction;
import io.argosy.client.TransactionDecision;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Transaction: a message is delivered only if its local transaction, such as a database update, succeeds. */
public final class InTransaction {

    public static void main(String[] args) {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) {
        Set<String> database = ConcurrentHashMap.newKeySet(); // Stands in for a shared database.
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer()
                        .transactionChecker(message -> check(message, database, out), "payments")
                        .build();
                SimpleConsumer consumer =
                        client.simpleConsumer("receipts").subscribe("payments").build()) {
            Transaction first = producer.sendInTransaction(payment("payment-1"));
            database.add("payment-1");
            first.commit();
            out.println("payment-1 is in the database: committed.");

            Transaction second = producer.sendInTransaction(payment("payment-2"));
            second.rollback();
            out.println("payment-2 has failed: rolled back.");

            producer.sendInTransaction(payment("payment-3"));
            database.add("payment-3");
            out.println("payment-3 is in the database, but its process dies before the commit.");

            int received = 0;
            while (received < 2) {
                List<ReceivedMessage> messages = consumer.receive(10, Duration.ofSeconds(30));
                for (ReceivedMessage message : messages) {
                    out.println("Delivered: " + message.keys().get(0));
                    consumer.ack(message);
                }
                received += messages.size();
            }
        }
    }

    private static Message payment(String id) {
        return Message.builder("payments", "10 euros".getBytes(UTF_8)).keys(id).build();
    }

    /**
     * Decides whether a transaction commits. The cluster asks one of the topic's producers when a transaction has been
     * neither committed nor rolled back for some seconds.
     */
    private static TransactionDecision check(ReceivedMessage message, Set<String> database, PrintStream out) {
        String id = message.keys().get(0);
        if (database.contains(id)) {
            out.println("Transaction status check for " + id + ": it was paid.");
            return TransactionDecision.COMMIT;
        }
        // The payment is not in the database, but may still be in progress. Roll back only after a minute, because no
        // payment in this example takes longer.
        boolean mayStillCome = message.bornAt().isAfter(Instant.now().minusSeconds(60));
        return mayStillCome ? TransactionDecision.UNKNOWN : TransactionDecision.ROLLBACK;
    }
}
