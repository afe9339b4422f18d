import java.util.List;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.MessageListener;
import org.apache.rocketmq.client.consumer.store.ReadOffsetType;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;

/** Push consumers in broadcasting mode, which keep their offsets in local files. */
final class BroadcastScenarios {

    private BroadcastScenarios() {}

    static DefaultMQPushConsumer member(Context c, MessageListener listener, String tags, Object... settings)
            throws Exception {
        DefaultMQPushConsumer consumer =
                c.newPush(listener, "messageModel", "BROADCASTING", "consumeFromWhere", "CONSUME_FROM_FIRST_OFFSET");
        c.set(consumer, settings);
        consumer.subscribe(c.topic, tags);
        return c.start(consumer);
    }

    @Scenario
    static void everyMemberGetsEveryMessage(Context c) throws Exception {
        c.createTopic(2);
        Inbox one = new Inbox();
        Inbox two = new Inbox();
        member(c, one.accepting(), "*");
        member(c, two.accepting(), "*");
        String[] sent = c.sendToQueues("m", 2);
        c.observe("first member", one.sortedUntil(sent));
        c.observe("second member", two.sortedUntil(sent));
    }

    @Scenario
    static void startingPosition(Context c) throws Exception {
        PushScenarios.startingPositions(c, "BROADCASTING");
    }

    @Scenario
    static void failureIsNotRetried(Context c) throws Exception {
        c.createTopic(1);
        c.send("a");
        Inbox inbox = new Inbox();
        member(c, inbox.failing(1, message -> true), "*");
        inbox.until("a");
        c.send(c.message("later", "TIMER_DELAY_SEC", "3"));
        c.observe("deliveries", inbox.until("later"));
    }

    @Scenario
    static void restart(Context c) throws Exception {
        c.createTopic(1);
        c.send("a", "b");
        DefaultMQPushConsumer first = member(c, new Inbox().accepting(), "*", "instanceName", c.topic);
        Wait.until(
                "the offset",
                () -> first.getOffsetStore().readOffset(c.queue(0), ReadOffsetType.READ_FROM_MEMORY) == 2);
        c.stop(first);
        c.send("c");
        Inbox inbox = new Inbox();
        member(c, inbox.accepting(), "*", "instanceName", c.topic);
        c.observe("after the restart", inbox.until("c"));
    }

    /** The consumer learns of the added queue only after the queue has received a message. */
    @Scenario
    static void queueAddedWhileRunning(Context c) throws Exception {
        c.createTopic(1);
        c.send("before the start");
        c.awaitMaxOffset(0, 1);
        Inbox inbox = new Inbox();
        DefaultMQPushConsumer consumer = member(
                c,
                inbox.accepting(),
                "*",
                "consumeFromWhere",
                "CONSUME_FROM_LAST_OFFSET",
                "pollNameServerInterval",
                3_600_000);
        c.awaitAssigned(consumer, 1);
        // The client refreshes its routes once before its first periodic heartbeat.
        int heartbeats = c.requests.responses(Requests.HEARTBEAT).size();
        Wait.until("a heartbeat", () -> c.requests.responses(Requests.HEARTBEAT).size() > heartbeats);
        c.createTopic(2);
        Wait.until("the new queue", () -> c.producer().send(c.message("early"), c.queue(1)) != null);
        c.awaitMaxOffset(1, 1);
        Wait.until("the consumer's new route", () -> {
            MQClientInstance client = consumer.getDefaultMQPushConsumerImpl().getmQClientFactory();
            client.updateTopicRouteInfoFromNameServer(c.topic);
            client.rebalanceImmediately();
            return c.assigned(consumer).size() == 2;
        });
        c.producer().send(c.message("late"), c.queue(1));
        c.observe("deliveries", inbox.until("late"));
    }

    /** With its filter in each pull, a member does not depend on the heartbeats of other members. */
    @Scenario
    static void membersWithDifferentTags(Context c) throws Exception {
        c.createTopic(1);
        Inbox red = new Inbox();
        Inbox blue = new Inbox();
        member(c, red.accepting(), "red", "postSubscriptionWhenPull", true);
        member(c, blue.accepting(), "blue", "postSubscriptionWhenPull", true);
        for (String body : List.of("red1", "blue1", "red2", "blue2")) {
            c.send(c.message(body, "TAGS", body.substring(0, body.length() - 1)));
        }
        c.observe("first member", red.until("red2"));
        c.observe("second member", blue.until("blue2"));
    }
}
