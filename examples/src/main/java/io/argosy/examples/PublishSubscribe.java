package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Publish and subscribe: every subscriber gets every message, because each has a consumer group of its own. */
public final class PublishSubscribe {

    public static void main(String[] args) throws InterruptedException {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) throws InterruptedException {
        List<String> subscribers = List.of("newsletter", "search-index");
        List<String> news = List.of("a ship has arrived", "the harbour is open", "a storm is coming");
        CountDownLatch open = new CountDownLatch(subscribers.size() * news.size());
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer().build()) {
            for (String text : news) {
                producer.send(Message.of("news", text.getBytes(UTF_8)));
                out.println("Published: " + text);
            }
            // The subscribers start late but miss nothing: a new consumer group starts at the oldest message.
            for (String subscriber : subscribers) {
                client.pushConsumer(subscriber)
                        .subscribe("news")
                        .listener(message -> {
                            out.println(subscriber + " gets: " + new String(message.body(), UTF_8));
                            open.countDown();
                            return ConsumeResult.SUCCESS;
                        })
                        .build();
            }
            boolean done = open.await(1, TimeUnit.MINUTES);
            out.println(done ? "Everybody has everything." : "Some news did not arrive within a minute.");
        }
    }
}
