import java.util.List;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** The settings of {@code ClientConfig}, which producers and consumers share. */
final class ConnectionScenarios {

    private ConnectionScenarios() {}

    /** Sends a message, fails its first delivery and receives its retry, with the same settings on both clients. */
    private static void roundTrip(Context c, Object... settings) throws Exception {
        Inbox inbox = new Inbox();
        sendAndFailFirstDelivery(c, inbox, settings);
        observeRetry(c, inbox);
    }

    private static DefaultMQPushConsumer sendAndFailFirstDelivery(Context c, Inbox inbox, Object... settings)
            throws Exception {
        c.newProducer(settings).send(c.message("a"));
        return c.push(inbox.failing(1, message -> message.getReconsumeTimes() == 0), settings);
    }

    private static void observeRetry(Context c, Inbox inbox) throws Exception {
        c.observe("deliveries", inbox.until("a#1"));
        c.observe("topics", inbox.all().stream().map(Inbox.Delivery::topic).toList());
    }

    @Scenario
    static void addressesAndIntervals(Context c) throws Exception {
        c.createTopic(1);
        roundTrip(
                c,
                "namesrvAddr",
                Operator.NAME_SERVER + ';' + Operator.NAME_SERVER,
                "clientIP",
                "127.0.0.2",
                "heartbeatBrokerInterval",
                500,
                "mqClientApiTimeout",
                40_000);
    }

    @Scenario(length = Scenario.Length.LONG)
    static void tls(Context c) throws Exception {
        c.createTopic(1);
        // Starts the TLS code of client and broker, which can take longer than the client's fixed timeouts.
        DefaultMQProducer first = c.newProducer("useTLS", true);
        Wait.until("a TLS connection", () -> first.maxOffset(c.queue(0)) == 0);
        roundTrip(c, "useTLS", true);
    }

    @Scenario
    static void vipChannel(Context c) throws Exception {
        c.createTopic(1);
        // The VIP port is two below the broker's port. Both test setups reserve that port.
        DefaultMQProducer producer = c.newProducer("vipChannelEnabled", true, "sendMessageWithVIPChannel", true);
        c.attempt("send", () -> producer.send(c.message("a"), c.queue(0)));
    }

    @Scenario
    static void namespace(Context c) throws Exception {
        c.createTopic("shop%" + c.topic, 1);
        c.createTopic(1);
        c.send("outside the namespace");
        roundTrip(c, "namespace", "shop");
    }

    @Scenario(since5 = true)
    static void namespaceV2(Context c) throws Exception {
        c.createTopic(1);
        roundTrip(c, "namespaceV2", "shop");
        c.observe("visible without the namespace", Inbox.bodies(c.stored()));
    }

    @Scenario
    static void units(Context c) throws Exception {
        c.createTopic(1);
        roundTrip(c, "unitName", "east", "unitMode", true);
    }

    @Scenario
    static void languageAndRequestType(Context c) throws Exception {
        c.createTopic(1);
        roundTrip(c, "language", "GO", "enableStreamRequestType", true);
    }

    @Scenario(since5 = true)
    static void heartbeatV2(Context c) throws Exception {
        c.createTopic(1);
        Inbox inbox = new Inbox();
        var consumer = sendAndFailFirstDelivery(
                c, inbox, "useHeartbeatV2", true, "enableHeartbeatChannelEventListener", false);
        // The client skips the full heartbeat after a rebalance while another heartbeat is in flight. Later V2
        // heartbeats omit the subscription, so RocketMQ would never learn its new version.
        Object client = consumer.getDefaultMQPushConsumerImpl().getmQClientFactory();
        Wait.until("the retry", () -> {
            Settings.call(client, "sendHeartbeatToAllBrokerWithLockV2", true);
            return inbox.names().contains("a#1");
        });
        observeRetry(c, inbox);
    }

    @Scenario(since5 = true)
    static void bodyDecoding(Context c) throws Exception {
        c.createTopic(1);
        c.send("x".repeat(10_000));
        MessageExt compressed = first(c, "consumerGroup", c.group + "-1", "decodeDecompressBody", false);
        c.observe("body stays compressed", compressed.getBody().length < 10_000);
        c.observe("body is skipped", first(c, "decodeReadBody", false).getBody() == null);
    }

    private static MessageExt first(Context c, Object... settings) throws Exception {
        Inbox inbox = new Inbox();
        c.push(inbox.accepting(), settings);
        return Wait.until("a message", inbox::all, all -> !all.isEmpty()).get(0).message();
    }

    /** Clients send trace messages only if the broker's results and messages tell them to. */
    @Scenario
    static void messageTrace(Context c) throws Exception {
        c.createTopic(1);
        String traces = c.topic + "-traces";
        c.createTopic(traces, 1);
        DefaultMQProducer producer = Settings.IS_VERSION_5
                ? c.newProducer("enableTrace", true, "traceTopic", traces, "accessChannel", "LOCAL")
                : c.start(new DefaultMQProducer(c.topic + "-producer", true, traces), "accessChannel", "LOCAL");
        SendResult sent = producer.send(c.message("a"));
        c.observe("producer is told to trace", sent.isTraceOn());
        DefaultLitePullConsumer consumer = c.newLitePull("enableMsgTrace", true, "customizedTraceTopic", traces);
        consumer.subscribe(c.topic, "*");
        consumer.start();
        c.observe(
                "consumer is told to trace",
                PullScenarios.poll(consumer, "a").get(0).getProperty("TRACE_ON"));
    }

    @Scenario
    static void longNames(Context c) throws Exception {
        String topic = c.topic + "-".repeat(127 - c.topic.length());
        c.createTopic(topic, 1);
        Message message = c.message("a");
        message.setTopic(topic);
        c.attempt("topic name of 127 characters", () -> c.send(message));
        c.read(topic, "a");
        for (int length : List.of(120, 200)) {
            String group = c.group + "-".repeat(length - c.group.length());
            DefaultMQPullConsumer consumer = c.pullConsumer(group);
            c.attempt(
                    "consumer group name of " + length + " characters",
                    () -> consumer.pull(c.queue(topic, 0), "*", 0, 1).getPullStatus());
        }
    }
}
