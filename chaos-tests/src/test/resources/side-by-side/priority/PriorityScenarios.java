import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.commons.cli.DefaultParser;
import org.apache.commons.cli.Options;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.command.SubCommand;
import org.apache.rocketmq.tools.command.consumer.UpdateSubGroupSubCommand;
import org.apache.rocketmq.tools.command.topic.UpdateTopicSubCommand;

/**
 * Priority topics, with the remoting client and {@code mqadmin} 5.5.1 and the gRPC client. The gRPC clients end with
 * the process.
 */
final class PriorityScenarios {

    private static final String PRIORITY = MessageConst.PROPERTY_PRIORITY;
    private static final int LEVELS = 4;
    private static final Duration INVISIBLE = Duration.ofMinutes(5);
    private static final ClientServiceProvider GRPC = ClientServiceProvider.loadService();
    private static final ClientConfiguration CONNECTION = ClientConfiguration.newBuilder()
            .setEndpoints(Operator.environment("GRPC_ADDR"))
            .enableSsl(false)
            .setRequestTimeout(Duration.ofSeconds(30))
            .build();

    private PriorityScenarios() {}

    @Scenario
    static void topicAttributes(Context c) throws Exception {
        create(c);
        c.attempt("type", () -> type(c));
        c.attemptAction("add levels without the type", () -> updateTopic(c.topic, 6, ""));
        c.attempt("type with more levels", () -> type(c));
        sendRemoting(c, "priority 9 with 6 levels", c.message("a", PRIORITY, "9"));
        c.attemptAction("misspelled type", () -> updateTopic(c.topic, 6, "-a +message.type=PRIORTY"));
        c.attemptAction("change to normal", () -> updateTopic(c.topic, 6, "-a +message.type=NORMAL"));
        c.attemptAction("change back", () -> updateTopic(c.topic, 6, "-a +message.type=PRIORITY"));
        c.attemptAction("lite topic", () -> updateTopic(c.topic + "-lite", 1, "-a +message.type=LITE"));
    }

    @Scenario
    static void groupAttributes(Context c) throws Exception {
        create(c);
        c.attempt("default", () -> factor(c));
        for (String factor : List.of("0", "100", "30", "101", "-1", "high")) {
            c.attemptAction("factor " + factor, () -> updateGroup(c, "--attributes=+priority.factor=" + factor));
        }
        updateGroup(c, "");
        c.attempt("after an update without attributes", () -> factor(c));
        c.attemptAction("remove", () -> updateGroup(c, "--attributes=-priority.factor"));
        c.attempt("after the removal", () -> factor(c));
    }

    @Scenario
    static void remotingSend(Context c) throws Exception {
        create(c);
        Inbox inbox = new Inbox();
        c.push(inbox.accepting());
        for (String priority : List.of("0", "2", "9")) {
            sendRemoting(c, "priority " + priority, c.message(priority, PRIORITY, priority));
            MessageExt received = inbox.get(priority).message();
            c.observe("received " + priority, received.getPriority() + " from queue " + received.getQueueId());
        }
        sendRemoting(c, "no priority", c.message("a"));
        for (String priority : List.of("-1", "high", "2147483648")) {
            sendRemoting(c, "priority " + priority, c.message("a", PRIORITY, priority));
        }
        sendRemoting(c, "with a delay", c.message("a", PRIORITY, "2", "TIMER_DELAY_SEC", "600"));
        sendRemoting(c, "with a message group", c.message("a", PRIORITY, "2", "__SHARDINGKEY", "g"));
        c.attempt("in a transaction", () -> c.transactionProducer(new Committing())
                .sendMessageInTransaction(c.message("a", PRIORITY, "2"), null));
    }

    @Scenario
    static void remotingBatch(Context c) throws Exception {
        create(c);
        for (String second : List.of("3", "9", "2")) {
            List<Message> batch = List.of(c.message("a", PRIORITY, "3"), c.message("b", PRIORITY, second));
            c.attempt("priorities 3 and " + second, () -> "queue "
                    + c.producer().send(batch, c.queue(1)).getMessageQueue().getQueueId());
        }
    }

    @Scenario
    static void remotingRetry(Context c) throws Exception {
        create(c);
        Inbox inbox = new Inbox();
        c.push(inbox.failing(1, message -> true), "maxReconsumeTimes", 1);
        c.send(c.message("a", PRIORITY, "2"));
        c.observe("priority of the retry", inbox.get("a#1").message().getPriority());
        c.observe("priority in the dead-letter queue", c.deadLetters("a").get(0).getPriority());
    }

    @Scenario
    static void normalTopic(Context c) throws Exception {
        updateTopic(c.topic, LEVELS, "-a +message.type=NORMAL");
        sendRemoting(c, "remoting", c.message("a", PRIORITY, "2"));
        sendRemoting(c, "remoting with a lite topic", c.message("a", "__LITE_TOPIC", "session"));
        sendGrpc(c, "gRPC", producer(c), message(c, "a").setPriority(2));
    }

    @Scenario
    static void grpcSend(Context c) throws Exception {
        create(c);
        Producer producer = producer(c);
        sendGrpc(c, "no priority", producer, message(c, "a"));
        sendGrpc(c, "priority 9", producer, message(c, "b").setPriority(9));
        Inbox inbox = new Inbox();
        c.push(inbox.accepting());
        MessageExt received = inbox.get("b").message();
        c.observe("remoting consumer", received.getPriority() + " from queue " + received.getQueueId());
    }

    @Scenario
    static void simpleConsumer(Context c) throws Exception {
        create(c);
        sendBacklog(c, 0, 3, 1, 9, 2, 0);
        SimpleConsumer consumer = consumer(c);
        c.observe("one message", describe(receive(consumer, 1)));
        c.observe("three messages", describe(receive(consumer, 3)));
        c.send(c.message("remoting", PRIORITY, "2"));
        awaitBacklog(c, 7);
        List<MessageView> rest = receive(consumer, 3);
        c.observe("after an urgent message", describe(rest));
        c.observe("priority is a user property", rest.get(0).getProperties().containsKey(PRIORITY));
    }

    @Scenario
    static void pushConsumer(Context c) throws Exception {
        create(c);
        sendBacklog(c, 0, 3, 1, 2);
        List<MessageView> received = new CopyOnWriteArrayList<>();
        GRPC.newPushConsumerBuilder()
                .setClientConfiguration(CONNECTION)
                .setConsumerGroup(c.group)
                .setSubscriptionExpressions(Map.of(c.topic, FilterExpression.SUB_ALL))
                .setConsumptionThreadCount(1)
                .setMessageListener(message -> {
                    received.add(message);
                    return ConsumeResult.SUCCESS;
                })
                .build();
        Wait.until("four deliveries", () -> received.size() == 4);
        c.observe("deliveries", describe(received));
    }

    @Scenario
    static void factorZero(Context c) throws Exception {
        create(c);
        updateGroup(c, "--attributes=+priority.factor=0");
        int urgent = 100;
        c.send(c.message("low", PRIORITY, "0"));
        for (int i = 0; i < urgent; i++) {
            c.send(c.message("urgent", PRIORITY, "3"));
        }
        awaitBacklog(c, urgent + 1);
        SimpleConsumer consumer = consumer(c);
        int before = 0;
        while (body(receive(consumer, 1).get(0)).equals("urgent")) {
            before++;
        }
        c.observe("the lowest level is served before the highest is empty", before < urgent);
    }

    @Scenario(length = Scenario.Length.MEDIUM)
    static void grpcRetry(Context c) throws Exception {
        create(c);
        sendBacklog(c, 2);
        SimpleConsumer consumer = consumer(c);
        consumer.changeInvisibleDuration(receive(consumer, 1).get(0), Duration.ofSeconds(1));
        c.observe("retry", describe(receive(consumer, 1)));
    }

    // ---- mqadmin ----

    private static void create(Context c) throws Exception {
        updateTopic(c.topic, LEVELS, "-a +message.type=PRIORITY");
        updateGroup(c, "");
        Wait.until("the route", () -> c.producer().fetchPublishMessageQueues(c.topic).size() == LEVELS);
    }

    private static void updateTopic(String topic, int queues, String options) throws Exception {
        mqadmin(new UpdateTopicSubCommand(), "-t " + topic + " -r " + queues + " -w " + queues + " " + options);
    }

    private static void updateGroup(Context c, String options) throws Exception {
        mqadmin(new UpdateSubGroupSubCommand(), "-g " + c.group + " " + options);
    }

    /** Commands that start in the same millisecond would share a client instance. */
    private static synchronized void mqadmin(SubCommand command, String arguments) throws Exception {
        Options options = command.buildCommandlineOptions(new Options());
        String[] words = ("-b " + Operator.BROKER + " " + arguments).split(" ");
        command.execute(new DefaultParser().parse(options, words), options, Operator.credentials());
    }

    private static Object type(Context c) throws Exception {
        return ((TopicConfig) c.operator.call("getTopicConfig", c.topic)).getTopicMessageType();
    }

    private static Object factor(Context c) throws Exception {
        return ((SubscriptionGroupConfig) c.operator.call("getSubscriptionGroupConfig", c.group)).getPriorityFactor();
    }

    // ---- remoting ----

    /** Sends to queue 1, and observes the queue that the broker chooses. */
    private static void sendRemoting(Context c, String label, Message message) throws Exception {
        Wait.until("the route", () -> !c.producer().fetchPublishMessageQueues(c.topic).isEmpty());
        c.attempt(label, () -> "queue " + c.producer().send(message, c.queue(1)).getMessageQueue().getQueueId());
    }

    /** RocketMQ adds a message to its queue after it has acknowledged the send. */
    private static void awaitBacklog(Context c, int messages) throws Exception {
        Wait.until(messages + " stored messages", () -> {
            long stored = 0;
            for (int level = 0; level < LEVELS; level++) {
                stored += c.reader().maxOffset(c.queue(level));
            }
            return stored == messages;
        });
    }

    private static final class Committing implements TransactionListener {
        @Override
        public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
            return LocalTransactionState.COMMIT_MESSAGE;
        }

        @Override
        public LocalTransactionState checkLocalTransaction(MessageExt message) {
            return LocalTransactionState.COMMIT_MESSAGE;
        }
    }

    // ---- gRPC ----

    private static Producer producer(Context c) throws ClientException {
        return GRPC.newProducerBuilder().setClientConfiguration(CONNECTION).setTopics(c.topic).build();
    }

    private static MessageBuilder message(Context c, String body) {
        return GRPC.newMessageBuilder().setTopic(c.topic).setBody(body.getBytes(StandardCharsets.UTF_8));
    }

    private static void sendGrpc(Context c, String label, Producer producer, MessageBuilder message) throws Exception {
        c.attemptAction(label, () -> producer.send(message.build()));
    }

    private static void sendBacklog(Context c, int... priorities) throws Exception {
        Producer producer = producer(c);
        for (int i = 0; i < priorities.length; i++) {
            producer.send(message(c, "m" + i).setPriority(priorities[i]).build());
        }
        awaitBacklog(c, priorities.length);
    }

    private static SimpleConsumer consumer(Context c) throws ClientException {
        return GRPC.newSimpleConsumerBuilder()
                .setClientConfiguration(CONNECTION)
                .setConsumerGroup(c.group)
                .setSubscriptionExpressions(Map.of(c.topic, FilterExpression.SUB_ALL))
                .setAwaitDuration(Duration.ofSeconds(5))
                .build();
    }

    private static List<MessageView> receive(SimpleConsumer consumer, int max) throws Exception {
        return Wait.until("a delivery", () -> consumer.receive(max, INVISIBLE), messages -> !messages.isEmpty());
    }

    private static String body(MessageView message) {
        return StandardCharsets.UTF_8.decode(message.getBody()).toString();
    }

    private static List<String> describe(List<MessageView> messages) {
        return messages.stream()
                .map(each -> body(each) + " priority " + each.getPriority().map(String::valueOf).orElse("none"))
                .toList();
    }
}
