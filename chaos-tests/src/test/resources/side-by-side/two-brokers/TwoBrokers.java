import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.commons.cli.DefaultParser;
import org.apache.commons.cli.Options;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.apache.rocketmq.tools.command.SubCommand;
import org.apache.rocketmq.tools.command.topic.DeleteTopicSubCommand;
import org.apache.rocketmq.tools.command.topic.UpdateOrderConfCommand;
import org.apache.rocketmq.tools.command.topic.UpdateTopicSubCommand;

/**
 * Records ordered routes and topic administration on the brokers g1 and g2, in the file that its argument names. The
 * environment variables STOP_G2 and RESTART_NAMESRV hold shell commands.
 */
public final class TwoBrokers {
    private static final int TIMEOUT_MILLIS = 20_000;
    private static final String CLUSTER = " -c " + System.getenv("CLUSTER_NAME");

    private final RPCHook operator =
            new AclClientRPCHook(new SessionCredentials("operator", System.getenv("SECRET_KEY")));
    private final DefaultMQAdminExt admin = new DefaultMQAdminExt(operator, TIMEOUT_MILLIS);
    private final List<String> observations = new ArrayList<>();

    public static void main(String[] arguments) {
        try {
            Files.write(Path.of(arguments[0]), new TwoBrokers().run());
            System.exit(0);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private List<String> run() throws Exception {
        admin.start();
        // A broker whose first registration has timed out registers up to 30 seconds after its start.
        await("the cluster", () -> admin.examineBrokerClusterInfo().getBrokerAddrTable().size(), 2);
        updateTopic("plain" + CLUSTER);
        for (String topic : List.of("ordered", "without-o", "o-false", "conf-deleted")) {
            updateTopic(topic + " -o true" + CLUSTER);
            awaitBrokers(topic, 2);
        }
        awaitBrokers("plain", 2);
        changeOrder();
        administerTopics();
        observeQueues("running");

        runShell("STOP_G2");
        awaitBrokers("plain", 1);
        observeQueues("g2Stopped");
        for (String topic : List.of("without-o", "o-false", "conf-deleted")) {
            observe("g2Stopped/" + topic + ", producer", () -> producerQueues(topic));
        }

        runShell("RESTART_NAMESRV");
        awaitBrokers("plain", 1);
        observeQueues("nameServerRestarted");
        return observations;
    }

    private void changeOrder() {
        observe("order/updateTopic without -o", () -> updateTopic("without-o" + CLUSTER));
        observe("order/updateTopic -o false", () -> updateTopic("o-false -o false" + CLUSTER));
        for (String topic : List.of("plain", "ordered")) {
            observe(
                    "order/flag of " + topic,
                    () -> admin.examineTopicConfig(addressOf("g2"), topic).isOrder());
            observe("order/updateOrderConf get of " + topic, () -> admin.getKVConfig("ORDER_TOPIC_CONFIG", topic));
        }
        observe(
                "order/updateOrderConf put",
                () -> mqadmin(new UpdateOrderConfCommand(), "ordered -m put -v g1:2;g2:2"));
        observe("order/updateOrderConf delete", () -> mqadmin(new UpdateOrderConfCommand(), "conf-deleted -m delete"));
    }

    private void administerTopics() throws Exception {
        updateTopic("fifo -a +message.type=FIFO -b " + addressOf("g1"));
        awaitBrokers("fifo", 1);
        for (String option : List.of("", " -a +message.type=FIFO")) {
            observe("fifoOnG1/updateTopic -c" + option, () -> updateTopic("fifo" + option + CLUSTER));
            observe("fifoOnG1/types after updateTopic -c" + option, () -> typesOf("fifo"));
        }
        updateTopic("both" + CLUSTER);
        awaitBrokers("both", 2);
        observe("normalOnBoth/change to FIFO", () -> updateTopic("both -a +message.type=FIFO" + CLUSTER));
        observe("normalOnBoth/types afterwards", () -> typesOf("both"));

        // Argosy lists topics only at the address of a replica.
        DefaultMQAdminExt lister = new DefaultMQAdminExt(operator, TIMEOUT_MILLIS);
        lister.setNamesrvAddr(System.getenv().getOrDefault("REPLICA_ADDR", admin.getNamesrvAddr()));
        lister.start();
        for (String broker : List.of("g1", "g2")) {
            String topic = "only-" + broker;
            updateTopic(topic + " -b " + addressOf(broker));
            awaitBrokers(topic, 1);
            observe(
                    "topicList/has " + topic,
                    () -> lister.fetchAllTopicList().getTopicList().contains(topic));
            observe("deleteTopic/" + topic, () -> mqadmin(new DeleteTopicSubCommand(), topic + CLUSTER));
            observe("deleteTopic/" + topic + " afterwards", () -> typesOf(topic));
        }
        lister.shutdown();
        observe("deleteTopic/absent", () -> mqadmin(new DeleteTopicSubCommand(), "absent" + CLUSTER));
    }

    /** Uses a new producer, which has no earlier route. */
    private void observeQueues(String scenario) throws MQClientException {
        DefaultMQProducer producer = new DefaultMQProducer(scenario);
        producer.setSendMsgTimeout(TIMEOUT_MILLIS);
        producer.start();
        for (String topic : List.of("plain", "ordered")) {
            String label = scenario + '/' + topic;
            observe(label + ", producer", () -> producerQueues(topic));
            observe(
                    label + ", consumer",
                    () ->
                            MQClientInstance.topicRouteData2TopicSubscribeInfo(
                                            topic, admin.examineTopicRouteInfo(topic))
                                    .stream()
                                    .map(TwoBrokers::nameOf)
                                    .sorted()
                                    .toList());
            for (Integer key : List.of(1, 2)) {
                observe(
                        label + ", key " + key,
                        () -> nameOf(producer.send(new Message(topic, new byte[1]), new SelectMessageQueueByHash(), key)
                                .getMessageQueue()));
            }
        }
        producer.shutdown();
    }

    private List<String> producerQueues(String topic) throws Exception {
        return MQClientInstance.topicRouteData2TopicPublishInfo(topic, admin.examineTopicRouteInfo(topic))
                .getMessageQueueList()
                .stream()
                .map(TwoBrokers::nameOf)
                .toList();
    }

    private Map<String, String> typesOf(String topic) {
        Map<String, String> types = new TreeMap<>();
        for (String broker : List.of("g1", "g2")) {
            types.put(
                    broker,
                    outcomeOf(() ->
                            admin.examineTopicConfig(addressOf(broker), topic).getTopicMessageType()));
        }
        return types;
    }

    private String addressOf(String broker) throws Exception {
        return admin.examineBrokerClusterInfo().getBrokerAddrTable().get(broker).selectBrokerAddr();
    }

    private void awaitBrokers(String topic, int count) throws InterruptedException {
        await("the route of " + topic, () -> admin.examineTopicRouteInfo(topic).getQueueDatas().size(), count);
    }

    private void await(String what, Callable<?> brokerCount, int count) throws InterruptedException {
        for (int attempt = 0; attempt < 300; attempt++) {
            if (outcomeOf(brokerCount).equals(Integer.toString(count))) {
                return;
            }
            Thread.sleep(300);
        }
        throw new IllegalStateException(what + " never had " + count + " brokers");
    }

    private String updateTopic(String topicAndOptions) throws Exception {
        return mqadmin(new UpdateTopicSubCommand(), topicAndOptions + " -r 2 -w 2");
    }

    private String mqadmin(SubCommand command, String topicAndOptions) throws Exception {
        Options options = command.buildCommandlineOptions(new Options());
        command.execute(new DefaultParser().parse(options, ("-t " + topicAndOptions).split(" ")), options, operator);
        return "succeeds";
    }

    private static void runShell(String variable) throws Exception {
        if (new ProcessBuilder("sh", "-c", System.getenv(variable))
                        .inheritIO()
                        .start()
                        .waitFor()
                != 0) {
            throw new IllegalStateException(variable + " failed");
        }
    }

    private void observe(String key, Callable<?> action) {
        observations.add(key + ": " + outcomeOf(action));
    }

    private static String outcomeOf(Callable<?> action) {
        try {
            return String.valueOf(action.call());
        } catch (Exception e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            System.err.println(cause);
            int code = cause instanceof MQBrokerException broker
                    ? broker.getResponseCode()
                    : cause instanceof MQClientException client ? client.getResponseCode() : -1;
            return code < 0 ? "fails" : "fails with code " + code;
        }
    }

    private static String nameOf(MessageQueue queue) {
        return queue.getBrokerName() + ':' + queue.getQueueId();
    }
}
