import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/**
 * The load of the migration benchmark, for RocketMQ 5. "pull TOPIC COUNT" reads a backlog, and prints "rate MESSAGES_PER_SECOND". "delay
 * TOPIC COUNT RECALLED" sends messages that are due in one to two hours, half of them by delay level, and recalls further ones.
 */
public class MigrationLoad {

    static final String NAME_SERVER = "127.0.0.1:9876";
    static final int THREADS = 32;

    public static void main(String[] args) {
        try {
            if (args[0].equals("pull")) {
                pull(args[1], Integer.parseInt(args[2]));
            } else {
                delay(args[1], Integer.parseInt(args[2]), Integer.parseInt(args[3]));
            }
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    static void pull(String topic, int count) throws Exception {
        var consumer = new DefaultLitePullConsumer("benchmark");
        consumer.setNamesrvAddr(NAME_SERVER);
        consumer.setAutoCommit(false);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.setPullBatchSize(1024);
        // The defaults pause a queue for 50 ms whenever the application is 1,000 messages behind.
        consumer.setPullThresholdForQueue(10_000);
        consumer.setConsumeMaxSpan(10_000);
        consumer.start();
        var queues = consumer.fetchMessageQueues(topic);
        long startNanos = System.nanoTime();
        consumer.assign(queues);
        for (int received = 0; received < count; ) {
            received += consumer.poll().size();
        }
        System.out.println("rate " + count * 1_000_000_000L / (System.nanoTime() - startNanos));
    }

    static void delay(String topic, int count, int recalledCount) throws Exception {
        var producer = new DefaultMQProducer("reminders");
        producer.setNamesrvAddr(NAME_SERVER);
        producer.setSendMsgTimeout(60_000);
        producer.setRetryTimesWhenSendFailed(0);
        producer.start();
        List<Callable<SendResult>> sends = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            var message = new Message(topic, ("delayed-" + number).getBytes(UTF_8));
            if (number % 2 == 0) {
                message.setDelayTimeLevel(18);
            } else {
                message.setDelayTimeSec(3600 + number % 3600);
            }
            sends.add(() -> producer.send(message));
        }
        for (Future<SendResult> send : Executors.newFixedThreadPool(THREADS).invokeAll(sends)) {
            send.get();
        }
        for (int number = 0; number < recalledCount; number++) {
            var message = new Message(topic, ("recalled-" + number).getBytes(UTF_8));
            message.setDelayTimeSec(3600);
            producer.recallMessage(topic, producer.send(message).getRecallHandle());
        }
    }
}
