package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;

/** Delay: a message is delivered at a later time, and can be recalled until then. */
public final class Delay {

    public static void main(String[] args) {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) {
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer().build();
                SimpleConsumer consumer =
                        client.simpleConsumer("reminded").subscribe("reminders").build()) {
            SendReceipt dentist = producer.send(Message.builder("reminders", "go to the dentist".getBytes(UTF_8))
                    .deliverAfter(Duration.ofDays(30))
                    .build());
            producer.send(Message.builder("reminders", "the tea is ready".getBytes(UTF_8))
                    .deliverAfter(Duration.ofSeconds(2)) // Or deliverAt(instant), up to 366 days from now.
                    .build());
            out.println("Two reminders are set.");

            String handle = dentist.recallHandle().orElseThrow();
            boolean recalled = producer.recall("reminders", handle);
            out.println(recalled ? "The dentist is cancelled: nobody gets that reminder." : "Too late to cancel.");

            // This call waits up to 20 s for a message. The 30 s argument is how long a received message stays hidden
            // from other consumers.
            for (ReceivedMessage message : consumer.receive(10, Duration.ofSeconds(30))) {
                long millis = Duration.between(message.bornAt(), Instant.now()).toMillis();
                out.println("After " + millis + " ms: " + new String(message.body(), UTF_8));
                consumer.ack(message);
            }
        }
    }
}
