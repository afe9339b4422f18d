import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragelyByCircle;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/** Lite pull consumers, and the results of single pull requests. */
final class PullScenarios {

    private PullScenarios() {}

    /** Polls until the given bodies have arrived. */
    static List<MessageExt> poll(DefaultLitePullConsumer consumer, String... bodies) throws Exception {
        List<MessageExt> messages = new ArrayList<>();
        Wait.until(
                "the poll of " + List.of(bodies),
                () -> {
                    messages.addAll(consumer.poll(100));
                    return Inbox.bodies(messages);
                },
                seen -> seen.containsAll(List.of(bodies)));
        return messages;
    }

    private static List<String> pollBodies(DefaultLitePullConsumer consumer, String... bodies) throws Exception {
        return Inbox.bodies(poll(consumer, bodies));
    }

    private static DefaultLitePullConsumer subscribed(Context c, Object... settings) throws Exception {
        DefaultLitePullConsumer consumer = c.newLitePull(settings);
        consumer.subscribe(c.topic, "*");
        consumer.start();
        return consumer;
    }

    private static DefaultLitePullConsumer assigned(Context c, Object... settings) throws Exception {
        DefaultLitePullConsumer consumer = c.newLitePull(settings);
        consumer.assign(List.of(c.queue(0)));
        consumer.start();
        return consumer;
    }

    private static List<Integer> awaitAssignment(DefaultLitePullConsumer consumer, int queues) throws Exception {
        return Wait.until(
                queues + " assigned queues",
                () -> consumer.assignment().stream()
                        .map(MessageQueue::getQueueId)
                        .sorted()
                        .toList(),
                ids -> ids.size() == queues);
    }

    @Scenario
    static void automaticCommit(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b");
        DefaultLitePullConsumer consumer = subscribed(c, "autoCommit", true, "autoCommitIntervalMillis", 1000);
        c.observe("polled", pollBodies(consumer, "b"));
        Wait.until("the commit", () -> {
            consumer.poll(10);
            consumer.getOffsetStore().persist(c.queue(0));
            return c.committed(0) == 2;
        });
        c.stop(consumer);
        c.send("c");
        c.observe("after a restart", pollBodies(subscribed(c), "c"));
    }

    @Scenario
    static void manualCommit(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b", "c");
        DefaultLitePullConsumer consumer = assigned(c, "autoCommit", false);
        poll(consumer, "c");
        c.observe("committed before the commit", c.committed(0));
        consumer.commitSync(Map.of(c.queue(0), 2L), true);
        Wait.until("the commit", () -> c.committed(0) == 2);
        consumer.commitSync(Map.of(c.queue(0), 1L), true);
        Wait.until("the commit of an earlier offset", () -> c.committed(0) == 1);
        c.stop(consumer);
        c.observe("after a restart", pollBodies(assigned(c, "autoCommit", false), "c"));
    }

    @Scenario
    static void offsetsOfANewGroup(Context c) throws Exception {
        c.createTopic(2);
        c.send("a");
        c.awaitStored("a");
        c.observe("queue with messages", c.committed(0));
        c.observe("empty queue", c.committed(1));
    }

    @Scenario
    static void commitBeyondTheEnd(Context c) throws Exception {
        c.createTopic(1);
        c.send("a");
        c.operator.updateGroup(c.group);
        c.attemptAction("commit", () -> c.brokerOffsets().updateConsumeOffsetToBroker(c.queue(0), 100, false));
        c.observe("committed", c.committed(0));
    }

    @Scenario
    static void seek(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b", "c");
        c.awaitStored("c");
        DefaultLitePullConsumer consumer = c.newLitePull("autoCommit", false);
        List<MessageQueue> queues = List.of(c.queue(0));
        consumer.assign(queues);
        // A seek races with a pull that is in flight, in the client.
        consumer.pause(queues);
        consumer.start();
        c.attemptAction("beyond the end", () -> consumer.seek(c.queue(0), 4));
        c.observe("offset for time 0", consumer.offsetForTimestamp(c.queue(0), 0L));
        consumer.seek(c.queue(0), 1);
        consumer.resume(queues);
        c.observe("from offset 1", pollBodies(consumer, "c"));
    }

    @Scenario
    static void startingPosition(Context c) throws Exception {
        String timestamp = PushScenarios.timestampAfterOldMessage(c);
        for (String model : List.of("CLUSTERING", "BROADCASTING")) {
            DefaultLitePullConsumer consumer = subscribed(
                    c,
                    "consumerGroup",
                    c.group + model,
                    "messageModel",
                    model,
                    "consumeFromWhere",
                    "CONSUME_FROM_TIMESTAMP",
                    "consumeTimestamp",
                    timestamp);
            c.observe(model, pollBodies(consumer, "recent"));
        }
    }

    @Scenario
    static void filters(Context c) throws Exception {
        c.createTopic(1);
        c.send(c.message("a", "TAGS", "red", "n", "1"));
        c.send(c.message("b", "TAGS", "blue", "n", "2"));
        c.send(c.message("c", "TAGS", "red", "n", "3"));
        DefaultLitePullConsumer byTag = c.newLitePull();
        byTag.setSubExpressionForAssign(c.topic, "red");
        c.used(byTag, "subExpressionForAssign");
        byTag.assign(List.of(c.queue(0)));
        byTag.start();
        c.observe("tag", pollBodies(byTag, "c"));
        DefaultLitePullConsumer bySql = c.newLitePull("consumerGroup", c.group + "-2");
        bySql.subscribe(c.topic, MessageSelector.bySql("n > 1"));
        bySql.start();
        c.observe("SQL", pollBodies(bySql, "c"));
    }

    @Scenario
    static void batchSizeAndTimeouts(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b", "c");
        c.awaitStored("c");
        DefaultLitePullConsumer consumer = assigned(
                c,
                "pullBatchSize",
                2,
                "consumerPullTimeoutMillis",
                30_000,
                "consumerTimeoutMillisWhenSuspend",
                40_000,
                "offsetStore",
                c.brokerOffsets());
        c.observe("first poll", pollBodies(consumer, "a"));
        c.observe("second poll", pollBodies(consumer, "c"));
    }

    @Scenario
    static void chosenReplica(Context c) throws Exception {
        c.createTopic(1);
        c.send("a");
        for (int brokerId : List.of(1, 7)) {
            DefaultLitePullConsumer consumer = c.newLitePull("consumerGroup", c.group + brokerId);
            List<MessageQueue> queues = List.of(c.queue(0));
            consumer.assign(queues);
            consumer.pause(queues);
            consumer.start();
            // These setters work only on a consumer that has started.
            c.set(consumer, "connectBrokerByUser", true, "defaultBrokerId", brokerId);
            consumer.resume(queues);
            c.observe("broker ID " + brokerId, pollBodies(consumer, "a"));
        }
    }

    @Scenario
    static void membersShareQueues(Context c) throws Exception {
        c.createTopic(4);
        DefaultLitePullConsumer first =
                subscribed(c, "allocateMessageQueueStrategy", new AllocateMessageQueueAveragelyByCircle());
        awaitAssignment(first, 4);
        DefaultLitePullConsumer second =
                subscribed(c, "allocateMessageQueueStrategy", new AllocateMessageQueueAveragelyByCircle());
        c.observe("queues", List.of(awaitAssignment(first, 2), awaitAssignment(second, 2)));
        c.stop(second);
        c.observe("queues after the second has left", awaitAssignment(first, 4));
    }

    @Scenario(length = Scenario.Length.MEDIUM)
    static void queueChangeListener(Context c) throws Exception {
        c.createTopic(1);
        CompletableFuture<Integer> queues = new CompletableFuture<>();
        DefaultLitePullConsumer consumer = assigned(c, "topicMetadataCheckIntervalMillis", 500);
        consumer.registerTopicMessageQueueChangeListener(c.topic, (topic, all) -> queues.complete(all.size()));
        c.createTopic(3);
        c.observe("queues", queues.get(Wait.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS));
    }

    @Scenario
    static void results(Context c) throws Exception {
        c.createTopic(2);
        c.send("a", "b");
        c.awaitStored("b");
        pull(c, "from the start", 0, "*", 0);
        pull(c, "at the end", 0, "*", 2);
        pull(c, "beyond the end", 0, "*", 10);
        pull(c, "no match", 0, "red", 0);
        pull(c, "empty queue", 1, "*", 0);
        pull(c, "beyond the end of an empty queue", 1, "*", 5);
        pull(c, "unknown queue", 2, "*", 0);
        c.awaitHeartbeat();
        Wait.until(
                "the broker's version",
                () -> c.reader().pull(c.queue(0), MessageSelector.bySql("n = 1"), 0, 1) != null);
        c.attempt(
                "invalid SQL",
                () -> c.reader()
                        .pull(c.queue(0), MessageSelector.bySql("n >"), 0, 1)
                        .getPullStatus());
    }

    private static void pull(Context c, String label, int queueId, String tags, long offset) throws Exception {
        c.attempt(label, () -> {
            PullResult result = c.reader().pull(c.queue(queueId), tags, offset, 32);
            return result.getPullStatus() + ", next offset " + result.getNextBeginOffset();
        });
    }
}
