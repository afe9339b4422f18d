package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Routing by tag: a message carries a tag, and each consumer group gets only the tags that it asks for. */
public final class RoutingByTag {

    public static void main(String[] args) throws InterruptedException {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) throws InterruptedException {
        // All consumers of a group must use the same tags. A consumer that needs other tags needs its own group.
        Map<String, Filter> wanted = Map.of(
                "fire-brigade", Filter.tags("fire", "flood"),
                "police", Filter.tags("fire", "burglary"));
        CountDownLatch open = new CountDownLatch(4);
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer().build()) {
            send(producer, "fire", "smoke in the kitchen");
            send(producer, "flood", "water in the cellar");
            send(producer, "burglary", "a broken window");
            send(producer, "test", "nobody asks for this one");
            wanted.forEach((group, tags) -> client.pushConsumer(group)
                    .subscribe("alarms", tags)
                    .listener(message -> {
                        out.println(group + " gets " + message.tag().orElseThrow() + ": "
                                + new String(message.body(), UTF_8));
                        open.countDown();
                        return ConsumeResult.SUCCESS;
                    })
                    .build());
            boolean done = open.await(1, TimeUnit.MINUTES);
            out.println(done ? "Each group has what it asked for." : "Some alarms did not arrive within a minute.");
        }
    }

    private static void send(Producer producer, String tag, String text) {
        producer.send(Message.builder("alarms", text.getBytes(UTF_8)).tag(tag).build());
    }
}
