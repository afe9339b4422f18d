import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/** Push consumers with a {@code MessageListenerOrderly}. */
final class OrderlyScenarios {

    private static final String PAUSE = "suspendCurrentQueueTimeMillis";

    private OrderlyScenarios() {}

    private static boolean isBad(MessageExt message) {
        return Inbox.body(message).equals("bad");
    }

    @Scenario
    static void orderWithinEachQueue(Context c) throws Exception {
        c.createTopic(2);
        for (int i = 0; i < 10; i++) {
            c.producer()
                    .send(
                            c.message("m" + i, "__SHARDINGKEY", "key" + i % 2),
                            (queues, message, key) -> queues.get((int) key % 2),
                            i);
        }
        Inbox inbox = new Inbox();
        c.push(
                inbox.orderly(message -> false),
                "consumeThreadMax",
                4,
                "consumeThreadMin",
                4,
                "consumeMessageBatchMaxSize",
                2);
        inbox.until("m8", "m9");
        IntStream.range(0, 2)
                .forEach(queueId -> c.observe(
                        "queue " + queueId,
                        inbox.all().stream()
                                .filter(each -> each.message().getQueueId() == queueId)
                                .toList()));
    }

    @Scenario
    static void failureBlocksTheQueue(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "bad", "b");
        Inbox inbox = new Inbox();
        c.push(inbox.orderly(message -> isBad(message) && message.getReconsumeTimes() < 3), PAUSE, 10);
        c.observe("deliveries", inbox.until("b"));
    }

    private static void exhaustRetries(Context c, int retries) throws Exception {
        c.createTopic(1);
        c.send("bad", "next");
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer consumer =
                c.push(inbox.orderly(OrderlyScenarios::isBad), PAUSE, 10, "maxReconsumeTimes", retries);
        c.observe("deliveries", inbox.until("next"));
        MessageExt dead = c.deadLetters("bad").get(0);
        c.observe("RETRY_TOPIC of the dead letter", dead.getProperty("RETRY_TOPIC"));
        c.awaitCommitted(consumer, 0, 2);
    }

    @Scenario
    static void deadLetterAfterRetries(Context c) throws Exception {
        exhaustRetries(c, 2);
    }

    @Scenario
    static void deadLetterWithoutRetries(Context c) throws Exception {
        exhaustRetries(c, 0);
    }

    @Scenario
    @SuppressWarnings("deprecation")
    static void manualCommitAndRollback(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b");
        Inbox inbox = new Inbox();
        AtomicBoolean rolledBack = new AtomicBoolean();
        DefaultMQPushConsumer consumer = c.push(
                (MessageListenerOrderly) (messages, context) -> {
                    inbox.add(messages);
                    context.setAutoCommit(false);
                    return rolledBack.getAndSet(true) ? ConsumeOrderlyStatus.COMMIT : ConsumeOrderlyStatus.ROLLBACK;
                },
                PAUSE,
                10);
        c.awaitCommitted(consumer, 0, 2);
        c.observe("deliveries", inbox.names());
    }

    /** Both members want every queue, so only the broker's lock keeps them apart. */
    @Scenario
    static void lockExcludesOtherMembers(Context c) throws Exception {
        c.createTopic(1);
        AllocateMessageQueueAveragely everything = new AllocateMessageQueueAveragely() {
            @Override
            public List<MessageQueue> allocate(String group, String self, List<MessageQueue> queues, List<String> ids) {
                return queues;
            }
        };
        Inbox one = new Inbox();
        Inbox two = new Inbox();
        DefaultMQPushConsumer first = c.push(one.orderly(message -> false), "allocateMessageQueueStrategy", everything);
        c.send("a");
        one.until("a");
        DefaultMQPushConsumer second =
                c.push(two.orderly(message -> false), "allocateMessageQueueStrategy", everything);
        second.getDefaultMQPushConsumerImpl().doRebalance();
        c.observe("queues of the second member", c.assigned(second));
        c.send("b");
        c.awaitCommitted(first, 0, 2);
        c.observe("first member", one.names());
        c.stop(first);
        c.send("c");
        c.observe("second member after the first has left", two.until("c"));
    }

    @Scenario
    static void broadcasting(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "bad", "b");
        Inbox inbox = new Inbox();
        c.push(
                inbox.orderly(message -> isBad(message) && message.getReconsumeTimes() == 0),
                PAUSE,
                10,
                "messageModel",
                "BROADCASTING");
        c.observe("deliveries", inbox.until("b"));
    }
}
