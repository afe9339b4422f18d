import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.TopicConfig;

/** Sends the requests that {@code mqadmin} sends. */
final class Operator {

    static final String NAME_SERVER = environment("NAMESRV_ADDR");
    static final String BROKER = environment("BROKER_ADDR");

    static final int WRITE = 2;
    static final int READ = 4;

    private final MQClientAPIImpl api;
    private final String brokerName;

    Operator() throws Exception {
        DefaultMQProducer connection = new DefaultMQProducer("operator", credentials());
        connection.setNamesrvAddr(NAME_SERVER);
        connection.setClientIP("127.0.0.1");
        // A heartbeat that times out closes the connection, which fails the requests of all scenarios.
        connection.setMqClientApiTimeout((int) Wait.TIMEOUT_MILLIS);
        connection.start();
        api = connection.getDefaultMQProducerImpl().getmQClientFactory().getMQClientAPIImpl();
        // RocketMQ's broker opens its port before it has registered with the name server.
        brokerName = Wait.until("the broker to register", this::brokers, names -> !names.isEmpty())
                .iterator()
                .next()
                .toString();
    }

    private Set<?> brokers() throws Exception {
        Object cluster = Settings.call(api, "getBrokerClusterInfo", Wait.TIMEOUT_MILLIS);
        return ((Map<?, ?>) Settings.call(cluster, "getBrokerAddrTable")).keySet();
    }

    String brokerName() {
        return brokerName;
    }

    static String environment(String name) {
        return Objects.requireNonNull(System.getenv(name), name);
    }

    static AclClientRPCHook credentials() {
        return new AclClientRPCHook(new SessionCredentials(environment("ACCESS_KEY"), environment("SECRET_KEY")));
    }

    /** Creates or changes a topic, and waits until the name server has its new route. */
    void updateTopic(String topic, int readQueues, int writeQueues, int permission) throws Exception {
        TopicConfig config = new TopicConfig(topic, readQueues, writeQueues, permission);
        api.createTopic(BROKER, "TBW102", config, Wait.TIMEOUT_MILLIS);
        String expected = route(readQueues, writeQueues, permission);
        Wait.until("the route " + expected, () -> route(topic), expected::equals);
    }

    /** The numbers of readable and writable queues. */
    String route(String topic) throws Exception {
        Object route = Settings.call(api, "getTopicRouteInfoFromNameServer", topic, Wait.TIMEOUT_MILLIS);
        Object queues =
                ((Iterable<?>) Settings.call(route, "getQueueDatas")).iterator().next();
        return route(
                (int) Settings.call(queues, "getReadQueueNums"), (int) Settings.call(queues, "getWriteQueueNums"), (int)
                        Settings.call(queues, "getPerm"));
    }

    private static String route(int readQueues, int writeQueues, int permission) {
        return "read " + ((permission & READ) == 0 ? 0 : readQueues) + ", write "
                + ((permission & WRITE) == 0 ? 0 : writeQueues);
    }

    void deleteTopic(String topic) throws Exception {
        api.deleteTopicInBroker(BROKER, topic, Wait.TIMEOUT_MILLIS);
    }

    /** @param namesAndValues settings of {@code SubscriptionGroupConfig} */
    void updateGroup(String group, Object... namesAndValues) throws Exception {
        Object config = Settings.create("subscription.SubscriptionGroupConfig");
        Settings.call(config, "setGroupName", group);
        for (int i = 0; i < namesAndValues.length; i += 2) {
            Settings.call(config, Settings.setter((String) namesAndValues[i]), namesAndValues[i + 1]);
        }
        call("createSubscriptionGroup", config);
    }

    void resetOffsets(String topic, String group, long timestamp) throws Exception {
        api.invokeBrokerToResetOffset(BROKER, topic, group, timestamp, true, Wait.TIMEOUT_MILLIS);
    }

    /** Only 5.x has this request. */
    void resetOffset(String topic, String group, int queueId, long offset) throws Exception {
        api.getClass()
                .getMethod(
                        "invokeBrokerToResetOffset",
                        String.class,
                        String.class,
                        String.class,
                        long.class,
                        int.class,
                        Long.class,
                        long.class)
                .invoke(api, BROKER, topic, group, 0L, queueId, offset, Wait.TIMEOUT_MILLIS);
    }

    /** Calls a method of {@code MQClientAPIImpl} that takes the broker's address, one argument and a timeout. */
    Object call(String method, Object argument) throws Exception {
        return Settings.call(api, method, BROKER, argument, Wait.TIMEOUT_MILLIS);
    }
}
