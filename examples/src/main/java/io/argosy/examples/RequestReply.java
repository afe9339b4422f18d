package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import java.io.PrintStream;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * An example of request and reply over one topic. Each message is tagged with the name of its recipient, and each
 * request carries the tag to put on the reply.
 */
public final class RequestReply {

    /** The name of this requester. Each process needs a unique name that stays the same across restarts. */
    private static final String ME = "shop-1";

    public static void main(String[] args) throws Exception {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) throws Exception {
        Map<String, CompletableFuture<String>> open = new ConcurrentHashMap<>();
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer().build()) {
            CompletableFuture<String> first = ask("6 * 7", producer, open);
            CompletableFuture<String> second = ask("12 * 12", producer, open);
            // The responder is usually a separate process, or several processes that share the requests.
            client.pushConsumer("calculators")
                    .subscribe("calls", Filter.tags("calculator"))
                    .listener(question -> {
                        producer.send(answer(question));
                        return ConsumeResult.SUCCESS;
                    })
                    .build();
            client.pushConsumer(ME)
                    .subscribe("calls", Filter.tags(ME))
                    .listener(answer -> {
                        // No caller is waiting if the reply is a duplicate, or answers a request from before a restart.
                        Optional.ofNullable(open.remove(answer.keys().get(0)))
                                .ifPresent(waiting -> waiting.complete(new String(answer.body(), UTF_8)));
                        return ConsumeResult.SUCCESS;
                    })
                    .build();
            out.println("6 * 7 = " + first.get(1, TimeUnit.MINUTES));
            out.println("12 * 12 = " + second.get(1, TimeUnit.MINUTES));
        }
    }

    private static CompletableFuture<String> ask(
            String question, Producer producer, Map<String, CompletableFuture<String>> open) {
        String id = UUID.randomUUID().toString();
        CompletableFuture<String> answer = new CompletableFuture<>();
        open.put(id, answer); // Register before sending, because the reply may arrive at once.
        producer.send(Message.builder("calls", question.getBytes(UTF_8))
                .tag("calculator")
                .keys(id)
                .property("reply-to", ME)
                .build());
        return answer;
    }

    private static Message answer(ReceivedMessage question) {
        String[] factors = new String(question.body(), UTF_8).split(" \\* ", 2);
        int product = Integer.parseInt(factors[0]) * Integer.parseInt(factors[1]);
        return Message.builder("calls", String.valueOf(product).getBytes(UTF_8))
                .tag(Objects.requireNonNull(question.properties().get("reply-to"), "a request without reply-to"))
                .keys(question.keys().get(0))
                .build();
    }
}
