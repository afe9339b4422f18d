package io.argosy.chaos.load;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.chaos.history.ChaosConsumerGroup;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.MessageListener;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;

/** Runs the chaos consumers that use the RocketMQ gRPC client. */
final class RocketMqChaosConsumers {

    private static final Duration AWAIT_DURATION = Duration.ofSeconds(2);
    private static final Duration INVISIBLE_DURATION = Duration.ofSeconds(30);

    /**
     * How long after receiving a batch the consumer may still process its messages; after that it skips the rest. This
     * is well below the time after which the broker redelivers the messages to other consumers.
     */
    private static final long BATCH_AGE_NANOS_MAX = Duration.ofSeconds(15).toNanos();

    private static final int RECEIVERS = 16;

    private final DeliveryEventRecorder recorder;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    RocketMqChaosConsumers(DeliveryEventRecorder recorder) {
        this.recorder = recorder;
    }

    /** Starts consumers that run until the process exits. Consumer groups meant for other clients are ignored. */
    void join(RocketMqClientFactory client, Set<ChaosConsumerGroup> groups) throws ClientException {
        for (ChaosConsumerGroup group : groups) {
            if (group == ChaosConsumerGroup.OFFICIAL || group == ChaosConsumerGroup.OFFICIAL_ORDERED) {
                MessageListener listener =
                        view -> tryProcess(group, view, 50) ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
                ClientStartupRetrier.retry(() ->
                        client.pushConsumer(group.groupName(), group.topic().topicName(), listener));
            } else if (group == ChaosConsumerGroup.OFFICIAL_SIMPLE) {
                SimpleConsumer consumer = ClientStartupRetrier.retry(() ->
                        client.simpleConsumer(group.groupName(), group.topic().topicName(), AWAIT_DURATION));
                for (int i = 0; i < RECEIVERS; i++) {
                    threads.execute(() -> receive(group, consumer));
                }
            }
        }
    }

    /**
     * Starts a push consumer that runs until the process exits.
     *
     * @param work processes a message body and returns whether to acknowledge it
     */
    static void startPushConsumer(String endpoints, ChaosConsumerGroup group, Predicate<byte[]> work)
            throws ClientException {
        MessageListener listener = view -> work.test(body(view)) ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
        RocketMqClientFactory client = new RocketMqClientFactory(endpoints, true);
        var _ = ClientStartupRetrier.retry(
                () -> client.pushConsumer(group.groupName(), group.topic().topicName(), listener));
    }

    static byte[] body(MessageView view) {
        byte[] body = new byte[view.getBody().remaining()];
        view.getBody().get(body);
        return body;
    }

    /**
     * Records a delivery and returns whether to acknowledge the message.
     *
     * @param failsOf how rarely the consumer fails on purpose: the first delivery fails for one of every
     *     {@code failsOf} messages
     */
    private boolean tryProcess(ChaosConsumerGroup group, MessageView view, int failsOf) {
        OptionalLong id = recorder.recordDelivery(group, body(view), 0);
        if (view.getDeliveryAttempt() == 1 && view.getMessageId().hashCode() % failsOf == 0) {
            id.ifPresent(known -> recorder.recordProcessingFailure(group, known));
            return false;
        }
        id.ifPresent(known -> recorder.recordAckStart(group, known));
        return true;
    }

    private void receive(ChaosConsumerGroup group, SimpleConsumer consumer) {
        while (true) {
            try {
                receiveBatch(group, consumer);
            } catch (ClientException | RuntimeException e) {
                // The request failed, for example because the leader went down. Keep going: the broker redelivers
                // unacknowledged messages.
                PollingWaiter.pause(50);
            }
        }
    }

    /**
     * Receives and processes one batch of FIFO messages. After a message fails, skips the later messages of the same
     * message group, which the broker then redelivers in order.
     */
    private void receiveBatch(ChaosConsumerGroup group, SimpleConsumer consumer) throws ClientException {
        Set<String> held = new HashSet<>();
        List<MessageView> views = consumer.receive(16, INVISIBLE_DURATION);
        long cameNanos = System.nanoTime();
        for (MessageView view : views) {
            String messageGroup = view.getMessageGroup().orElseThrow();
            if (held.contains(messageGroup) || System.nanoTime() - cameNanos > BATCH_AGE_NANOS_MAX) {
                continue;
            }
            if (!tryProcess(group, view, 300)) {
                held.add(messageGroup);
                continue;
            }
            try {
                consumer.ack(view);
            } catch (ClientException e) {
                held.add(messageGroup);
            }
        }
    }
}
