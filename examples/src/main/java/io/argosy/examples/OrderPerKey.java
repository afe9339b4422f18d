package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Order per key: the steps of one order are processed sequentially, and different orders are processed concurrently.
 *
 * <p>The first message with a message group creates a topic of type {@code fifo}. An existing topic must have that
 * type: {@code argosy topic alter steps --type fifo}.
 */
public final class OrderPerKey {

    public static void main(String[] args) throws InterruptedException {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) throws InterruptedException {
        List<String> orders = List.of("order-1", "order-2", "order-3");
        List<String> steps = List.of("placed", "paid", "shipped");
        CountDownLatch open = new CountDownLatch(orders.size() * steps.size());
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer().build()) {
            for (String step : steps) {
                for (String order : orders) {
                    producer.send(Message.builder("steps", step.getBytes(UTF_8))
                            .messageGroup(order) // Order is preserved within this key.
                            .build());
                }
            }
            // 16 threads call the listener, but never two for the same message group.
            client.pushConsumer("shop")
                    .subscribe("steps")
                    .listener(message -> {
                        out.println(message.messageGroup().orElseThrow() + " is " + new String(message.body(), UTF_8));
                        open.countDown();
                        return ConsumeResult.SUCCESS;
                    })
                    .build();
            boolean done = open.await(1, TimeUnit.MINUTES);
            out.println(done ? "All orders are shipped." : "Some steps did not arrive within a minute.");
        } catch (ArgosyException.Refused e) {
            out.println("Not sent: " + e.getMessage());
            out.println("The topic needs the type fifo:  argosy topic alter steps --type fifo");
        }
    }
}
