package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.io.PrintStream;
import java.time.Duration;

/**
 * Exactly-once processing: the output messages and the acknowledgement of the input are stored atomically. Each order
 * therefore gets one bill and one parcel, even if something fails in between.
 */
public final class ExactlyOnce {

    public static void main(String[] args) {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) {
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer().build();
                SimpleConsumer consumer =
                        client.simpleConsumer("billing").subscribe("purchases").build()) {
            producer.send(Message.of("purchases", "a lamp".getBytes(UTF_8)));

            ReceivedMessage slow = receive(consumer);
            out.println("The first worker takes the order, and is too slow.");
            consumer.changeInvisible(slow, Duration.ZERO); // Simulates the expiry of the 30 s lease.

            ReceivedMessage order = receive(consumer);
            out.println("So the second worker gets the order, too.");
            process("The second worker", order, producer, out);
            process("The first worker", slow, producer, out);
        }
    }

    private static ReceivedMessage receive(SimpleConsumer consumer) {
        return consumer.receive(1, Duration.ofSeconds(30)).get(0);
    }

    private static void process(String worker, ReceivedMessage order, Producer producer, PrintStream out) {
        String what = new String(order.body(), UTF_8);
        try {
            producer.atomicSend()
                    .acknowledge("billing", order)
                    .add(Message.of("bills", ("bill for " + what).getBytes(UTF_8)))
                    .add(Message.of("parcels", ("parcel with " + what).getBytes(UTF_8)))
                    .send();
            out.println(worker + " has sent a bill and a parcel.");
        } catch (ArgosyException.Refused e) {
            out.println(worker + " is too late, and nothing of its work is stored: " + e.getMessage());
        }
    }
}
