import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/**
 * An application with an unchanged rocketmq-client, in a process of its own: takes commands on its input, a line each
 * with words in between tabs, and tells on its output what happened. Compiled against the library of one version, and
 * started with it.
 */
public final class ClassicProgram {

    /** Clients give a call 3 s, which a process that has just started on a busy machine needs for itself. */
    private static final int TIMEOUT_MILLIS = Integer.getInteger("timeout", 20_000);

    private static final int ORDER_KEYS = 4;

    private final String servers;
    private final Map<String, DefaultMQProducer> producers = new HashMap<>();
    private final List<DefaultMQPushConsumer> consumers = new ArrayList<>();
    private final List<Thread> loads = new ArrayList<>();
    private final Map<String, Message> lastByGroup = new HashMap<>();
    private volatile boolean stopping;

    private ClassicProgram(String servers) {
        this.servers = servers;
    }

    public static void main(String[] arguments) throws Exception {
        // Connecting has 3 s of its own, which no setter of a client changes.
        System.setProperty("com.rocketmq.remoting.client.connect.timeout", Integer.toString(TIMEOUT_MILLIS));
        ClassicProgram program = new ClassicProgram(arguments[0]);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        say("ready");
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split("\t");
            try {
                program.run(words[0], Arrays.copyOfRange(words, 1, words.length));
            } catch (Exception e) {
                say("failed", words[0], oneLine(e));
            }
        }
        System.exit(0);
    }

    private static synchronized void say(String... words) {
        System.out.println("> " + String.join("\t", words));
        System.out.flush();
    }

    /** Returns the system property {@code GROUP.NAME}, or else {@code NAME}, so that different clients can share a process. */
    private static String setting(String group, String name, String defaultValue) {
        return System.getProperty(group + '.' + name, System.getProperty(name, defaultValue));
    }

    private static RPCHook hook(String group) {
        String key = setting(group, "accessKey", null);
        return key == null
                ? null
                : new AclClientRPCHook(new SessionCredentials(key, setting(group, "secretKey", null)));
    }

    private void configure(ClientConfig client, String group) {
        client.setNamesrvAddr(setting(group, "servers", servers));
        client.setUseTLS(Boolean.parseBoolean(setting(group, "tls", "false")));
        client.setInstanceName(setting(group, "instance", System.nanoTime() + ""));
        client.setPollNameServerInterval(Integer.parseInt(setting(group, "poll", "30000")));
        client.setMqClientApiTimeout(TIMEOUT_MILLIS);
    }

    private synchronized DefaultMQProducer producer(String group) throws Exception {
        DefaultMQProducer producer = producers.get(group);
        if (producer == null) {
            producer = new DefaultMQProducer(group, hook(group));
            start(producer);
            producers.put(group, producer);
        }
        return producer;
    }

    private void start(DefaultMQProducer producer) throws Exception {
        configure(producer, producer.getProducerGroup());
        producer.setSendMsgTimeout(TIMEOUT_MILLIS);
        producer.start();
        awaitQuickRoutes(producer);
    }

    /**
     * A client asks for routes as it starts, under a lock for which a send waits 3 s and no longer. In a cold JVM on a
     * busy machine that first question takes more.
     */
    private static void awaitQuickRoutes(DefaultMQProducer producer) {
        for (int attempt = 0; attempt < 5; attempt++) {
            long began = System.nanoTime();
            try {
                producer.fetchPublishMessageQueues("TBW102");
            } catch (org.apache.rocketmq.client.exception.MQClientException refused) {
                // A refusal shows as well how long a question takes; a send tells of it again.
            }
            if (System.nanoTime() - began < 1_000_000_000L) {
                return;
            }
        }
    }

    private void run(String command, String... words) throws Exception {
        switch (command) {
            case "set":
                for (int i = 1; i < words.length; i++) {
                    String[] setting = words[i].split("=", 2);
                    System.setProperty(words[0] + '.' + setting[0], setting[1]);
                }
                say("set");
                return;
            case "send":
                lastByGroup.put(words[0], new Message(words[1], words[2], words[3], words[4].getBytes("UTF-8")));
                sent(producer(words[0]).send(lastByGroup.get(words[0])));
                return;
            case "full":
                Message full =
                        new Message(words[1], words[2], words[3], HexFormat.of().parseHex(words[4]));
                for (int i = 5; i < words.length; i += 2) {
                    full.putUserProperty(words[i], words[i + 1]);
                }
                sent(producer(words[0]).send(full));
                return;
            case "again":
                sent(producer(words[0]).send(lastByGroup.get(words[0])));
                return;
            case "delayed":
                Message delayed = new Message(words[1], words[3].getBytes("UTF-8"));
                delayed.setDelayTimeLevel(Integer.parseInt(words[2]));
                sent(producer(words[0]).send(delayed));
                return;
            case "large":
                sent(producer(words[0]).send(new Message(words[1], new byte[Integer.parseInt(words[2])])));
                return;
            case "batch":
                List<Message> batch = new ArrayList<>();
                for (int i = 2; i < words.length; i++) {
                    batch.add(new Message(words[1], words[i].getBytes("UTF-8")));
                }
                sent(producer(words[0]).send(batch));
                return;
            case "chosen":
                sent(producer(words[0])
                        .send(
                                new Message(words[1], words[3].getBytes("UTF-8")),
                                (queues, message, number) -> queues.get((Integer) number % queues.size()),
                                Integer.parseInt(words[2])));
                return;
            case "transaction":
                transaction(words[0], words[1], words[2], words[3]);
                return;
            case "consume":
                consume(words[0], words[1], words.length > 2 ? words[2] : "*", false);
                return;
            case "orderly":
                consume(words[0], words[1], "*", true);
                return;
            case "lite":
                lite(words[0], words[1]);
                return;
            case "load":
                load(words[0], words[1], words[2]);
                return;
            case "stop":
                stopLoads();
                say("stopped");
                return;
            case "view":
                MessageExt seen = producer(words[0]).viewMessage(words[1], words[2]);
                say("seen", new String(seen.getBody(), "UTF-8"), seen.getKeys());
                return;
            case "request":
                // The other side may have to start its producer first.
                Message answer = producer(words[0]).request(message(words[1], words[2]), 10_000 + TIMEOUT_MILLIS);
                say("answered", new String(answer.getBody(), "UTF-8"));
                return;
            case "leave":
                consumers.stream()
                        .filter(consumer -> consumer.getConsumerGroup().equals(words[0]))
                        .forEach(DefaultMQPushConsumer::shutdown);
                say("left");
                return;
            case "close":
                stopLoads();
                consumers.forEach(DefaultMQPushConsumer::shutdown);
                consumers.clear();
                producers.values().forEach(DefaultMQProducer::shutdown);
                producers.clear();
                say("closed");
                return;
            default:
                throw new IllegalArgumentException(command);
        }
    }

    /** Sends one message after the other until it is told to stop, and says what became of each. */
    private void load(String kind, String group, String topic) throws Exception {
        Sender sender = switch (kind) {
            case "plain", "poison" -> {
                DefaultMQProducer producer = producer(group);
                yield number -> {
                    producer.send(message(topic, kind + '-' + number));
                    return kind + '-' + number;
                };
            }
            case "request" -> {
                DefaultMQProducer producer = producer(group);
                yield number -> number + ": "
                        + new String(producer.request(message(topic, number + ""), 3000)
                                .getBody());
            }
            case "ordered" -> {
                DefaultMQProducer producer = producer(group);
                yield number -> {
                    int key = number % ORDER_KEYS;
                    String body = "key" + key + '-' + number;
                    producer.send(
                            message(topic, body), (queues, sent, chosen) -> queues.get(key % queues.size()), null);
                    return body;
                };
            }
            case "transaction" -> {
                TransactionMQProducer producer = transactions(group);
                String[] ends = {"COMMIT", "ROLLBACK", "LATER"};
                yield number -> {
                    String body = ends[number % ends.length] + '-' + number;
                    producer.sendMessageInTransaction(message(topic, body), null);
                    return body;
                };
            }
            default -> throw new IllegalArgumentException(kind);
        };
        Thread load = new Thread(() -> {
            for (int number = 0; !stopping; number++) {
                try {
                    say("acked", topic, sender.send(number));
                } catch (Exception e) {
                    say("refused", topic, number + "", oneLine(e));
                    if (kind.equals("ordered")) {
                        number--; // With a selector the library sends once: the application sends again, to keep the
                        // order.
                    }
                }
                LockSupport.parkNanos(Long.parseLong(setting(group, "pause", "5")) * 1_000_000);
            }
        });
        loads.add(load);
        load.start();
        say("loading", topic);
    }

    private void stopLoads() throws InterruptedException {
        stopping = true;
        for (Thread load : loads) {
            load.join();
        }
        loads.clear();
        stopping = false;
    }

    private interface Sender {
        String send(int number) throws Exception;
    }

    private static Message message(String topic, String body) throws Exception {
        return new Message(topic, body.getBytes("UTF-8"));
    }

    private static String oneLine(Exception e) {
        return e.getClass().getSimpleName()
                + ' '
                + String.valueOf(e.getMessage()).replace('\n', ' ');
    }

    private static void sent(SendResult result) {
        say(
                "sent",
                result.getSendStatus().name(),
                result.getMsgId(),
                result.getMessageQueue().getBrokerName(),
                result.getMessageQueue().getQueueId() + "",
                result.getQueueOffset() + "",
                result.getOffsetMsgId());
    }

    private TransactionMQProducer transactions(String group) throws Exception {
        TransactionMQProducer producer = (TransactionMQProducer) producers.get("tx:" + group);
        if (producer == null) {
            producer = new TransactionMQProducer(group, hook(group));
            producer.setTransactionListener(new TransactionListener() {
                @Override
                public LocalTransactionState executeLocalTransaction(Message message, Object decision) {
                    return decision == null ? decide(message, false) : LocalTransactionState.valueOf((String) decision);
                }

                @Override
                public LocalTransactionState checkLocalTransaction(MessageExt message) {
                    say("checked", new String(message.getBody()), message.getTransactionId());
                    return decide(message, true);
                }
            });
            start(producer);
            producers.put("tx:" + group, producer);
        }
        return producer;
    }

    private static LocalTransactionState decide(Message message, boolean late) {
        String body = new String(message.getBody());
        if (body.startsWith("ROLLBACK")) {
            return LocalTransactionState.ROLLBACK_MESSAGE;
        }
        return body.startsWith("COMMIT") || late ? LocalTransactionState.COMMIT_MESSAGE : LocalTransactionState.UNKNOW;
    }

    /** @param end what the application decides at once: COMMIT_MESSAGE, ROLLBACK_MESSAGE or UNKNOW */
    private void transaction(String group, String topic, String body, String end) throws Exception {
        TransactionMQProducer producer = transactions(group);
        if (!body.isEmpty()) {
            sent(producer.sendMessageInTransaction(message(topic, body), end));
        }
    }

    /** Bodies that begin with "fail" fail once, those with "poison" always, as does the key "poison". */
    private void consume(String group, String topic, String tags, boolean orderly) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(
                group, hook(group), new org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely());
        configure(consumer, group);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_LAST_OFFSET);
        consumer.setMaxReconsumeTimes(Integer.getInteger("attempts", 16));
        if (Boolean.getBoolean("broadcast")) {
            // The type has another package in each version.
            consumer.setMessageModel(Enum.valueOf(consumer.getMessageModel().getDeclaringClass(), "BROADCASTING"));
        }
        consumer.subscribe(
                topic,
                tags.startsWith("sql:") ? MessageSelector.bySql(tags.substring(4)) : MessageSelector.byTag(tags));
        if (orderly) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                messages.forEach(message -> got(group, message));
                return ConsumeOrderlyStatus.SUCCESS;
            });
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                boolean failed = false;
                for (MessageExt message : messages) {
                    got(group, message);
                    answer(message);
                    String body = new String(message.getBody());
                    failed |=
                            body.startsWith("poison") || (body.startsWith("fail") && message.getReconsumeTimes() == 0);
                    failed |= "poison".equals(message.getKeys());
                }
                return failed ? ConsumeConcurrentlyStatus.RECONSUME_LATER : ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
        }
        consumer.start();
        consumers.add(consumer);
        say("consuming", group, topic);
    }

    /** If its sender waits for an answer. */
    private void answer(MessageExt message) {
        if (message.getProperty("REPLY_TO_CLIENT") == null) {
            return;
        }
        try {
            byte[] body = ("answer to " + new String(message.getBody(), "UTF-8")).getBytes("UTF-8");
            producer("answers").send(MessageUtil.createReplyMessage(message, body), TIMEOUT_MILLIS);
        } catch (Exception e) {
            say("failed", "answer", oneLine(e));
        }
    }

    private void lite(String group, String topic) throws Exception {
        DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(group, hook(group));
        configure(consumer, group);
        consumer.subscribe(topic, "*");
        consumer.start();
        Thread reader = new Thread(() -> {
            while (true) {
                consumer.poll(1000).forEach(message -> got(group, message));
            }
        });
        reader.setDaemon(true);
        reader.start();
        say("consuming", group, topic);
    }

    private static void got(String group, MessageExt message) {
        say(
                "got",
                group,
                new String(message.getBody()).replaceAll("\\p{Cntrl}", "."),
                message.getMsgId(),
                message.getQueueId() + "",
                message.getQueueOffset() + "",
                "times=" + message.getReconsumeTimes(),
                "topic=" + message.getTopic(),
                "tags=" + message.getTags(),
                "keys=" + message.getKeys(),
                "body=" + HexFormat.of().formatHex(message.getBody()),
                "own=" + own(message));
    }

    /** Properties that the application gave, sorted. */
    private static Map<String, String> own(MessageExt message) {
        Map<String, String> own = new TreeMap<>(message.getProperties());
        own.keySet().removeAll(MessageConst.STRING_HASH_SET);
        own.keySet().removeIf(name -> name.startsWith("__"));
        return own;
    }
}
