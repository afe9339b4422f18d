import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;

/** The effect on applications when an operator changes a topic or a consumer group, and the output of tools. */
final class OperatorScenarios {

    private static final int READ_WRITE = Operator.READ | Operator.WRITE;

    private OperatorScenarios() {}

    @Scenario
    static void queuesAddedWhileRunning(Context c) throws Exception {
        c.createTopic(1);
        Inbox inbox = new Inbox();
        c.awaitAssigned(c.push(inbox.accepting()), 1);
        c.createTopic(3);
        c.observe("deliveries", inbox.sortedUntil(c.sendToQueues("m", 3)));
    }

    @Scenario
    static void queuesAddedWhileStopped(Context c) throws Exception {
        c.createTopic(1);
        c.send("old");
        DefaultMQPushConsumer first = c.push(new Inbox().accepting());
        c.awaitCommitted(first, 0, 1);
        c.stop(first);
        c.createTopic(3);
        String[] sent = c.sendToQueues("m", 3);
        c.awaitMaxOffset(1, 1);
        c.awaitMaxOffset(2, 1);
        Inbox inbox = new Inbox();
        c.push(inbox.accepting(), "consumeFromWhere", "CONSUME_FROM_LAST_OFFSET");
        c.observe("deliveries", inbox.sortedUntil(sent));
    }

    @Scenario
    static void fewerQueues(Context c) throws Exception {
        c.createTopic(4);
        c.attemptAction("fewer write queues", () -> c.operator.updateTopic(c.topic, 4, 2, READ_WRITE));
        c.attemptAction("fewer read and write queues", () -> c.operator.updateTopic(c.topic, 2, 2, READ_WRITE));
    }

    @Scenario
    static void topicPermissions(Context c) throws Exception {
        c.createTopic(1);
        c.send("a");
        c.awaitStored("a");
        c.operator.updateTopic(c.topic, 1, 1, Operator.READ);
        c.attempt("send to a read-only topic", () -> c.send(c.message("b")));
        c.attempt(
                "pull from a read-only topic",
                () -> c.reader().pull(c.queue(0), "*", 0, 1).getPullStatus());
        c.operator.updateTopic(c.topic, 1, 1, Operator.WRITE);
        c.attempt("send to a write-only topic", () -> c.send(c.message("c")));
        c.attempt(
                "pull from a write-only topic",
                () -> c.reader().pull(c.queue(0), "*", 0, 1).getPullStatus());
    }

    @Scenario
    static void topicRecreatedWhileStopped(Context c) throws Exception {
        c.createTopic(1);
        c.send("old1", "old2");
        DefaultMQPushConsumer first = c.push(new Inbox().accepting());
        c.awaitCommitted(first, 0, 2);
        c.stop(first);
        c.operator.deleteTopic(c.topic);
        c.createTopic(1);
        c.send("a", "b", "c");
        Inbox inbox = new Inbox();
        c.push(inbox.accepting());
        c.observe("deliveries", inbox.until("c"));
    }

    @Scenario(length = Scenario.Length.LONG)
    static void topicRecreatedWhileRunning(Context c) throws Exception {
        c.createTopic(1);
        c.send("old1", "old2");
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer consumer = c.push(inbox.accepting());
        c.awaitCommitted(consumer, 0, 2);
        // Keeps the consumer from seeing the new topic while it is still empty.
        consumer.suspend();
        c.send("old3");
        c.awaitStored("old3");
        c.operator.deleteTopic(c.topic);
        c.createTopic(1);
        // A route that was refreshed while the topic did not exist has the default number of queues.
        c.producer().send(List.of(c.message("a"), c.message("b"), c.message("c"), c.message("d")), c.queue(0));
        c.awaitMaxOffset(0, 4);
        consumer.resume();
        c.observe("gets the first message of the new topic", inbox.until("d").contains("a"));
    }

    private static DefaultMQPushConsumer consumeAll(Context c, Inbox inbox) throws Exception {
        c.createTopic(1);
        c.send("a", "b", "c");
        DefaultMQPushConsumer consumer = c.push(inbox.accepting());
        c.awaitCommitted(consumer, 0, 3);
        return consumer;
    }

    @Scenario
    static void resetWhileStopped(Context c) throws Exception {
        c.stop(consumeAll(c, new Inbox()));
        c.operator.resetOffsets(c.topic, c.group, 1);
        c.send("d");
        Inbox inbox = new Inbox();
        c.push(inbox.accepting());
        c.observe("deliveries", inbox.until("d"));
    }

    @Scenario
    static void skipWhileStopped(Context c) throws Exception {
        c.stop(consumeAll(c, new Inbox()));
        c.send("skipped");
        c.awaitStored("skipped");
        c.operator.resetOffsets(c.topic, c.group, -1);
        c.send("d");
        Inbox inbox = new Inbox();
        c.push(inbox.accepting());
        c.observe("deliveries", inbox.until("d"));
    }

    private static List<String> awaitRedelivery(Inbox inbox) throws Exception {
        List<String> names = Wait.until("the redelivery", inbox::names, all -> all.lastIndexOf("c") > 2);
        return names.subList(3, names.lastIndexOf("c") + 1);
    }

    @Scenario(length = Scenario.Length.LONG)
    static void resetWhileRunning(Context c) throws Exception {
        Inbox inbox = new Inbox();
        consumeAll(c, inbox);
        c.operator.resetOffsets(c.topic, c.group, 1);
        c.observe("redelivered", awaitRedelivery(inbox));
    }

    /** {@code mqadmin resetOffsetByTime -q -o} first commits the offset, and then resets the queue. */
    @Scenario(since5 = true, length = Scenario.Length.LONG)
    static void resetOneQueueWhileRunning(Context c) throws Exception {
        Inbox inbox = new Inbox();
        consumeAll(c, inbox);
        c.brokerOffsets().updateConsumeOffsetToBroker(c.queue(0), 1, false);
        c.operator.resetOffset(c.topic, c.group, 0, 1);
        c.observe("redelivered", awaitRedelivery(inbox));
    }

    @Scenario(length = Scenario.Length.LONG)
    static void resetRunningLitePullConsumer(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b", "c");
        DefaultLitePullConsumer consumer = c.newLitePull();
        consumer.subscribe(c.topic, "*");
        consumer.start();
        PullScenarios.poll(consumer, "c");
        consumer.commitSync(Map.of(c.queue(0), 3L), true);
        Wait.until("the commit", () -> c.committed(0) == 3);
        if (c.attemptAction("reset", () -> c.operator.resetOffsets(c.topic, c.group, 1))) {
            c.observe("redelivered", Inbox.bodies(PullScenarios.poll(consumer, "c")));
        }
    }

    @Scenario
    static void consumptionDisabled(Context c) throws Exception {
        c.createTopic(1);
        c.send("a");
        c.awaitStored("a");
        DefaultMQPullConsumer consumer = c.pullConsumer(c.group);
        c.operator.updateGroup(c.group, "consumeEnable", false);
        c.attempt(
                "pull while disabled",
                () -> consumer.pull(c.queue(0), "*", 0, 1).getPullStatus());
        c.operator.updateGroup(c.group, "consumeEnable", true);
        c.attempt(
                "pull when enabled again",
                () -> consumer.pull(c.queue(0), "*", 0, 1).getPullStatus());
    }

    @Scenario
    static void groupSettings(Context c) throws Exception {
        c.attemptAction(
                "forbid broadcasting", () -> c.operator.updateGroup(c.group + 1, "consumeBroadcastEnable", false));
        c.attemptAction("two retry queues", () -> c.operator.updateGroup(c.group + 2, "retryQueueNums", 2));
        c.attemptAction("no retry queue", () -> c.operator.updateGroup(c.group + 3, "retryQueueNums", 0));
    }

    @Scenario
    static void retryLimitOfTheGroup(Context c) throws Exception {
        c.createTopic(1);
        c.operator.updateGroup(c.group, "retryMaxTimes", 1);
        c.send("a");
        Inbox inbox = new Inbox();
        c.push(inbox.failing(1, message -> true), "maxReconsumeTimes", 2);
        c.deadLetters("a");
        c.observe("deliveries if the group allows 1 retry and the client 2", inbox.names());
    }

    @Scenario
    static void consumerConnection(Context c) throws Exception {
        c.createTopic(1);
        c.send(c.message("a", "TAGS", "red"));
        Inbox inbox = new Inbox();
        BroadcastScenarios.member(c, inbox.accepting(), "red");
        inbox.until("a");
        Object group = Wait.until(
                "the consumer's message model and filter",
                () -> {
                    Object found = c.operator.call("getConsumerConnectionList", c.group);
                    String model = Settings.call(found, "getMessageModel").toString();
                    return model.equals("BROADCASTING") && !filter(c, found).equals("*") ? found : null;
                },
                Objects::nonNull);
        c.observe("members", ((Collection<?>) Settings.call(group, "getConnectionSet")).size());
        c.observe("starting position", Settings.call(group, "getConsumeFromWhere"));
        c.observe("filter", filter(c, group));
    }

    private static Object filter(Context c, Object group) throws Exception {
        Object subscription = ((Map<?, ?>) Settings.call(group, "getSubscriptionTable")).get(c.topic);
        return subscription == null ? "*" : Settings.call(subscription, "getSubString");
    }

    @Scenario
    static void consumerProgress(Context c) throws Exception {
        c.stop(consumeAll(c, new Inbox()));
        c.send("d");
        long storedMillis = c.read(c.topic, "d").get(2).getStoreTimestamp();
        Map<?, ?> queues = (Map<?, ?>) Settings.call(c.operator.call("getConsumeStats", c.group), "getOffsetTable");
        Object queue = queues.get(c.queue(0));
        c.observe("broker offset", Settings.call(queue, "getBrokerOffset"));
        c.observe("consumer offset", Settings.call(queue, "getConsumerOffset"));
        c.observe(
                "last time is that of the last consumed message",
                Settings.call(queue, "getLastTimestamp").equals(storedMillis));
    }
}
