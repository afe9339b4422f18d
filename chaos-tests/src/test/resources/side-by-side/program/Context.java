import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.listener.MessageListener;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.store.ReadOffsetType;
import org.apache.rocketmq.client.consumer.store.RemoteBrokerOffsetStore;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.client.impl.producer.TopicPublishInfo;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * The topic, consumer group, clients and observations of one scenario. Only the scenario's thread uses it.
 *
 * <p>Methods that create a client take settings as names and values; see {@link Settings#apply}. The context records
 * which settings and message properties the scenario has used, so that a test can find those that no scenario uses.
 */
final class Context implements AutoCloseable {

    /** An action that returns nothing. */
    interface Action {
        void run() throws Exception;
    }

    static final String MARKER = "marker";

    private static final int REQUEST_TIMEOUT_MILLIS = 30_000;

    final String topic;
    final String group;
    final Operator operator;
    final Requests requests = new Requests();

    private final String name;
    private final Map<String, String> observations = new LinkedHashMap<>();
    private final Set<String> used = new TreeSet<>();
    private final Deque<Runnable> shutdowns = new ArrayDeque<>();
    private DefaultMQProducer producer;
    private DefaultMQPullConsumer reader;
    private int clients;
    private boolean topicExists;

    Context(String name, Operator operator) {
        this.name = name;
        this.operator = operator;
        this.topic = (Settings.IS_VERSION_5 ? "v5-" : "v4-") + name.replace('.', '-');
        this.group = topic + "-group";
    }

    // ---- observations ----

    void observe(String label, Object value) {
        String text = String.valueOf(value)
                .replace(group, "GROUP")
                .replace(topic, "TOPIC")
                .replaceAll("\\s", " ");
        if (observations.putIfAbsent(label, text.strip()) != null) {
            throw new IllegalArgumentException("the label is used twice: " + label);
        }
    }

    /** Observes the result of a call or its failure, and returns whether the call succeeded. */
    boolean attempt(String label, Callable<?> call) throws TimeoutException {
        Object result;
        try {
            result = call.call();
        } catch (TimeoutException e) {
            throw e;
        } catch (Exception e) {
            System.out.println(name + '/' + label + ": " + e);
            observe(label, failure(e));
            return false;
        }
        observe(label, result instanceof SendResult sent ? sent.getSendStatus() : result);
        return true;
    }

    boolean attemptAction(String label, Action action) throws TimeoutException {
        return attempt(label, () -> {
            action.run();
            return "succeeds";
        });
    }

    /** The response code if there is one. The texts of errors differ between brokers on purpose. */
    static String failure(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            int code = cause instanceof MQBrokerException broker
                    ? broker.getResponseCode()
                    : cause instanceof MQClientException client ? client.getResponseCode() : -1;
            if (code > 0) {
                return "fails with code " + code;
            }
        }
        return "fails with " + failure.getClass().getSimpleName();
    }

    List<String> observations() {
        if (!used.isEmpty()) {
            observe("uses", String.join(" ", used));
        }
        return observations.entrySet().stream()
                .map(each -> name + '/' + each.getKey() + ": " + each.getValue())
                .toList();
    }

    /** Clients connect to store hosts. A scenario lets them do so only if the address is that of its broker. */
    static boolean isBroker(SocketAddress address) {
        return address instanceof InetSocketAddress host
                && (host.getAddress().getHostAddress() + ':' + host.getPort()).equals(Operator.BROKER);
    }

    // ---- topics and messages ----

    void createTopic(int queues) throws Exception {
        createTopic(topic, queues);
        topicExists = true;
    }

    void createTopic(String other, int queues) throws Exception {
        operator.updateTopic(other, queues, queues, Operator.READ | Operator.WRITE);
    }

    MessageQueue queue(int queueId) {
        return queue(topic, queueId);
    }

    MessageQueue queue(String other, int queueId) {
        return new MessageQueue(other, operator.brokerName(), queueId);
    }

    /** @param properties names and values, which may be system properties */
    Message message(String body, String... properties) {
        Message message = new Message(topic, body.getBytes(StandardCharsets.UTF_8));
        for (int i = 0; i < properties.length; i += 2) {
            MessageAccessor.putProperty(message, properties[i], properties[i + 1]);
            if (ApiScenarios.SYSTEM_PROPERTIES.contains(properties[i])) {
                used.add(properties[i]);
            }
        }
        return message;
    }

    /** Sends messages to queue 0. */
    void send(String... bodies) throws Exception {
        for (String body : bodies) {
            send(message(body));
        }
    }

    SendResult send(Message message) throws Exception {
        return producer().send(message, queue(message.getTopic(), 0));
    }

    /** Sends the message {@code PREFIX0} to queue 0, and so on, and returns the bodies. */
    String[] sendToQueues(String prefix, int queues) throws Exception {
        String[] bodies = new String[queues];
        for (int queueId = 0; queueId < queues; queueId++) {
            bodies[queueId] = prefix + queueId;
            producer().send(message(bodies[queueId]), queue(queueId));
        }
        return bodies;
    }

    /** Reads queue 0 of a topic from its start until all given bodies have appeared. */
    List<MessageExt> read(String other, String... bodies) throws Exception {
        List<String> wanted = List.of(bodies);
        MessageQueue queue = queue(other, 0);
        List<MessageExt> messages = new ArrayList<>();
        Wait.until(
                wanted + " in " + other,
                () -> {
                    List<MessageExt> more;
                    do {
                        PullResult pulled = reader().pull(queue, "*", messages.size(), 32);
                        more = pulled.getMsgFoundList() == null ? List.of() : pulled.getMsgFoundList();
                    } while (messages.addAll(more) && !Inbox.bodies(messages).containsAll(wanted));
                    return Inbox.bodies(messages).stream()
                            .map(body -> body.substring(0, Math.min(100, body.length())))
                            .toList();
                },
                seen -> seen.containsAll(wanted));
        List<String> seen = Inbox.bodies(messages);
        return messages.subList(0, wanted.stream().mapToInt(seen::indexOf).max().orElseThrow() + 1);
    }

    /** Waits until the message is in queue 0. */
    MessageExt awaitStored(String body) throws Exception {
        List<MessageExt> messages = read(topic, body);
        return messages.get(messages.size() - 1);
    }

    /** RocketMQ adds a message to its queue after it has acknowledged the send. */
    void awaitMaxOffset(int queueId, long offset) throws Exception {
        Wait.until(
                "offset " + offset + " in queue " + queueId,
                () -> producer().maxOffset(queue(queueId)),
                max -> max >= offset);
    }

    /** Returns all messages in queue 0. It appends a marker to find the end, so call it only once. */
    List<MessageExt> stored() throws Exception {
        send(MARKER);
        List<MessageExt> messages = read(topic, MARKER);
        return messages.subList(0, messages.size() - 1);
    }

    /** Waits until the message is in the dead-letter queue of the consumer group. */
    List<MessageExt> deadLetters(String... bodies) throws Exception {
        return read(MixAll.getDLQTopic(group), bodies);
    }

    // ---- offsets ----

    RemoteBrokerOffsetStore brokerOffsets() throws Exception {
        return new RemoteBrokerOffsetStore(instance(producer()), group);
    }

    long committed(int queueId) throws Exception {
        return brokerOffsets().readOffset(queue(queueId), ReadOffsetType.READ_FROM_STORE);
    }

    /** Commits the consumer's offsets until the broker has the given offset for the queue. */
    void awaitCommitted(DefaultMQPushConsumer consumer, int queueId, long offset) throws Exception {
        Wait.until(
                "the committed offset " + offset,
                () -> {
                    consumer.getDefaultMQPushConsumerImpl().persistConsumerOffset();
                    return committed(queueId);
                },
                committed -> committed == offset);
    }

    /** The IDs of the topic's queues that the consumer reads now. */
    List<Integer> assigned(DefaultMQPushConsumer consumer) {
        return consumer.getDefaultMQPushConsumerImpl().getRebalanceImpl().getProcessQueueTable().keySet().stream()
                .filter(queue -> !queue.getTopic().startsWith(MixAll.RETRY_GROUP_TOPIC_PREFIX))
                .map(MessageQueue::getQueueId)
                .sorted()
                .toList();
    }

    void awaitAssigned(DefaultMQPushConsumer consumer, int queues) throws Exception {
        Wait.until(queues + " assigned queues", () -> assigned(consumer), ids -> ids.size() == queues);
    }

    // ---- clients ----

    static MQClientInstance instance(DefaultMQProducer producer) {
        return producer.getDefaultMQProducerImpl().getmQClientFactory();
    }

    /** The scenario's producer with default settings. */
    DefaultMQProducer producer() throws Exception {
        if (producer == null) {
            producer = start(new DefaultMQProducer(topic + "-producer", requests));
        }
        return producer;
    }

    /** Starts another producer, with its own connections. */
    DefaultMQProducer newProducer(Object... settings) throws Exception {
        return start(new DefaultMQProducer(topic + "-producer", requests), settings);
    }

    TransactionMQProducer transactionProducer(TransactionListener listener, Object... settings) throws Exception {
        TransactionMQProducer created = new TransactionMQProducer(topic + "-transactions", requests);
        set(created, "transactionListener", listener);
        // The broker sends status checks only to producers that have sent it a heartbeat.
        created.setHeartbeatBrokerInterval(2000);
        return start(created, settings);
    }

    <P extends DefaultMQProducer> P start(P created, Object... settings) throws Exception {
        created.setSendMsgTimeout(REQUEST_TIMEOUT_MILLIS);
        configure(created, settings);
        shutdowns.push(created::shutdown);
        created.start();
        if (topicExists) {
            // A send would give up after 3 seconds without a route.
            String full = created.withNamespace(topic);
            Map<String, TopicPublishInfo> routes =
                    created.getDefaultMQProducerImpl().getTopicPublishInfoTable();
            routes.putIfAbsent(full, new TopicPublishInfo());
            Wait.until("the route", () -> {
                instance(created).updateTopicRouteInfoFromNameServer(full);
                return routes.get(full).ok();
            });
        }
        return created;
    }

    /** Waits until the broker has answered a heartbeat of {@link #producer()}. No other client may be running yet. */
    void awaitHeartbeat() throws Exception {
        Wait.until("a heartbeat", () -> {
            Settings.call(instance(producer()), "sendHeartbeatToAllBrokerWithLock");
            return requests.responses(Requests.HEARTBEAT).contains(0);
        });
    }

    /** The scenario's pull consumer, in a consumer group of its own. */
    DefaultMQPullConsumer reader() throws Exception {
        if (reader == null) {
            reader = pullConsumer(topic + "-reader");
        }
        return reader;
    }

    /** Starts a pull consumer that shares the connections of {@link #producer()}. */
    DefaultMQPullConsumer pullConsumer(String consumerGroup) throws Exception {
        DefaultMQPullConsumer consumer = new DefaultMQPullConsumer(consumerGroup, requests);
        configure(consumer);
        consumer.setInstanceName(producer().getInstanceName());
        consumer.setConsumerPullTimeoutMillis(REQUEST_TIMEOUT_MILLIS);
        shutdowns.push(consumer::shutdown);
        consumer.start();
        return consumer;
    }

    /** Starts a push consumer that subscribes to all messages of the topic. */
    DefaultMQPushConsumer push(MessageListener listener, Object... settings) throws Exception {
        DefaultMQPushConsumer consumer = newPush(listener, settings);
        consumer.subscribe(topic, "*");
        return start(consumer);
    }

    /** Creates a push consumer. It has one listener thread, so that it consumes each queue in order. */
    DefaultMQPushConsumer newPush(MessageListener listener, Object... settings) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(null, group, requests);
        consumer.setConsumeThreadMin(1);
        consumer.setConsumeThreadMax(1);
        // With the default, RocketMQ skips a message that arrives while the consumer starts on an empty queue.
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        if (listener instanceof MessageListenerOrderly orderly) {
            consumer.registerMessageListener(orderly);
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) listener);
        }
        configure(consumer, settings);
        shutdowns.push(consumer::shutdown);
        return consumer;
    }

    DefaultMQPushConsumer start(DefaultMQPushConsumer consumer) throws Exception {
        consumer.start();
        // This internal producer sends the dead-letter messages of orderly consumers.
        consumer.getDefaultMQPushConsumerImpl()
                .getmQClientFactory()
                .getDefaultMQProducer()
                .setSendMsgTimeout(REQUEST_TIMEOUT_MILLIS);
        return consumer;
    }

    /** Creates a lite pull consumer. */
    DefaultLitePullConsumer newLitePull(Object... settings) throws Exception {
        DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(group, requests);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        configure(consumer, settings);
        shutdowns.push(consumer::shutdown);
        return consumer;
    }

    /**
     * Shuts a running consumer down while no heartbeat is in flight. If RocketMQ handles a heartbeat after the
     * connection has closed, the consumer becomes a member again and keeps its queues for two minutes.
     */
    void stop(ClientConfig consumer) throws Exception {
        Field field = MQClientInstance.class.getDeclaredField("lockHeartbeat");
        field.setAccessible(true);
        Lock heartbeatLock = (Lock) field.get(MQClientManager.getInstance().getOrCreateMQClientInstance(consumer));
        if (!heartbeatLock.tryLock(Wait.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new TimeoutException("waited for the end of a heartbeat");
        }
        try {
            Settings.call(consumer, "shutdown");
        } finally {
            heartbeatLock.unlock();
        }
    }

    private void configure(ClientConfig client, Object... settings) throws Exception {
        client.setNamesrvAddr(Operator.NAME_SERVER);
        client.setClientIP("127.0.0.1");
        client.setInstanceName(topic + '-' + ++clients);
        client.setMqClientApiTimeout(REQUEST_TIMEOUT_MILLIS);
        if (!(client instanceof DefaultMQProducer)) {
            // Otherwise a new topic or a skipped heartbeat delays a scenario by 30 seconds.
            client.setPollNameServerInterval(2000);
            client.setHeartbeatBrokerInterval(2000);
        }
        set(client, settings);
    }

    void set(ClientConfig client, Object... settings) throws Exception {
        Settings.apply(client, settings);
        for (int i = 0; i < settings.length; i += 2) {
            used(client, (String) settings[i]);
        }
    }

    /** Records a setting that the scenario has applied itself. */
    void used(ClientConfig client, String setting) {
        used.add(Settings.qualified(client.getClass(), Settings.setter(setting)));
    }

    void onClose(Runnable action) {
        shutdowns.push(action);
    }

    /** Does not wait, because a client's shutdown can take seconds. */
    @Override
    public void close() {
        new Thread(() -> shutdowns.forEach(Runnable::run), name + " shutdown").start();
    }
}
