import io.argosy.chaos.failover.ClientAdapter;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.MessageQueueSelector;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/** The adapter for the RocketMQ remoting clients 4 and 5. scripts/bench-failover.sh compiles it. */
public final class RemotingAdapter implements ClientAdapter {

    /** The factor spreads the few keys over a longer list of queues, as a hash would. */
    private static final MessageQueueSelector BY_KEY =
            (queues, message, key) -> queues.get((Integer) key * 5 % queues.size());

    private static <T extends ClientConfig> T configure(T client, Settings settings) {
        client.setNamesrvAddr(settings.endpoints());
        if (settings.tuned()) {
            client.setPollNameServerInterval(2000);
        }
        return client;
    }

    private static void requireStored(SendResult result) {
        if (result.getSendStatus() != SendStatus.SEND_OK) {
            throw new IllegalStateException("the send ended with " + result.getSendStatus());
        }
    }

    @Override
    public Sender producer(Settings settings) throws Exception {
        DefaultMQProducer producer = configure(new DefaultMQProducer("producers"), settings);
        producer.start();
        return (key, body) -> {
            Message message = new Message(settings.topic(), body);
            requireStored(
                    settings.ordering() == Ordering.NONE
                            ? producer.send(message)
                            : producer.send(message, BY_KEY, Integer.valueOf(key)));
        };
    }

    @Override
    public AsyncSender asyncProducer(Settings settings) throws Exception {
        DefaultMQProducer producer = configure(new DefaultMQProducer("producers"), settings);
        // Compression would make the client the bottleneck.
        producer.setCompressMsgBodyOverHowmuch(Integer.MAX_VALUE);
        producer.start();
        return body -> {
            CompletableFuture<SendResult> sent = new CompletableFuture<>();
            producer.send(new Message(settings.topic(), body), new SendCallback() {
                @Override
                public void onSuccess(SendResult result) {
                    sent.complete(result);
                }

                @Override
                public void onException(Throwable failure) {
                    sent.completeExceptionally(failure);
                }
            });
            return sent.thenAccept(RemotingAdapter::requireStored);
        };
    }

    @Override
    public void startConsumer(Settings settings, Consumer<ByteBuffer> listener) throws Exception {
        DefaultMQPushConsumer consumer = configure(new DefaultMQPushConsumer(settings.topic()), settings);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(settings.topic(), "*");
        if (settings.ordering() == Ordering.NONE) {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                messages.forEach(message -> listener.accept(ByteBuffer.wrap(message.getBody())));
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
        } else {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                messages.forEach(message -> listener.accept(ByteBuffer.wrap(message.getBody())));
                return ConsumeOrderlyStatus.SUCCESS;
            });
        }
        consumer.start();
    }
}
