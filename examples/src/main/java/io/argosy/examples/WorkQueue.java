package io.argosy.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Work queue: workers share the tasks, and each task goes to one worker. A task that fails is redelivered. */
public final class WorkQueue {

    private static final int TASKS = 8;

    public static void main(String[] args) throws InterruptedException {
        run(args.length > 0 ? args[0] : System.getenv().getOrDefault("ARGOSY_ENDPOINTS", "127.0.0.1:8081"), System.out);
    }

    static void run(String endpoints, PrintStream out) throws InterruptedException {
        CountDownLatch open = new CountDownLatch(TASKS);
        // This example runs in one process. Real workers are separate processes, each with its own client.
        try (ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
                Producer producer = client.producer().build()) {
            for (int i = 1; i <= TASKS; i++) {
                producer.send(Message.of("tasks", ("task " + i).getBytes(UTF_8)));
            }
            for (String worker : List.of("Ann", "Bob")) {
                // Workers in the same consumer group share the tasks. Closing the client closes its consumers.
                client.pushConsumer("workers")
                        .subscribe("tasks")
                        .concurrency(1) // Process one task at a time.
                        .cache(1, 1 << 20) // Prefetch no task that the other worker could start.
                        .listener(message -> work(worker, message, open, out))
                        .build();
            }
            boolean done = open.await(1, TimeUnit.MINUTES);
            out.println(done ? "All tasks are done." : "Some tasks are not done: other workers may have them.");
        }
    }

    private static ConsumeResult work(String worker, ReceivedMessage message, CountDownLatch open, PrintStream out) {
        String task = new String(message.body(), UTF_8);
        if (task.equals("task 3") && message.deliveryAttempt() == 1) {
            out.println(worker + " fails at " + task + ". It is redelivered in a second.");
            return ConsumeResult.FAILURE; // Throwing an exception has the same effect.
        }
        out.println(worker + " does " + task + ".");
        open.countDown();
        return ConsumeResult.SUCCESS;
    }
}
