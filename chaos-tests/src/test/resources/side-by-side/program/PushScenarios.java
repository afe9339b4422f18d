import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.store.RemoteBrokerOffsetStore;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** One push consumer whose listener succeeds: starting positions, filters and batch sizes. */
final class PushScenarios {

    private PushScenarios() {}

    /** Stores the message "old", and returns a later time in the format of {@code consumeTimestamp}. */
    static String timestampAfterOldMessage(Context c) throws Exception {
        c.createTopic(1);
        c.send("old");
        long secondMillis = (c.awaitStored("old").getStoreTimestamp() / 1000 + 1) * 1000;
        Wait.untilAfter(secondMillis + 200);
        c.send("recent");
        c.awaitStored("recent");
        return DateTimeFormatter.ofPattern("yyyyMMddHHmmss")
                .format(Instant.ofEpochMilli(secondMillis).atZone(ZoneId.systemDefault()));
    }

    static void startingPositions(Context c, String messageModel) throws Exception {
        String timestamp = timestampAfterOldMessage(c);
        List<String> positions = List.of("FIRST_OFFSET", "LAST_OFFSET", "TIMESTAMP");
        List<Inbox> inboxes = List.of(new Inbox(), new Inbox(), new Inbox());
        for (int i = 0; i < positions.size(); i++) {
            DefaultMQPushConsumer consumer = c.push(
                    inboxes.get(i).accepting(),
                    "consumerGroup",
                    c.group + i,
                    "messageModel",
                    messageModel,
                    "consumeFromWhere",
                    "CONSUME_FROM_" + positions.get(i),
                    "consumeTimestamp",
                    timestamp);
            c.awaitAssigned(consumer, 1);
        }
        c.send("new");
        for (int i = 0; i < positions.size(); i++) {
            c.observe(positions.get(i), inboxes.get(i).until("new"));
        }
    }

    @Scenario
    static void startingPosition(Context c) throws Exception {
        startingPositions(c, "CLUSTERING");
    }

    @Scenario
    static void restart(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b");
        DefaultMQPushConsumer first = c.push(new Inbox().accepting(), "persistConsumerOffsetInterval", 500);
        c.awaitCommitted(first, 0, 2);
        c.stop(first);
        c.send("c");
        Inbox inbox = new Inbox();
        c.push(inbox.accepting(), "consumeFromWhere", "CONSUME_FROM_FIRST_OFFSET");
        c.observe("after the restart", inbox.until("c"));
    }

    @Scenario
    static void ownOffsetStore(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b", "c");
        c.awaitStored("c");
        c.operator.updateGroup(c.group);
        RemoteBrokerOffsetStore store = c.brokerOffsets();
        store.updateConsumeOffsetToBroker(c.queue(0), 1, false);
        Inbox inbox = new Inbox();
        c.push(inbox.accepting(), "offsetStore", store);
        c.observe("deliveries", inbox.until("c"));
    }

    @Scenario
    static void startsBeforeTheTopicExists(Context c) throws Exception {
        Inbox inbox = new Inbox();
        c.push(inbox.accepting());
        c.createTopic(1);
        c.send("a", "b");
        c.observe("deliveries", inbox.until("b"));
    }

    private static void sendTagged(Context c, String... tags) throws Exception {
        for (String tag : tags) {
            c.send(c.message(tag, "TAGS", tag));
        }
    }

    @Scenario
    static void tagFilter(Context c) throws Exception {
        c.createTopic(1);
        c.send("no tag");
        // "Aa" and "BB" have the same hash code.
        sendTagged(c, "Aa", "BB", "aa", "two words", "other", "last");
        String expression = "Aa||two words || last";
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer consumer = c.newPush(inbox.accepting(), "subscription", Map.of(c.topic, expression));
        c.start(consumer);
        c.observe("filter from the heartbeat", inbox.until("last"));

        Inbox posting = new Inbox();
        DefaultMQPushConsumer other =
                c.newPush(posting.accepting(), "consumerGroup", c.group + "-2", "postSubscriptionWhenPull", true);
        other.subscribe(c.topic, expression);
        c.start(other);
        c.observe("filter in each pull", posting.until("last"));
    }

    @Scenario
    static void sqlFilter(Context c) throws Exception {
        c.createTopic(1);
        c.send(c.message("small", "n", "1", "TAGS", "red"));
        c.send(c.message("large", "n", "20", "region", "eu", "KEYS", "k"));
        c.send(c.message("text", "n", "x", "region", "us"));
        c.send(c.message("decimal", "n", "7.5", "flag", "true"));
        c.send(c.message("last", "last", "1"));
        c.awaitStored("last");
        // 4.9.8 sends SQL filters only after it has learned the broker's version from a heartbeat.
        c.awaitHeartbeat();
        Wait.until(
                "the broker's version",
                () -> c.reader().pull(c.queue(0), MessageSelector.bySql("n = 1"), 0, 1) != null);
        for (String expression : List.of(
                "n > 5",
                "n between 1 and 10",
                "n = 20 and region = 'eu'",
                "region in ('eu', 'asia')",
                "region <> 'eu'",
                "not (region = 'eu')",
                "region is null",
                "flag = true",
                "region startswith 'e'",
                "TAGS = 'red'",
                "KEYS = 'k'",
                "UNIQ_KEY is not null")) {
            c.attempt(expression, () -> {
                List<MessageExt> found = c.reader()
                        .pull(c.queue(0), MessageSelector.bySql(expression), 0, 32)
                        .getMsgFoundList();
                return found == null ? List.of() : Inbox.bodies(found);
            });
        }
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer consumer = c.newPush(inbox.accepting());
        consumer.subscribe(c.topic, MessageSelector.bySql("last = '1' or region = 'eu'"));
        c.start(consumer);
        c.observe("push consumer", inbox.until("last"));
    }

    @Scenario
    static void invalidSqlFilter(Context c) throws Exception {
        c.createTopic(1);
        DefaultMQPushConsumer consumer = c.newPush(new Inbox().accepting());
        consumer.subscribe(c.topic, MessageSelector.bySql("n >"));
        c.attemptAction("start", consumer::start);
    }

    @Scenario
    static void filterWidenedWhileRunning(Context c) throws Exception {
        c.createTopic(1);
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer consumer = c.newPush(inbox.accepting());
        consumer.subscribe(c.topic, "a");
        c.start(consumer);
        sendTagged(c, "b", "a");
        inbox.until("a");
        consumer.subscribe(c.topic, "a || c || d");
        // The pull that is waiting on the broker still has the old filter. This message ends that pull.
        c.send(c.message("a again", "TAGS", "a"));
        inbox.until("a again");
        long heartbeats = c.requests.count(Requests.HEARTBEAT);
        Wait.until("a heartbeat", () -> c.requests.count(Requests.HEARTBEAT) > heartbeats + 1);
        c.send(c.message("a once more", "TAGS", "a"));
        inbox.until("a once more");
        sendTagged(c, "c", "d");
        c.observe("deliveries", inbox.until("d"));
    }

    private static List<Integer> batchSizes(Context c, int messages, Object... settings) throws Exception {
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        c.push(
                (MessageListenerConcurrently) (batch, context) -> {
                    sizes.add(batch.size());
                    return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
                },
                settings);
        Wait.until("all messages", () -> sizes.stream().mapToInt(size -> size).sum() >= messages);
        return sizes;
    }

    private static void sendBatch(Context c, int count, String padding) throws Exception {
        c.createTopic(1);
        List<Message> messages = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            messages.add(c.message("m" + i, "padding", padding));
        }
        c.producer().send(messages);
        c.awaitStored("m" + (count - 1));
    }

    @Scenario
    static void batchSize(Context c) throws Exception {
        sendBatch(c, 100, "x");
        c.observe("pull 30, consume 20", batchSizes(c, 100, "pullBatchSize", 30, "consumeMessageBatchMaxSize", 20));
        c.observe(
                "pull 1024, consume 1024",
                batchSizes(
                        c,
                        100,
                        "consumerGroup",
                        c.group + "-2",
                        "pullBatchSize",
                        1024,
                        "consumeMessageBatchMaxSize",
                        1024));
    }

    @Scenario(since5 = true)
    static void batchBytes(Context c) throws Exception {
        sendBatch(c, 4, "x".repeat(2000));
        c.observe(
                "limit of 1000 bytes",
                batchSizes(c, 4, "pullBatchSizeInBytes", 1000, "consumeMessageBatchMaxSize", 32));
    }

    /** The consumer asks the broker for its queues instead of computing them. */
    @Scenario(since5 = true)
    static void brokerSideRebalance(Context c) throws Exception {
        c.createTopic(2);
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer first = c.push(inbox.accepting(), "clientRebalance", false);
        int response = Wait.until(
                        "an assignment",
                        () -> c.requests.responses(Requests.QUERY_ASSIGNMENT),
                        codes -> !codes.isEmpty())
                .get(0);
        c.observe("response", response);
        if (response == 0) {
            c.observe("deliveries", inbox.sortedUntil(c.sendToQueues("m", 2)));
            DefaultMQPushConsumer second = c.push(inbox.accepting(), "clientRebalance", false);
            c.awaitAssigned(first, 1);
            c.awaitAssigned(second, 1);
            c.observe("queues of two members", List.of(c.assigned(first), c.assigned(second)));
        }
    }
}
