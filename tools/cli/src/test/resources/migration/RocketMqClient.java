import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/**
 * An application on RocketMQ's own client, 4.9 or 5. It stops when its input closes. The arguments are a name server,
 * then "produce TOPIC" or "consume TOPIC GROUP", then options as NAME=VALUE.
 *
 * <p>Both take user and secret. A producer takes count, prefix, keys, size, batch and pause (in milliseconds); an
 * option in capitals is a message property. A consumer takes orderly, and fail, a prefix of the bodies that it sends back.
 *
 * <p>Any input makes an orderly consumer print "paused now" and accept no further message. It still commits its offsets.
 *
 * <p>A body is PREFIX-KEY-NUMBER, padded with spaces. The output lines are "sent BODY ID BROKER QUEUE OFFSET",
 * "failed BODY CAUSE" and "received BODY ID BROKER QUEUE OFFSET RETRIES".
 */
public class RocketMqClient {

    static final Map<String, String> options = new HashMap<>();
    static final CountDownLatch stopped = new CountDownLatch(1);
    static boolean isPaused;

    public static void main(String[] args) throws Exception {
        for (String argument : args) {
            String[] pair = argument.split("=", 2);
            if (pair.length == 2) {
                options.put(pair[0], pair[1]);
            }
        }
        new Thread(() -> {
                    try {
                        while (System.in.read() >= 0) {
                            pause();
                        }
                    } catch (java.io.IOException e) {
                        e.printStackTrace();
                    }
                    stopped.countDown();
                })
                .start();
        RPCHook hook = options.containsKey("user")
                ? new AclClientRPCHook(new SessionCredentials(options.get("user"), options.get("secret")))
                : null;
        try {
            if (args[1].equals("produce")) {
                produce(args[0], args[2], hook);
            } else {
                consume(args[0], args[2], args[3], hook);
            }
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    static int number(String name, int otherwise) {
        return Integer.parseInt(options.getOrDefault(name, String.valueOf(otherwise)));
    }

    static void produce(String nameServer, String topic, RPCHook hook) throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer("producers", hook);
        producer.setNamesrvAddr(nameServer);
        producer.setPollNameServerInterval(1000);
        producer.setSendMsgTimeout(20_000);
        producer.setRetryTimesWhenSendFailed(0);
        producer.start();
        int keys = number("keys", 0);
        int next = 0;
        while (next < number("count", Integer.MAX_VALUE) && !stopped.await(number("pause", 0), TimeUnit.MILLISECONDS)) {
            int key = next % Math.max(1, keys);
            List<Message> batch = new ArrayList<>();
            while (batch.size() < number("batch", 1)) {
                String body = options.getOrDefault("prefix", "m") + "-" + key + "-" + next++;
                Message message = new Message(
                        topic,
                        "tag",
                        "key-" + key,
                        (body + " ".repeat(Math.max(0, number("size", 0) - body.length()))).getBytes(UTF_8));
                options.forEach((name, value) -> {
                    if (Character.isUpperCase(name.charAt(0))) {
                        MessageAccessor.putProperty(message, name, value);
                    }
                });
                batch.add(message);
            }
            List<String> bodies = batch.stream().map(RocketMqClient::bodyOf).toList();
            try {
                SendResult result = batch.size() > 1
                        ? producer.send(batch)
                        : keys > 0
                                ? producer.send(
                                        batch.get(0),
                                        (queues, message, unused) -> queues.get(key % queues.size()),
                                        null)
                                : producer.send(batch.get(0));
                for (int i = 0; i < batch.size(); i++) {
                    System.out.println(
                            result.getSendStatus().name().equals("SEND_OK")
                                    ? "sent " + bodies.get(i) + " "
                                            + batch.get(i).getProperty("UNIQ_KEY") + " "
                                            + result.getMessageQueue().getBrokerName() + " "
                                            + result.getMessageQueue().getQueueId()
                                            + " " + (result.getQueueOffset() + i)
                                    : "failed " + bodies.get(i) + " " + result.getSendStatus());
                }
            } catch (Exception e) {
                bodies.forEach(body ->
                        System.out.println("failed " + body + " " + e.toString().replace('\n', ' ')));
                stopped.await(50, TimeUnit.MILLISECONDS);
            }
        }
        producer.shutdown();
    }

    static void consume(String nameServer, String topic, String group, RPCHook hook) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, hook, new AllocateMessageQueueAveragely());
        consumer.setNamesrvAddr(nameServer);
        consumer.setPollNameServerInterval(1000);
        // The consumer does not start if its first route request times out, as on a busy machine.
        consumer.setMqClientApiTimeout(30_000);
        consumer.setPersistConsumerOffsetInterval(1000);
        consumer.setAwaitTerminationMillisWhenShutdown(10_000);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, "*");
        if (options.containsKey("orderly")) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> accept(messages.get(0))
                    ? ConsumeOrderlyStatus.SUCCESS
                    : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
        } else {
            consumer.registerMessageListener(
                    (MessageListenerConcurrently) (messages, context) -> accept(messages.get(0))
                            ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS
                            : ConsumeConcurrentlyStatus.RECONSUME_LATER);
        }
        consumer.start();
        stopped.await();
        consumer.shutdown();
    }

    static synchronized void pause() {
        isPaused = true;
        System.out.println("paused now");
    }

    static synchronized boolean accept(MessageExt message) {
        if (isPaused) {
            return false;
        }
        System.out.println("received " + bodyOf(message) + " " + message.getMsgId() + " " + message.getBrokerName()
                + " " + message.getQueueId() + " " + message.getQueueOffset() + " " + message.getReconsumeTimes());
        return !options.containsKey("fail") || !bodyOf(message).startsWith(options.get("fail"));
    }

    static String bodyOf(Message message) {
        return new String(message.getBody(), UTF_8).strip();
    }
}
