import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Compression;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/**
 * Exercises the API of the first client version, which had no examples. Exits once each consumer type has all messages.
 */
public final class FirstCalls {

    private static final String TOPIC = "first-calls";
    private static final String BODY = "again and again ".repeat(100);
    private static final int MESSAGES = Compression.values().length;

    public static void main(String[] args) throws InterruptedException {
        try (ArgosyClient client = ArgosyClient.builder().endpoints(args[0]).build()) {
            for (Compression how : Compression.values()) {
                try (Producer producer = client.producer().compression(how).build()) {
                    producer.sendAsync(Message.builder(TOPIC, BODY.getBytes(UTF_8)).tag("new").keys(how.name()).build())
                            .join();
                }
            }
            push(client);
            simple(client);
            pull(client);
            try {
                client.pullConsumer("refused").build().endOffset(client.queues("no-such-topic").get(0));
            } catch (ArgosyException.Refused e) {
                System.out.println("The first calls work, and one is refused with " + e.code() + ".");
            }
        }
    }

    private static void push(ArgosyClient client) throws InterruptedException {
        Set<String> keys = ConcurrentHashMap.newKeySet();
        CountDownLatch missing = new CountDownLatch(MESSAGES);
        client.pushConsumer("pushed")
                .subscribe(TOPIC, Filter.tags("new"))
                .listener(message -> {
                    if (keys.add(key(message))) {
                        missing.countDown();
                    }
                    return ConsumeResult.SUCCESS;
                })
                .build();
        missing.await();
    }

    private static void simple(ArgosyClient client) {
        Set<String> keys = ConcurrentHashMap.newKeySet();
        SimpleConsumer consumer = client.simpleConsumer("simple").subscribe(TOPIC).build();
        while (keys.size() < MESSAGES) {
            List<ReceivedMessage> messages = consumer.receive(MESSAGES, Duration.ofMinutes(1));
            messages.forEach(message -> keys.add(key(message)));
            consumer.ack(messages);
        }
    }

    private static void pull(ArgosyClient client) {
        Set<String> keys = ConcurrentHashMap.newKeySet();
        PullConsumer consumer = client.pullConsumer("pulled").build();
        consumer.assignTopic(TOPIC);
        while (keys.size() < MESSAGES) {
            consumer.poll(Duration.ofSeconds(1)).forEach(message -> keys.add(key(message)));
        }
        consumer.commit();
    }

    private static String key(ReceivedMessage message) {
        if (!new String(message.body(), UTF_8).equals(BODY)) {
            throw new IllegalStateException("another body: " + message);
        }
        return message.keys().get(0);
    }
}
