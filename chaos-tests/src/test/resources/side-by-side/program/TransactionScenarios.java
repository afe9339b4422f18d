import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** Transactional messages and transaction status checks. */
final class TransactionScenarios {

    private static final LocalTransactionState COMMIT = LocalTransactionState.COMMIT_MESSAGE;
    private static final LocalTransactionState ROLLBACK = LocalTransactionState.ROLLBACK_MESSAGE;
    private static final LocalTransactionState UNKNOWN = LocalTransactionState.UNKNOW;
    private static final String IMMUNITY = "CHECK_IMMUNITY_TIME_IN_SECONDS";

    private TransactionScenarios() {}

    /** Ends each local transaction with the argument of the send, and records the status checks. */
    private static final class Listener implements TransactionListener {

        private final List<MessageExt> checks = new CopyOnWriteArrayList<>();
        private final Function<MessageExt, LocalTransactionState> onCheck;

        Listener(Function<MessageExt, LocalTransactionState> onCheck) {
            this.onCheck = onCheck;
        }

        @Override
        public LocalTransactionState executeLocalTransaction(Message message, Object result) {
            if (result instanceof RuntimeException failure) {
                throw failure;
            }
            return (LocalTransactionState) result;
        }

        @Override
        public LocalTransactionState checkLocalTransaction(MessageExt message) {
            checks.add(message);
            return onCheck.apply(message);
        }

        List<String> checked() {
            return Inbox.bodies(checks).stream().distinct().sorted().toList();
        }
    }

    /** Calls the client as Apache Flink's sink does: it sends a half message itself, and ends the transaction later. */
    private static SendResult sendHalf(DefaultMQProducer producer, Context c, String body, String immunitySeconds)
            throws Exception {
        return producer.send(
                c.message(body, "TRAN_MSG", "true", "PGROUP", producer.getProducerGroup(), IMMUNITY, immunitySeconds));
    }

    private static void end(DefaultMQProducer producer, Context c, SendResult half, LocalTransactionState result)
            throws Exception {
        producer.getDefaultMQProducerImpl().endTransaction(c.message("end"), half, result, null);
    }

    private static List<String> sortedUntil(Context c, String... bodies) throws Exception {
        return Inbox.bodies(c.read(c.topic, bodies)).stream().sorted().toList();
    }

    @Scenario
    static void commitAndRollback(Context c) throws Exception {
        c.createTopic(1);
        TransactionMQProducer producer = c.transactionProducer(
                new Listener(message -> Inbox.body(message).equals("committed") ? COMMIT : ROLLBACK));
        c.send("plain");
        producer.sendMessageInTransaction(c.message("rolled back"), ROLLBACK);
        SendResult sent = producer.sendMessageInTransaction(c.message("committed", "TAGS", "red"), COMMIT);
        List<MessageExt> stored = c.read(c.topic, "committed");
        c.observe("delivered", Inbox.bodies(stored));
        c.observe("same ID", stored.get(1).getMsgId().equals(sent.getMsgId()));
        c.observe("TRAN_MSG", stored.get(1).getProperty("TRAN_MSG"));
        c.observe("added properties", MessageScenarios.addedProperties(stored.get(1), stored.get(0)));
    }

    @Scenario
    static void forwardCommittedMessage(Context c) throws Exception {
        c.createTopic(1);
        c.transactionProducer(new Listener(message -> UNKNOWN)).sendMessageInTransaction(c.message("a"), COMMIT);
        c.send(c.awaitStored("a"));
        c.observe("delivered", Inbox.bodies(c.stored()));
    }

    @Scenario
    static void retryOfCommittedMessage(Context c) throws Exception {
        c.createTopic(1);
        c.transactionProducer(new Listener(message -> UNKNOWN)).sendMessageInTransaction(c.message("a"), COMMIT);
        Inbox inbox = new Inbox();
        c.push(inbox.failing(1, message -> message.getReconsumeTimes() == 0));
        c.observe("deliveries", inbox.until("a#1"));
    }

    @Scenario
    static void withDelay(Context c) throws Exception {
        c.createTopic(1);
        TransactionMQProducer producer = c.transactionProducer(new Listener(message -> COMMIT));
        c.attempt("level", () -> producer.sendMessageInTransaction(c.message("level", "DELAY", "18"), COMMIT));
        c.attempt(
                "timer",
                () -> producer.sendMessageInTransaction(c.message("timer", "TIMER_DELAY_SEC", "2"), COMMIT));
        // Brokers can process commits in parallel, so the marker is delayed.
        producer.send(c.message("later", "TIMER_DELAY_SEC", "4"));
        c.observe("delivered", sortedUntil(c, "later"));
    }

    @Scenario
    static void invalidHalfMessage(Context c) throws Exception {
        c.createTopic(1);
        TransactionMQProducer producer = c.transactionProducer(new Listener(message -> COMMIT));
        c.attempt("send", () -> producer.sendMessageInTransaction(c.message("a", "own", "x".repeat(40_000)), COMMIT));
    }

    @Scenario(length = Scenario.Length.MEDIUM)
    static void statusCheck(Context c) throws Exception {
        c.createTopic(1);
        Listener listener = new Listener(message -> Inbox.body(message).equals("rolled back") ? ROLLBACK : COMMIT);
        TransactionMQProducer producer = c.transactionProducer(listener);
        producer.sendMessageInTransaction(c.message("rolled back"), UNKNOWN);
        producer.sendMessageInTransaction(
                c.message("threw"), new IllegalStateException("the local transaction failed"));
        SendResult sent = producer.sendMessageInTransaction(c.message("unknown", "own", "1", "KEYS", "k"), UNKNOWN);
        Wait.until("three checks", listener::checked, checked -> checked.size() == 3);
        c.observe(
                "delivered",
                sortedUntil(c, "threw", "unknown").stream().distinct().toList());
        MessageExt check = listener.checks.get(Inbox.bodies(listener.checks).indexOf("unknown"));
        c.observe("topic in the check", check.getTopic());
        c.observe(
                "transaction ID in the check is the message ID", sent.getMsgId().equals(check.getTransactionId()));
        c.observe("properties in the check", List.of(check.getProperty("own"), check.getKeys()));
        c.observe("check has a number", check.getProperty("TRANSACTION_CHECK_TIMES") != null);
    }

    @Scenario(length = Scenario.Length.MEDIUM)
    static void checkGoesToAnotherProducer(Context c) throws Exception {
        c.createTopic(1);
        TransactionMQProducer first = c.transactionProducer(new Listener(message -> UNKNOWN));
        first.sendMessageInTransaction(c.message("a"), UNKNOWN);
        first.shutdown();
        Listener listener = new Listener(message -> COMMIT);
        c.transactionProducer(listener).send(c.message("plain"));
        c.awaitStored("a");
        c.observe("checked", listener.checked());
    }

    /** The check of a younger transaction shows that the usual time for the first check has passed. */
    @Scenario(length = Scenario.Length.MEDIUM)
    static void checkImmunity(Context c) throws Exception {
        c.createTopic(1);
        Listener listener = new Listener(message -> Inbox.body(message).equals("immune") ? ROLLBACK : COMMIT);
        TransactionMQProducer producer = c.transactionProducer(listener);
        SendResult immune = sendHalf(producer, c, "immune", "900");
        sendHalf(producer, c, "no number", "soon");
        producer.sendMessageInTransaction(c.message("usual"), UNKNOWN);
        c.read(c.topic, "usual", "no number");
        c.observe("checked", listener.checked());
        if (!listener.checked().contains("immune")) {
            end(producer, c, immune, COMMIT);
            c.observe("delivered after its commit", Inbox.body(c.awaitStored("immune")));
        }
    }

    @Scenario(length = Scenario.Length.MEDIUM)
    static void commitAfterImmunity(Context c) throws Exception {
        c.createTopic(1);
        Listener listener = new Listener(message -> UNKNOWN);
        TransactionMQProducer producer = c.transactionProducer(listener);
        SendResult half = sendHalf(producer, c, "a", "7");
        Wait.until("a check", () -> !listener.checked().isEmpty());
        end(producer, c, half, COMMIT);
        producer.send(c.message("later", "TIMER_DELAY_SEC", "3"));
        c.observe("delivered", sortedUntil(c, "later"));
    }

    @Scenario
    static void endedTwice(Context c) throws Exception {
        c.createTopic(1);
        TransactionMQProducer producer = c.transactionProducer(new Listener(message -> UNKNOWN));
        SendResult half = sendHalf(producer, c, "a", "900");
        end(producer, c, half, COMMIT);
        c.awaitStored("a");
        end(producer, c, half, COMMIT);
        producer.send(c.message("later", "TIMER_DELAY_SEC", "3"));
        c.observe("delivered", sortedUntil(c, "later"));
    }

    @Scenario(length = Scenario.Length.LONG)
    static void repeatedChecks(Context c) throws Exception {
        c.createTopic(1);
        List<String> numbers = new CopyOnWriteArrayList<>();
        Listener listener = new Listener(message -> {
            numbers.add(String.valueOf(message.getProperty("TRANSACTION_CHECK_TIMES")));
            return numbers.size() < 2 ? UNKNOWN : COMMIT;
        });
        c.transactionProducer(listener).sendMessageInTransaction(c.message("a"), UNKNOWN);
        c.awaitStored("a");
        c.observe("numbers of the checks", List.copyOf(numbers).subList(0, 2));
    }

    /** Flink's sink rolls back at every check, and commits at the next checkpoint through another producer. */
    @Scenario(length = Scenario.Length.LONG)
    static void commitAtCheckpoint(Context c) throws Exception {
        c.createTopic(1);
        Listener listener = new Listener(message -> ROLLBACK);
        TransactionMQProducer writer = c.transactionProducer(listener);
        long checkpointMillis = System.currentTimeMillis() + 60_000;
        List<SendResult> halves = List.of(sendHalf(writer, c, "a", "900"), sendHalf(writer, c, "b", "900"));
        Wait.untilAfter(checkpointMillis);
        c.observe("checked", listener.checked());
        c.observe("delivered before the checkpoint", Inbox.bodies(c.stored()));
        if (listener.checked().isEmpty()) {
            TransactionMQProducer committer = c.transactionProducer(listener);
            for (SendResult half : halves) {
                end(committer, c, half, COMMIT);
            }
            c.observe("delivered after the checkpoint", sortedUntil(c, "a", "b"));
        }
    }
}
