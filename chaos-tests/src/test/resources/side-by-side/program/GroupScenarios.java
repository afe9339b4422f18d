import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragelyByCircle;
import org.apache.rocketmq.client.consumer.store.ReadOffsetType;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.common.message.MessageQueue;

/** Consumer groups with several members, including mistakes in their setup. */
final class GroupScenarios {

    private GroupScenarios() {}

    @Scenario
    static void membersShareQueues(Context c) throws Exception {
        c.createTopic(4);
        Inbox one = new Inbox();
        Inbox two = new Inbox();
        DefaultMQPushConsumer first =
                c.push(one.accepting(), "allocateMessageQueueStrategy", new AllocateMessageQueueAveragelyByCircle());
        c.awaitAssigned(first, 4);
        DefaultMQPushConsumer second =
                c.push(two.accepting(), "allocateMessageQueueStrategy", new AllocateMessageQueueAveragelyByCircle());
        c.awaitAssigned(first, 2);
        c.awaitAssigned(second, 2);
        c.sendToQueues("m", 4);
        c.observe("first member", one.sortedUntil("m0", "m2"));
        c.observe("second member", two.sortedUntil("m1", "m3"));

        c.awaitCommitted(second, 1, 1);
        c.awaitCommitted(second, 3, 1);
        long notifications = c.requests.count(Requests.MEMBERS_CHANGED);
        c.stop(second);
        Wait.until("the broker's notification", () -> c.requests.count(Requests.MEMBERS_CHANGED) > notifications);
        c.observe("first member after the second has left", one.sortedUntil(c.sendToQueues("n", 4)));
    }

    @Scenario
    static void groupsAreIndependent(Context c) throws Exception {
        c.createTopic(1);
        c.send("a");
        Inbox failing = new Inbox();
        Inbox other = new Inbox();
        c.push(failing.failing(1, message -> message.getReconsumeTimes() == 0));
        c.push(other.accepting(), "consumerGroup", c.group + "-2");
        c.observe("failing group", failing.until("a#1"));
        c.send("b");
        c.observe("other group", other.until("b"));
    }

    /** Each of two queues holds one message for each member. */
    @Scenario
    static void differentTags(Context c) throws Exception {
        c.createTopic(2);
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer first = c.newPush(inbox.accepting());
        first.subscribe(c.topic, "red");
        c.awaitAssigned(c.start(first), 2);
        RecordingStrategy allocation = new RecordingStrategy(c.topic);
        DefaultMQPushConsumer second = c.newPush(inbox.accepting(), "allocateMessageQueueStrategy", allocation);
        second.subscribe(c.topic, "blue");
        c.start(second);
        int share = allocation.awaitFirst().size();
        c.awaitAssigned(first, share);
        c.awaitAssigned(second, share);
        for (int queueId = 0; queueId < 2; queueId++) {
            for (String tag : List.of("red", "blue")) {
                c.producer().send(c.message(tag + queueId, "TAGS", tag), c.queue(queueId));
            }
        }
        Wait.until(
                "all deliveries, or both members at the end of their queues",
                () -> inbox.names().size() == 4 || (isAtOffset(c, first, 2) && isAtOffset(c, second, 2)));
        c.observe("all four messages are delivered", inbox.names().size() == 4);
    }

    /** The second member has the newer subscription. Each member reads one of two queues. */
    @Scenario
    static void overlappingTags(Context c) throws Exception {
        overlapping(c, MessageSelector.byTag("red || blue"), MessageSelector.byTag("red"));
    }

    @Scenario
    static void differentSqlFilters(Context c) throws Exception {
        overlapping(c, MessageSelector.bySql("TAGS = 'blue'"), MessageSelector.bySql("TAGS = 'red'"));
    }

    private static void overlapping(Context c, MessageSelector older, MessageSelector newer) throws Exception {
        c.createTopic(2);
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer first = c.newPush(inbox.accepting());
        first.subscribe(c.topic, older);
        c.awaitAssigned(c.start(first), 2);
        DefaultMQPushConsumer second = c.newPush(inbox.accepting());
        second.subscribe(c.topic, newer);
        c.start(second);
        c.awaitAssigned(first, 1);
        c.awaitAssigned(second, 1);
        c.producer(); // Its start sends a heartbeat, too.
        // The version of a subscription is a timestamp, which each rebalance renews.
        Wait.untilAfter(System.currentTimeMillis());
        Wait.until("a heartbeat with the newest version", () -> {
            int heartbeats = c.requests.responses(Requests.HEARTBEAT).size();
            second.subscribe(c.topic, newer);
            return c.requests.responses(Requests.HEARTBEAT).size() > heartbeats;
        });
        for (int queueId = 0; queueId < 2; queueId++) {
            for (String tag : List.of("green", "blue", "red")) {
                c.producer().send(c.message(tag + queueId, "TAGS", tag), c.queue(queueId));
            }
        }
        c.observe("delivered", inbox.sortedUntil("red0", "red1"));
    }

    private static boolean isAtOffset(Context c, DefaultMQPushConsumer consumer, long offset) {
        return c.assigned(consumer).stream()
                .allMatch(id ->
                        consumer.getOffsetStore().readOffset(c.queue(id), ReadOffsetType.READ_FROM_MEMORY) == offset);
    }

    /** The default allocation. It records the first queues of a topic that it allocates. */
    private static final class RecordingStrategy extends AllocateMessageQueueAveragely {

        private final CompletableFuture<List<Integer>> first = new CompletableFuture<>();
        private final String topic;

        RecordingStrategy(String topic) {
            this.topic = topic;
        }

        @Override
        public List<MessageQueue> allocate(String group, String self, List<MessageQueue> queues, List<String> ids) {
            List<MessageQueue> own = super.allocate(group, self, queues, ids);
            if (!own.isEmpty() && own.get(0).getTopic().equals(topic)) {
                first.complete(own.stream().map(MessageQueue::getQueueId).toList());
            }
            return own;
        }

        List<Integer> awaitFirst() throws Exception {
            return first.get(Wait.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    @Scenario
    static void differentTopics(Context c) throws Exception {
        c.createTopic(2);
        c.createTopic(c.topic + "-2", 2);
        DefaultMQPushConsumer first = c.newPush(new Inbox().accepting());
        first.subscribe(c.topic + "-2", "*");
        c.awaitAssigned(c.start(first), 2);
        RecordingStrategy allocation = new RecordingStrategy(c.topic);
        c.push(new Inbox().accepting(), "allocateMessageQueueStrategy", allocation);
        c.observe("queues of the topic's only subscriber", allocation.awaitFirst());
    }

    @Scenario
    static void sameClientId(Context c) throws Exception {
        c.createTopic(2);
        DefaultMQPushConsumer first = c.push(new Inbox().accepting(), "instanceName", c.topic);
        c.awaitAssigned(first, 2);
        // Makes the library create a second client with that ID, as another process would.
        MQClientManager.getInstance().removeClientFactory(first.buildMQClientId());
        RecordingStrategy allocation = new RecordingStrategy(c.topic);
        c.push(new Inbox().accepting(), "instanceName", c.topic, "allocateMessageQueueStrategy", allocation);
        c.observe("queues of the second process", allocation.awaitFirst());
    }
}
